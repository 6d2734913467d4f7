using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>Readers may see a change before this node's disk has it only if nobody takes that for a promise.</summary>
public sealed class EarlyShowingSpecs
{
    private static readonly NodeName Peer = new("peer");

    [Fact]
    public void Only_changes_of_peers_should_be_shown_before_their_sync_and_none_beside_a_spread_table()
    {
        var store = new WatchedStore();
        using var database = new TestDatabase(store);
        CommitRequest Received(int version) => TestDatabase.Remote(Peer, version, version - 1, Put("a", ("x", version)));
        string WayOf(params CommitRequest[] group)
        {
            database.Engine.Commit(group, database.Now);
            return store.LastWay;
        }

        database.Commit(Received(1));
        Assert.Equal("early", WayOf(Received(2), Received(3)));
        Assert.Equal("synced", WayOf(Received(4), new CommitRequest.Local([Insert("b", ("x", 1))], null)));

        database.Commit(new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, ResidencyRule.Parse("""{"copies":2}"""))]));
        Assert.Equal("synced", WayOf(Received(5)));
    }

    [Fact]
    public void What_patient_peers_send_should_be_read_at_once_and_be_in_no_position_or_log_until_any_other_group_has_synced_it()
    {
        var store = new WatchedStore();
        using var database = new TestDatabase(store);
        IDatabaseEngine engine = database.Engine;
        database.Write(Insert("a", ("x", 0)));
        var before = engine.Positions;
        engine.CommitOrShow([Patient(1)], database.Now);
        engine.CommitOrShow([Patient(2)], database.Now);
        Assert.Equal(("unsynced", 2d), (store.LastWay, engine.Readable.Through[Peer]));
        Assert.NotNull(database.Read("k2"));
        Assert.Same(before, engine.Positions);
        Assert.Empty(database.Log(before.Head));

        engine.CommitOrShow([new CommitRequest.Positions([new PositionUpdate.Confirmed(Peer, 2)])], database.Now);
        Assert.Equal(("synced", 2d, 2), (store.LastWay, engine.Positions.Through[Peer], database.Log(before.Head).Length));
        Assert.Null(engine.Unsynced);

        engine.CommitOrShow([Patient(3), Patient(4) with { IsPatient = false }], database.Now);
        Assert.Equal("early", store.LastWay);
        database.Commit(new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, ResidencyRule.Parse("""{"copies":2}"""))]));
        engine.CommitOrShow([Patient(5)], database.Now);
        Assert.Equal("synced", store.LastWay);
    }

    private static CommitRequest.Remote Patient(int version) =>
        TestDatabase.Remote(Peer, version, version - 1, Put($"k{version}", ("x", version))) with { IsPatient = true };

    [Fact]
    public void The_confirmations_of_peers_should_cost_no_sync_of_their_own()
    {
        var store = new WatchedStore();
        using var database = new TestDatabase(store);
        CommitRequest Confirmed(int position) => new CommitRequest.Positions([new PositionUpdate.Confirmed(Peer, position)]);
        database.Engine.Commit([Confirmed(2), new CommitRequest.Local([Insert("b", ("x", 1))], null)], database.Now);
        Assert.Equal("synced", store.LastWay);
        database.Engine.Commit([Confirmed(3), Confirmed(4)], database.Now);
        Assert.Equal(("unsynced", 4d), (store.LastWay, database.Engine.Positions.Confirmed[Peer]));
    }
}
