using Harper.Actors.Operations.Status;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Tests.Routing;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Alarms;

/// <summary>Alarms about a node, its membership and its replication.</summary>
[Slow]
public sealed class NodeAlarmSpecs
{
    [Fact]
    [RaisesAlarm("is skipped: ...", "Its availability is set to Unavailable")]
    public async Task An_invalid_route_and_an_unavailable_node_should_be_reported()
    {
        await using var cluster = await RoutedCluster.StartAsync(1, null, options: options => options.With("server two"));
        await cluster[0].UntilRaisedAsync("A route is skipped");

        var status = new NodeStatus(cluster[0].Databases);
        await status.SetAsync(NodeStatus.Availability, NodeStatus.Unavailable, null);
        await cluster[0].UntilRaisedAsync("set to Unavailable");
        await status.ClearAsync(NodeStatus.Availability, null);
        await cluster[0].UntilClearedAsync("set to Unavailable");
    }

    [Fact]
    [RaisesAlarm("The quarantine of D holds")]
    public async Task A_quarantined_transaction_should_be_reported()
    {
        await using var cluster = await StartPairAsync();
        cluster[1].MoveClock(600_000);
        await cluster[1].InsertAsync("probe", 2, "from the future");
        await cluster[0].UntilRaisedAsync("The quarantine of data holds");
    }

    [Fact]
    [RaisesAlarm("Local writes to D wait")]
    public async Task Writes_that_wait_for_a_peer_after_a_restart_should_be_reported()
    {
        await using var cluster = await StartPairAsync();
        await cluster.StopAsync(cluster[1]);

        // The wait lasts a second unless the clock goes back, so a busy machine may need another restart.
        await Wait.UntilAsync(
            async () =>
            {
                var node = await cluster.StartAgainAsync(cluster[0]);
                node.MoveClock(-600_000);
                return await Wait.TryUntilAsync(async () => (await node.StateAsync()).Contains("waiting_writes"), seconds: 1)
                    && node.Databases.Find(DatabaseName.Data)?.LocalWrites?.Held is not null;
            },
            "writes wait");
        await cluster[0].UntilRaisedAsync("Local writes to data wait");
        cluster[0].MoveClock(610_000);
        await cluster[0].UntilClearedAsync("Local writes to data wait");
    }

    [Fact]
    [RaisesAlarm("This node is draining, and has waited for a minute", "This node was removed from its cluster")]
    public async Task A_blocked_drain_should_be_reported_and_then_the_removal()
    {
        await using var cluster = await StartPairAsync();
        var (staying, leaving) = (cluster[0], cluster[1]);
        await staying.CallAsync(new { operation = "pause_link", hostname = leaving.Name });
        await leaving.UntilRaisedAsync("is paused");
        await leaving.InsertAsync("probe", 2, "only here");
        await leaving.TryCallAsync(new { operation = "remove_node", hostname = leaving.Name, wait = 0 });
        await Wait.UntilAsync(async () => (await leaving.StateAsync()).Contains("its writes to"), "the drain waits for the link");

        await leaving.UntilRaisedAsync("has waited for a minute", () => cluster.Nodes.ForEach(node => node.MoveClock(5000)));
        await staying.CallAsync(new { operation = "resume_link", hostname = leaving.Name });
        await leaving.UntilRaisedAsync("This node was removed from its cluster");
    }

    [Fact]
    [RaisesAlarm("Replication from X made no progress")]
    public async Task A_full_copy_that_receives_nothing_should_be_reported()
    {
        await using var cluster = await RoutedCluster.StartAsync(1, null);
        await cluster[0].InsertAsync("dog", 1, "rex");
        var hold = new HeldReading("data", frame => frame is ControlFrame.CopyStart);
        var node = await cluster.AddAsync(options => options with { IsBrisk = true, Faults = new() { Hold = hold } });
        await Wait.UntilAsync(() => node.Databases.Find(DatabaseName.Data)?.Engine.Positions.Copy is not null, "the copy has begun");

        await node.UntilRaisedAsync($"from {cluster[0].Name} made no progress", () => cluster.Nodes.ForEach(each => each.MoveClock(5000)));
        hold.Release();
        await Wait.UntilAsync(() => node.Has("dog", 1), "the next connection completes the copy");
    }

    [Fact]
    [RaisesAlarm("is too old for messages")]
    public async Task A_message_that_a_peer_cannot_receive_should_be_reported()
    {
        await using var cluster = await StartPairAsync(new() { HiddenCapability = WireCapabilities.Messages });
        var message = new LocalWrite(new("probe"), KeyCodec.FromNumber(1), WriteMode.Publish, RoutedCluster.Record(("text", "hello")));
        await cluster[0].Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Local([message], null));
        await cluster[0].UntilRaisedAsync($"{cluster[1].Name} is too old for messages");
    }

    [Fact]
    [RaisesAlarm("is a leaf, so it cannot be a hub")]
    public async Task A_hub_that_is_a_leaf_should_be_reported()
    {
        await using var cluster = await RoutedCluster.StartAsync(1, null);
        var first = await cluster.AddAsync(options => options with { Hubs = [cluster[0].Name] });
        var second = await cluster.AddAsync(options => options with { Hubs = [cluster[0].Name, first.Name] });
        await second.UntilRaisedAsync($"{first.Name} is a leaf, so it cannot be a hub");
    }

    [Fact]
    [RaisesAlarm("would serve all rows of")]
    public async Task A_member_without_row_level_security_should_be_reported()
    {
        var prefix = Loopback.TakePrefix();
        await using var node = new LocalNode($"{prefix}.1");
        await node.StartAgainAsync();
        await node.CallAsync(new { operation = "create_table", table = "cat", primary_key = "id" });
        var table = new TableSpec(new("dog"), "id", [new(0, "id", IsPrimaryKey: true)])
        {
            NestedTypes = """{"attributes":{},"types":{},"rows":{"read":"name = $user"}}""",
        };
        await node.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Schema([new SchemaEdit.CreateTable(table)]));

        var (peer, peers) = (new NodeName($"{prefix}.2"), node.Running.Data!.Spread.Peers);
        await node.CallAsync(new { operation = "cluster_set_routes", routes = new[] { $"ws://{peer}:9933" } });
        await Wait.UntilAsync(() => peers.IsPeer(peer), "the route is in use");

        // The handshake of a Harper node announces no capabilities.
        peers.Met(peer, new ControlFrame.PeerName(peer, DatabaseName.Data, [], null));
        await node.UntilRaisedAsync($"{peer} would serve all rows of dog");
    }

    [Fact]
    [RaisesAlarm("was dropped or truncated by a node")]
    public async Task Rows_that_a_dropping_node_had_not_received_should_be_reported()
    {
        await using var node = new LocalNode(Loopback.TakePrefix() + ".1");
        await node.StartAgainAsync();
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await node.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1 } } });
        var database = node.Databases.Find(DatabaseName.Data)!;
        var drop = new SchemaEdit.DropTable(new("dog")) { Received = ReceivedVersions.Of(database.Engine.Positions) };
        await node.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 2 } } });

        await database.CommitAsync(new CommitRequest.Schema([drop]));
        await node.UntilRaisedAsync("'data.dog' was dropped or truncated");
        Assert.Contains("or was rewritten", (await node.CallAsync(new { operation = "cluster_status" })).GetRawText());
    }

    private static async Task<RoutedCluster> StartPairAsync(TransportFaults? faults = null)
    {
        var cluster = await RoutedCluster.StartAsync(2, null, options: options => options with { IsBrisk = true, Faults = faults });
        await cluster.UntilStreamingAsync();
        return cluster;
    }
}
