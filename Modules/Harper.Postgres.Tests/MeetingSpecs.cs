using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.ConstraintSpecs;

namespace Harper.Tests.Postgres;

/// <summary>What SQL has declared, between nodes that have not had the same past or do not have the same rows (rule 54).</summary>
[Slow]
public sealed class MeetingSpecs : IAsyncLifetime
{
    private static readonly object Credentials = new { username = "admin", password = SecuredNode.Password };

    private readonly string _prefix = Loopback.TakePrefix();
    private readonly List<LocalNode> _nodes = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    [Fact]
    [RaisesAlarm("Two clusters have declared")]
    public async Task Clusters_that_have_declared_one_name_should_not_be_joined_and_keep_their_rows_apart_if_they_meet_by_routes()
    {
        var (one, other) = (await StartAsync(), await StartAsync());
        Assert.Equal("CREATE TABLE", await AskAsync(one, "CREATE TABLE pet (id int PRIMARY KEY, age int)"));
        Assert.Equal("CREATE TABLE; INSERT 0 1", await AskAsync(other, "CREATE TABLE pet (id int PRIMARY KEY, age int CHECK (age > 0)); "
            + "INSERT INTO pet VALUES (1, 1)"));
        Assert.Equal("INSERT 0 1", await AskAsync(one, "INSERT INTO pet VALUES (2, -1)"));
        var (_, refusal) = await one.RunAsync(new { operation = "add_node", url = $"ws://{other.Address}:9933", authorization = Credentials });
        Assert.Contains("Two clusters have declared 'data.pet'", $"{refusal}", StringComparison.Ordinal);

        await Task.WhenAll(_nodes.Select(node => node.StopAsync()));
        one.Start("--REPLICATION_ROUTES", $"[\"{other.Address}\"]");
        other.Start("--REPLICATION_ROUTES", $"[\"{one.Address}\"]");
        foreach (var node in _nodes) await node.WaitUntilAnsweringAsync();
        foreach (var node in _nodes) await UntilAsync(node, new { operation = "cluster_status" }, "Two clusters have declared 'data.pet'");
        await UntilAsync(one, new { operation = "verify_database" }, "Two clusters have declared 'data.pet'");

        var all = new { operation = "sql", sql = "SELECT * FROM data.pet" };
        Assert.Equal(["""[{"id":2,"age":-1}]""", """[{"id":1,"age":1}]"""], [$"{await one.CallAsync(all)}", $"{await other.CallAsync(all)}"]);
    }

    [LongRunFact]
    public async Task A_node_that_has_missed_the_drop_of_a_database_should_take_the_next_table_of_the_same_name()
    {
        var (one, _, away) = (await StartAsync(), await StartAsync(), await StartAsync());
        await Voters.JoinAsync(_nodes);
        await MakeAsync(1);
        await UntilAsync(away, new { operation = "sql", sql = "SELECT id FROM shop.pet" }, """[{"id":1}]""");
        await away.StopAsync();
        await Voters.LeaderAsync(_nodes);
        await one.RunAsync(new { operation = "drop_database", database = "shop", replicated = true });
        await MakeAsync(2);
        await away.StartAgainAsync();

        foreach (var node in _nodes)
        {
            await UntilAsync(node, new { operation = "sql", sql = "SELECT id FROM shop.pet" }, """[{"id":2}]""");
            await UntilAsync(node, new { operation = "verify_database", database = "shop" }, "6 of 6 comparisons found equal");
        }

        async Task MakeAsync(int id)
        {
            Assert.Equal("CREATE DATABASE", await AskAsync(one, "CREATE DATABASE shop"));
            Assert.Equal("CREATE TABLE; INSERT 0 1", await AskAsync(one, $"CREATE TABLE shop.pet (id int PRIMARY KEY); INSERT INTO shop.pet VALUES ({id})"));
        }
    }

    [Fact]
    public async Task An_edge_should_cascade_to_the_children_that_it_has_and_name_those_that_it_lacks()
    {
        var (hub, edge) = (await StartAsync(), await StartAsync());
        Assert.EndsWith("INSERT 0 3", await AskAsync(hub, """
            CREATE TABLE client (id int PRIMARY KEY); CREATE TABLE sale (id int PRIMARY KEY, client int REFERENCES client ON DELETE CASCADE, store text);
            INSERT INTO client VALUES (1), (2); INSERT INTO sale VALUES (1, 1, 'lisbon'), (2, 2, 'lisbon'), (3, 2, 'porto')
            """));
        object[] own = [new { database = "system" }, new { database = "data", edge = edge.Address, where = new { sale = new { store = "lisbon" } } }];
        await edge.CallAsync(new { operation = "add_node", hostname = hub.Address, authorization = Credentials, sendsTo = own, receivesFrom = own });
        await UntilAsync(edge, new { operation = "sql", sql = "SELECT id FROM data.sale", consistency = "cluster" }, """[{"id":1},{"id":2}]""");

        Assert.Equal("DELETE 1", await AskAsync(edge, "DELETE FROM client WHERE id = 1"));
        Assert.Matches("^error 0A000 .*sale_client_fkey.*hub", await AskAsync(edge, "DELETE FROM client WHERE id = 2"));
        Assert.Matches("error 0A000 .*sale_client_fkey", await AskAsync(edge, "BEGIN; DELETE FROM client; INSERT INTO client VALUES (2); COMMIT"));
        Assert.Equal("2; 3; SELECT 2", await AskAsync(hub, "SELECT id FROM sale ORDER BY id"));
    }

    [LongRunFact]
    public async Task A_node_that_lacks_the_table_of_the_children_should_not_replace_their_parent()
    {
        var (hub, narrow) = (await StartAsync(), await StartAsync());
        Assert.EndsWith("INSERT 0 1", await AskAsync(hub, """
            CREATE TABLE client (id int PRIMARY KEY, age int); CREATE TABLE sale (id int PRIMARY KEY, client int REFERENCES client ON DELETE CASCADE);
            INSERT INTO client VALUES (1), (2); INSERT INTO sale VALUES (1, 1)
            """));
        object[] own = [new { database = "system" }, new { database = "data", excludeTables = (string[])["sale"] }];
        await narrow.CallAsync(new { operation = "add_node", hostname = hub.Address, authorization = Credentials, sendsTo = own, receivesFrom = own });
        await UntilAsync(narrow, new { operation = "sql", sql = "SELECT id FROM data.client", consistency = "cluster" }, """[{"id":1},{"id":2}]""");

        Assert.Matches("error 0A000 .*client_pkey", await AskAsync(narrow, "BEGIN; DELETE FROM client WHERE id = 1; INSERT INTO client VALUES (1); COMMIT"));
        Assert.Equal("DELETE 1; UPDATE 1", await AskAsync(narrow, "DELETE FROM client WHERE id = 2; UPDATE client SET age = 1"));
    }

    private static async Task<string> AskAsync(LocalNode node, string sql)
    {
        using var probe = await PgProbe.LogInAsync(node.Address);
        return await AnswerAsync(probe, sql);
    }

    private static Task UntilAsync(LocalNode node, object operation, string words)
    {
        var answer = "";
        return Wait.UntilAsync(
            async () => (answer = $"{(await node.RunAsync(operation)).Body}").Replace("\\u0027", "'", StringComparison.Ordinal)
                .Contains(words, StringComparison.Ordinal),
            $"{node.Address} answers with {words}", seen: () => answer);
    }

    private Task<LocalNode> StartAsync()
    {
        _nodes.Add(new LocalNode($"{_prefix}.{_nodes.Count + 1}", ("POSTGRES_PORT", "5432")));
        _nodes[^1].GiveKey();
        return _nodes[^1].StartAndWaitAsync();
    }
}
