using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Storage.Memory;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Core.Engine;

/// <summary>Full copies that meet a second fault: a change of source, a rolled-back source, a slow clock or a repair.</summary>
public sealed class CopyRecoverySpecs
{
    private static readonly NodeName Peer = new("peer"), Other = new("other"), Raft = new("agreed~000000000001");

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void Part_of_a_commit_should_stay_unreadable_after_a_copy_from_a_source_without_that_commit(double atSecondSource)
    {
        using var database = new TestDatabase();
        var first = CopyFrom(Peer, [new(Raft, 200)]);
        var second = CopyFrom(Other, atSecondSource == 0 ? [] : [new(Raft, atSecondSource)]);
        database.Commit(new CommitRequest.CopyChunk([], first) { IsStart = true });
        database.Commit(new CommitRequest.CopyChunk([new(Records.Put("a"), new Stamp(200, Raft))], first));

        database.Commit(new CommitRequest.CopyChunk([], second) { IsStart = true });
        database.Commit(new CommitRequest.CopyComplete(second, null) { Rest = new CopyRest(Other, 300, second.Vector) });
        database.Commit(new CommitRequest.Positions([new PositionUpdate.CaughtUp(Other, 300)]));

        var replica = new ReplicaState(database.Reopen().Positions);
        Assert.False(replica.ServesAllReads);
        Assert.False(replica.Allows(ReplicaUse.ReadCurrent));
        database.Receive(Raft, 200, atSecondSource, Records.Put("a"), Records.Put("b"));
        Assert.True(new ReplicaState(database.Engine.Positions).Allows(ReplicaUse.ReadCurrent));
    }

    /// <summary>The stored cursor ends before the last copied row, because the next message could have more changes of it.</summary>
    [Fact]
    public void A_restored_node_should_keep_the_last_copied_row_if_its_disk_fails_between_two_chunks()
    {
        var disk = new Alarms.FailingDisk();
        using var database = new TestDatabase(disk.Wrap(new MemoryStore()));
        CopiedChange[] rows = [new(Records.Put("a", ("x", 1)), new(100, Peer)), new(Records.Put("b", ("x", 2)), new(200, Peer))];
        var copy = CopyFrom(Peer, [new(Peer, 200)]);
        database.Receive(Peer, 100, 0, rows[0].Change);
        database.Commit(new CommitRequest.Positions([new PositionUpdate.Restored()]));
        database.Commit(new CommitRequest.CopyChunk([], copy) { IsStart = true });
        database.Commit(new CommitRequest.CopyChunk([rows[0]], copy));

        disk.Fails = true;
        Assert.Throws<Harper.Core.Storage.StoreException>(() => database.Write(Records.Insert("local")));
        disk.Fails = false;
        Assert.True(database.Engine.TryRecover());
        database.Commit(new CommitRequest.CopyChunk([rows[1]], copy));

        Assert.Equal("id=a x=1", database.Read("a"));
    }

    /// <summary>A copied put lacks the attributes that its later patches have set.</summary>
    [Fact]
    public void A_stored_row_should_keep_its_attributes_while_the_copied_patch_that_sets_them_is_deferred()
    {
        using var database = new TestDatabase();
        var future = database.Now + 90_000;
        database.Receive(Other, 100, 0, Records.Put("a", ("x", 1), ("y", 1)));
        CopiedChange[] row = [new(Records.Put("a", ("y", 2)), new(200, Peer)), new(Records.Patch("a", ("x", 3)), new(future, Peer))];

        database.Commit(new CommitRequest.CopyChunk([.. row], CopyFrom(Peer, [new(Peer, future)])));

        Assert.Equal("id=a x=1 y=1", database.Read("a"));
        database.Now = future;
        database.Commit(new CommitRequest.ReleaseQuarantine());
        Assert.Equal("id=a x=3 y=2", database.Read("a"));
    }

    [Fact]
    public void A_first_copy_should_complete_although_the_first_commit_of_the_cluster_overtakes_it()
    {
        using var database = new TestDatabase();
        var copy = CopyFrom(Peer, []);

        database.Commit(new CommitRequest.CopyChunk([], copy) { IsStart = true });
        database.Commit(new CommitRequest.CopyChunk([new(Records.Put("a"), new Stamp(400, Raft))], copy));
        database.Commit(new CommitRequest.CopyComplete(copy, null) { Rest = new CopyRest(Peer, 400, [new(Raft, 400)]) });
        database.Receive(Raft, 400, 0, Records.Put("a"));
        database.Commit(new CommitRequest.Positions([new PositionUpdate.CaughtUp(Peer, 400)]));

        Assert.True(new ReplicaState(database.Engine.Positions).ServesAllReads);
    }

    [Fact]
    public void A_stale_source_should_not_bring_back_a_purged_patch_on_top_of_an_older_tombstone()
    {
        using var database = new TestDatabase();
        var (delete, patch) = (Records.Remove("a"), Records.Patch("a", ("n", 7)));
        database.Receive(Peer, 100, 0, delete);
        database.Receive(Peer, 200, 100, patch);
        database.Receive(Peer, 300, 200, delete);
        database.Commit(new CommitRequest.Settle(300));
        var copy = CopyFrom(Other, [new(Peer, 200)]) with { Purges = new PurgeState([], TableFilter.All, TableFilter.All) { IsStale = true } };

        database.Commit(new CommitRequest.CopyChunk([new(delete, new Stamp(100, Peer)), new(patch, new Stamp(200, Peer))], copy));

        Assert.Null(database.Read("a"));
    }

    [Fact]
    public void A_copied_SQL_row_should_wait_as_a_whole_if_one_of_its_updates_is_ahead_of_the_clock()
    {
        using var database = new TestDatabase(withTable: false);
        var table = Declaring.Table("dogs", "n", "m") with { Placement = Harper.Core.Schema.TablePlacement.Ordinary };
        var creation = Declaring.Changing(database.Engine.Catalog, schema => schema.With(table));
        new Declaring(Guid.NewGuid()).Decide(database.Engine, database.Commit, database.Now, [.. creation.Writes]);
        var put = new CopiedChange(Records.Put("a", ("n", 1)), new Stamp(database.Now + 10, Peer));
        var patch = new CopiedChange(Records.Patch("a", ("m", 2)), new Stamp(database.Now + 90_000, Peer));

        database.Commit(new CommitRequest.CopyChunk([put, patch], CopyFrom(Peer, database.Engine.Positions.Through)));
        Assert.Null(database.Read("a"));

        database.Now += 90_000;
        database.Commit(new CommitRequest.ReleaseQuarantine());
        Assert.EndsWith("m=2 n=1", database.Read("a"));
    }

    [Fact]
    public void A_copied_counter_should_not_bring_an_increment_that_is_ahead_of_the_clock()
    {
        using TestDatabase database = new(), source = new(self: Peer);
        foreach (var node in (TestDatabase[])[database, source])
        {
            node.Receive(Other, 100, 0, Records.Put("a", ("n", 1)));
            node.Receive(Other, 200, 100, Records.Patch("a", ("n", Records.Add(2))));
        }

        source.Commit(new CommitRequest.Settle(source.Engine.Positions.Head));
        source.Now += 90_000;
        source.Write(Records.Update("a", ("n", Records.Add(4))));
        var changes = CounterWatermarks.ChangesOf(TestDatabase.Dogs, Records.Put("a").Key, source.Row("a")!);
        Assert.Contains(changes, CounterWatermarks.IsWatermark);

        database.Commit(new CommitRequest.CopyChunk(changes, CopyFrom(Peer, source.Engine.Positions.Through)));
        Assert.Equal("id=a n=3", database.Read("a"));

        database.Now += 90_000;
        database.Commit(new CommitRequest.ReleaseQuarantine());
        Assert.Equal("id=a n=7", database.Read("a"));
    }

    /// <summary>Beside a Harper node, a counter has no watermarks.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_folded_increment_that_is_copied_after_the_clock_was_set_back_should_count_once(bool isBesideHarper)
    {
        using var database = new TestDatabase();
        var harper = new NodeName("harper");
        if (isBesideHarper) database.Commit(TestDatabase.FromOriginal(harper, harper, 50, 50, Records.Put("b")));
        var put = new CopiedChange(Records.Put("a", ("n", 1)), new Stamp(100, Other));
        var increment = new CopiedChange(Records.Patch("a", ("n", Records.Add(2))), new Stamp(database.Now, Other));
        database.Receive(Other, 100, 0, put.Change);
        database.Receive(Other, increment.Stamp.Version, 100, increment.Change);
        database.Commit(new CommitRequest.Settle(database.Engine.Positions.Head));

        database.Now -= 90_000;
        database.Commit(new CommitRequest.CopyChunk([put, increment], CopyFrom(Peer, database.Engine.Positions.Through)));
        database.Now += 90_000;
        database.Commit(new CommitRequest.ReleaseQuarantine());

        Assert.Equal("id=a n=3", database.Read("a"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_full_quarantine_should_refuse_rows_that_are_ahead_of_the_clock_instead_of_dropping_them(bool isCopy)
    {
        using var database = new TestDatabase(settings: EngineSettings.Default with { MaxQuarantineBytes = 300 });
        if (isCopy) database.Commit(new CommitRequest.Positions([new PositionUpdate.RowsElsewhere()]));
        var future = database.Now + 90_000;
        var copy = CopyFrom(Peer, [new(Peer, future + 1)]);

        Assert.IsType<CommitResult.Applied>(Send("a", future));
        var refusal = Assert.IsType<CommitResult.Rejected>(Send("b", future + 1));
        Assert.Contains("the quarantine is full", refusal.Message, StringComparison.Ordinal);

        database.Now = future;
        Assert.IsType<CommitResult.Applied>(Send("b", future + 1));
        if (isCopy) database.Commit(new CommitRequest.CopyComplete(copy, null));
        Assert.True(new ReplicaState(database.Engine.Positions).ServesAllReads);
        Assert.All(["a", "b"], key => Assert.NotNull(database.Read(key)));

        CommitResult Send(string key, double version)
        {
            var put = Records.Put(key, ("x", new string('x', 500)));
            return database.Commit(
                isCopy ? new CommitRequest.CopyChunk([new(put, new Stamp(version, Peer))], copy) : TestDatabase.Remote(Peer, version, null, put));
        }
    }

    [Fact]
    public void A_full_quarantine_should_not_stop_a_copy_that_repeats_one_of_its_entries()
    {
        using var database = new TestDatabase(settings: EngineSettings.Default with { MaxQuarantineBytes = 300 });
        var future = database.Now + 90_000;

        Assert.IsType<CommitResult.Applied>(SendDeferred(future));
        Assert.IsType<CommitResult.Applied>(SendDeferred(future));
        Assert.IsType<CommitResult.Rejected>(SendDeferred(future + 1));
        Assert.Equal(1, database.Engine.Counts.QuarantinedTransactions);

        CommitResult SendDeferred(double version)
        {
            var transaction = new Transaction(new Stamp(version, Other), null, [Records.Put("a", ("x", new string('x', 500)))]);
            var entry = new QuarantinedTransaction(transaction, Other, "it is ahead of the clock", database.Now, version - 60_000);
            return database.Commit(new CommitRequest.Held(new HeldTransaction(entry, IsCopied: false), Peer));
        }
    }

    /// <summary>The deferred row may have overwritten any write that the copy's vector claims, also an earlier one of its own origin.</summary>
    [Theory]
    [InlineData("peer")]
    [InlineData("other")]
    public void A_copy_should_meet_no_session_token_while_one_of_its_rows_is_deferred(string writer)
    {
        using var database = new TestDatabase();
        var origin = new NodeName(writer);
        database.Receive(origin, 100, 0, Records.Put("a", ("x", "first")));
        database.Write(Records.Upsert("own"));
        var own = database.Engine.Positions.Through[TestDatabase.Self];
        var (overwritten, deferred) = (database.Now, new Stamp(database.Now + 90_000, Peer));
        var copy = CopyFrom(Peer, [new(Other, overwritten), new(Peer, deferred.Version)]);
        database.Commit(new CommitRequest.CopyChunk([new(Records.Put("a", ("x", "newest")), deferred)], copy));
        database.Commit(new CommitRequest.CopyComplete(copy, null));
        Assert.Equal("id=a x=first", database.Read("a"));
        Assert.Equal((100, own), (Visible(origin), Visible(TestDatabase.Self)));

        database.Reopen();
        Assert.InRange(Visible(origin), 0, 100);
        Assert.Equal(own, Visible(TestDatabase.Self));

        database.Now += 90_000;
        database.Commit(new CommitRequest.ReleaseQuarantine());
        Assert.Equal(("id=a x=newest", overwritten, deferred.Version), (database.Read("a"), Visible(Other), Visible(Peer)));

        double Visible(NodeName node) => database.Engine.Positions.VisibleVector[node];
    }

    [Fact]
    public void A_transaction_that_the_source_defers_should_not_hold_back_the_session_tokens_of_its_copy()
    {
        using var database = new TestDatabase();
        var transaction = new Transaction(new Stamp(database.Now + 90_000, Other), null, [Records.Put("a")]);
        var entry = new QuarantinedTransaction(transaction, Other, "it is ahead of the clock", database.Now, database.Now + 30_000);
        var copy = CopyFrom(Peer, [new(Peer, 200)]);
        database.Commit(new CommitRequest.CopyChunk([new(Records.Put("a"), new Stamp(200, Peer))], copy));
        database.Commit(new CommitRequest.Held(new HeldTransaction(entry, IsCopied: false), Peer));
        database.Commit(new CommitRequest.CopyComplete(copy, null));

        Assert.Equal(200, database.Engine.Positions.VisibleVector[Peer]);
        Assert.Equal(200, database.Reopen().Positions.VisibleVector[Peer]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_a_joining_node_should_refuse_to_read_a_table_until_its_copied_rows_are_due(bool isJoining)
    {
        using var database = new TestDatabase();
        var cats = new TableName("cats");
        database.CreateTable(cats);
        database.Commit(new CommitRequest.Positions([isJoining ? new PositionUpdate.RowsElsewhere() : new PositionUpdate.MarkHistory()]));
        var (first, last) = (new Stamp(database.Now + 90_000, Peer), new Stamp(database.Now + 120_000, Peer));
        var copy = CopyFrom(Peer, [new(Peer, last.Version)]);
        CommitRequest[] requests =
            [new CommitRequest.CopyChunk([new(Records.Put("a"), first), new(Records.Put("b"), last)], copy), new CommitRequest.CopyComplete(copy, null)];
        database.Engine.Commit(requests, database.Now);

        Assert.Equal((!isJoining, true), (MayRead(TestDatabase.Dogs), MayRead(cats)));
        Assert.Equal(isJoining, ReplicaErrors.Describe(DatabaseName.Data, database.Engine.Positions).Contains("ahead of its clock", StringComparison.Ordinal));

        database.Now += 30_000;
        database.Commit(new CommitRequest.ReleaseQuarantine());
        database.Commit(new CommitRequest.CopyComplete(copy with { Source = Other }, null));
        database.Commit(new CommitRequest.Positions([new PositionUpdate.AcceptRows(database.Engine.Positions.Missing)]));
        database.Write(Records.Upsert("c"));
        database.Reopen();
        Assert.Equal(!isJoining, MayRead(TestDatabase.Dogs));

        database.Now += 30_000;
        database.Commit(new CommitRequest.ReleaseQuarantine());
        Assert.True(new ReplicaState(database.Engine.Positions).ServesAllReads);
        Assert.Equal(("id=a", "id=b"), (database.Read("a"), database.Read("b")));

        bool MayRead(TableName table) => new ReplicaState(database.Engine.Positions).Allows(ReplicaUse.Read, database.Engine.Catalog.Find(table));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_hub_that_has_missed_what_its_edge_has_purged_should_copy_from_a_core_node_too(bool isRolledBack)
    {
        using var database = new TestDatabase();
        ImmutableDictionary<TableName, RowCondition> byStore = [new(new TableName("stock"), new RowCondition("store", ["1"]))];
        database.Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(Peer, new RowFilter(Peer, byStore, byStore))]));
        database.Commit(new CommitRequest.Positions([new PositionUpdate.PeerIncarnation(Other, Guid.NewGuid())]));
        database.Receive(Other, 100, 0, Records.Put("a"));
        if (!isRolledBack) database.Receive(Peer, 200, 0, Records.Remove("a"));
        var purges = new PurgeState([new(Other, 100), new(Peer, 200)], TableFilter.All, TableFilter.All) { IsAcknowledged = true };

        Copy(CopyFrom(Peer, [new(Peer, 200)]));
        Assert.Equal(isRolledBack, PeerMarks.HasLostOf(database.Reopen().Positions, Other));

        Copy(CopyFrom(Other, purges.PurgedTo));
        Assert.Null(database.Read("a"));
        Assert.Null(database.Engine.Positions.SetBackAt);
        Assert.False(PeerMarks.MissesOwn(database.Engine.Positions, database.Name));

        void Copy(CopyCursor copy)
        {
            database.Commit(new CommitRequest.CopyChunk([], copy with { Purges = purges }) { EmptyTable = TestDatabase.Dogs });
            database.Commit(new CommitRequest.CopyComplete(copy with { Purges = purges }, null));
        }
    }

    [Fact]
    public void A_hub_that_recovers_from_an_edge_should_count_its_own_writes_as_complete_after_a_copy_from_a_core_node()
    {
        using var database = new TestDatabase();
        var self = database.Name;
        var narrow = CopyFrom(Peer, [new(self, 100)]) with { Covers = [new(self, TableFilter.AllBut([TestDatabase.Dogs]))] };
        ImmutableDictionary<TableName, RowCondition> byStore = [new(TestDatabase.Dogs, new RowCondition("store", ["1"]))];
        database.Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(Peer, new RowFilter(Peer, byStore, byStore))]));
        database.Commit(new CommitRequest.OwnWritesAhead(100, Peer));
        database.Commit(new CommitRequest.CopyComplete(narrow, null));
        Assert.False(database.Engine.Positions.CoveredOf(self).Allows(TestDatabase.Dogs));

        // That node has copied from the hub meanwhile, and so calls the table incomplete too.
        database.Commit(new CommitRequest.CopyComplete(narrow with { Source = Other }, null));

        Assert.True(database.Engine.Positions.CoveredOf(self).Allows(TestDatabase.Dogs));
    }

    [Fact]
    public void A_joining_node_should_know_that_it_is_incomplete_after_a_power_cut_also_with_asynchronous_durability()
    {
        var store = new MemoryStore();
        using var database = new TestDatabase(store, EngineSettings.Default with { Sync = false }, withTable: false);
        database.Commit(new CommitRequest.Positions([new PositionUpdate.RowsElsewhere()]));

        store.LosePower();

        Assert.False(new ReplicaState(database.Reopen().Positions).Allows(ReplicaUse.Read));
    }

    /// <summary>The origin was rolled back and has not got the write back yet, so the source's vector passes over it.</summary>
    [Fact]
    public void A_restored_node_should_keep_an_absent_row_that_is_newer_than_all_purges_of_the_source()
    {
        using var database = new TestDatabase();
        database.Receive(Other, 100, 0, Records.Put("deleted"));
        database.Receive(Other, 200, 100, Records.Put("last copy"));
        database.Commit(new CommitRequest.Positions([new PositionUpdate.Restored()]));
        var copy = CopyFrom(Peer, [new(Other, 200)]) with { Purges = new PurgeState([new(Peer, 150)], TableFilter.All, TableFilter.All) };

        database.Commit(new CommitRequest.CopyChunk([], copy) { IsStart = true });
        database.Commit(new CommitRequest.CopyChunk([], copy) { EmptyTable = TestDatabase.Dogs });

        Assert.Null(database.Read("deleted"));
        Assert.NotNull(database.Read("last copy"));
    }

    private static CopyCursor CopyFrom(NodeName source, ImmutableDictionary<NodeName, double> vector) =>
        new(source, Guid.NewGuid(), vector, 300, null, default, 0, 0, Merging: false);
}
