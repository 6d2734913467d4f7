using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Core.Permissions;
using Harper.Tests.Sql;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>Proves who learns of running and slow queries, and what cancelling one does.</summary>
public sealed class QueryWatchSpecs
{
    private const string Endless = "FROM n a, n b, n c, n d, n e, n f";

    private static readonly Caller Sue = User("sue", mayInsert: true), Bob = User("bob", mayInsert: true);

    [Theory]
    [InlineData($"SELECT COUNT(*) {Endless}")]
    [InlineData($"INSERT INTO n (id) SELECT a.id + 1000 {Endless} WHERE a.id + b.id + c.id + d.id + e.id + f.id = 0")]
    public async Task A_running_statement_should_be_listed_and_cancelled_only_by_its_user_or_a_super_user(string statement)
    {
        using var sql = await NodeAsync(TimeSpan.FromHours(1));
        var running = Task.Run(() => sql.CallAsync(statement, caller: Sue), TestContext.Current.CancellationToken);
        await Wait.UntilAsync(async () => (await ListAsync(sql, "running", Sue)).Count == 1, "the statement is listed");
        var listed = Assert.Single(await ListAsync(sql, "running", OperationNode.Admin))!;
        Assert.Equal(("sue", "sql", statement), ($"{listed["user"]}", $"{listed["kind"]}", $"{listed["query"]}"));
        var cancel = $$"""{"operation":"cancel_query","id":"{{listed["id"]}}"}""";
        Assert.Empty(await ListAsync(sql, "running", Bob));
        Assert.Equal(404, (await sql.Node.CallAsync(cancel, Bob)).Status);
        Assert.Equal(200, (await sql.Node.CallAsync(cancel, Sue)).Status);
        Assert.Equal(409, (await running).Status);
        Assert.Empty(await ListAsync(sql, "running", OperationNode.Admin));
        Assert.True(Assert.Single(await ListAsync(sql, "slow", Sue))!["cancelled"]!.GetValue<bool>());
        Assert.Equal("100", await sql.RunAsync("SELECT COUNT(*) FROM n"));
    }

    [Fact]
    public async Task A_slow_query_should_be_kept_with_its_plan_and_without_its_values()
    {
        using var sql = await NodeAsync(TimeSpan.Zero);
        await sql.RunAsync("SELECT id FROM n WHERE id = ?", "[42]", Sue);
        await sql.Node.CallAsync("""{"operation":"search_by_conditions","table":"n","conditions":[{"attribute":"id","comparator":"equals","value":42}]}""",
            Sue);
        await sql.RunAsync("SELECT 1", caller: Sue with { Acting = true });
        Assert.Equal(
            ["search: data.n where id equals ?: by key, 1 records read", "sql: SELECT id FROM n WHERE id = ?: read data.n: by key"],
            (await ListAsync(sql, "slow", Sue)).Select(slow => $"{slow!["kind"]}: {slow["query"]}: {string.Join("; ", slow["plan"]!.AsArray())}"));
        Assert.Equal(3, (await ListAsync(sql, "slow", OperationNode.Admin)).Count);
        Assert.Empty(await ListAsync(sql, "slow", Bob));
        Assert.Empty(await ListAsync(sql, "slow", User("sue", mayInsert: false)));
    }

    [Fact]
    public async Task Many_slow_queries_of_one_user_should_push_out_only_its_own()
    {
        using var sql = await NodeAsync(TimeSpan.Zero);
        await sql.RunAsync($"SELECT 1 AS n, '{new string('x', 10_000)}' AS long", caller: Sue);
        for (var number = 0; number < 250; number++) await sql.RunAsync($"SELECT {number}", caller: Bob);
        Assert.Equal(4099, $"{Assert.Single(await ListAsync(sql, "slow", Sue))!["query"]}".Length);
        var kept = await ListAsync(sql, "slow", Bob);
        Assert.Equal((199, "SELECT 249"), (kept.Count, $"{kept[0]!["query"]}"));
    }

    private static Caller User(string name, bool mayInsert) => new(name, SuperUser: false)
    {
        Role = RolePermissionReader.Read(
            JsonSerializer.SerializeToElement(new { data = new { tables = new { n = new { read = true, insert = mayInsert } } } })),
    };

    private static async Task<JsonArray> ListAsync(SqlNode sql, string which, Caller caller) =>
        (await sql.Node.CallAsync($$"""{"operation":"list_{{which}}_queries"}""", caller)).Body!.AsArray();

    private static async Task<SqlNode> NodeAsync(TimeSpan slowAfter)
    {
        var sql = new SqlNode(new OperationSettings { ReadDeadline = Wait.Deadline, Queries = new QueryWatch(slowAfter) });
        await sql.FillAsync("n", JsonSerializer.Serialize(Enumerable.Range(0, 100).Select(id => new { id })));
        return sql;
    }
}
