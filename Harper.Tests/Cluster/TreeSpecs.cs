using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Storage.Memory;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Proves docs/operate/hubs-and-leaves.md on whole nodes. Leaves do not listen here, so whatever reaches one came over a socket that it has dialled.</summary>
[Slow]
public sealed class TreeSpecs : ClusterSpecBase
{
    private const string A = "127.0.0.1", B = "127.0.0.2", OfA = "127.0.0.11", OfB = "127.0.0.12";

    private const string SettlesSoon = "harper.log.settle-interval = 200ms";

    private readonly MemoryStoreFactory _storesOfB = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_socket_that_a_leaf_keeps_ready_should_show_on_both_nodes_and_be_replaced_when_its_actor_fails()
    {
        var (a, _, ofA, _) = await TreeAsync();
        foreach (var (node, parent, peer) in ((ClusterNode, string, string)[])[(a, "node/peers/~calls", OfA), (ofA, "node/peers/~leaf", A)])
        {
            var first = await node.ChildAsync(parent, $"ready-{peer}-");
            node.Kill(first);
            await node.ChildAsync(parent, $"ready-{peer}-", except: first);
        }
    }

    [Fact]
    public async Task Changes_status_and_operations_should_pass_between_the_leaves_of_two_hubs()
    {
        var (a, b, ofA, ofB) = await TreeAsync();
        foreach (var (index, node) in Nodes.Index()) await node.InsertAsync("dog", 10 + index, node.Name);
        await Wait.UntilAsync(() => Nodes.All(node => Enumerable.Range(10, 4).All(id => node.Has("dog", id))), "every node has every write");

        var status = await ofA.CallAsync(new { operation = "cluster_status" });
        Assert.Equal([A], Names(status, "connections"));
        Assert.Equal([OfB, B], Names(status, "through_hubs"));
        Assert.False(status.TryGetProperty("alarms", out _));
        Assert.Equal([OfA, B], Names(await a.CallAsync(new { operation = "cluster_status" }), "connections"));
        Assert.Equal([A, OfA, OfB, B], Names(await ofA.CallAsync(new { operation = "cluster_network" }), "nodes"));

        var dropped = await ofA.CallAsync(new { operation = "drop_table", database = "data", table = "dog", replicated = true });
        Assert.DoesNotContain("failed", dropped.GetRawText());
        Assert.DoesNotContain(Nodes, node => node.Has("dog", 10));

        // The far node would take these for the hub's own.
        foreach (var asHub in (object[])[new { operation = "sign_certificate", csr = "x" }, new { operation = "remove_node_back", name = B }])
        {
            var refused = await Assert.ThrowsAsync<PeerCallException>(() => ofA.Others.CallAsync(new NodeName(OfB), asHub, Wait.Deadline, Cancellation));
            Assert.Contains("Hubs do not pass this operation on", refused.Message);
        }

        var betweenHubs = new { operation = "relay_operation", relayed = "cluster_network", relay_to = B, relay_ms = "60000", own = true };
        var unneeded = await Assert.ThrowsAsync<PeerCallException>(() => b.Others.CallAsync(new NodeName(A), betweenHubs, Wait.Deadline, Cancellation));
        Assert.Contains("knows no way", unneeded.Message);
        Assert.Equal(400, (await ofA.TryCallAsync(new { operation = "pause_link", hostname = B })).Status);

        await ofA.CallAsync(new { operation = "remove_node", hostname = OfB });
        await Wait.UntilAsync(() => ofB.Records.IsRemoved(new NodeName(OfB)) && b.Members.Length == 3, "the far leaf is removed, and knows it");
    }

    [Fact]
    public async Task A_tombstone_should_stay_on_every_node_until_a_far_leaf_that_was_away_has_given_what_it_wrote()
    {
        var (a, b, ofA, ofB) = await TreeAsync(SettlesSoon);
        await ofB.DisposeAsync();
        ofB = await StartAsync(Options(OfB, SettlesSoon, B) with { Stores = _storesOfB, Network = new InMemoryTransport() });
        await ofB.CallAsync(new { operation = "upsert", database = "data", table = "dog", records = new[] { new { id = 1, name = "late" } } });
        await ofB.DisposeAsync();
        await ofA.CallAsync(new { operation = "delete", database = "data", table = "dog", ids = (int[])[1] });
        await Wait.UntilAsync(() => !b.Has("dog", 1), "the delete has reached the other hub");

        Assert.False(await ofA.FarHaveAsync());
        Assert.False(await a.FarHaveAsync());
        Assert.All([a, b, ofA], node => Assert.True(HasRow(node)));
        var failed = await Assert.ThrowsAsync<PeerCallException>(
            () => ofA.Others.CallAsync(new NodeName(OfB), new { operation = "cluster_network", own = true }, Wait.Deadline, Cancellation));
        Assert.Equal((false, $"{OfB} is a leaf, and has not dialled this node"), (failed.Answered, failed.Message));

        ofB = await StartAsync(Options(OfB, SettlesSoon, B) with { Stores = _storesOfB });
        await Wait.UntilAsync(() => !((ClusterNode[])[a, b, ofA, ofB]).Any(HasRow), "the row is gone everywhere, and its tombstone too",
            seen: () => $"It is on {string.Join(", ", ((ClusterNode[])[a, b, ofA, ofB]).Where(HasRow).Select(node => node.Name))}");
    }

    [Fact]
    public async Task A_leaf_should_move_to_another_hub_and_become_an_ordinary_member_by_its_configuration_alone()
    {
        var (a, b, ofA, ofB) = await TreeAsync();
        await ofB.DisposeAsync();
        ofB = await StartAsync(Options(OfB, null, A) with { Stores = _storesOfB });
        await ofB.InsertAsync("dog", 2, "moved");
        await Wait.UntilAsync(() => ofA.Has("dog", 2) && b.Has("dog", 2) && b.Board.Find(new NodeName(OfB)) is null, "it is heard through its new hub");

        await ofB.DisposeAsync();
        ofB = await StartAsync(Options(OfB, null) with { Stores = _storesOfB });
        await ofB.InsertAsync("dog", 3, "listening");
        await Wait.UntilAsync(() => ofA.Has("dog", 3) && b.Connected.Contains(OfB) && a.Connected.Contains(OfB), "both hubs dial it");
    }

    [Fact]
    [RaisesAlarm("is a hub of this leaf, but no known member", "cannot take the changes of this leaf")]
    public async Task A_leaf_should_say_so_when_its_hub_is_unknown_or_cannot_take_its_changes()
    {
        var a = await StartAsync(Options(A, null) with { KnowsLeaves = false });
        var leaf = await StartAsync(Options(OfA, null, A));
        await Wait.UntilAsync(async () => (await StatusAsync(leaf)).Contains($"{A} is a hub of this leaf, but no known member"), "the hub is missed");
        var (status, refusal) = await leaf.TryCallAsync(new { operation = "add_node", url = $"ws://{B}:9933", authorization = Credentials });
        Assert.Equal(400, status);
        Assert.Contains($"{B} is none of its hubs", refusal.GetRawText());

        await JoinAsync(leaf, a);
        await Wait.UntilAsync(async () => (await StatusAsync(leaf)).Contains($"The hub {A} cannot take the changes of this leaf"), "the alarm is raised");
    }

    [Fact]
    public async Task A_leaf_should_exchange_with_its_hub_over_TLS_and_be_pinged_by_it()
    {
        var prefix = Loopback.TakePrefix();
        var hub = await StartAsync(new ClusterNodeOptions($"{prefix}.1") { Secure = new TestCertificates(), IsBrisk = true });
        var leaf = await StartAsync(new ClusterNodeOptions($"{prefix}.2") { Secure = new TestCertificates(), IsBrisk = true, Hubs = [hub.Name] });
        await leaf.InsertAsync("dog", 1, "from the leaf");
        await leaf.CallAsync(new { operation = "add_node", url = hub.Url, verify_tls = false, authorization = Credentials });
        await Wait.UntilAsync(() => hub.Has("dog", 1), "the hub has the row of the leaf");
        await hub.InsertAsync("dog", 2, "from the hub");
        await Wait.UntilAsync(() => leaf.Has("dog", 2), "the leaf has the row of the hub");
        await Wait.UntilAsync(() => hub.Board.Find(new NodeName(leaf.Name))!.Databases["data"].Receiving?.LatencyMs is not null, "the hub knows the latency");
    }

    [Fact]
    public async Task A_leaf_that_joins_a_routed_table_should_never_answer_with_a_part_of_it()
    {
        var settings = Routing.RoutedCluster.Quick with { ObstacleAfter = TimeSpan.FromSeconds(4) };
        await using var cluster = await Routing.RoutedCluster.StartAsync(3, new { copies = 1 }, settings);
        var ids = Enumerable.Range(0, 20).ToArray();
        await cluster[1].CallAsync(new { operation = "insert", table = "dog", records = ids.Select(id => new { id, name = "rex" }) });
        var layout = Routing.RoutedCluster.Routed(cluster[0]).Layout;
        await Wait.UntilAsync(
            () => ids.All(id => cluster.Nodes.Exists(node => Routing.RoutedCluster.Stored(node, id) is { } row
                && layout.Holds(new NodeName(node.Name), Harper.Core.Keys.KeyCodec.FromNumber(id), row))),
            "each record has reached its holder");
        var leaf = await cluster.AddAsync(options => options with { Hubs = [A] });
        await Wait.UntilAsync(
            async () =>
            {
                // No database is whole before its first copy has ended.
                if (leaf.Databases.Find(DatabaseName.Data)?.Engine.Positions is not { HasHistory: true, Copy: null }) return false;
                try
                {
                    var (status, found) = await leaf.TryCallAsync(new { operation = "search_by_id", table = "dog", ids, get_attributes = (string[])["name"] });
                    if (status == 200) Assert.Equal(ids.Length, found.GetArrayLength());
                    return status == 200;
                }
                catch (Harper.Core.Operations.OperationError refused) when (refused.Status >= 500)
                {
                    return false;
                }
            },
            "the leaf has all records",
            ask: async () => string.Join('\n', await Task.WhenAll(cluster.Nodes.Select(node => node.CallAsync(new { operation = "residency_status" })))));
    }

    private static async Task<string> StatusAsync(ClusterNode node) => (await node.CallAsync(new { operation = "cluster_status" })).GetRawText();

    private static string[] Names(JsonElement answer, string list) =>
        [.. answer.GetProperty(list).EnumerateArray().Select(node => node.GetProperty("name").GetString()!).Order(StringComparer.Ordinal)];

    /// <summary>A tombstone is a row too.</summary>
    private static bool HasRow(ClusterNode node)
    {
        using var view = node.Databases.Find(DatabaseName.Data)!.OpenView();
        using var rows = view.ScanRows(view.Catalog.Find(new TableName("dog"))!);
        return rows.MoveNext() && rows.Key == KeyCodec.FromNumber(1);
    }

    private static Task<JsonElement> JoinAsync(ClusterNode node, ClusterNode through) =>
        node.CallAsync(new { operation = "add_node", url = through.Url, authorization = Credentials });

    private ClusterNodeOptions Options(string name, string? hocon, params string[] hubs) =>
        new(name) { Network = Network, IsBrisk = true, Hubs = hubs, Hocon = hocon };

    private async Task<(ClusterNode A, ClusterNode B, ClusterNode OfA, ClusterNode OfB)> TreeAsync(string? hocon = null)
    {
        var (a, b) = (await StartAsync(Options(A, hocon)), await StartAsync(Options(B, hocon)));
        var (ofA, ofB) = (await StartAsync(Options(OfA, hocon, A)), await StartAsync(Options(OfB, hocon, B) with { Stores = _storesOfB }));
        await a.InsertAsync("dog", 1, "first");
        await JoinAsync(b, a);
        await JoinAsync(ofA, a);
        await JoinAsync(ofB, b);
        await Wait.UntilAsync(
            () => Nodes.All(node => node.Has("dog", 1) && node.Members.Length == 4 && node.Connected.Length == (node == a || node == b ? 2 : 1)),
            "the tree stands");

        // A tombstone that comes by a copy is settled only after the next write, so no copy may be left to repeat.
        await Wait.UntilAsync(
            () => Nodes.All(node => node.Databases.Find(DatabaseName.Data)!.Engine.Positions is { Copy: null } at && at.Through.ContainsKey(new NodeName(A))),
            "all copies have ended");
        return (a, b, ofA, ofB);
    }
}
