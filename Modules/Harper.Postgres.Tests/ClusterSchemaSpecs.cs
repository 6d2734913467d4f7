using System.Net.Http.Json;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>What SQL declares, on nodes that were away or join later (ADR 35).</summary>
[Slow]
public sealed class ClusterSchemaSpecs(Voters voters) : IClassFixture<Voters>
{
    private List<LocalNode> Nodes => voters.Nodes;

    [Fact]
    [Sampled]
    public async Task A_node_that_was_away_and_one_that_joins_should_get_every_change_of_schema_with_its_rows()
    {
        var rows = SampledAttribute.Share(6000);
        await RunAsync(Nodes[0], "CREATE TABLE pet (id int PRIMARY KEY, age int, gone text); "
            + $"INSERT INTO pet SELECT n, 1, 'x' FROM generate_series(1, {rows}) n");
        await RunAsync(Nodes[1], "CREATE TABLE old (id int PRIMARY KEY); INSERT INTO old VALUES (1)");
        await UntilAsync(Nodes[2], "SELECT count(*) FROM data.old", "1");
        await Nodes[2].StopAsync();
        await RunAsync(await Voters.LeaderAsync(Nodes), """
            ALTER TABLE pet RENAME age TO years; ALTER TABLE pet DROP gone; DROP TABLE old; ALTER TABLE pet RENAME TO old;
            CREATE TABLE pet (name text); INSERT INTO pet VALUES ('Rex'); UPDATE old SET years = 2 WHERE id = 1
            """);
        await RunAsync(Nodes[0], "CREATE DATABASE shop");
        await RunAsync(Nodes[0], "CREATE TABLE shop.item (id int PRIMARY KEY); INSERT INTO shop.item VALUES (4)");
        await RunAsync(Nodes[0], "CREATE SCHEMA yard; CREATE TABLE yard.hut (pet int REFERENCES old); INSERT INTO yard.hut VALUES (1)");
        await using var joining = new LocalNode(voters.Spare, ("POSTGRES_PORT", "5432"));
        joining.GiveKey();
        await Task.WhenAll(Nodes[2].StartAgainAsync(), joining.StartAndWaitAsync());
        var authorization = new { username = "admin", password = SecuredNode.Password };
        await joining.CallAsync(new { operation = "add_node", url = $"ws://{Nodes[0].Address}:9933", authorization });

        foreach (var node in Nodes.Append(joining))
        {
            await UntilAsync(node, "SELECT sum(years) FROM data.old", $"{rows + 1}");
            await UntilAsync(node, "SELECT * FROM data.old WHERE id = 1", "1 2");
            await UntilAsync(node, "SELECT name FROM data.pet", "Rex");
            await UntilAsync(node, "SELECT id FROM shop.item", "4");
            await UntilAsync(node, "SELECT pet FROM data.`yard.hut`", "1");
            await Wait.UntilAsync(() => node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Hidden.Count == 2, $"{node.Address} has no stage left");
        }

        await Nodes[0].CallAsync(new { operation = "remove_node", name = joining.Address });
    }

    [Fact]
    public async Task A_spread_table_should_be_declared_and_emptied_on_all_nodes()
    {
        await RunAsync(Nodes[0], """CREATE TABLE event (id int PRIMARY KEY, n int) WITH (residency = '{"replicateTo": 1}')""");
        foreach (var (round, sum) in new[] { (1, "30"), (2, "60") })
        {
            foreach (var node in Nodes) await Wait.UntilAsync(() => IsRouted(node), $"{node.Address} routes the table");
            await RunAsync(Nodes[round], $"INSERT INTO event SELECT id + {100 * round}, {round} FROM generate_series(1, 30) id");
            foreach (var node in Nodes) await UntilAsync(node, "SELECT sum(n) FROM data.event", sum);
            await RunAsync(Nodes[round], "TRUNCATE event");
            foreach (var node in Nodes) await UntilAsync(node, "SELECT count(*) FROM data.event", "0");
        }

        static bool IsRouted(LocalNode node) => node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new("event")) is { IsRouted: true };
    }

    /// <summary>The leader applies each TRUNCATE first, and then hears from peers that still have the earlier table.</summary>
    [Fact]
    public async Task Truncating_a_sharded_table_should_raise_no_alarm_about_lost_records()
    {
        await RunAsync(Nodes[0], """CREATE TABLE scratch (id int PRIMARY KEY) WITH (residency = '{"replicateTo": 1}')""");
        for (var round = 0; round < 6; round++)
        {
            if (round > 0) await RunAsync(await Voters.LeaderAsync(Nodes), "TRUNCATE scratch");
            await Wait.UntilAsync(
                () => Tables() is var tables && tables.TrueForAll(table => table is { Routing: { Filters: true, Relied: [_] } })
                    && tables.DistinctBy(table => table!.Began).Count() == 1,
                "all nodes have rebalanced the table");
            Assert.All(Tables(), table => Assert.Null(table!.Routing!.Loss));
        }

        List<TableDefinition?> Tables() => Nodes.ConvertAll(node => node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new("scratch")));
    }

    [Fact]
    public async Task Operations_should_rename_an_attribute_of_their_own_tables_on_every_node_and_leave_declared_ones_alone()
    {
        await RunAsync(Nodes[0], "CREATE TABLE kept (id int PRIMARY KEY, n int)");
        var (status, refusal) = await Nodes[0].RunAsync(new { operation = "drop_table", table = "kept", replicated = true });
        Assert.True(status == 400 && $"{refusal}".Contains("DROP TABLE", StringComparison.Ordinal), $"{refusal}");

        await Nodes[0].CallAsync(new { operation = "create_table", table = "note", primary_key = "id" });
        await Nodes[0].CallAsync(new { operation = "insert", table = "note", records = new[] { new { id = 1, age = 3 } } });
        await Nodes[0].CallAsync(new { operation = "rename_attribute", table = "note", attribute = "age", to = "years" });
        foreach (var node in Nodes)
        {
            await UntilAsync(node, "SELECT id FROM data.note WHERE years = 3", "1");
            await UntilAsync(node, "SELECT count(*) FROM data.kept", "0");
        }
    }

    [Fact]
    public async Task A_comparison_should_cover_the_declarations_and_heal_a_declared_table()
    {
        await RunAsync(Nodes[0], "CREATE DATABASE checked");
        await RunAsync(Nodes[0], "CREATE TABLE checked.pet (id serial PRIMARY KEY, n int); INSERT INTO checked.pet (n) VALUES (1); "
            + "ALTER TABLE checked.pet ALTER n TYPE text");
        foreach (var node in Nodes) await UntilAsync(node, "SELECT n FROM checked.pet", "1");
        // Raft delivers the rows before the first copies of the database have run, and such a copy would spread the extra row.
        var replicas = Nodes.ConvertAll(node => node.Databases.Find(new DatabaseName("checked"))!);
        await Wait.UntilAsync(
            () => replicas.TrueForAll(replica => replica.Engine.Positions is { HasHistory: true, Copy: null, PeerIncarnations.Count: >= 2 }
                && replica.Streams!.Runs.Count() >= 2),
            "each node streams the database from both peers");
        var database = replicas[1];
        var stamp = AgreedOrigin.LatestStampIn(database.Engine.Positions.Through);
        var row = new Change(new("pet"), KeyCodec.FromNumber(2), ChangeKind.Put, Records.Record(("id", 2), ("n", "2")));
        await database.CommitAsync(new CommitRequest.MergeRows([new CopiedChange(row, stamp)], new NodeName(Nodes[0].Address)));

        var verified = await Nodes[1].CallAsync(new { operation = "verify_database", database = "checked" });
        Assert.Equal(
            ["/schema equal", "/sequences equal", "pet healed"],
            verified.GetProperty("tables").EnumerateArray().Select(each => $"{each.GetProperty("table")} {each.GetProperty("state")}").Distinct());
        foreach (var node in Nodes) await UntilAsync(node, "SELECT n FROM checked.pet", "1 2");
    }

    [Fact]
    public async Task The_types_of_columns_should_keep_their_values_and_their_order_in_a_spread_table_on_every_road()
    {
        const string Key = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a1", Long = "12345678901234567890.123456789";
        await RunAsync(Nodes[0], """
            CREATE TABLE typed (id uuid PRIMARY KEY, n int, exact numeric, wide numeric(18,2), day date, at timestamptz, clock time)
            WITH (residency = '{"replicateTo": 1}', export = true); CREATE INDEX ON typed (exact); CREATE INDEX ON typed (at)
            """);
        foreach (var node in Nodes)
            await Wait.UntilAsync(() => node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new("typed")) is { IsRouted: true }, "it is routed");
        await RunAsync(Nodes[0], $"INSERT INTO typed VALUES ('{Key}1', 1, {Long}, 10, '2024-01-31', '2024-01-31 10:00:00.123456Z', '10:00:00.000001')");
        await RunAsync(Nodes[1], $"INSERT INTO typed VALUES ('{Key}2', 2, 9.50, 9.5, '0999-12-31', '2024-01-31 10:00:00.123455Z', '10:00')");
        await RunAsync(Nodes[2], $"INSERT INTO typed VALUES ('{Key}3', 3, 9.5, -100, '2024-02-01', '2024-01-31 10:00:00Z', '09:00'), "
            + $"('{Key}4', 4, 100, -9, NULL, NULL, NULL)");
        (string Sql, string GraphQl, string Found)[] questions =
        [
            ("true ORDER BY exact DESC, n LIMIT 3", "sort: [{exact: DESC}, {n: ASC}], limit: 3", "1 4 2"),
            ("true ORDER BY wide LIMIT 2", "sort: {wide: ASC}, limit: 2", "3 4"),
            ("exact = '9.500' ORDER BY n", "exact: \"9.500\", sort: {n: ASC}", "2 3"),
            ("exact > '12345678901234567890.123456788'", "where: {exact: {gt: \"12345678901234567890.123456788\"}}", "1"),
            ("wide > 9.6", "where: {wide: {gt: \"9.6\"}}", "1"),
            ($"exact = {Long}", $"exact: \"{Long}\"", "1"),
            ($"id = '{Key.ToUpperInvariant()}2'", $"id: \"{Key.ToUpperInvariant()}2\"", "2"),
            ("at = '2024-01-31T12:00:00.123456+02:00'", "at: \"2024-01-31T12:00:00.123456+02:00\"", "1"),
            ("at < '2024-01-31T10:00:00.123456Z' ORDER BY at", "where: {at: {lt: \"2024-01-31T10:00:00.123456Z\"}}, sort: {at: ASC}", "3 2"),
            ("day <= '2024-01-31' ORDER BY day", "where: {day: {le: \"2024-01-31\"}}, sort: {day: ASC}", "2 1"),
            ("clock > '10:00'", "where: {clock: {gt: \"10:00\"}}", "1"),
        ];
        await Nodes[1].CallAsync(Writing.WritingNode.Declaring("type graph @table @export { id: ID @primaryKey }")
            .With("config.yaml", "rest: true\ngraphql: true\ngraphqlSchema:\n  files: schema.graphql").Deployment("graph"));
        await UntilAsync(Nodes[1], "SELECT count(*) FROM data.typed", "4");
        using var probe = await PgProbe.LogInAsync(Nodes[1].Address);
        List<string> wrong = [];
        foreach (var (condition, arguments, found) in questions)
        {
            var (overHttp, graph) = (await SqlAsync($"SELECT n FROM data.typed WHERE {condition}"), await GraphQlAsync($"typed({arguments}) {{ n }}"));
            foreach (var answer in (string[])[await probe.RowsAsync($"SELECT n FROM typed WHERE {condition}"), overHttp, graph])
                if (string.Join(' ', answer.Where(char.IsAsciiDigit)) != found) wrong.Add($"{condition}: {answer}");
        }

        Assert.True(wrong is [], string.Join('\n', wrong));
        Assert.Equal(
            $$"""{"data":{"typed":[{"id":"{{Key}}1","exact":"{{Long}}","wide":"10.00","day":"2024-01-31","at":"2024-01-31T10:00:00.123456Z"}]""" + "}}",
            await GraphQlAsync("typed(n: 1) { id exact wide day at }"));
        Assert.Equal(
            "12345678901234568009.123456789|-100.00|3|2024-01-31 10:00:00.123456+00",
            await probe.RowsAsync("SELECT sum(exact), min(wide), count(DISTINCT exact), max(at) FROM typed"));
        Assert.Equal("2; 1; 1", await probe.RowsAsync("SELECT count(*) FROM typed GROUP BY exact ORDER BY exact"));
        Assert.Equal(
            $$"""[{"most":"{{Long}}","least":"-100.00","kinds":3}]""",
            await SqlAsync("SELECT MAX(exact) AS most, MIN(wide) AS least, COUNT(DISTINCT exact) AS kinds FROM data.typed"));
        Assert.Equal("""[{"n":2},{"n":1},{"n":1}]""", await SqlAsync("SELECT COUNT(*) AS n FROM data.typed GROUP BY exact ORDER BY exact"));

        async Task<string> SqlAsync(string sql) => $"{(await Nodes[1].RunAsync(new { operation = "sql", sql })).Body}";
    }

    private async Task<string> GraphQlAsync(string field)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{Nodes[1].Address}:9926/graphql");
        request.Headers.Authorization = TestNode.Basic("admin", SecuredNode.Password);
        request.Content = JsonContent.Create(new { query = $"{{ {field} }}" });
        using var answer = await Nodes[1].Client.SendAsync(request, TestContext.Current.CancellationToken);
        return await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }

    private static async Task RunAsync(LocalNode node, string sql)
    {
        using var probe = await PgProbe.LogInAsync(node.Address);
        Assert.False((await probe.AskAsync(sql)).Contains("error", StringComparison.Ordinal), probe.Complaint);
    }

    /// <summary>Asks without making the read current, so the node shows what replication has brought it.</summary>
    private static Task UntilAsync(LocalNode node, string sql, string values) => Wait.UntilAsync(
        async () => await node.RunAsync(new { operation = "sql", sql }) is (200, var found)
            && string.Join(' ', found.EnumerateArray().SelectMany(row => row.EnumerateObject()).Select(cell => cell.Value.ToString())) == values,
        $"{node.Address} answers {sql} with {values}");
}
