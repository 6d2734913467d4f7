using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>Full copies after which a replica needs another, because the source was repaired, empty or only an edge.</summary>
public sealed class ConsecutiveCopySpecs : IDisposable
{
    private static readonly NodeName Peer = new("peer"), Other = new("other"), Edge = new("edge"), Raft = new("agreed~000000000001");
    private readonly TestDatabase _database = new();

    private ReplicationPositions Positions => _database.Engine.Positions;

    [Fact]
    public void A_joining_node_should_remove_a_purged_row_that_it_has_copied_from_a_repaired_peer()
    {
        CopiedChange[] rows = [new(Records.Put("a"), new(100, Peer)), new(Records.Put("b"), new(110, Peer))];
        var purges = new PurgeState([new(Peer, 200)], TableFilter.All, TableFilter.All);
        Update(new PositionUpdate.RowsElsewhere());
        Copy(CopyFrom(Other, []) with { SourceLacks = MissingCause.Repair }, rows);

        Copy(CopyFrom(Peer, [new(Peer, 200)]) with { Purges = purges }, [rows[1]]);

        Assert.Null(_database.Read("a"));
        Assert.NotNull(_database.Read("b"));
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(200, true)]
    public void A_resync_should_bring_back_a_row_below_inherited_purges_only_from_a_peer_that_has_reached_them(double atSource, bool returns)
    {
        var purges = new PurgeState([new(Peer, 200)], TableFilter.All, TableFilter.All);
        Copy(CopyFrom(Peer, [new(Peer, 200)]) with { Purges = purges }, []);

        var resync = CopyFrom(Other, [new(Peer, atSource)]) with { IsResync = true, Purges = purges with { PurgedTo = [] } };
        Copy(resync, [new(Records.Put("a"), new(100, Peer))]);

        Assert.Equal(returns, _database.Read("a") is not null);
    }

    [Fact]
    public void An_empty_replica_should_become_incomplete_when_a_repaired_peer_sends_it_rows()
    {
        CopiedChange[] rows = [new(Records.Put("a"), new(100, Peer))];
        Copy(CopyFrom(Peer, []), []);
        Assert.True(new ReplicaState(Positions).ServesAllReads);

        Copy(CopyFrom(Other, []) with { SourceLacks = MissingCause.Repair }, rows);
        Assert.False(new ReplicaState(_database.Reopen().Positions).Allows(ReplicaUse.Read));

        Copy(CopyFrom(Peer, [new(Peer, 100)]), rows);
        Assert.True(new ReplicaState(Positions).ServesAllReads);
    }

    [Fact]
    public void A_hub_should_keep_waiting_for_copied_Raft_commits_after_it_has_caught_up_with_an_edge()
    {
        AddEdge(Edge);
        var added = CopyFrom(Peer, [new(Raft, 200)]) with { IsPartial = true, Only = TableFilter.All };
        Copy(added, [new(Records.Put("a"), new(200, Raft))], new CopyRest(Peer, 300, added.Vector));

        Copy(CopyFrom(Edge, []) with { IsPartial = true }, [], new CopyRest(Edge, 400, [new(Raft, 250)]));
        Update(new PositionUpdate.CaughtUp(Edge, 400));

        Assert.False(new ReplicaState(Positions).Allows(ReplicaUse.ReadCurrent));
    }

    [Theory]
    [InlineData(150, false, false)]
    [InlineData(150, true, false)]
    [InlineData(250, false, true)]
    [InlineData(250, true, true)]
    public void An_edge_should_take_a_committed_row_from_a_slower_hub_only_if_it_is_newer_than_the_copy(double committedAt, bool restarts, bool isTaken)
    {
        ImmutableDictionary<TableName, RowCondition> byStore = [new(TestDatabase.Dogs, new RowCondition("store", ["1"]))];
        var filter = new RowFilter(_database.Name, byStore, byStore);
        Update(new PositionUpdate.FiltersRows(Peer, filter));
        Update(new PositionUpdate.FiltersRows(Other, filter));
        var sweep = new RowSweep(new RowRange(TestDatabase.Dogs, null, null, Ends: true), [new(Raft, 200)], 0, true, []);
        _database.Commit(new CommitRequest.FilteredRows(filter, Peer, [], sweep));
        if (restarts) _database.Reopen();

        var row = new CopiedChange(Records.Put("a", ("store", 1)), new(committedAt, Raft));
        _database.Commit(new CommitRequest.FilteredRows(filter, Other, [new FilteredChange(row, false)], null));

        Assert.Equal(isTaken, _database.Read("a") is not null);
    }

    [Fact]
    public void A_restarted_edge_should_take_from_a_slower_hub_only_the_rows_that_an_interrupted_copy_has_not_reached()
    {
        ImmutableDictionary<TableName, RowCondition> byStore = [new(TestDatabase.Dogs, new RowCondition("store", ["1"]))];
        var filter = new RowFilter(_database.Name, byStore, byStore);
        Update(new PositionUpdate.FiltersRows(Peer, filter));
        Update(new PositionUpdate.FiltersRows(Other, filter));
        var range = new RowRange(TestDatabase.Dogs, null, Records.Put("m").Key, Ends: false);
        _database.Commit(new CommitRequest.FilteredRows(filter, Peer, [], new RowSweep(range, [new(Raft, 200)], 0, true, [])));
        _database.Reopen();

        string[] keys = ["a", "z"];
        var rows = keys.Select(key => new FilteredChange(new CopiedChange(Records.Put(key, ("store", 1)), new(150, Raft)), false));
        _database.Commit(new CommitRequest.FilteredRows(filter, Other, [.. rows], null));

        Assert.Equal(["z"], keys.Where(key => _database.Read(key) is not null));
    }

    [Fact]
    public void A_restored_node_should_keep_the_tombstone_of_an_expired_row_that_its_source_lacks_beyond_the_next_purge()
    {
        var now = _database.Now;
        _database.Commit(TestDatabase.Remote(Peer, now - 100, 0, Records.Put("a", ("x", 1)).Expiring(now - 50, default)));
        Update(new PositionUpdate.Restored());
        Copy(CopyFrom(Peer, [new(Peer, now - 100)]), [new(Records.Put("b"), new(now - 200, Peer))]);

        _database.Now += 200_000;
        _database.Commit(new CommitRequest.Settle(_database.Now - 1));

        Assert.True(_database.Row("a") is { HasValues: false });
    }

    [Fact]
    public void A_copy_from_a_recovered_origin_should_bring_its_lost_delete_of_an_expiring_row()
    {
        var expiresAt = _database.Now + 60_000;
        Update(new PositionUpdate.PeerIncarnation(Peer, Guid.NewGuid()));
        _database.Receive(Peer, 100, 0, Records.Put("a", ("secret", 1)).Expiring(expiresAt, default));
        var patch = Records.Patch("a", ("x", 2)).Expiring(expiresAt, default);
        _database.Receive(Peer, 300, 100, patch);

        Copy(CopyFrom(Peer, [new(Peer, 300)]), [new(Records.Remove("a"), new(200, Peer)), new(patch, new(300, Peer))]);

        Assert.Equal("id=a x=2", _database.Read("a"));
    }

    [Fact]
    public void An_edge_should_not_take_back_a_row_that_its_first_hub_had_purged()
    {
        ImmutableDictionary<TableName, RowCondition> byStore = [new(new TableName("stock"), new RowCondition("store", ["1"]))];
        var filter = new RowFilter(_database.Name, byStore, byStore);
        Update(new PositionUpdate.FiltersRows(Peer, filter));
        Update(new PositionUpdate.FiltersRows(Other, filter));
        Copy(CopyFrom(Peer, [new(Peer, 200)]) with { Purges = new([new(Peer, 200)], TableFilter.All, TableFilter.All) }, []);

        var stale = new PurgeState([], TableFilter.All, TableFilter.All) { IsStale = true };
        Copy(CopyFrom(Other, [new(Peer, 100)]) with { Purges = stale }, [new(Records.Put("a"), new(100, Peer))]);

        Assert.Null(_database.Read("a"));
    }

    [Fact]
    public void A_drop_should_not_count_a_copied_row_as_received_while_it_is_deferred()
    {
        var early = new Stamp(_database.Now + 90_000, Other);

        Copy(CopyFrom(Peer, [new(Other, early.Version)]), [new(Records.Put("a"), early)]);

        Assert.Null(_database.Read("a"));
        Assert.False(ReceivedVersions.Of(Positions).Covers(TestDatabase.Dogs, early, isOrdered: true));
    }

    [Fact]
    public void A_node_should_name_its_earlier_version_to_an_origin_that_a_third_node_s_copy_has_advanced()
    {
        Update(new PositionUpdate.PeerIncarnation(Peer, Guid.NewGuid()));
        _database.Receive(Peer, 100, 0, Records.Remove("a"));

        Copy(CopyFrom(Other, [new(Peer, 200)]), []);

        Assert.Equal(100, Positions.ForkedAt[Peer]);
        Assert.Equal(100, _database.Reopen().Positions.ForkedAt[Peer]);
    }

    [Fact]
    public void A_node_should_wait_for_nothing_after_the_copy_of_an_empty_database()
    {
        Copy(CopyFrom(Peer, []), [], new CopyRest(Peer, 0, []));

        Assert.True(new ReplicaState(Positions).ServesAllReads);
    }

    [Fact]
    public void A_joining_node_should_not_wait_for_the_log_of_an_idle_repaired_peer()
    {
        Update(new PositionUpdate.RowsElsewhere());
        Copy(CopyFrom(Other, []) with { SourceLacks = MissingCause.Repair }, [], new CopyRest(Other, 300, []));

        Copy(CopyFrom(Peer, [new(Peer, 100)]), []);

        Assert.True(new ReplicaState(Positions).ServesAllReads);
    }

    [Fact]
    public void A_node_should_claim_the_writes_of_its_source_that_it_still_waits_for()
    {
        Copy(CopyFrom(Peer, [new(Peer, 100)]), [], new CopyRest(Peer, 300, [new(Peer, 250)]));

        Assert.Equal(250, PeerMarks.Of(Positions, Peer));
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(200, false)]
    public void A_restart_should_not_hide_that_an_interrupted_copy_lacks_lost_writes(double atSource, bool needsAnotherCopy)
    {
        var copy = CopyFrom(Peer, [new(_database.Name, atSource)]);
        _database.Commit(new CommitRequest.CopyChunk([], copy) { IsStart = true });
        _database.Commit(new CommitRequest.CopyChunk([new(Records.Put("a"), new(100, _database.Name))], copy with { Table = TestDatabase.Dogs }));
        _database.Commit(new CommitRequest.OwnWritesAhead(200, Peer));

        _database.Reopen();
        _database.Commit(new CommitRequest.CopyComplete(copy, null));

        Assert.Equal(needsAnotherCopy, PeerMarks.HasLostOf(Positions, Peer));
    }

    [Fact]
    public void A_hub_that_writes_before_it_has_recovered_its_lost_writes_should_copy_from_all_its_edges()
    {
        AddEdge(Edge);
        Update(new PositionUpdate.PeerIncarnation(Edge, Guid.NewGuid()));
        _database.Commit(new CommitRequest.OwnWritesAhead(200, Peer));

        _database.Write(Records.Insert("early"));

        Assert.Equal(Incarnations.Unchecked, _database.Reopen().Positions.PeerIncarnations[Edge]);
    }

    [Fact]
    public void A_new_member_should_remove_a_purged_row_when_its_first_source_has_recovered_from_a_rollback()
    {
        CopiedChange[] rows = [new(Records.Put("a"), new(100, Peer)), new(Records.Put("b"), new(110, Peer))];
        var purges = new PurgeState([new(Peer, 150)], TableFilter.All, TableFilter.All) { IsAcknowledged = true };
        Copy(CopyFrom(Peer, [new(Peer, 200)]) with { Purges = purges with { IsStale = true } }, rows);
        Assert.NotNull(_database.Read("a"));

        Copy(CopyFrom(Peer, [new(Peer, 200)]) with { Purges = purges }, [rows[1]]);

        Assert.Null(_database.Read("a"));
        Assert.NotNull(_database.Read("b"));
    }

    [Fact]
    public void One_copy_should_end_the_recovery_of_a_restarted_node_that_was_restored_from_an_empty_backup()
    {
        Update(new PositionUpdate.PeerIncarnation(Other, Guid.NewGuid()));
        Update(new PositionUpdate.Restored());
        Assert.Equal(0, Positions.SetBackAt);
        _database.Reopen();

        Copy(CopyFrom(Peer, [new(Peer, 100)]), [new(Records.Put("a"), new(100, Peer))]);

        Assert.False(PeerMarks.MissesOwn(Positions, _database.Name));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_hub_should_make_its_edges_copy_again_when_the_last_peer_with_its_lost_writes_is_removed(bool hasEdge)
    {
        if (hasEdge) AddEdge(Edge);
        _database.Commit(new CommitRequest.OwnWritesAhead(200, Peer));
        _database.Commit(new CommitRequest.OwnWritesAhead(200, Other));
        Copy(CopyFrom(Peer, [new(_database.Name, 200)]), []);
        var before = Positions.Incarnation;

        _database.Commit(new CommitRequest.ForgetPeer(Other));

        Assert.Equal(hasEdge, Positions.Incarnation != before);
    }

    [Fact]
    public void A_node_should_notice_lost_writes_once_although_it_has_trimmed_its_newer_ones_and_restarted()
    {
        _database.Write(Records.Insert("before"));
        var lost = Positions.Head + 10;
        _database.Reopen();
        _database.Engine.Commit([new CommitRequest.Local([Records.Insert("after")], null)], lost + 10);
        _database.Commit(new CommitRequest.TrimLog(Positions.Head));
        _database.Reopen();
        var before = Positions.Incarnation;

        _database.Commit(new CommitRequest.OwnWritesAhead(lost, Peer));
        var recovering = Positions.Incarnation;
        _database.Reopen();
        _database.Commit(new CommitRequest.OwnWritesAhead(lost, Other));

        Assert.NotEqual(before, recovering);
        Assert.Equal(recovering, Positions.Incarnation);
    }

    [Fact]
    public void A_node_should_not_count_a_lost_write_as_present_because_it_has_a_newer_one()
    {
        _database.Write(Records.Insert("before"));
        var (kept, lost) = (Positions.Head, Positions.Head + 10);
        Update(new PositionUpdate.Confirmed(Peer, kept));
        _database.Reopen();
        _database.Engine.Commit([new CommitRequest.Local([Records.Insert("after")], null)], lost + 10);
        var newer = Positions.Head;
        Assert.Equal((false, true, false), (Awaits(kept), Awaits(lost), Awaits(newer)));

        _database.Commit(new CommitRequest.OwnWritesAhead(lost, Peer));
        Assert.Equal((true, false), (Awaits(lost), Awaits(newer)));

        Copy(CopyFrom(Peer, [new(_database.Name, lost)]), []);
        Assert.False(Awaits(lost));

        bool Awaits(double version) => PeerMarks.AwaitsOwnWrite(Positions, _database.Name, version);
    }

    [Fact]
    public void A_node_should_stop_waiting_for_a_lost_write_that_no_peer_has()
    {
        _database.Write(Records.Insert("before"));
        var lost = Positions.Head + 10;
        Update(new PositionUpdate.Confirmed(Peer, Positions.Head));
        _database.Reopen();
        _database.Engine.Commit([new CommitRequest.Local([Records.Insert("after")], null)], lost + 10);

        Update(new PositionUpdate.Confirmed(Peer, Positions.Head));

        Assert.False(PeerMarks.AwaitsOwnWrite(Positions, _database.Name, lost));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repaired_node_should_remove_its_own_row_if_the_source_may_have_missed_the_purge(bool joinedEarlierRelease)
    {
        _database.Write(Records.Insert("a"));
        var written = Positions.Head;
        using var source = new TestDatabase();
        var joining = CopyFrom(Other, [new(_database.Name, written)]) with { StartPosition = written + 10 };
        if (!joinedEarlierRelease) joining = joining with { Purges = new PurgeState([], TableFilter.All, TableFilter.All) };
        source.Commit(new CommitRequest.CopyComplete(joining, null));
        var purges = PurgeState.Of(source.Reopen().Positions, source.Engine.Catalog, Peer, _database.Name);
        Update(new PositionUpdate.Restored());
        Update(new PositionUpdate.RowsLost());

        Copy(CopyFrom(Peer, [new(_database.Name, written)]) with { Purges = purges }, [new(Records.Put("b"), new(100, Peer))]);

        Assert.Equal(joinedEarlierRelease, _database.Read("a") is null);
    }

    [Fact]
    public void A_node_should_apply_the_purges_of_a_stale_source_before_it_inherits_them()
    {
        _database.Write(Records.Insert("a"));
        var lost = Positions.Head + 10;
        _database.Reopen();
        _database.Engine.Commit([new CommitRequest.Local([Records.Insert("after")], null)], lost + 10);
        _database.Commit(new CommitRequest.OwnWritesAhead(lost, Peer));
        var recovering = CopyFrom(Peer, [new(_database.Name, lost)]);
        var purges = new PurgeState([new(_database.Name, lost)], TableFilter.All, TableFilter.All);
        CopiedChange[] rows = [new(Records.Put("b"), new(100, Peer))];
        Copy(recovering with { Purges = purges with { PurgedTo = [], IsStale = true } }, rows);

        Copy(CopyFrom(Peer, recovering.Vector) with { Purges = purges with { IsStale = true } }, rows);
        Assert.Empty(Positions.Settled);

        Copy(CopyFrom(Peer, recovering.Vector) with { Purges = purges }, rows);
        Assert.Null(_database.Read("a"));
        Assert.NotNull(_database.Read("after"));
    }

    [Fact]
    public void A_hub_should_log_a_transaction_of_its_own_only_while_a_leaf_has_unsettled_writes()
    {
        _database.Commit(TestDatabase.Remote(Peer, 100, 0, Records.Put("a")));
        Settle();
        _database.Commit(TestDatabase.Remote(Other, 200, 0, Records.Put("b")));
        Settle();
        Settle();

        Assert.Equal([Peer, Other, _database.Name], _database.Log().Select(entry => entry.Stamp.Origin));

        void Settle() => _database.Commit(new CommitRequest.Settle(Positions.Head) { Leaves = [Other] });
    }

    public void Dispose() => _database.Dispose();

    private static CopyCursor CopyFrom(NodeName source, ImmutableDictionary<NodeName, double> vector) =>
        new(source, Guid.NewGuid(), vector, 300, null, default, 0, 0, Merging: false);

    private void Copy(CopyCursor copy, CopiedChange[] rows, CopyRest? rest = null)
    {
        _database.Commit(new CommitRequest.CopyChunk([], copy) { IsStart = true });
        if (rows.Length > 0) _database.Commit(new CommitRequest.CopyChunk([.. rows], copy));
        _database.Commit(new CommitRequest.CopyComplete(copy, null) { Rest = rest });
    }

    private void AddEdge(NodeName edge)
    {
        ImmutableDictionary<TableName, RowCondition> byStore = [new(new TableName("stock"), new RowCondition("store", ["1"]))];
        Update(new PositionUpdate.FiltersRows(edge, new RowFilter(edge, byStore, byStore)));
    }

    private void Update(PositionUpdate update) => _database.Commit(new CommitRequest.Positions([update]));
}
