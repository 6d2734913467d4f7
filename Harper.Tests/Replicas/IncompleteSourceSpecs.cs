using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Wire.Control;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Replicas;

/// <summary>Which copies make a replica incomplete, and which make it complete.</summary>
[Slow]
public sealed class IncompleteSourceSpecs : ClusterSpecBase
{
    private const string First = "127.0.0.2", Second = "127.0.0.3", Third = "127.0.0.4";

    private static readonly object Count = new { operation = "sql", sql = "SELECT COUNT(*) AS n FROM data.dog" };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [RaisesAlarm("may have lost rows, because its repair found no complete replica")]
    public async Task Two_damaged_replicas_should_stay_incomplete_until_the_third_returns_or_is_removed(bool returns)
    {
        var (first, second, third) = (await StartAsync(First), await StartAsync(Second), await StartAsync(Third));
        await first.InsertAsync("dog", 1, "Penny");
        foreach (var node in (ClusterNode[])[second, third])
        {
            await node.CallAsync(new { operation = "add_node", hostname = First, authorization = Credentials });
            await Wait.UntilAsync(() => node.Has("dog", 1) && PositionsOf(node).Missing is null, "the node has joined");
        }

        await Wait.UntilAsync(() => second.Connected.Length == 2, "the nodes know each other");
        await third.DisposeAsync();
        foreach (var node in (ClusterNode[])[first, second])
            await node.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.Positions([new PositionUpdate.RowsLost()]));
        ClusterNode[] damaged = [first, await RestartAsync(second)];
        await Wait.UntilAsync(() => damaged.All(node => PositionsOf(node).Missing is { Merged.Count: 1 }), "both have merged, and are incomplete");

        if (returns) await RestartAsync(third);
        else await first.CallAsync(new { operation = "remove_node", hostname = Third, force = true });

        foreach (var node in damaged)
        {
            await Wait.UntilAsync(() => node.AnswersAsync(Count), "the node serves again");
            if (returns) Assert.False(PositionsOf(node).MayHaveLostRows);
        }

        var statuses = await Task.WhenAll(damaged.Select(node => node.CallAsync(new { operation = "cluster_status" })));
        Assert.Equal(!returns, statuses.Any(status => status.GetRawText().Contains("may have lost rows", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_copy_from_a_damaged_source_should_delete_nothing_also_after_a_restart()
    {
        using var database = new TestDatabase();
        var (peer, incarnation) = (new NodeName("peer"), Guid.NewGuid());
        database.Receive(peer, 500, 0, Records.Put("kept", ("n", 1)), Records.Put("lost there", ("n", 2)));
        database.Commit(new CommitRequest.Positions([new PositionUpdate.PeerIncarnation(peer, incarnation), new PositionUpdate.Restored()]));
        var cursor = new CopyCursor(peer, incarnation, database.Engine.Positions.Through, 500, TestDatabase.Dogs, KeyCodec.FromText("kept"), 1, 1, true);

        database.Commit(new CommitRequest.CopyChunk([], cursor with { SourceLacks = MissingCause.Repair }));
        database.Commit(new CommitRequest.CopyComplete(database.Reopen().Positions.Copy!, null));

        Assert.NotNull(database.Read("lost there"));
        Assert.False(new ReplicaState(database.Reopen().Positions).Allows(ReplicaUse.Read));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_upsert_should_keep_a_row_that_was_created_during_the_copy(bool hasOwnRows)
    {
        using var database = new TestDatabase();
        var peer = new NodeName("peer");
        var vector = database.Engine.Positions.Through.Add(peer, 500);
        var cursor = new CopyCursor(peer, Guid.NewGuid(), vector, 500, null, default, 0, 0, hasOwnRows);
        if (hasOwnRows) database.Write(Records.Insert("own"));
        database.Commit(new CommitRequest.CopyChunk([], cursor) { IsStart = true, SourceFloor = vector });
        Assert.Equal(hasOwnRows, new ReplicaState(database.Engine.Positions).Allows(ReplicaUse.Read, database.Table));
        database.Commit(new CommitRequest.CopyComplete(cursor, null) { Rest = new CopyRest(peer, 600, vector.SetItem(peer, 600)) });

        database.Write(Records.Upsert("late", ("n", 2)));
        database.Receive(peer, 600, 500, Records.Put("late", ("n", 1), ("note", "kept")));
        database.Commit(new CommitRequest.Positions([new PositionUpdate.CaughtUp(peer, 600)]));

        Assert.Equal("id=late n=2 note=kept", database.Read("late"));
        Assert.Null(database.Engine.Positions.Missing);
    }

    [Fact]
    public async Task An_established_node_should_serve_while_it_merges_a_copy_and_an_edge_should_not_while_its_filter_widens()
    {
        var faults = new TransportFaults();
        var (hub, edge) = (await StartAsync(First), await StartAsync(new ClusterNodeOptions(Second) { Network = Network, IsBrisk = true, Faults = faults }));
        await hub.InsertAsync("dog", 1, "Penny");
        await hub.InsertAsync("dog", 2, "Kato");
        await hub.InsertAsync("cat", 1, "Tom");
        await LinkAsync("add_node", "Penny");
        await Wait.UntilAsync(() => edge.Has("dog", 1) && new ReplicaState(PositionsOf(edge)).ServesAllReads, "the edge has its row");

        var resync = new { operation = "resync_database", database = "data", from = First };
        var held = await HoldCopyAsync(() => Wait.UntilAsync(() => edge.AnswersAsync(resync), "the edge is connected"));
        Assert.True(await edge.AnswersAsync(Count));
        await edge.InsertAsync("cat", 2, "Felix");
        held.Release();
        await Wait.UntilAsync(() => PositionsOf(edge).Copy is null, "the copy ends");

        held = await HoldCopyAsync(() => LinkAsync("update_node", "Penny", "Kato"));
        Assert.False(await edge.AnswersAsync(Count));
        Assert.True(await edge.AnswersAsync(new { operation = "sql", sql = "SELECT * FROM data.cat" }));
        Assert.True(await hub.AnswersAsync(Count));
        held.Release();
        await Wait.UntilAsync(() => edge.AnswersAsync(Count), "the edge serves again");
        Assert.Equal(2, (await edge.CallAsync(Count))[0].GetProperty("n").GetInt32());

        Task LinkAsync(string operation, params string[] name)
        {
            object[] entries = [new { database = "system" }, new { database = "data", edge = Second, where = new { dog = new { name } } }];
            return edge.CallAsync(new { operation, hostname = First, authorization = Credentials, sendsTo = entries, receivesFrom = entries });
        }

        async Task<HeldReading> HoldCopyAsync(Func<Task> cause)
        {
            var hold = faults.Hold = new HeldReading("data", frame => frame is ControlFrame.CopyStart { Source.Answers: not null });
            await cause();
            await Wait.UntilAsync(() => hold.IsReached && PositionsOf(edge).Copy is not null, "the copy begins");
            return hold;
        }
    }

    private static ReplicationPositions PositionsOf(ClusterNode node) => node.Databases.Find(DatabaseName.Data)!.Engine.Positions;

    private Task<ClusterNode> StartAsync(string name) => StartAsync(new ClusterNodeOptions(name) { Network = Network, IsBrisk = true });
}
