using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>What SQL declares, on nodes that were away or join later (ADR 35).</summary>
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
