using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Tests.Support;
using Harper.Tests.V5;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>Nodes outside of the centre use a spread table, and change nothing about where its records lie (ADR 17).</summary>
[Slow]
public sealed class AttachedSpecs
{
    private const int Rows = 24;
    private const string A = "127.0.0.1", B = "127.0.0.2", Original = "127.0.0.9";

    private static readonly int[] Ids = [.. Enumerable.Range(0, Rows)];
    private static readonly object Credentials = new { username = ClusterNode.Administrator, password = ClusterNode.Password };

    [Fact]
    public async Task A_leaf_should_read_write_and_follow_a_table_that_stays_spread_and_keep_it_when_the_routing_ends()
    {
        await using var cluster = await FilledAsync(3, copies: 2);
        await cluster.CreateAsync("patient", new { strict = true, nodes = (string[])["127.0.0.3"] });
        var layout = RoutedCluster.Routed(cluster[0]).Layout;
        var leaf = await cluster.AddAsync(options => options with { Hubs = [A, B] });
        await ReadsAsync(cluster, leaf, Ids);
        await LieAsync(cluster, 2 * Rows, leaf);
        await Wait.UntilAsync(
            async () => (await StatusAsync(leaf)).Contains($"\"attached_to\":[\"{A}\",\"{B}\"]", StringComparison.Ordinal),
            "the leaf is attached to both hubs", ask: () => StatusAsync(leaf));

        await using (var far = await RoutedSubscriberSpecs.Reader.BeginAsync(cluster[2]))
        await using (var near = await RoutedSubscriberSpecs.Reader.BeginAsync(leaf))
        {
            await leaf.CallAsync(new { operation = "update", table = "dog", records = Ids.Select(id => new { id, name = "leaf" }), replicatedConfirmation = 1 });
            await Task.WhenAll(far.UntilAsync(2 * Rows), near.UntilAsync(2 * Rows));
            await cluster[2].CallAsync(new { operation = "update", table = "dog", records = Ids.Select(id => new { id, name = "centre" }) });
            await Task.WhenAll(far.UntilAsync(3 * Rows), near.UntilAsync(3 * Rows));
            Assert.All([far, near], reader => Assert.Equal(["put rex", "put leaf", "put centre"], reader.Of(5)));
        }

        await leaf.CallAsync(new { operation = "insert", table = "patient", records = new[] { new { id = 1, name = "secret" } } });
        Assert.Contains("secret", (await leaf.CallAsync(new { operation = "sql", sql = "SELECT name FROM data.patient" })).ToString());
        Assert.Equal([cluster[2]], cluster.Nodes.Where(node => RoutedCluster.Stored(node, 1, "patient") is not null));
        await LieAsync(cluster, 2 * Rows, leaf);
        Assert.StartsWith("{\"holds\":true", (await cluster[2].CallAsync(new { operation = "check_residency" })).ToString());
        Assert.All(cluster.Nodes, node => Assert.Equal(layout, RoutedCluster.Routed(node).Layout));

        await cluster[0].CallAsync(new { operation = "set_residency", table = "dog", replicateTo = 0 });
        await UntilAsync(cluster, () => RoutedCluster.Routed(leaf).Routing is null, "the leaf keeps the table");
        Assert.Equal(Ids, Held(leaf));

        // A cluster with leaves stood so before they could attach: every node had every record.
        await cluster[0].CallAsync(new { operation = "set_residency", table = "dog", replicateTo = 1 });
        await LieAsync(cluster, 2 * Rows, leaf);
        var hub = cluster[0];
        await cluster.StopAsync(hub);
        await ReadsAsync(cluster, leaf, Ids);

        await cluster.StartAgainAsync(hub);
        leaf = await cluster.StartAgainAsync(leaf, options => options with { KeepsAll = true });
        await UntilAsync(cluster, () => RoutedCluster.Routed(leaf).Routing is null, "a leaf that does not ask keeps the table");
        await cluster[2].CallAsync(new { operation = "delete", table = "dog", ids = Ids[12..] });
        await HoldsAsync(cluster, leaf, Ids[..12]);
        await LieAsync(cluster, 3 * 12);
    }

    [Fact]
    public async Task A_replica_that_becomes_a_leaf_or_an_edge_should_hand_over_the_last_copies()
    {
        await using var cluster = await FilledAsync(4, copies: 1);
        var leaf = await cluster.StartAgainAsync(cluster[3], options => options with { Hubs = [A] });
        await LieAsync(cluster, Rows, leaf);
        await ReadsAsync(cluster, leaf, Ids);

        await FilterAsync(cluster[2], "update_node", store: 1);
        await FilterAsync(leaf, "update_node", store: 2);
        await LieAsync(cluster, Rows + (2 * Rows / 3));
        await HoldsAsync(cluster, cluster[2], Ids.Where(id => id % 3 == 1));
        await HoldsAsync(cluster, leaf, Ids.Where(id => id % 3 == 2));
        await ReadsAsync(cluster, cluster[1], Ids);
    }

    [Fact]
    public async Task An_edge_that_leaves_a_spread_table_out_should_have_no_alarm_about_its_copies()
    {
        await using var cluster = await FilledAsync(2, copies: 2);
        await cluster[0].CallAsync(new { operation = "create_table", table = "order", primary_key = "id" });
        var shop = await cluster.AddAsync(options => options with { Hubs = [A], KeepsAll = true });
        await HoldsAsync(cluster, shop, Ids);
        var data = new { database = "data", edge = shop.Name, where = new { order = new { store = 1 } }, excludeTables = (string[])["dog"] };
        object[] entries = [new { database = "system" }, data];

        await shop.CallAsync(new { operation = "update_node", hostname = A, sendsTo = entries, receivesFrom = entries });

        await Wait.UntilAsync(
            async () => await StatusAsync(shop) is var status && !status.Contains("attached_to", StringComparison.Ordinal)
                && status.Contains("no other node shares it", StringComparison.Ordinal),
            "the edge is alone with the table", ask: () => StatusAsync(shop));
        await shop.CallAsync(new { operation = "upsert", table = "dog", records = new[] { new { id = 0, name = "own" } } });
        var (table, head) = (RoutedCluster.Routed(shop).Table, RoutedCluster.Routed(shop).Table.Database.LogEnd);
        await Wait.UntilAsync(() => table.Status is { IsChecking: false } status && status.Followed >= head, "the edge has placed the record");
        Assert.Contains("\"alarms\":[]", await StatusAsync(shop), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_edge_should_keep_its_own_rows_and_a_node_that_only_receives_all()
    {
        await using var cluster = await FilledAsync(3, copies: 1);
        var (far, layout) = (cluster[2], RoutedCluster.Routed(cluster[0]).Layout);
        var shop = await cluster.AddAsync(options => options with { Hubs = [A] }, joins: false);
        await FilterAsync(shop, "add_node", store: 1);
        var archive = await cluster.AddAsync(options => options with { Hubs = [B] }, joins: false);
        object[] system = [new { database = "system" }], both = [system[0], new { database = "data" }];
        await archive.CallAsync(new { operation = "add_node", hostname = B, authorization = Credentials, sendsTo = system, receivesFrom = both });
        await HoldsAsync(cluster, shop, Ids.Where(id => id % 3 == 1));
        await HoldsAsync(cluster, archive, Ids);

        await far.CallAsync(new { operation = "update", table = "dog", records = Ids.Select(id => new { id, store = id % 2 }) });
        await far.CallAsync(new { operation = "delete", table = "dog", ids = Ids[12..] });
        await HoldsAsync(cluster, shop, [1, 3, 5, 7, 9, 11]);
        await HoldsAsync(cluster, archive, Ids[..12]);

        var hub = cluster[0];
        await cluster.StopAsync(hub);
        await shop.CallAsync(new { operation = "update", table = "dog", records = Ids[..8].Select(id => new { id, store = 7 }) });
        await shop.CallAsync(new { operation = "insert", table = "dog", records = Ids[20..].Select(id => new { id, store = 1 }) });
        await cluster.StartAgainAsync(hub);
        await HoldsAsync(cluster, shop, [9, 11, 20, 21, 22, 23]);
        await LieAsync(cluster, 16 + 16 + 6);
        foreach (var node in new[] { far, archive }) await ReadsAsync(cluster, node, [1, 3, 5, 7], "WHERE store = 7");
        Assert.Equal(layout, RoutedCluster.Routed(far).Layout);

        // No log of a replica that stays has the deletes in the share of the one that leaves.
        await cluster.StopAsync(archive);
        await far.CallAsync(new { operation = "delete", table = "dog", ids = Ids[..12] });
        await HoldsAsync(cluster, shop, Ids[20..]);
        await LieAsync(cluster, 4 + 4, await cluster.StartAgainAsync(far, options => options with { Hubs = [A] }));
        await HoldsAsync(cluster, await cluster.StartAgainAsync(archive), Ids[20..]);
    }

    [Fact]
    public async Task An_edge_should_get_the_write_of_a_replica_that_was_away_when_the_row_entered_its_filter()
    {
        await using var cluster = await FilledAsync(3, copies: 2);
        var (writer, other) = (cluster[1], cluster[2]);
        var shop = await cluster.AddAsync(options => options with { Hubs = [A] }, joins: false);
        await FilterAsync(shop, "add_node", store: 1);
        await HoldsAsync(cluster, shop, Ids.Where(id => id % 3 == 1));
        var id = Ids.Except(Held(cluster[0])).Except(Held(shop)).First();

        await other.CallAsync(new { operation = "pause_link", hostname = B });
        await UntilAsync(cluster, () => !other.Board.Find(new(B))!.Databases.Any(each => each is { Key: "data", Value.Connected: true }), "it pauses");
        await writer.CallAsync(new { operation = "update", table = "dog", records = new[] { new { id, name = "late" } } });
        await UntilAsync(cluster, () => WrittenTo(shop) == WrittenTo(writer), "the edge has passed the write");
        await cluster.StopAsync(writer);
        await other.CallAsync(new { operation = "update", table = "dog", records = new[] { new { id, store = 1 } } });
        await UntilAsync(cluster, () => Held(shop).Contains(id), "the row enters");

        await other.CallAsync(new { operation = "resume_link", hostname = B });
        await cluster.StartAgainAsync(writer);
        var late = new { operation = "sql", sql = "SELECT id FROM data.dog WHERE name = 'late'" };
        await Wait.UntilAsync(async () => (await shop.CallAsync(late)).GetArrayLength() == 1, "the edge has the write", ask: () => StateAsync(cluster));

        static double WrittenTo(ClusterNode node) => node.Databases.Find(new("data"))!.Engine.Positions.Through.GetValueOrDefault(new(B));
    }

    [Fact]
    public async Task An_edge_should_neither_take_nor_overwrite_the_rows_of_others()
    {
        await using var cluster = await FilledAsync(3, copies: 1);
        var shop = await cluster.AddAsync(options => options with { Hubs = [A] }, joins: false);
        await FilterAsync(shop, "add_node", store: 1);
        int[] own = [.. Ids.Where(id => id % 3 == 1)];
        await HoldsAsync(cluster, shop, own);

        // Until its copy ends, the edge stores upserts as patches, and would seem to have dropped the others' rows already.
        var (edge, hub) = (shop.Databases.Find(DatabaseName.Data)!, RoutedCluster.Routed(cluster[0]).Table.Database);
        await UntilAsync(cluster, () => edge.Engine.Positions is { Missing: null, Copy: null }, "the edge is complete");
        await shop.CallAsync(new { operation = "upsert", table = "dog", records = Ids.Select(id => new { id, name = "shop", store = 1 }) });
        await UntilAsync(cluster, () => hub.Engine.Counts.QuarantinedTransactions > 0, "the hub has the write");
        await HoldsAsync(cluster, shop, own);
        await LieAsync(cluster, Rows + own.Length);
        await ReadsAsync(cluster, cluster[2], own, "WHERE name = 'shop'");
        Assert.Equal(Rows - own.Length, RoutedCluster.Routed(cluster[0]).Table.Database.Engine.Counts.QuarantinedTransactions);

        // A hub that starts has forgotten which rows it has sent.
        await cluster.StartAgainAsync(cluster[0]);
        await cluster[2].CallAsync(new { operation = "delete", table = "dog", ids = Ids[12..] });
        await HoldsAsync(cluster, shop, own[..4]);
    }

    [Fact]
    [RaisesAlarm("Changes wait on their way")]
    public async Task A_bridged_v5_should_miss_neither_an_addition_below_a_sum_nor_the_writes_of_a_replica_that_is_away()
    {
        await using var cluster = await FilledAsync(2, copies: 1);
        var (hub, far, v5) = (cluster[0], cluster[1], new V5Node(Original) { Operation = (_, _) => new { nodeName = Original } }.Listen(cluster.Network));
        var shop = await cluster.AddAsync(options => options with { Hubs = [B] }, joins: false);
        await FilterAsync(shop, "add_node", store: 1, B);
        await HoldsAsync(cluster, shop, Ids.Where(id => id % 3 == 1));
        await far.CallAsync(new { operation = "pause_link", hostname = shop.Name });
        await UntilAsync(cluster, () => !far.Board.Find(new(shop.Name))!.Databases.Any(each => each is { Key: "data", Value.Connected: true }), "it pauses");
        await AddAsync(shop, 1000);

        // While the shop is not heard, only a full row is summed.
        var (added, crowding) = (0, KeepingSpecs.CrowdingAdd(1));
        for (; !cluster.Nodes.Exists(node => RoutedCluster.Stored(node, 1)?.Adds.Any(add => add is { IsSum: true, Name: "n" }) == true); added++)
        {
            await hub.CallAsync(new { operation = "update", table = "dog", records = new[] { crowding } });
            await AddAsync(hub, 1);
            if (added > 40) await Task.Delay(100, TestContext.Current.CancellationToken);
            Assert.InRange(added, 0, 600);
        }

        await hub.CallAsync(new { operation = "add_node", hostname = Original, authorization = Credentials, isLeader = true });
        double cursor;
        await using (var first = await DialAsync(0))
        {
            await WaitsAsync($"the last additions of {shop.Name}");
            await far.CallAsync(new { operation = "resume_link", hostname = shop.Name });
            await UntilAsync(cluster, () => v5.Row("dog", 1)?["n"]?.ToString() == $"{1000 + added}" && first.Cursor > 1, "v5 has every addition");
            cursor = first.Cursor;
        }

        await far.CallAsync(new { operation = "update", table = "dog", records = Ids.Select(id => new { id, name = "far" }), replicatedConfirmation = 1 });
        await cluster.StopAsync(far);
        await using var second = await DialAsync(cursor);
        await WaitsAsync(B);
        await cluster.StartAgainAsync(far);
        await UntilAsync(cluster, () => Ids.All(id => v5.Row("dog", id)?["name"]?.ToString() == "far"), "v5 has the writes of the replica");

        foreach (var id in Ids[12..]) v5.Delete("dog", id);
        await LieAsync(cluster, 12 + 4);

        static Task AddAsync(ClusterNode node, int value) =>
            node.CallAsync(new { operation = "update", table = "dog", records = new[] { new { id = 1, n = new { __op__ = "add", value } } } });

        Task WaitsAsync(string why) => Wait.UntilAsync(
            async () => Regex.IsMatch(await StatusAsync(hub), $"on their way to {Original}[^\"]*{why}"), $"v5 waits for {why}", ask: () => StateAsync(cluster));

        async Task<V5Receiving> DialAsync(double from)
        {
            var socket = new V5Receiving(v5, new(A), await cluster.Network.DialAsync(Original, A));
            await socket.AskAsync(from);
            return socket;
        }
    }

    [Fact]
    public async Task The_end_of_a_chain_should_keep_every_record_unless_it_is_to_ask()
    {
        await using var cluster = new RoutedCluster(RoutedCluster.Quick, options => options with { Databases = ["data"], IsBrisk = true, KeepsAll = true });
        while (cluster.Nodes.Count < 4) await cluster.AddAsync(joins: false);
        await cluster[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { copies = 1 } });
        await FillAsync(cluster[0]);
        await cluster[1].CallAsync(new { operation = "add_node", url = cluster[0].Url, authorization = Credentials });
        await UntilAsync(cluster, () => cluster[1].Spread.All.Any(table => table.Routed is { IsProven: true, Routing.Filters: true }), "two route the table");
        foreach (var at in new[] { 2, 3 })
        {
            await cluster[at].CallAsync(new { operation = "add_node", url = cluster[at - 1].Url, authorization = Credentials });
            await HoldsAsync(cluster, cluster[at], Ids);
        }

        await cluster[0].CallAsync(new { operation = "delete", table = "dog", ids = Ids[18..] });
        await cluster[3].CallAsync(new { operation = "delete", table = "dog", ids = Ids[12..18] });
        await LieAsync(cluster, 3 * 12);
        await cluster.StopAsync(cluster[1]);
        await ReadsAsync(cluster, cluster[2], Ids[..12]);
    }

    [Fact]
    public async Task A_chain_without_node_records_should_leave_the_records_where_they_were()
    {
        await using var cluster = new RoutedCluster(RoutedCluster.Quick, options => options with { Databases = ["data"], IsBrisk = true });
        while (cluster.Nodes.Count < 4) await cluster.AddAsync(joins: false);
        await cluster[3].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { copies = 1 } });
        await FillAsync(cluster[3]);
        foreach (var at in new[] { 2, 1, 0 })
        {
            await cluster[at].CallAsync(new { operation = "add_node", url = cluster[at + 1].Url, authorization = Credentials });
            await UntilAsync(
                cluster, () => cluster[at].Spread.All.Any(table => table.Routed is { IsProven: true, Routing.Filters: true }), "the new node routes the table");
        }

        await ReadsAsync(cluster, cluster[0], Ids);
        await cluster[0].CallAsync(new { operation = "update", table = "dog", records = Ids.Select(id => new { id, store = 7 }) });
        await LieAsync(cluster, Rows, cluster[0], cluster[1]);
        await ReadsAsync(cluster, cluster[3], Ids, "WHERE store = 7");
        await cluster[0].CallAsync(new { operation = "update", table = "dog", records = new[] { new { id = 1, store = 8 } }, replicateTo = 1 });
        await LieAsync(cluster, Rows + 1, cluster[0], cluster[1]);
    }

    private static async Task<RoutedCluster> FilledAsync(int nodes, int copies)
    {
        var cluster = await RoutedCluster.StartAsync(nodes, new { copies }, options: options => options with { IsBrisk = true });

        // Until the replicas have the rows, other nodes neither find nor update them.
        await FillAsync(cluster[1], replicatedConfirmation: nodes - 1);
        return cluster;
    }

    private static Task<JsonElement> FillAsync(ClusterNode node, int replicatedConfirmation = 0) => node.CallAsync(
        new { operation = "insert", table = "dog", records = Ids.Select(id => new { id, name = "rex", store = id % 3 }), replicatedConfirmation });

    private static Task<JsonElement> FilterAsync(ClusterNode edge, string operation, int store, string hostname = A)
    {
        object[] entries = [new { database = "system" }, new { database = "data", edge = edge.Name, where = new { dog = new { store } } }];
        return edge.CallAsync(new { operation, hostname, authorization = Credentials, sendsTo = entries, receivesFrom = entries });
    }

    private static int[] Held(ClusterNode node) => [.. Ids.Where(id => RoutedCluster.Stored(node, id) is { Exists: true })];

    private static async Task<string> StatusAsync(ClusterNode node) => (await node.CallAsync(new { operation = "residency_status" })).ToString();

    private static Task HoldsAsync(RoutedCluster cluster, ClusterNode node, IEnumerable<int> ids) =>
        UntilAsync(cluster, () => Held(node).SequenceEqual(ids), $"{node.Name} has exactly {string.Join(' ', ids)}");

    /// <summary>All nodes say that their tables are in place, and together have so many records.</summary>
    private static Task LieAsync(RoutedCluster cluster, int records, params ClusterNode[] empty) => Wait.UntilAsync(
        async () => cluster.Nodes.Sum(node => Held(node).Length) == records && empty.All(node => Held(node).Length == 0)
            && (await Task.WhenAll(cluster.Nodes.Select(StatusAsync))).SelectMany(status => JsonElement.Parse(status).GetProperty("tables").EnumerateArray())
                .All(table => table.GetProperty("state").GetString() == "in place"),
        $"{records} records are in place", ask: () => StateAsync(cluster));

    /// <summary>A node may refuse for a while, but its first answer must be right.</summary>
    private static Task ReadsAsync(RoutedCluster cluster, ClusterNode node, int[] ids, string where = "") => Wait.UntilAsync(
        async () =>
        {
            try
            {
                if (!node.Spread.All.Any()) return false;
                var (status, found) = await node.TryCallAsync(new { operation = "sql", sql = $"SELECT id FROM data.dog {where} ORDER BY id" });
                if (status == 200) Assert.Equal(ids, found.EnumerateArray().Select(record => record.GetProperty("id").GetInt32()));
                return status == 200;
            }
            catch (OperationError refused) when (refused.Status >= 500)
            {
                return false;
            }
        },
        $"{node.Name} answers", ask: () => StateAsync(cluster));

    private static Task UntilAsync(RoutedCluster cluster, Func<bool> holds, string what) =>
        Wait.UntilAsync(() => Task.FromResult(holds()), what, ask: () => StateAsync(cluster));

    private static async Task<string> StateAsync(RoutedCluster cluster) => string.Join('\n', await Task.WhenAll(cluster.Nodes.Select(async node =>
        $"{node.Name} has {string.Join(' ', Held(node))}: {await StatusAsync(node)}")));
}
