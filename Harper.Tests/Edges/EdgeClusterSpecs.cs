using System.Text.Json;
using Harper.Actors.Membership;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Transactions;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Edges;

/// <summary>Proves rules 48 to 51 between whole nodes, over a network in memory: what operators say, and what they see.</summary>
public sealed class EdgeClusterSpecs : ClusterSpecBase
{
    private const string Hub = "127.0.0.2", Edge = "127.0.0.3", Third = "127.0.0.4";

    [Fact]
    [Slow]
    public async Task An_edge_should_get_and_give_only_its_rows_while_they_move_and_its_filter_changes_and_ends()
    {
        var (hub, edge, third) = (await StartAsync(Hub), await StartAsync(Edge), await StartAsync(Third));
        await hub.WriteAsync("data", "prices", 1);
        await hub.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id" });
        await WriteAsync(hub, "insert", """{"id":1,"store":"lisbon","n":1},{"id":2,"store":"porto","n":2},{"id":3,"store":"lisbon"},{"id":4,"store":"faro"}""");
        await third.CallAsync(new { operation = "add_node", hostname = Hub, authorization = Credentials });
        var answer = await LinkAsync(edge, "add_node", "lisbon");
        Assert.Contains("orders only where store is 'lisbon'", answer.GetProperty("directions").GetString());
        await HasAsync(edge, 1, 3);
        await Wait.UntilAsync(() => edge.Has("prices", 1), "the other table comes whole");

        // A patch and a delete that do not name the store, a row that enters and one that leaves.
        await WriteAsync(hub, "update", """{"id":2,"store":"lisbon"},{"id":1,"store":"porto"},{"id":4,"n":4}""");
        await hub.CallAsync(new { operation = "delete", table = "orders", ids = new[] { 3 } });
        await HasAsync(edge, 2);
        Assert.Equal(2, await FigureAsync(edge, 2));

        // The edge writes a row of its own, one that stays with it, and one whose key is another store's.
        await WriteAsync(edge, "insert", """{"id":5,"store":"lisbon"},{"id":6,"store":"draft"},{"id":4,"store":"lisbon","n":99}""");
        await WriteAsync(edge, "update", """{"id":2,"n":20}""");
        await HasAsync(edge, 2, 5, 6);
        await Wait.UntilAsync(async () => third.Has("orders", 5) && await FigureAsync(third, 2) == 20, "the hub passes on what the edge gives");
        await HasAsync(third, 1, 2, 4, 5);
        Assert.Equal(4, await FigureAsync(hub, 4));
        Assert.Contains("may write only records of", (await hub.CallAsync(new { operation = "get_quarantine", database = "data" })).GetRawText());

        edge = await RestartAsync(edge);
        await WriteAsync(edge, "update", """{"id":5,"store":"faro"}""");
        await HasAsync(edge, 2, 6);
        await hub.CallAsync(new { operation = "verify_database", database = "data" });
        await HasAsync(hub, 1, 2, 4, 5);
        await HasAsync(edge, 2, 6);
        var shown = (await edge.CallAsync(new { operation = "cluster_status", peer = Hub })).GetProperty("connections")[0].GetProperty("rowFilters")[0];
        Assert.Equal("""{"orders":{"store":["lisbon"]}}""", shown.GetProperty("gets").GetRawText());

        await LinkAsync(edge, "update_node", "faro");
        await HasAsync(edge, 4, 5, 6);
        await edge.CallAsync(new { operation = "add_node", hostname = Hub });
        foreach (var node in Nodes) await HasAsync(node, 1, 2, 4, 5, 6);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Slow]
    public async Task An_edge_that_does_not_send_a_table_should_keep_its_writes_to_rows_that_leave(bool sendsAtFirst)
    {
        var (hub, edge) = (await StartAsync(Hub), await StartAsync(Edge));
        await hub.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id" });
        await WriteAsync(hub, "insert", """{"id":1,"store":"lisbon","n":1},{"id":2,"store":"lisbon"}""");
        object[] everything = [new { database = "system" }, new { database = "data" }];
        object[] withoutOrders = [new { database = "system" }, new { database = "data", excludeTables = new[] { "orders" } }];
        await SetDirectionsAsync("add_node", sendsAtFirst ? everything : withoutOrders);
        await HasAsync(edge, 1, 2);

        // If the edge was still empty when the hub copied from it, the hub confirms that copy only with the next write.
        await edge.WriteAsync("data", "prices", 1);
        await Wait.UntilAsync(() => SendsOrders() == sendsAtFirst, "the hub has copied what the edge sends");
        if (sendsAtFirst) await SetDirectionsAsync("update_node", withoutOrders);
        await Wait.UntilAsync(() => !SendsOrders(), "the edge withholds the table");

        await WriteAsync(edge, "update", """{"id":1,"n":7}""");
        await WriteAsync(hub, "update", """{"id":1,"store":"porto"},{"id":2,"store":"porto"}""");
        await Wait.UntilAsync(() => !edge.Has("orders", 2), "the row without a local write leaves");
        Assert.True(edge.Has("orders", 1));

        await edge.CallAsync(new { operation = "add_node", hostname = Hub });
        var written = new { operation = "sql", sql = "SELECT id FROM data.orders WHERE n = 7 AND store = 'porto'" };
        await Wait.UntilAsync(async () => (await hub.CallAsync(written)).GetArrayLength() == 1, "the hub receives the write once the filter is removed");

        bool SendsOrders() => edge.Databases.Find(new("data"))!.Engine.Positions.Given.GetValueOrDefault(new(Hub))?.Allows(new("orders")) != false;

        Task SetDirectionsAsync(string operation, object[] sendsTo) =>
            edge.CallAsync(new { operation, hostname = Hub, authorization = Credentials, sendsTo, receivesFrom = Entries("lisbon") });
    }

    [Fact]
    [Slow]
    public async Task An_edge_should_keep_its_writes_to_rows_that_leave_if_only_the_hub_declines_the_table()
    {
        var (hub, edge) = (await StartAsync(Hub), await StartAsync(Edge));
        await hub.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id" });
        await WriteAsync(hub, "insert", """{"id":1,"store":"lisbon","n":1},{"id":2,"store":"lisbon"}""");
        object[] everything = [new { database = "system" }, new { database = "data" }];
        object[] withoutOrders = [new { database = "system" }, new { database = "data", excludeTables = new[] { "orders" } }];
        await SetRouteAsync(hub, Edge, Entries("lisbon"), withoutOrders);
        await SetRouteAsync(edge, Hub, everything, Entries("lisbon"));
        await HasAsync(edge, 1, 2);

        await WriteAsync(edge, "update", """{"id":1,"n":7}""");
        await WriteAsync(hub, "update", """{"id":1,"store":"porto"},{"id":2,"store":"porto"}""");
        await Wait.UntilAsync(() => !edge.Has("orders", 2), "the row without a local write leaves");
        Assert.True(edge.Has("orders", 1));
        Assert.Equal((7, 1), (await FigureAsync(edge, 1), await FigureAsync(hub, 1)));

        static Task SetRouteAsync(ClusterNode node, string host, object[] sendsTo, object[] receivesFrom) =>
            node.CallAsync(new { operation = "cluster_set_routes", routes = new[] { new { host, sendsTo, receivesFrom } } });
    }

    [Theory]
    [InlineData("yes")]
    [InlineData("no")]
    [Slow]
    public async Task An_edge_should_send_an_earlier_local_write_with_its_next_write_to_a_row_that_the_hub_has_opened(string openAfterwards)
    {
        var (hub, edge) = (await StartAsync(Hub), await StartAsync(Edge));
        await hub.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id" });
        await WriteAsync(hub, "insert", """{"id":1,"store":"lisbon","open":"no","n":1},{"id":2,"store":"lisbon","open":"yes","n":1}""");
        object[] sendsTo = [new { database = "system" }, new { database = "data", edge = Edge, where = new { orders = new { open = "yes" } } }];
        await edge.CallAsync(new { operation = "add_node", hostname = Hub, authorization = Credentials, sendsTo, receivesFrom = Entries("lisbon") });
        await HasAsync(edge, 1, 2);
        await WriteAsync(edge, "update", """{"id":1,"n":7},{"id":2,"n":7}""");
        await Wait.UntilAsync(async () => await FigureAsync(hub, 2) == 7, "the write to the open row arrives");
        Assert.Equal(1, await FigureAsync(hub, 1));

        await WriteAsync(hub, "update", """{"id":1,"open":"yes"}""");
        await Wait.UntilAsync(async () => await CountAsync(edge, "`open` = 'yes'") == 2, "the edge has the opened row");
        await WriteAsync(edge, "update", $$"""{"id":1,"paid":1,"open":"{{openAfterwards}}"}""");
        await Wait.UntilAsync(async () => (await hub.CallAsync(Query("id = 1"))).ToString().Contains("\"paid\":1"), "the second write arrives");
        Assert.Equal(7, await FigureAsync(hub, 1));

        static object Query(string condition) => new { operation = "sql", sql = $"SELECT * FROM data.orders WHERE {condition}" };

        static async Task<int> CountAsync(ClusterNode node, string condition) => (await node.CallAsync(Query(condition))).GetArrayLength();
    }

    [Fact]
    [Slow]
    public async Task A_peer_should_confirm_only_the_writes_that_it_gets()
    {
        var (hub, edge, third) = (await StartAsync(Hub), await StartAsync(Edge), await StartAsync(Third));
        await hub.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id" });
        await WriteAsync(hub, "insert", """{"id":1,"store":"lisbon"}""");
        await LinkAsync(edge, "add_node", "lisbon");
        await HasAsync(edge, 1);
        int[] alone = [await PutAsync(hub, 2, "lisbon"), await PutAsync(hub, 3, "porto"), await PutAsync(edge, 4, "lisbon"), await PutAsync(edge, 5, "faro")];
        Assert.Equal([200, 504, 200, 504], alone);
        await hub.CallAsync(new { operation = "delete", table = "orders", ids = new[] { 2 }, replicatedConfirmation = 1 });

        // A repeat changes nothing, and is no safer than its first attempt.
        foreach (var node in new[] { hub, edge }) node.Data.Writes.Pipeline.Confirmations.ByDefault = 1;
        int[] again = [await PutAsync(hub, 1, "lisbon"), await PutAsync(hub, 3, "porto"), await PutAsync(edge, 4, "lisbon"), await PutAsync(edge, 5, "faro")];
        Assert.Equal([200, 504, 200, 504], again);
        await hub.CallAsync(new { operation = "delete", table = "orders", ids = new[] { 2 } });
        foreach (var node in new[] { hub, edge }) node.Data.Writes.Pipeline.Confirmations.ByDefault = 0;

        await third.CallAsync(new { operation = "add_node", hostname = Hub, authorization = Credentials });
        await HasAsync(third, 1, 3, 4);
        Assert.Equal((200, true), (await PutAsync(hub, 6, "porto"), third.Has("orders", 6)));
        object[] entries = [new { database = "system" }, new { database = "data", excludeTables = new[] { "orders" } }];
        await hub.CallAsync(new { operation = "update_node", hostname = Third, sendsTo = entries, receivesFrom = entries });
        Assert.Equal(504, await PutAsync(hub, 7, "porto"));

        static async Task<int> PutAsync(ClusterNode node, int id, string store) =>
            (await node.TryCallAsync(new { operation = "insert", table = "orders", records = new[] { new { id, store } }, replicatedConfirmation = 1 })).Status;
    }

    [Fact]
    [RaisesAlarm("The filter on rows of ... cannot be kept", "does not flow between X and Y")]
    public async Task A_filter_that_only_one_node_has_or_that_is_wrong_should_let_nothing_flow_and_say_why()
    {
        var (hub, edge) = (await StartAsync(Hub), await StartAsync(Edge));
        foreach (var node in Nodes) await node.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id" });
        await WriteAsync(hub, "insert", """{"id":1,"store":"lisbon"},{"id":2,"store":"porto"}""");
        foreach (var (members, words) in new[]
        {
            (""" "where":{"orders":{"store":"lisbon"}} """, "needs 'edge'"),
            (""" "edge":"127.0.0.9","where":{"orders":{"store":"lisbon"}} """, "'edge' must be"),
            ($$""" "edge":"{{Edge}}","where":{"orders":{"store":"lisbon","n":1} } """, "must be one attribute"),
            ($$""" "edge":"{{Edge}}","where":{"orders":{"store":[]} } """, "must be one attribute"),
        })
        {
            var (status, body) = await hub.TryCallAsync($$"""{"operation":"add_node","hostname":"{{Edge}}","sendsTo":[{"database":"data",{{members}} }]}""");
            Assert.Equal(400, status);
            Assert.Contains(words, body.GetProperty("error").GetString());
        }

        await hub.CallAsync(new { operation = "cluster_set_routes", routes = new[] { RouteTo(Edge) } });
        await edge.CallAsync(new { operation = "cluster_set_routes", routes = new[] { Hub } });
        await AlarmAsync(hub, $"{Edge} has none");
        await AlarmAsync(edge, "the filters on rows differ");
        Assert.False(edge.Has("orders", 1) || edge.Has("orders", 2));

        await edge.CallAsync(new { operation = "cluster_delete_routes", routes = new[] { Hub } });
        await edge.CallAsync(new { operation = "cluster_set_routes", routes = new[] { RouteTo(Hub) } });
        await HasAsync(edge, 1);
        await hub.CallAsync(new { operation = "set_residency", database = "data", table = "orders", replicateTo = 1 });
        await WriteAsync(hub, "update", """{"id":1,"store":"porto"},{"id":2,"store":"lisbon"}""");
        await HasAsync(edge, 2);
        await hub.CallAsync(new { operation = "set_residency", table = "orders", residency = new { strict = true, nodes = new[] { Hub } } });
        await AlarmAsync(hub, "strict tables take no filter on rows, so nothing of orders flows");
    }

    [Fact]
    public async Task A_hub_should_not_become_the_edge_of_its_edge_which_lacks_its_rows()
    {
        var (hub, edge) = (await StartAsync(Hub), await StartAsync(Edge));
        await hub.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id" });
        await LinkAsync(edge, "add_node", "lisbon");
        await WriteAsync(hub, "insert", """{"id":1,"store":"lisbon"},{"id":2,"store":"porto"}""");
        await HasAsync(edge, 1);

        var swapped = Entries("faro", Hub);
        await edge.CallAsync(new { operation = "update_node", hostname = Hub, authorization = Credentials, sendsTo = swapped, receivesFrom = swapped });
        foreach (var node in Nodes) await AlarmAsync(node, "end the filter");
        await edge.CallAsync(new { operation = "add_node", hostname = Hub });
        foreach (var node in Nodes) await HasAsync(node, 1, 2);
    }

    [Fact]
    public async Task An_edge_should_get_the_key_of_another_stores_record_that_has_expired()
    {
        var (hub, edge) = (await StartAsync(Hub), await StartAsync(Edge));
        await hub.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id", expiration = 30 });
        await LinkAsync(edge, "add_node", "lisbon");
        await WriteAsync(hub, "insert", """{"id":1,"store":"porto"},{"id":2,"store":"lisbon"}""");
        await HasAsync(edge, 2);

        foreach (var node in Nodes) node.MoveClock(31_000);
        await WriteAsync(edge, "insert", """{"id":1,"store":"lisbon","n":1},{"id":3,"store":"lisbon"}""");
        await Wait.UntilAsync(() => hub.Has("orders", 3), "the hub has the transaction");
        Assert.DoesNotContain("may write only", (await hub.CallAsync(new { operation = "get_quarantine", database = "data" })).GetRawText());
        Assert.Equal(1, await FigureAsync(hub, 1));
    }

    /// <summary>An original does that to the node through which it joins.</summary>
    [Fact]
    public async Task A_hub_should_keep_its_filter_when_its_node_record_is_replaced_as_a_whole()
    {
        var (hub, edge) = (await StartAsync(Hub), await StartAsync(Edge));
        await hub.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id" });
        await LinkAsync(edge, "add_node", "lisbon");

        // A record without 'replicates' would make the edge end the link.
        var (system, bare) = (hub.Databases.Find(DatabaseName.System)!, Records.Record(("name", Hub), ("url", hub.Url), ("replicates", true)));
        var put = new LocalWrite(SystemTables.Nodes, KeyCodec.FromText(Hub), WriteMode.Put, bare);
        Assert.IsType<CommitResult.Written>(await system.CommitAsync(new CommitRequest.Local([put], null)));
        Assert.Single(new NodeRecordTable(system, new(Hub)).Read().Find(new(Hub))!.Terms);
        await WriteAsync(hub, "insert", """{"id":1,"store":"lisbon"},{"id":2,"store":"porto"}""");
        await HasAsync(edge, 1);
    }

    [Fact]
    [RaisesAlarm("but do not exchange its tables of")]
    public async Task Hubs_of_one_edge_should_raise_an_alarm_when_they_do_not_replicate_directly()
    {
        var (hub, edge, third) = (await StartAsync(Hub), await StartAsync(Edge), await StartAsync(Third));
        await hub.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id" });
        await WriteAsync(hub, "insert", """{"id":1,"store":"lisbon"}""");
        await third.CallAsync(new { operation = "add_node", hostname = Hub, authorization = Credentials });
        await HasAsync(third, 1);
        foreach (var each in (string[])[Hub, Third]) await LinkAsync(edge, "add_node", "lisbon", each);

        object[] system = [new { database = "system" }];
        await third.CallAsync(new { operation = "update_node", hostname = Hub, authorization = Credentials, sendsTo = system, receivesFrom = system });
        foreach (var node in (ClusterNode[])[hub, third]) await AlarmAsync(node, $"are hubs of {Edge}");

        await third.CallAsync(new { operation = "add_node", hostname = Hub });
        await Wait.UntilAsync(
            async () => !(await hub.CallAsync(new { operation = "cluster_status" })).GetRawText().Contains("are hubs of", StringComparison.Ordinal),
            "the alarm ends");
    }

    [Fact]
    [Slow]
    public async Task Hubs_that_replicate_through_a_third_node_should_end_alike_without_an_operator()
    {
        var (hub, edge, third, middle) = (await OfChainAsync(Hub), await OfChainAsync(Edge), await OfChainAsync(Third), await OfChainAsync("127.0.0.77"));
        await hub.CallAsync(new { operation = "create_table", table = "orders", primary_key = "id" });
        await WriteAsync(hub, "insert", """{"id":1,"store":"lisbon"}""");
        foreach (var hostname in (string[])[Hub, Third]) await middle.CallAsync(new { operation = "add_node", hostname, authorization = Credentials });
        await HasAsync(third, 1);
        foreach (var each in (string[])[Hub, Third]) await LinkAsync(edge, "add_node", "lisbon", each);
        await HasAsync(edge, 1);

        await third.CallAsync(new { operation = "pause_link", hostname = "*" });
        await hub.CallAsync(new { operation = "pause_link", hostname = middle.Name });
        await Wait.UntilAsync(() => third.IsCutOff && middle.IsCutOff, "the links pause");
        await WriteAsync(third, "update", """{"id":1,"store":"porto"}""");
        await WriteAsync(edge, "update", """{"id":1,"paid":true}""");
        await PaidAsync(hub);
        await third.CallAsync(new { operation = "resume_link", hostname = "*" });
        await Wait.UntilAsync(() => Refused() == 1 && EngineOf(middle).Positions.Through.ContainsKey(new(Edge)), "the refusal has overtaken the write");
        await hub.CallAsync(new { operation = "resume_link", hostname = middle.Name });
        await PaidAsync(third);
        await Wait.UntilAsync(() => Refused() == 0, "the refusal ends");

        long Refused() => EngineOf(third).Counts.QuarantinedTransactions;

        static Harper.Core.Commit.IDatabaseEngine EngineOf(ClusterNode node) => node.Databases.Find(new("data"))!.Engine;

        static Task PaidAsync(ClusterNode node) => Wait.UntilAsync(
            async () => (await node.CallAsync(new { operation = "sql", sql = "SELECT * FROM data.orders" })).ToString().Contains("true"), "it is paid");

        Task<ClusterNode> OfChainAsync(string name) =>
            StartAsync(new ClusterNodeOptions(name) { Network = Network, IsBrisk = true, Databases = ["data"], CompareInterval = TimeSpan.FromSeconds(1) });
    }

    private static object[] Entries(string store, string edge = Edge) =>
        [new { database = "system" }, new { database = "data", edge, where = new { orders = new { store } } }];

    private static object RouteTo(string host) => new { host, sendsTo = Entries("lisbon"), receivesFrom = Entries("lisbon") };

    private static Task<JsonElement> LinkAsync(ClusterNode edge, string operation, string store, string hostname = Hub) =>
        edge.CallAsync(new { operation, hostname, authorization = Credentials, sendsTo = Entries(store), receivesFrom = Entries(store) });

    private static Task<JsonElement> WriteAsync(ClusterNode node, string operation, string records) =>
        node.CallAsync($$"""{"operation":"{{operation}}","table":"orders","records":[{{records}}]}""");

    private static Task HasAsync(ClusterNode node, params int[] ids) => Wait.UntilAsync(
        () => Enumerable.Range(1, 9).Where(id => node.Has("orders", id)).SequenceEqual(ids), $"{node.Name} has exactly {string.Join(", ", ids)}");

    private static async Task<int> FigureAsync(ClusterNode node, int id) =>
        (await node.CallAsync($$"""{"operation":"search_by_id","table":"orders","ids":[{{id}}],"get_attributes":["n"]}"""))[0].GetProperty("n").GetInt32();

    private static Task AlarmAsync(ClusterNode node, string words) => Wait.UntilAsync(
        async () => (await node.CallAsync(new { operation = "cluster_status" })).TryGetProperty("alarms", out var alarms)
            && alarms.EnumerateArray().Any(alarm => alarm.GetString()!.Contains(words, StringComparison.Ordinal)),
        $"{node.Name} says: {words}");

    private Task<ClusterNode> StartAsync(string name) => StartAsync(new ClusterNodeOptions(name) { Network = Network, IsBrisk = true });
}
