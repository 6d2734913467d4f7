using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Sql;

/// <summary>Proves with the usual thresholds that sub-selects which stay such read their tables once for many rows.</summary>
public sealed class SubSelectBatchSpecs
{
    private const int Posts = 200, Notes = 3 * Posts;

    [Theory]
    [InlineData("(SELECT GROUP_CONCAT(n.id) FROM note n WHERE n.post = p.id)", "#,2#,4#")]
    [InlineData("(SELECT GROUP_CONCAT(q.id) FROM note n JOIN post q ON q.id = n.post WHERE n.post = p.id)", "#,#,#")]
    [InlineData("(SELECT MAX(id) FROM (SELECT n.id FROM note n WHERE n.post = p.id ORDER BY n.n DESC LIMIT 2) top)", "4#")]
    [InlineData("(SELECT GROUP_CONCAT((SELECT GROUP_CONCAT(m.id) FROM note m WHERE m.id = t.id)) FROM (SELECT id FROM note WHERE post = p.id) t)", "#,2#,4#")]
    public async Task A_sub_select_should_search_once_for_a_batch_of_outer_rows(string value, string form)
    {
        using var sql = await BlogAsync();
        var expected = Enumerable.Range(0, Posts).Select(id => form.Replace("2#", $"{id + Posts}").Replace("4#", $"{id + (2 * Posts)}").Replace("#", $"{id}"));
        var (answer, searches) = await CountingHost.SearchesAsync(sql, $"SELECT GROUP_CONCAT(v, ';') FROM (SELECT {value} AS v FROM post p ORDER BY p.id) t");
        Assert.Equal(string.Join(';', expected), answer);
        Assert.InRange(searches, 2, 12);
    }

    [Fact]
    public async Task A_column_should_run_its_sub_select_only_for_the_rows_of_the_page()
    {
        using var sql = await BlogAsync();
        const string page = "SELECT (SELECT SUM(n.id + p.n) FROM note n WHERE n.post = p.id) FROM post p ORDER BY p.n DESC, p.id LIMIT 1 OFFSET 2";
        var (answer, records) = await CountingHost.RunAsync(sql, page);
        Assert.Equal($"{(3 * 20) + (3 * Posts) + (3 * 6)}", answer);
        Assert.InRange(records, 3, Posts + 3);
    }

    [Fact]
    public async Task Each_round_of_a_recursion_for_an_outer_row_should_join_the_round_before()
    {
        using var sql = await BlogAsync();
        const string chain = "WITH RECURSIVE r AS (SELECT p.id AS id UNION "
            + "SELECT n.id FROM r JOIN note n ON n.id = r.id + 200 WHERE n.post = p.id) SELECT COUNT(*) FROM r";
        Assert.Equal($"{Notes}", await sql.RunAsync($"SELECT SUM(({chain})) FROM post p"));
    }

    private static async Task<SqlNode> BlogAsync()
    {
        var sql = new SqlNode(new OperationSettings { ReadDeadline = Wait.Deadline });
        await sql.DeclareAsync("type post @table { id: Int @primaryKey n: Int } type note @table { id: Int @primaryKey post: Int @indexed n: Int }");
        await sql.FillAsync("post", JsonSerializer.Serialize(Enumerable.Range(0, Posts).Select(id => new { id, n = id % 7 })));
        await sql.FillAsync("note", JsonSerializer.Serialize(Enumerable.Range(0, Notes).Select(id => new { id, post = id % Posts, n = id / Posts })));
        return sql;
    }
}
