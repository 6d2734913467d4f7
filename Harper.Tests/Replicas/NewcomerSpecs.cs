using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Harper.Actors.Membership;
using Harper.Actors.Peers;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Replicas;

/// <summary>Replicas that lack rows although no copy is running, and replicas for which no complete source will come.</summary>
[Slow]
public sealed class NewcomerSpecs : ClusterSpecBase
{
    private const string First = "127.0.0.2", Second = "127.0.0.3", Third = "127.0.0.4";

    private static readonly object Join = new { operation = "add_node", hostname = First, authorization = Credentials };
    private static readonly NodeName Peer = new("peer");

    private readonly TransportFaults _faults = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_upsert_should_keep_a_row_that_is_still_in_the_log_of_a_peer(bool isSeeded)
    {
        const int Last = 40;
        var (source, newcomer) = (await StartAsync(OptionsOf(First)), await StartAsync(OptionsOf(Second) with { Faults = _faults }));
        for (var id = 1; id <= Last; id++) await source.InsertAsync("dog", id, new Random(id).GetHexString(100_000));
        await newcomer.InsertAsync("dog", 0, "own");
        if (isSeeded)
        {
            await newcomer.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.BeginLife(Joins: true));
            newcomer = await RestartAsync(newcomer);
        }
        else
        {
            // The larger node is not marked when it is added. A first session that broke has left the peer's incarnation.
            await newcomer.CallAsync(new { operation = "insert", table = "dog", records = Enumerable.Range(100, Last).Select(id => new { id }) });
            var met = new PositionUpdate.PeerIncarnation(new(First), PositionsOf(source)!.Incarnation);
            await newcomer.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Positions([met]));
            (_faults.Delay, _faults.Stalls) = (TimeSpan.FromMilliseconds(30), () => newcomer.Has("dog", 1));
            await newcomer.CallAsync(Join);
            await Wait.UntilAsync(() => newcomer.Has("dog", 1), "the first row arrives");
            _faults.Unreachable = true;
        }

        await newcomer.CallAsync(new { operation = "upsert", table = "dog", records = new[] { new { id = Last, age = 3 } } });
        (_faults.Delay, _faults.Unreachable, _faults.Stalls) = (TimeSpan.Zero, false, null);
        if (isSeeded) await newcomer.CallAsync(Join);

        await SameAsync();
        var kept = await source.CallAsync(new { operation = "sql", sql = "SELECT COUNT(name) AS n FROM data.dog WHERE age = 3" });
        Assert.Equal(1, kept[0].GetProperty("n").GetInt32());
        await UntilCompleteAsync(source, newcomer);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_upsert_should_keep_a_row_of_a_peer_that_the_newcomer_has_not_reached_yet(bool hasOwnRows)
    {
        _faults.Unreachable = true;
        var (source, newcomer) = (await StartAsync(OptionsOf(First)), await StartAsync(OptionsOf(Second) with { Faults = _faults }));
        for (var id = 1; id <= 2; id++) await source.InsertAsync("dog", id, "Penny");
        if (hasOwnRows) await newcomer.InsertAsync("dog", 0, "own");
        await source.CallAsync(new { operation = "add_node", hostname = Second, authorization = Credentials });
        if (!hasOwnRows) await newcomer.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });

        var upsert = newcomer.CallAsync(new { operation = "upsert", table = "dog", records = new[] { new { id = 1, age = 3 } } });
        await Wait.UntilAsync(() => upsert.IsCompleted || PositionsOf(newcomer)!.Missing is not null, "the upsert ends or waits");
        _faults.Unreachable = false;
        await upsert;

        await SameAsync();
        var kept = await source.CallAsync(new { operation = "sql", sql = "SELECT COUNT(name) AS n FROM data.dog WHERE age = 3" });
        Assert.Equal(1, kept[0].GetProperty("n").GetInt32());
        await UntilCompleteAsync(source, newcomer);
    }

    [Fact]
    public async Task An_upsert_should_keep_a_row_of_an_earlier_release_whose_copy_has_not_begun()
    {
        AnnouncedDatabases? announced = null;
        _faults.Unreachable = true;
        var (source, newcomer) = (await StartAsync(OptionsOf(First)), await StartAsync(OptionsOf(Second) with { Faults = _faults, Connections = Connect }));
        await source.InsertAsync("dog", 1, "Penny");
        await source.CallAsync(new { operation = "add_node", hostname = Second, authorization = Credentials });
        await Wait.UntilAsync(() => newcomer.Board.All.Any(), "the node knows its peer");

        // Such a release does not say whether its tables have rows.
        announced!.Ensure(new(DatabaseName.Data, [new AnnouncedTable(new("dog"), false, [new AnnouncedAttribute("id", null, true)])]));
        var upsert = new { operation = "upsert", table = "dog", records = new[] { new { id = 1, age = 3 } } };
        await Wait.UntilAsync(() => newcomer.AnswersAsync(upsert), "the table is announced");
        _faults.Unreachable = false;

        await SameAsync();
        var kept = await source.CallAsync(new { operation = "sql", sql = "SELECT COUNT(name) AS n FROM data.dog WHERE age = 3" });
        Assert.Equal(1, kept[0].GetProperty("n").GetInt32());
        await UntilCompleteAsync(source, newcomer);

        PeerConnections Connect(ConnectionServices services)
        {
            announced = new AnnouncedDatabases(services, new(First), ActorRefs.Nobody, ActorRefs.Nobody, NoLogger.Instance);
            return new(connection => ReceivingConnectionActor.Props(services, connection), connection => SendingConnectionActor.Props(services, connection));
        }
    }

    [Fact]
    public async Task A_joining_node_should_not_deny_a_database_before_its_peer_has_announced_any()
    {
        var (source, newcomer) = (await StartAsync(OptionsOf(First)), await StartAsync(OptionsOf(Second) with { Faults = _faults }));
        await source.InsertAsync("dog", 1, "Penny");
        var unknown = new { operation = "describe_database", database = "unknown" };
        Assert.Equal(404, (await newcomer.TryCallAsync(unknown)).Status);
        _faults.Unreachable = true;

        await source.CallAsync(new { operation = "add_node", hostname = Second, authorization = Credentials });

        await Wait.UntilAsync(() => newcomer.Board.All.Any(), "the node knows its peer");
        var description = newcomer.TryCallAsync(new { operation = "describe_all" });
        Assert.Equal(503, (await newcomer.TryCallAsync(new { operation = "sql", sql = "SELECT * FROM data.dog" })).Status);
        Assert.Equal(503, (await description).Status);
        Assert.Equal(404, (await source.TryCallAsync(unknown)).Status);
        _faults.Unreachable = false;
        await Wait.UntilAsync(async () => (await newcomer.TryCallAsync(unknown)).Status == 404, "the node knows all databases");
        Assert.NotNull(newcomer.Databases.Find(DatabaseName.Data));
    }

    [Fact]
    public async Task A_restored_node_should_not_wait_for_a_member_that_does_not_replicate_the_database()
    {
        var (first, second) = (await StartAsync(OptionsOf(First)), await StartAsync(OptionsOf(Second) with { Databases = ["system", "other"] }));
        await first.InsertAsync("dog", 1, "Penny");
        await second.CallAsync(Join);
        await Wait.UntilAsync(() => first.Board.All.Any(peer => peer.IsReachable), "the nodes are connected");

        var formerReplica = new PositionUpdate.PeerIncarnation(new(Third), Guid.NewGuid());
        await first.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Positions([formerReplica, new PositionUpdate.Restored()]));

        await UntilCompleteAsync(first);
    }

    [Fact]
    public async Task A_node_whose_only_source_is_removed_during_its_first_copy_should_raise_an_alarm()
    {
        var (source, newcomer) = (await StartAsync(OptionsOf(First)), await StartAsync(OptionsOf(Second) with { Faults = _faults }));
        await source.InsertAsync("dog", 1, "Penny");
        _faults.Hold = new HeldReading("data", frame => frame is ControlFrame.CopyStart);
        await newcomer.CallAsync(Join);
        await Wait.UntilAsync(() => PositionsOf(newcomer)?.Copy is not null, "the copy begins");
        await source.DisposeAsync();

        await newcomer.CallAsync(new { operation = "remove_node", hostname = First, force = true });

        await UntilCompleteAsync(newcomer);
        Assert.Contains("may have lost rows", $"{await newcomer.CallAsync(new { operation = "cluster_status" })}", StringComparison.Ordinal);
        await Wait.UntilAsync(() => Readiness.BacklogOf(newcomer.Databases, newcomer.Board) is null, "the node is ready");
    }

    [Fact]
    public void A_restored_database_that_never_had_rows_should_be_complete_after_one_empty_copy()
    {
        using var database = new TestDatabase();
        database.Commit(new CommitRequest.Positions([new PositionUpdate.PeerIncarnation(Peer, Guid.NewGuid()), new PositionUpdate.Restored()]));
        var cursor = new CopyCursor(Peer, Guid.NewGuid(), ImmutableDictionary<NodeName, double>.Empty, 0, null, default, 0, 0, true);

        database.Commit(new CommitRequest.CopyChunk([], cursor));
        database.Commit(new CommitRequest.CopyComplete(cursor, null));

        Assert.Null(database.Engine.Positions.Missing);
    }

    private static ReplicationPositions? PositionsOf(ClusterNode node) => node.Databases.Find(DatabaseName.Data)?.Engine.Positions;

    private static Task UntilCompleteAsync(params ClusterNode[] nodes) =>
        Wait.UntilAsync(() => nodes.All(node => PositionsOf(node) is { Missing: null }), "the replicas are complete");

    private ClusterNodeOptions OptionsOf(string name) => new(name) { Network = Network, IsBrisk = true };
}
