using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>A row that Raft has deleted stays deleted after its tombstone is purged (rule 22).</summary>
public sealed class PurgedRowSpecs : IDisposable
{
    private static readonly NodeName Peer = new("peer");

    private readonly TestDatabase _leader = new(withTable: false), _voter = new(withTable: false, self: Peer);
    private readonly List<CommitRequest.Remote> _entries = [];

    public PurgedRowSpecs()
    {
        var raft = new Declaring(Guid.NewGuid());
        Decide([.. Declaring.Changing(_leader.Engine.Catalog, schema => schema.With(Declaring.Table("dogs"))).Writes]);
        Decide(Declaring.Put("dogs", "a"), Declaring.Put("dogs", "kept"));
        Decide(Declaring.Put("dogs", "b"));
        Decide(Records.Delete("a"), Records.Delete("b"));
        _leader.Commit(new CommitRequest.Settle(_leader.Engine.Positions.Head));

        void Decide(params LocalWrite[] writes)
        {
            raft.Decide(_leader.Engine, _leader.Commit, _leader.Now += 10, writes);
            _entries.AddRange(raft.Decision!.CommitsFor(_leader.Engine.Catalog, 0)!.OfType<CommitRequest.Remote>());
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_peer_should_not_bring_it_back(bool isCopy)
    {
        var row = new CopiedChange(_entries[1].Transaction.Changes[0], _entries[1].Transaction.Stamp);
        _leader.Commit(isCopy ? new CommitRequest.CopyChunk([row], CopyFrom(Peer)) : new CommitRequest.MergeRows([row], Peer));

        Assert.Null(_leader.Read("a"));
    }

    [Fact]
    public void A_voter_with_part_of_the_log_should_not_keep_it_after_a_full_copy()
    {
        var copy = CopyFrom(_leader.Name) with { Purges = PurgeState.Of(_leader.Engine.Positions, _leader.Engine.Catalog, _leader.Name, Peer) };
        var kept = new CopiedChange(_entries[1].Transaction.Changes[1], _entries[1].Transaction.Stamp);
        _voter.Commit(_entries[0]);
        _voter.Commit(_entries[1]);
        _voter.Commit(new CommitRequest.CopyChunk([], copy) { IsStart = true });
        _voter.Commit(new CommitRequest.CopyChunk([kept], copy with { Rows = 1 }));
        _voter.Commit(_entries[2]);
        _voter.Commit(new CommitRequest.CopyComplete(copy, null));

        Assert.Equal((null, null, "id=kept"), (_voter.Read("a"), _voter.Read("b"), _voter.Read("kept")));
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(1, "id=kept")]
    public void A_restored_node_should_keep_only_the_rows_that_its_source_may_have_lost_in_a_repair(int repairedAfter, string? expected)
    {
        var repaired = _leader.Engine.Positions with { LostUpTo = _entries[repairedAfter].Transaction.Stamp.Version };
        var copy = CopyFrom(_leader.Name) with { Purges = PurgeState.Of(repaired, _leader.Engine.Catalog, _leader.Name, Peer) };
        foreach (var entry in _entries) _voter.Commit(entry);
        _voter.Commit(new CommitRequest.Positions([new PositionUpdate.Restored()]));
        _voter.Commit(new CommitRequest.CopyChunk([], copy) { EmptyTable = TestDatabase.Dogs });

        Assert.Equal(expected, _voter.Read("kept"));
    }

    [Fact]
    public void A_node_should_know_what_the_source_of_its_full_copy_has_purged()
    {
        var purges = PurgeState.Of(_leader.Engine.Positions, _leader.Engine.Catalog, _leader.Name, Peer);
        _voter.Commit(new CommitRequest.CopyComplete(CopyFrom(_leader.Name) with { Purges = purges }, null));

        Assert.NotEmpty(purges.PurgedTo);
        Assert.Equal(purges.PurgedTo, PurgeState.Of(_voter.Reopen().Positions, _voter.Engine.Catalog, Peer, _leader.Name).PurgedTo);
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "id=a")]
    public void Only_a_known_member_should_bring_back_a_row_of_an_eventually_consistent_table(bool isNewMember, string? expected)
    {
        using var node = new TestDatabase();
        var put = new CopiedChange(Records.Put("a"), node.Write(Records.Insert("a")).Stamp);
        node.Write(Records.Delete("a"));
        var positions = node.Engine.Positions;
        node.Commit(new CommitRequest.Settle(positions.Head));
        if (!isNewMember) node.Commit(new CommitRequest.Positions([new PositionUpdate.Confirmed(Peer, positions.Head)]));

        var copy = CopyFrom(Peer) with { Vector = positions.Through, Purges = new PurgeState([], TableFilter.All, TableFilter.All) };
        node.Commit(new CommitRequest.CopyChunk([put], copy));

        Assert.Equal(expected, node.Read("a"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_member_should_lose_a_deleted_row_that_a_rolled_back_source_has_sent(bool isInterrupted)
    {
        using TestDatabase healthy = new(), joiner = new(self: Peer);
        var put = new CopiedChange(Records.Put("a"), healthy.Write(Records.Insert("a")).Stamp);
        healthy.Write(Records.Delete("a"));
        healthy.Commit(new CommitRequest.Settle(healthy.Engine.Positions.Head));
        var stale = CopyFrom(new("stale")) with { Vector = [new(healthy.Name, put.Stamp.Version)] };
        joiner.Commit(new CommitRequest.CopyChunk([put], stale with { Table = TestDatabase.Dogs, After = put.Change.Key, Rows = 1 }));
        if (!isInterrupted) joiner.Commit(new CommitRequest.CopyComplete(stale, null));

        var purges = PurgeState.Of(healthy.Engine.Positions, healthy.Engine.Catalog, healthy.Name, Peer);
        var copy = CopyFrom(healthy.Name) with { Vector = healthy.Engine.Positions.Through, Purges = purges };
        joiner.Commit(new CommitRequest.CopyChunk([], copy) { IsStart = true });
        joiner.Commit(new CommitRequest.CopyChunk([], copy) { EmptyTable = TestDatabase.Dogs });

        Assert.Null(joiner.Read("a"));
    }

    [Fact]
    public void A_stale_peer_should_not_bring_its_tombstone_back()
    {
        var delete = new CopiedChange(_entries[3].Transaction.Changes[0], _entries[3].Transaction.Stamp);
        var copy = CopyFrom(Peer) with { Purges = new PurgeState([], TableFilter.All, TableFilter.All) { IsStale = true } };
        _leader.Commit(new CommitRequest.CopyChunk([delete], copy));
        using var view = _leader.Engine.OpenView(_leader.Now);
        Assert.Null(view.ReadRow(view.Catalog.Find(TestDatabase.Dogs)!, delete.Change.Key));
    }

    public void Dispose()
    {
        _leader.Dispose();
        _voter.Dispose();
    }

    private CopyCursor CopyFrom(NodeName source) =>
        new(source, Guid.NewGuid(), _leader.Engine.Positions.Through, 0, null, default, 0, 0, Merging: true);
}
