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
