using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Core.Memory;
using Harper.Core.Permissions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Sql;

/// <summary>
/// Proves that sub-selects, WITH, set operations and windows keep to roles, transactions and bounds, and that their cost grows with the rows.
/// </summary>
[Slow]
public sealed class NestedSqlSpecs(ShopFixture shop) : IClassFixture<ShopFixture>
{
    /// <summary>May do everything with the names and cities of buyers and the names of staff, and nothing with sales.</summary>
    private static readonly Caller Clerk = new("sue", SuperUser: false)
    {
        Role = RolePermissionReader.Read(JsonElement.Parse("""
            {"data":{"tables":{
              "buyer":{"read":true,"insert":true,"update":true,"delete":true,"attribute_permissions":[
                {"attribute_name":"name","read":true,"insert":true,"update":true},{"attribute_name":"city","read":true,"insert":true,"update":true}]},
              "staff":{"read":true,"insert":false,"update":false,"delete":false,"attribute_permissions":[
                {"attribute_name":"name","read":true,"insert":false,"update":false}]}}}}
            """)),
    };

    [Theory]
    [InlineData("SELECT (SELECT MAX(#) FROM @)")]
    [InlineData("SELECT id FROM buyer WHERE EXISTS (SELECT 1 FROM @ WHERE # IS NULL)")]
    [InlineData("SELECT 1 FROM @ t WHERE EXISTS (SELECT 1 WHERE t.# IS NULL)")]
    [InlineData("SELECT 1 FROM (SELECT # FROM @) t WHERE FALSE")]
    [InlineData("WITH unused AS (SELECT # FROM @) SELECT 1")]
    [InlineData("WITH RECURSIVE n(i) AS (SELECT 1 UNION SELECT t.# FROM n, @ t) SELECT 1 FROM n")]
    [InlineData("SELECT name FROM buyer EXCEPT SELECT # FROM @")]
    [InlineData("SELECT RANK() OVER w FROM @ WINDOW w AS (PARTITION BY #)")]
    [InlineData("SELECT COUNT(*) FILTER (WHERE # IS NULL) FROM @")]
    [InlineData("SELECT ARRAY_AGG(id ORDER BY #) FROM @")]
    [InlineData("SELECT DISTINCT ON (#) id FROM @")]
    [InlineData("SELECT 1 FROM @ a JOIN @ b USING (#)")]
    [InlineData("SELECT 1 FROM generate_series(1, (SELECT COUNT(#) FROM @))")]
    [InlineData("EXPLAIN SELECT 1 IN (SELECT # FROM @)")]
    [InlineData("UPDATE buyer SET name = (SELECT MAX(#) FROM @)")]
    [InlineData("DELETE FROM buyer WHERE id IN (SELECT # FROM @)")]
    [InlineData("INSERT INTO buyer (name) VALUES ((SELECT MAX(#) FROM @))")]
    public async Task Every_part_of_a_statement_should_be_checked_against_the_role(string sql)
    {
        // The role may read the city of a buyer, which must not stand in for that of the staff.
        var (table, hidden, absent) = (await CallAsync("sale", "id"), await CallAsync("staff", "city"), await CallAsync("staff", "town"));
        Assert.Equal((403, 403), (table.Status, hidden.Status));
        Assert.Equal(absent.Body!.ToString().Replace("town", "city"), hidden.Body!.ToString());

        Task<Answered> CallAsync(string name, string column) => shop.Sql.CallAsync(sql.Replace("@", name).Replace("#", column), caller: Clerk);
    }

    [Fact]
    public async Task A_role_should_read_what_it_may_through_any_nesting() => Assert.Equal("1,'Di'", await shop.Sql.RunAsync(
        "WITH s AS (SELECT * FROM staff) SELECT * FROM s WHERE EXISTS (SELECT 1 FROM buyer b WHERE b.id = s.id AND name LIKE 'A%')", caller: Clerk));

    [Fact]
    public async Task A_write_should_see_the_table_as_it_was_before()
    {
        await shop.Sql.FillAsync("seen", """[{"id":1,"n":1},{"id":2,"n":2},{"id":3,"n":3}]""");
        await shop.Sql.RunAsync("UPDATE seen SET n = (SELECT SUM(n) FROM seen s WHERE s.id <= seen.id)");
        await shop.Sql.RunAsync("WITH top AS (SELECT MAX(id) AS id FROM seen) INSERT INTO seen (id, n) SELECT seen.id + top.id, n FROM seen, top");
        await shop.Sql.RunAsync("DELETE FROM seen WHERE EXISTS (SELECT 1 FROM seen s WHERE s.id = seen.id - 1 AND s.n < 6)");
        Assert.Equal("1,1;4,1", await shop.Sql.RunAsync("SELECT id, n FROM seen"));
    }

    [Fact]
    public async Task Writers_that_choose_a_record_by_a_sub_select_should_each_get_their_own()
    {
        await shop.Sql.FillAsync("job", JsonSerializer.Serialize(Enumerable.Range(0, 12).Select(id => new { id, worker = -1 })));
        await Task.WhenAll(Enumerable.Range(0, 12).Select(worker => Task.Run(() =>
            shop.Sql.RunAsync($"UPDATE job SET worker = {worker} WHERE id = (SELECT MIN(id) FROM job WHERE worker < 0)"))));
        Assert.Equal("12,0", await shop.Sql.RunAsync("SELECT COUNT(DISTINCT worker), MIN(worker) FROM job"));
    }

    [Theory]
    [InlineData("due > '2024-01-15'", "2;3")]
    [InlineData("NOT due > '2024-01-15'", "1")]
    [InlineData("due <> '2024-02-01'", "1;4")]
    [InlineData("due IN ('2024-02-01', 'x')", "2;3")]
    [InlineData("due BETWEEN '2024-01-01' AND '2024-01-31'", "1")]
    public async Task A_date_in_an_attribute_without_a_type_should_be_compared_with_a_text_that_spells_one(string condition, string ids)
    {
        await shop.Sql.Node.CallAsync("""{"operation":"create_table","table":"task","primary_key":"id"}""");
        await shop.Sql.RunAsync("INSERT INTO task (id, due) VALUES (1, TIMESTAMP '2024-01-01'), (2, TIMESTAMP '2024-02-01'), (3, '2024-02-01'), (4, 7)");
        Assert.Equal(ids, await shop.Sql.RunAsync($"SELECT id FROM task WHERE {condition}"));
        Assert.Equal(ids, await shop.Sql.RunAsync($"SELECT id FROM (SELECT * FROM task) t WHERE {condition}"));
    }

    [Theory]
    [InlineData("SELECT COUNT(*) FROM n WHERE k IN (SELECT k FROM n)", 4000)]
    [InlineData("SELECT COUNT(*) FROM n a WHERE EXISTS (SELECT 1 FROM n b WHERE b.k = a.k)", 6000)]
    [InlineData("SELECT COUNT(*) FROM n a WHERE (SELECT MAX(k) FROM n b WHERE b.id = a.id) >= 0", 4200)]
    [InlineData("SELECT COUNT(*) FROM n a WHERE k = (SELECT MAX(b.k) FROM n b JOIN n c ON c.k = b.k WHERE b.k + 1 = a.k + 1)", 10_000)]
    [InlineData("WITH t AS (SELECT k FROM n) SELECT COUNT(*) FROM t a JOIN t b USING (k)", 2000)]
    [InlineData("SELECT 2000 FROM n a WHERE id IN (SELECT MAX(k) FROM n WHERE id = 7) AND EXISTS (SELECT 1 FROM n WHERE id = a.k)", 10)]
    public async Task A_sub_select_should_not_read_its_table_again_for_each_row(string statement, int mostRecords)
    {
        var (answer, records) = await CountingHost.RunAsync(shop.Sql, statement);
        Assert.Equal("2000", answer);
        Assert.InRange(records, 1, mostRecords);
    }

    [Fact]
    public async Task More_rows_than_memory_should_be_kept_matched_combined_and_framed()
    {
        var memory = new MemoryBudget(4 << 20);
        using var sql = new SqlNode(new OperationSettings { Memory = memory, ReadDeadline = Wait.Deadline }, stepBytes: 256 << 10);
        Assert.Equal("4000,4000,7998,4000", await sql.RunAsync("""
            WITH t AS (SELECT value AS n, LPAD(value, 600, '0') AS text FROM generate_series(1, 4000))
            SELECT (SELECT COUNT(*) FROM t WHERE text IN (SELECT text FROM t) AND EXISTS (SELECT 1 FROM t other WHERE other.text = t.text)),
              (SELECT COUNT(*) FROM (SELECT text FROM t UNION SELECT text FROM t) u),
              (SELECT MAX(n + least) FROM (SELECT n, MIN(text) OVER (ORDER BY n ROWS BETWEEN 2 PRECEDING AND UNBOUNDED FOLLOWING)::int AS least FROM t) w),
              (SELECT COUNT(*) FROM t WHERE (SELECT value FROM generate_series(t.n, t.n + 2) ORDER BY LPAD(value, 600) LIMIT 1) = n)
            """));
        Assert.Equal(0, memory.Used);
    }

    [Fact]
    public async Task An_endless_statement_should_end_at_its_bound_or_its_deadline()
    {
        const string endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT COUNT(*) FROM n";
        using var patient = new SqlNode(new OperationSettings { ReadDeadline = Wait.Deadline });
        Assert.Contains("not ended after 100000 rounds", (await patient.CallAsync(endless)).Error, StringComparison.Ordinal);
        using var hasty = new SqlNode(new OperationSettings { ReadDeadline = TimeSpan.FromMilliseconds(50) });
        Assert.Equal(504, (await hasty.CallAsync("SELECT 1 WHERE 0 < ALL (SELECT value FROM generate_series(1, 1e15))")).Status);
        Assert.Equal(504, (await hasty.CallAsync("SELECT VAR(value) OVER (ROWS 90000 PRECEDING) FROM generate_series(1, 2e5) ORDER BY 1")).Status);
    }

    [Theory]
    [InlineData("SELECT (", ")", 40, "nested at most 32 deep")]
    [InlineData("SELECT * FROM (", ") t", 40, "nested at most 32 deep")]
    [InlineData("(", ")", 5000, "nested at most 32 deep")]
    [InlineData("", " UNION SELECT 1", 1000, "at most 1000 SELECTs")]
    public async Task A_statement_that_multiplies_itself_should_be_refused(string before, string after, int times, string cause)
    {
        var answer = await shop.Sql.CallAsync($"{string.Concat(Enumerable.Repeat(before, times))}SELECT 1{string.Concat(Enumerable.Repeat(after, times))}");
        Assert.Contains(cause, answer.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sub_select_in_many_places_should_be_bound_once_and_what_it_compares_should_count_each_time()
    {
        var nested = Enumerable.Range(0, 30).Aggregate("SELECT 1", (inner, _) => $"SELECT 1 IS DISTINCT FROM ({inner})");
        Assert.Equal(200, (await shop.Sql.CallAsync(nested)).Status);
        var cases = string.Concat(Enumerable.Repeat(" WHEN TRUE THEN 1", 100));
        var compared = Enumerable.Range(0, 4).Aggregate("1", (inner, _) => $"(CASE {inner}{cases} END IN (SELECT 1))");
        Assert.Contains("at most 200000", (await shop.Sql.CallAsync($"SELECT {compared}")).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(250, 0, "FROM t{0}")]
    [InlineData(200, 0, "FROM (SELECT (SELECT n FROM t{0}) AS n) t")]
    [InlineData(6, 100, "FROM t{0}")]
    public async Task A_chain_of_names_that_could_overflow_the_stack_should_be_refused(int length, int windows, string from)
    {
        var ranks = string.Concat(Enumerable.Range(0, windows).Select(place => $", RANK() OVER (ORDER BY n + {place})"));
        var names = string.Concat(Enumerable.Range(0, length).Select(last =>
            $", t{last + 1} AS (SELECT n{ranks} {from.Replace("{0}", $"{last}", StringComparison.Ordinal)})"));
        var answer = await shop.Sql.CallAsync($"WITH t0 AS (SELECT 1 AS n){names} SELECT n FROM t{length}");
        Assert.Contains("at most 500 steps", answer.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Names_that_each_read_the_one_before_twice_should_run_and_be_explained_once_each()
    {
        var names = string.Concat(Enumerable.Range(0, 60).Select(last => $", t{last + 1} AS (SELECT a.n * b.n AS n FROM t{last} a, t{last} b)"));
        Assert.Equal("1", await shop.Sql.RunAsync($"WITH t0 AS (SELECT 1 AS n){names} SELECT * FROM t60"));
        Assert.Equal(121, (await shop.Sql.CallAsync($"EXPLAIN WITH t0 AS (SELECT 1 AS n){names} SELECT * FROM t60")).Body!.AsArray().Count);
    }
}
