using System.Collections.Frozen;
using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Mending;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Storage;
using Harper.Core.Storage.Memory;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Tests.Core.Sessions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Edges;

/// <summary>An edge ends with its rows after rollbacks, repairs and clock skew (rules 48 to 51).</summary>
public sealed class EdgeRecoverySpecs
{
    private const double Now = SessionScenes.Now, Future = Now + 90_000;

    private static readonly NodeName Hub = new("hub"), Edge = new("edge"), Other = new("other"), Raft = AgreedOrigin.Of(Guid.Empty);
    private static readonly TableName Table = new("t");
    private static readonly ImmutableDictionary<TableName, RowCondition> Where = [new(Table, new("store", ["1"]))];
    private static readonly RowFilter Filter = new(Edge, Where, Where);

    [Fact]
    public void An_edge_should_store_the_position_that_it_confirms_and_a_hub_should_resume_there()
    {
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        var session = Receiving(edge).Frame(new ControlFrame.SequenceIdUpdate(Now - 50));
        edge.Commit([.. session.Commits<CommitRequest>()], Now);

        var reopened = DatabaseEngine.Open(store, DatabaseName.Data, Edge, EngineSettings.Default, Now, Guid.NewGuid).Positions;
        var request = OurRequests.Of(Edge, Hub, reopened, TableFilter.All, [], null, copy: false, null, null, 1);
        var plan = Assert.IsType<SendAnswer.Stream>(Plan(Hub, HubPositions with { Confirmed = Vector((Edge, Now - 10)) }, request)).Plan;
        Assert.Equal((Now - 50, Now - 50), (plan.After, plan.RowsAfter));
    }

    [Fact]
    public void An_edge_should_store_a_lower_position_of_a_hub_that_was_rolled_back()
    {
        var edge = Open(Edge);
        foreach (var position in (double[])[Future, Now - 50])
            edge.Commit([.. Receiving(edge).Frame(new ControlFrame.SequenceIdUpdate(position)).Commits<CommitRequest>()], Now);

        Assert.Equal(Now - 50, edge.Positions.Hubs[Hub].Position);
    }

    [Fact]
    public void An_edge_that_has_its_lost_writes_back_should_count_its_filtered_table_as_complete()
    {
        var edge = Open(Edge);
        edge.Commit([new CommitRequest.OwnWritesAhead(Now - 10, Hub)], Now);
        var copy = CopyFrom(Hub, (Edge, Now - 10)) with { Covers = [new(Edge, TableFilter.AllBut([Table]))] };
        edge.Commit([new CommitRequest.CopyComplete(copy, null)], Now);
        Assert.True(edge.Positions.CoveredOf(Edge).Allows(Table));
    }

    [Fact]
    public void An_edge_should_serve_no_linearizable_read_until_it_has_the_commits_that_its_copy_reflects()
    {
        var edge = Open(Edge);
        Take(edge, Hub, new(Now - 30, Raft));
        var copy = CopyFrom(Hub, (Raft, Now - 20)) with { IsPartial = true, Only = TableFilter.Only([Table]) };
        edge.Commit([new CommitRequest.CopyComplete(copy, null) { Rest = new(Hub, Now, Vector((Raft, Now - 10))) }], Now);
        Take(edge, Hub, new(Now - 20, Raft));
        Assert.False(new ReplicaState(edge.Positions).Allows(ReplicaUse.ReadCurrent));
        Take(edge, Hub, new(Now - 10, Raft));
        Assert.True(new ReplicaState(edge.Positions).Allows(ReplicaUse.ReadCurrent));
    }

    [Fact]
    public void A_hub_that_has_dropped_a_table_should_tell_a_lagging_edge_to_wait_for_its_newest_commit()
    {
        var hub = Open(Hub);
        Take(hub, Other, new(Now - 20, Raft), Put(1, store: 1));
        var log = hub.ReadLog(0, int.MaxValue);
        hub.Commit([new CommitRequest.Schema([new SchemaEdit.DropTable(Table)])], Now);
        var rows = Assert.Single(Stream(hub, Hub, log), entry => !entry.RowStamps.IsDefault);
        Assert.Equal((true, new Stamp(Now, Raft)), (rows.Changes.Single().IsStub, rows.RowStamps.Single()));
    }

    /// <summary>A repaired voter has its Raft position back once it has replayed its log.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_hub_should_copy_a_strongly_consistent_table_to_its_edge_only_after_its_repair(bool isRepairing)
    {
        var hub = Open(Hub);
        Take(hub, Other, new(Now - 10, Raft), Put(1, store: 1));
        if (isRepairing) hub.Commit([new CommitRequest.Positions([new PositionUpdate.RowsLost()])], Now);
        var tables = hub.Catalog.Tables.ToFrozenDictionary(table => table.Key, table => table.Value with { AgreedSince = 1 });

        var waits = AgreedGuard.IsBehindEdge(hub.Positions, new DatabaseCatalog(DatabaseName.Data, tables), Filter, [new Stamp(Now - 20, Raft)]);

        Assert.Equal(isRepairing, waits);
    }

    [Fact]
    public void A_row_with_a_folded_counter_should_return_whole_to_the_edge_that_has_moved_it_out()
    {
        var edge = Open(Edge);
        var (key, created) = (KeyCodec.FromNumber(1), new Stamp(Now - 30, Hub));
        Take(edge, Hub, created, Put(1, store: 1));
        var moved = Write(edge, Patch(1, "store", 2));
        var leaving = new FilteredChange(new(new Change(Table, key, ChangeKind.Delete, EncodedRecord.Empty), moved), Leaves: true);
        edge.Commit([new CommitRequest.Positions([new PositionUpdate.Given(Hub, TableFilter.All), new PositionUpdate.Confirmed(Hub, moved.Version)])], Now);
        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [leaving], null)], Now);
        Assert.Equal("", TextOf(edge, 1));

        var folded = new Row(created, true, Value("n", 7), [], [CounterWatermarks.Of("n", new(Now - 20, Hub))], null);
        var returned = RowMerge.Apply(folded, Patch(1, "store", 1), new(Now + 10, Hub), default).Row!;
        Bring(edge, Hub, null, [.. CounterWatermarks.ChangesOf(Table, key, returned)]);

        Assert.Equal("n=7 store=1", TextOf(edge, 1));
    }

    [Fact]
    public void A_peer_that_has_confirmed_nothing_should_get_the_rows_that_an_edge_has_sent_out_of_order()
    {
        var hub = Open(Hub);
        Bring(hub, Edge, null, new CopiedChange(Put(1, store: 1), new(Now - 10, Edge)));
        var request = new ControlFrame.SubscriptionRequest([new SubscriptionEntry(Hub, 0)], []);

        var answer = new SendingToOurs().Plan(ContextOf(Hub, Other), Other, request, hub.Positions, null, null);

        Assert.Single(hub.ReadLog(Assert.IsType<SendAnswer.Stream>(answer).Plan.After, int.MaxValue).Transactions);
    }

    /// <summary>Its clock was ahead when it wrote the changes that it has lost, so the hub's vector passes over the new one.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_rolled_back_edge_should_keep_a_new_row_that_is_older_than_its_lost_writes(bool isRestored)
    {
        var edge = Open(Edge);
        if (isRestored) edge.Commit([new CommitRequest.Positions([new PositionUpdate.Restored()])], Now);
        Write(edge, Put(1, store: 1));
        edge.Commit([new CommitRequest.OwnWritesAhead(Now + 50_000, Hub)], Now);

        Bring(edge, Hub, Sweep((Edge, Now + 50_000)) with { TakenUpTo = Now + 50_000 });

        Assert.Equal("store=1", TextOf(edge, 1));
    }

    [Fact]
    public void A_rolled_back_edge_should_ask_for_another_copy_if_it_has_kept_such_a_row()
    {
        var edge = Open(Edge);
        Write(edge, Put(1, store: 1));
        edge.Commit([new CommitRequest.OwnWritesAhead(Now + 50_000, Hub)], Now);

        Bring(edge, Hub, Sweep((Edge, Now + 50_000)) with { TakenUpTo = Now + 50_000 });

        Assert.True(edge.Positions.Hubs.GetValueOrDefault(Hub).NeedsCopy);
    }

    [Fact]
    public void A_hub_should_count_an_edge_as_rolled_back_if_it_lacks_purged_changes_that_it_has_never_acknowledged()
    {
        var (hub, put) = (Open(Hub), new CopiedChange(Put(1, store: 1), new(Now - 30, Edge)));
        Take(hub, Edge, put.Stamp, put.Change);
        Take(hub, Other, new(Now - 20, Other), put.Change with { Kind = ChangeKind.Delete, Value = EncodedRecord.Empty });
        var own = Write(hub, Put(2, store: 2));
        hub.Commit([new CommitRequest.Settle(own.Version)], Now);
        var copy = CopyFrom(Edge) with { Purges = new PurgeState([], TableFilter.All, TableFilter.All) };
        hub.Commit([new CommitRequest.CopyChunk([], copy) { IsStart = true }], Now);

        Bring(hub, Edge, null, put);

        Assert.Equal("", TextOf(hub, 1));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_hub_should_discard_the_logged_writes_of_a_copy_that_it_has_not_asked_for(bool beginsCopy, int expected)
    {
        var context = new ReceivingContext(Hub, Guid.Empty, Edge, DatabaseName.Data, TableFilter.All, null, new SessionDeadlines()) { Rows = Filter };
        var session = new ReceivingDrive(context, Open(Hub).Positions with { HasHistory = true, Taken = [] }).Streaming(NameOf(Edge));
        var change = new Harper.Core.Wire.Data.ReceivedChange(Harper.Core.Wire.Data.ReceivedKind.Change, Put(1, store: 1), new(Now - 30, Edge));
        if (beginsCopy) session.Frame(new ControlFrame.CopyStart(Now, CopyWalk.OrderVersion));

        session.Data(SessionScenes.Transaction(Edge, Now - 30, null, null, change) with { IsFiltered = true });

        Assert.Equal(expected, session.Commits<CommitRequest.FilteredRows>().Length);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Now + 1)]
    [InlineData(Now + 60_000)]
    public void A_rolled_back_edge_should_keep_such_a_row_after_its_recovery_until_a_hub_can_have_it(double trimmedTo)
    {
        var store = new MemoryStore();
        Open(Edge, store);
        var edge = DatabaseEngine.Open(store, DatabaseName.Data, Edge, EngineSettings.Default, Now, Guid.NewGuid);
        Write(edge, Put(1, store: 1));
        edge.Commit([new CommitRequest.OwnWritesAhead(Now + 50_000, Hub), new CommitRequest.OwnWritesBack()], Now);
        Write(edge, Put(2, store: 1));
        edge.Commit([new CommitRequest.TrimLog(trimmedTo)], Now);

        Bring(edge, Hub, Sweep((Edge, Now + 50_000)) with { TakenUpTo = Now + 50_000 });

        Assert.Equal("store=1", TextOf(edge, 1));
    }

    [Theory]
    [InlineData(Now - 20, 1)]
    [InlineData(Now - 10, 0)]
    public void A_hub_should_relay_a_copied_increment_only_to_a_peer_whose_vector_lacks_it(double atPeer, int expected)
    {
        var hub = Open(Hub);
        var increment = Support.Records.Patch("k", ("n", Support.Records.Add(3))) with { Table = Table };
        hub.Commit([new CommitRequest.CopyChunk([new(increment, new(Now - 10, Other))], CopyFrom(Other))], Now);
        var plan = new SendPlan(0, Vector((Other, atPeer)), ByVersion: true, OnlyStarts: false, [], Ends: [], TableFilter.All);

        var sent = new LogSelection(plan, Hub).Select(hub.ReadLog(0, int.MaxValue), hub.Catalog, [], drained: true).Send;

        Assert.Equal(expected, sent.Length);
    }

    [Fact]
    public void A_hub_should_not_relay_a_copied_row_of_a_raft_commit_to_a_full_replica()
    {
        var hub = Open(Hub);
        var row = new CopiedChange(Support.Records.Put("k", ("store", 1)) with { Table = Table }, new(Now - 10, new NodeName("agreed~000000000001")));
        hub.Commit([new CommitRequest.CopyChunk([row], CopyFrom(Other))], Now);
        var plan = new SendPlan(0, [], ByVersion: true, OnlyStarts: false, [], Ends: [], TableFilter.All);
        var logged = hub.ReadLog(0, int.MaxValue);

        var sent = new LogSelection(plan, Hub).Select(logged, hub.Catalog, [], drained: true).Send;

        Assert.Single(logged.Transactions);
        Assert.Empty(sent);
    }

    [Fact]
    public void A_hub_should_relay_a_copied_increment_that_it_had_rejected()
    {
        var (hub, stamp) = (Open(Hub), new Stamp(Now - 10, Edge));
        var increment = Patch(1, "n", 0) with { Value = new(new Shape(["n"]), Counter.EncodeAdd(3)) };
        Take(hub, Other, new(Now - 20, Other), Put(1, store: 2));
        Take(hub, Edge, stamp, increment);
        var rejectedAt = hub.Positions.Head;

        hub.Commit([new CommitRequest.CopyChunk([new(increment, stamp)], CopyFrom(Other))], Now);

        var plan = new SendPlan(rejectedAt, hub.Positions.Through, ByVersion: true, OnlyStarts: false, [], Ends: [], TableFilter.All);
        Assert.Single(new LogSelection(plan, Hub).Select(hub.ReadLog(rejectedAt, int.MaxValue), hub.Catalog, [], drained: true).Send);
    }

    [Theory]
    [InlineData(Now - 30, true)]
    [InlineData(Now - 10, false)]
    public void A_copy_of_filtered_tables_should_resume_only_if_the_log_reaches_back_to_its_start(double trimmedTo, bool isResumed)
    {
        var resume = new CopyResume(Now - 20, Table, KeyCodec.FromNumber(1), CopyWalk.OrderVersion) { Number = 1 };
        var request = new ControlFrame.SubscriptionRequest([new SubscriptionEntry(Hub, 0) { CopyResume = resume }], []);

        var answer = new SendingToOurs().Plan(ContextOf(Hub, Other), Other, request, HubPositions with { TrimmedTo = trimmedTo }, null, null);

        Assert.Equal(isResumed, Assert.IsType<SendAnswer.Copy>(answer).Plan.Start.Table == Table);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(Now, 1)]
    public void A_hub_should_return_a_new_row_only_to_an_edge_that_may_have_heard_of_its_rejection(double appliedByEdge, int expected)
    {
        var hub = Open(Hub);
        Take(hub, Edge, new(Now - 10, Edge), Put(1, store: 1));
        using var view = hub.OpenView(Now);
        var plan = new SendPlan(0, [], ByVersion: true, OnlyStarts: false, [Edge], Ends: [], TableFilter.All) { Rows = Filter, AppliedByEdge = appliedByEdge };
        var selection = new LogSelection(plan, Hub) { Rows = new RowSifting(Filter, plan, Hub, view.ReadRow) };

        Assert.Equal(expected, selection.Select(hub.ReadLog(0, int.MaxValue), hub.Catalog, [], drained: true).Send.Length);
    }

    [Theory]
    [InlineData(Now - 30, false)]
    [InlineData(Now, true)]
    public void A_hub_should_remove_a_deleted_row_from_an_edge_that_may_have_newer_patches(double appliedByEdge, bool isRemoved)
    {
        var (hub, put) = (Open(Hub), Put(1, store: 1));
        Take(hub, Other, new(Now - 30, Other), put);
        Take(hub, Other, new(Now - 20, Other), put with { Kind = ChangeKind.Delete, Value = EncodedRecord.Empty });
        using var view = hub.OpenView(Now);
        var plan = new SendPlan(0, [], ByVersion: true, OnlyStarts: false, [Edge], Ends: [], TableFilter.All) { Rows = Filter, AppliedByEdge = appliedByEdge };
        var selection = new LogSelection(plan, Hub) { Rows = new RowSifting(Filter, plan, Hub, view.ReadRow) };

        var sent = selection.Select(hub.ReadLog(0, int.MaxValue), hub.Catalog, [], drained: true).Send.SelectMany(entry => entry.Changes).ToList();

        Assert.Equal(isRemoved, sent.Exists(logged => logged.IsStub));
        Assert.Contains(sent, logged => logged is { IsStub: false, Change.Kind: ChangeKind.Delete });
    }

    [Fact]
    public void A_hub_that_recovers_its_writes_from_one_edge_should_also_copy_from_the_other()
    {
        var hub = Open(Hub);
        PositionUpdate[] second = [new PositionUpdate.FiltersRows(Other, new(Other, Where, Where)), new PositionUpdate.PeerIncarnation(Other, Guid.NewGuid())];
        hub.Commit([new CommitRequest.Positions([.. second]), new CommitRequest.OwnWritesAhead(Now - 10, Edge)], Now);
        hub.Commit([new CommitRequest.CopyComplete(CopyFrom(Edge, (Hub, Now - 10)), null)], Now);

        hub.Commit([new CommitRequest.OwnWritesAhead(Now - 10, Other)], Now);

        Assert.True(PeerMarks.HasLostOf(hub.Positions, Other));
    }

    [Theory]
    [InlineData(true, "n=7")]
    [InlineData(false, "")]
    public void A_rolled_back_edge_should_not_bring_back_the_values_of_a_purged_row(bool writesAgain, string expected)
    {
        var (hub, put) = (Open(Hub), new CopiedChange(Put(1, store: 1), new(Now - 30, Edge)));
        hub.Commit([new CommitRequest.CopyComplete(CopyFrom(Edge), null)], Now);
        Take(hub, Edge, put.Stamp, put.Change);
        Take(hub, Other, new(Now - 20, Other), put.Change with { Kind = ChangeKind.Delete, Value = EncodedRecord.Empty });
        hub.Commit([new CommitRequest.Settle(Now - 10)], Now);

        // Without a new write, the filter has changed instead, so the row may never have been sent.
        if (!writesAgain) hub.Commit([new CommitRequest.Positions([new PositionUpdate.TakesLess(Edge, TableFilter.None)])], Now);
        var stale = CopyFrom(Edge) with { Purges = new PurgeState([], TableFilter.All, TableFilter.All) { IsStale = true } };
        hub.Commit([new CommitRequest.CopyChunk([], stale) { IsStart = true }], Now);
        Bring(hub, Edge, null, writesAgain ? [put, new(Patch(1, "n", 7), new(Now - 5, Edge))] : [put]);

        Assert.Equal((expected, writesAgain ? 0 : 1), (TextOf(hub, 1), hub.Counts.QuarantinedTransactions));
    }

    [Theory]
    [InlineData(true, Now - 30, "")]
    [InlineData(true, Now - 5, "store=1")]
    [InlineData(false, Now - 30, "store=1")]
    public void An_edge_should_take_a_row_from_before_its_purge_only_from_a_hub_that_has_recovered(bool isRestored, double version, string expected)
    {
        var (edge, put) = (Open(Edge), Put(1, store: 1));
        edge.Commit([new CommitRequest.CopyComplete(CopyFrom(Hub), null)], Now);
        Take(edge, Hub, new(Now - 30, Hub), put);
        Take(edge, Hub, new(Now - 20, Hub), put with { Kind = ChangeKind.Delete, Value = EncodedRecord.Empty });
        edge.Commit([new CommitRequest.Settle(Now - 10)], Now);

        var purges = new PurgeState([], TableFilter.All, TableFilter.All) { IsStale = isRestored };
        var copy = CopyFrom(Hub) with { Purges = purges, SourceLacks = isRestored ? MissingCause.Restore : MissingCause.None };
        edge.Commit([new CommitRequest.CopyChunk([], copy) { IsStart = true }], Now);
        Bring(edge, Hub, null, new CopiedChange(put, new(version, Hub)));

        Assert.Equal((expected, expected == ""), (TextOf(edge, 1), edge.Positions.Hubs.GetValueOrDefault(Hub).NeedsCopy));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_hub_should_not_relay_an_out_of_order_entry_from_before_its_recovery(bool hasRecovered, int expected)
    {
        var hub = Open(Hub);
        Bring(hub, Edge, null, new CopiedChange(Put(1, store: 1), new(Now - 30, Edge)));
        var plan = new SendPlan(0, Vector((Edge, Now - 20)), ByVersion: true, OnlyStarts: false, [], Ends: [], TableFilter.All);
        plan = plan with { Passed = hub.Positions.Head, RowsAfter = hub.Positions.Head, RecoveredAt = hasRecovered ? hub.Positions.Head : 0 };
        var selection = new LogSelection(plan, Hub) { IsEdge = origin => origin == Edge, Through = Vector((Edge, Now - 10)) };

        var sent = selection.Select(hub.ReadLog(0, int.MaxValue), hub.Catalog, [], drained: true).Send;

        Assert.Equal(expected, sent.Length);
    }

    [Fact]
    public void An_edge_should_add_an_increment_that_it_has_settled_without()
    {
        var (edge, put) = (Open(Edge), new CopiedChange(Put(1, store: 1), new(Now - 30, Hub)));
        Take(edge, Hub, put.Stamp, put.Change);
        edge.Commit([new CommitRequest.Settle(Now - 10)], Now);

        Bring(edge, Hub, null, put, new(Patch(1, "n", 0) with { Value = new(new Shape(["n"]), Counter.EncodeAdd(3)) }, new(Now - 20, Hub)));

        Assert.Equal("n=3 store=1", TextOf(edge, 1));
    }

    [Fact]
    public void An_edge_should_refuse_a_copy_from_before_a_commit_that_only_its_rows_show() =>
        Assert.True(AgreedGuard.HasOvertaken(SessionScenes.WithHistory with { Seen = Vector((Raft, Now)) }, Vector((Raft, Now - 10))));

    [Fact]
    public void A_rolled_back_edge_should_repeat_a_copy_whose_hub_still_defers_its_lost_writes()
    {
        var edge = Open(Edge);
        edge.Commit([new CommitRequest.OwnWritesAhead(Now - 10, Hub)], Now);
        Bring(edge, Hub, Sweep() with { Received = Vector((Edge, Now - 10)) });
        Assert.True(edge.Positions.Hubs.GetValueOrDefault(Hub).NeedsCopy);
    }

    [Fact]
    public void An_edge_should_copy_its_filtered_tables_after_it_has_applied_a_deferred_change()
    {
        var edge = Open(Edge);
        edge.Commit([new CommitRequest.Positions([new PositionUpdate.MarkHistory()])], Now);
        Take(edge, Hub, new(Future, Hub), Put(1, store: 1));
        var session = Receiving(edge);
        edge.Commit([new CommitRequest.ReleaseQuarantine()], Future);

        (session.Positions, session.Now) = (edge.Positions, Now + 6000);
        Assert.Contains(session.On(ReceivingEvent.Tick.Instance).Last, effect => effect is ReceivingEffect.AskTurn { Copy: true });
        edge.Commit([new CommitRequest.CopyChunk([], CopyFrom(Hub)) { IsStart = true }], Future);
        Assert.False(edge.Positions.Hubs[Hub].NeedsCopy);
    }

    [Fact]
    public void A_deferred_patch_should_not_recreate_a_row_that_has_left_the_edge()
    {
        var edge = Open(Edge);
        Bring(edge, Hub, null, new CopiedChange(Put(1, store: 1), new(Now - 10, Other)));
        Take(edge, Hub, new(Future, Hub), Patch(1, "n", 7));
        var leaving = new CopiedChange(Put(1, store: 1) with { Kind = ChangeKind.Delete }, new(Future + 1, Hub));
        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [new(leaving, Leaves: true)], null)], Now);

        edge.Commit([new CommitRequest.ReleaseQuarantine()], Future);

        Assert.Equal("", TextOf(edge, 1));
    }

    [Fact]
    public void An_edge_should_take_its_rows_from_a_transaction_whose_origin_it_refuses()
    {
        var stamp = new Stamp(Now + 2 * RelayTrust.AheadMs, Other);
        var change = new Harper.Core.Wire.Data.ReceivedChange(Harper.Core.Wire.Data.ReceivedKind.Change, Put(1, store: 1), stamp);
        var session = Receiving(Open(Edge)).Data(SessionScenes.Transaction(Other, stamp.Version, 0, Now, change));
        Assert.Equal(stamp, session.Commits<CommitRequest.FilteredRows>().Single().Changes.Single().Copied.Stamp);
    }

    [Fact]
    public void A_row_that_enters_through_a_future_change_should_appear_whole()
    {
        var edge = Open(Edge);
        Bring(edge, Hub, null, new(Put(1, store: 2), new(Now - 10, Hub)), new(Patch(1, "store", 1), new(Future, Hub)));
        Assert.Equal("", TextOf(edge, 1));
        edge.Commit([new CommitRequest.ReleaseQuarantine()], Future);
        Assert.Equal("store=1", TextOf(edge, 1));
    }

    [Fact]
    public void An_edge_should_repeat_a_copy_whose_hub_still_defers_a_change_of_an_absent_row()
    {
        var edge = Open(Edge);
        Take(edge, Hub, new(Now - 10, Other), Put(1, store: 1));
        Bring(edge, Hub, Sweep((Other, Now - 20)) with { Received = Vector((Other, Now - 5)) });
        Assert.Equal(("store=1", true), (TextOf(edge, 1), edge.Positions.Hubs[Hub].NeedsCopy));
    }

    [Fact]
    public void An_edge_should_lose_the_deleted_values_of_a_row_that_consists_of_patches_on_its_hub()
    {
        var edge = Open(Edge);
        Take(edge, Hub, new(Now - 30, Hub), Put(1, store: 1));
        Take(edge, Hub, new(Now - 20, Hub), Patch(1, "n", 7));
        Bring(edge, Hub, Sweep((Hub, Now - 10)), new CopiedChange(Patch(1, "store", 1), new(Now - 10, Hub)));
        Assert.Equal("store=1", TextOf(edge, 1));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(RemoteResolution.Unordered)]
    public void A_hub_should_add_what_another_hub_has_accepted_to_a_deferred_transaction(double previous)
    {
        var (hub, stamp) = (Open(Hub), new Stamp(Future, Edge));
        Take(hub, Edge, stamp, Put(1, store: 1));
        hub.Commit([new CommitRequest.Remote(new Transaction(stamp, null, [Put(2, store: 1)]), previous, Other, false, null)], Now);
        hub.Commit([new CommitRequest.ReleaseQuarantine()], Future);
        Assert.Equal(("store=1", "store=1"), (TextOf(hub, 1), TextOf(hub, 2)));
        Assert.Equal(0, hub.ReadLog(0, int.MaxValue).Transactions.Single(entry => entry.Stamp == stamp).Previous);
    }

    [Fact]
    public void A_hub_should_not_reject_a_change_that_it_has_accepted_from_a_copy_and_still_defers()
    {
        var (hub, stamp) = (Open(Hub), new Stamp(Future, Edge));
        Bring(hub, Edge, null, new(Put(1, store: 1) with { Value = Value("n", 7) }, new(Now - 10, Edge)), new(Patch(1, "store", 2), stamp));
        Take(hub, Edge, stamp, Patch(1, "store", 2));
        hub.Commit([new CommitRequest.ReleaseQuarantine()], Future);
        Assert.Equal("n=7 store=2", TextOf(hub, 1));
    }

    [Fact]
    public void A_hub_should_copy_from_a_peer_after_it_has_refused_that_peers_changes_of_its_edge()
    {
        var context = new ReceivingContext(Hub, Guid.Empty, Other, DatabaseName.Data, TableFilter.All, null, new SessionDeadlines());
        var session = new ReceivingDrive(context, HubPositions).Streaming(SessionScenes.OursNamed(Other));
        session.Data(SessionScenes.Transaction(Edge, Now + 2 * RelayTrust.AheadMs, 0, Now));
        Assert.Contains(new PositionUpdate.NeedsHubCopy(Other), session.Commits<CommitRequest.Positions>().SelectMany(request => request.Updates));
    }

    [Theory]
    [InlineData("other", false, "")]
    [InlineData("edge", true, "")]
    [InlineData("edge", false, "store=1")]
    public void A_copy_from_an_edge_should_not_bring_back_a_purged_row(string origin, bool isRolledBack, string expected)
    {
        var (hub, put) = (Open(Hub), new CopiedChange(Put(1, store: 1), new(Now - 30, new(origin))));
        hub.Commit([new CommitRequest.CopyComplete(CopyFrom(Edge), null)], Now);
        Take(hub, put.Stamp.Origin, put.Stamp, put.Change);
        Take(hub, Other, new(Now - 20, Other), new Change(Table, put.Change.Key, ChangeKind.Delete, EncodedRecord.Empty));
        hub.Commit([new CommitRequest.Settle(Now - 10)], Now);

        var copy = CopyFrom(Edge) with { Purges = new PurgeState([], TableFilter.All, TableFilter.All) { IsStale = isRolledBack } };
        hub.Commit([new CommitRequest.CopyChunk([], copy) { IsStart = true }], Now);
        Bring(hub, Edge, null, put);
        Assert.Equal(expected, TextOf(hub, 1));
    }

    [Theory]
    [InlineData(true, false, 0)]
    [InlineData(false, false, 1)]
    [InlineData(true, true, 1)]
    public void A_repaired_edge_should_quarantine_a_restored_row_unless_it_knows_that_it_has_sent_it(bool wasSent, bool losesMetadata, int quarantined)
    {
        // The write is older than the filter, so its log entry does not say whether it is sent.
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        edge.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Hub, null)])], Now);
        var written = Write(edge, Put(1, store: 1)).Version;
        edge.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Hub, Filter)])], Now);
        if (wasSent) edge.Commit([new CommitRequest.Positions([new PositionUpdate.Given(Hub, TableFilter.All)])], Now);
        var sweep = Sweep((Edge, written)) with { TakenUpTo = written };
        Bring(edge, Hub, sweep);
        Assert.Equal("", TextOf(edge, 1));

        edge = Repair(Edge, store, losesMetadata ? [Family.Rows, Family.Meta] : [Family.Rows]);
        Assert.Equal("store=1", TextOf(edge, 1));
        Assert.False(edge.Positions.Taken[Hub].Allows(Table));
        Bring(edge, Hub, sweep with { IsGiven = edge.Positions.Given.GetValueOrDefault(Hub, TableFilter.All).Allows(Table) });
        Assert.Equal(("", quarantined), (TextOf(edge, 1), edge.Counts.QuarantinedTransactions));
    }

    [Theory]
    [InlineData(true, "", 0)]
    [InlineData(false, "n=7", 1)]
    public void An_edge_with_damaged_metadata_should_remove_the_restored_writes_that_the_hub_has_received(bool isReceived, string expected, int quarantined)
    {
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        var (created, changed) = (Write(edge, Put(1, store: 1)).Version, Write(edge, Patch(1, "n", 7)).Version);
        var sweep = Sweep((Edge, changed)) with { TakenUpTo = changed };
        Bring(edge, Hub, sweep);
        Assert.Equal("", TextOf(edge, 1));

        edge = Repair(Edge, store, [Family.Rows, Family.Meta]);
        Bring(edge, Hub, sweep with { IsGiven = false, TakenUpTo = isReceived ? changed : created });
        Assert.Equal((expected, quarantined), (TextOf(edge, 1), edge.Counts.QuarantinedTransactions));
    }

    [Fact]
    public void A_repaired_edge_should_remove_a_restored_row_that_it_had_moved_out_of_its_filter()
    {
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        Write(edge, Put(1, store: 1));
        var moved = Write(edge, Patch(1, "store", 2)).Version;
        Bring(edge, Hub, Sweep((Edge, moved)) with { TakenUpTo = moved });
        edge.Commit([new CommitRequest.Settle(Now + 10)], Now + 20);
        Assert.Equal(0, Mark());

        edge = Repair(Edge, store, [Family.Rows]);
        Assert.Equal(("store=2", moved), (TextOf(edge, 1), Mark()));
        Bring(edge, Hub, Sweep((Edge, moved)) with { TakenUpTo = moved });
        Assert.Equal("", TextOf(edge, 1));

        double Mark() => GivenMarks.Of(store, edge.Catalog.Find(Table)!.Id, KeyCodec.FromNumber(1));
    }

    [Fact]
    public void A_patch_during_a_repair_should_not_keep_the_restored_values_of_a_row_that_the_hub_lacks()
    {
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        var written = Write(edge, Put(1, store: 1)).Version;
        var sweep = Sweep((Edge, written)) with { TakenUpTo = written };
        Bring(edge, Hub, sweep);

        edge = Repair(Edge, store, [Family.Rows]);
        Write(edge, Patch(1, "n", 7));
        Bring(edge, Hub, sweep);

        Assert.DoesNotContain("store", TextOf(edge, 1), StringComparison.Ordinal);
        Assert.Contains("n=7", TextOf(edge, 1), StringComparison.Ordinal);
        Assert.Equal(written, Assert.Single(edge.ReadQuarantine(10)).Transaction.Stamp.Version);
    }

    [Fact]
    public void A_repaired_edge_should_check_its_rows_after_an_operator_has_accepted_the_loss()
    {
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        edge.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Hub, null)])], Now);
        var written = Write(edge, Put(1, store: 1)).Version;
        Repair(Edge, store, [Family.Rows, Family.Meta]).Commit([new CommitRequest.Positions([new PositionUpdate.AcceptRows(null)])], Now);
        edge = DatabaseEngine.Open(store, DatabaseName.Data, Edge, EngineSettings.Default, Now, Guid.NewGuid);
        Assert.Empty(ReplicaErrors.Alarms(DatabaseName.Data, edge.Positions));

        Bring(edge, Hub, Sweep((Edge, written)) with { TakenUpTo = written, IsGiven = false });

        Assert.Equal(("", 1), (TextOf(edge, 1), edge.Counts.QuarantinedTransactions));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_edge_should_report_an_accepted_repair_until_a_complete_hub_has_sent_a_copy(bool isHubComplete)
    {
        var store = new MemoryStore();
        var written = Write(Open(Edge, store), Put(1, store: 1)).Version;
        var edge = Repair(Edge, store, [Family.Rows]);
        edge.Commit([new CommitRequest.Positions([new PositionUpdate.AcceptRows(null)])], Now);
        Assert.True(IsReported());

        var copy = CopyFrom(Hub, (Hub, Now)) with { SourceLacks = isHubComplete ? MissingCause.None : MissingCause.Repair };
        edge.Commit([new CommitRequest.CopyComplete(copy, null)], Now);

        Assert.Equal(!isHubComplete, IsReported());

        bool IsReported() => PurgeState.Of(edge.Positions, edge.Catalog, Edge, Hub).LostUpTo >= written;
    }

    [Fact]
    public void A_change_that_was_deferred_before_a_repair_should_not_advance_the_vector()
    {
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        Take(edge, Hub, new(Now - 10, Hub), Put(1, store: 1));
        Take(edge, Hub, new(Future, Hub), Put(2, store: 1));

        edge = Repair(Edge, store, [Family.Rows]);
        Assert.DoesNotContain(Hub, edge.Positions.CopyVector.Keys);
        edge.Commit([new CommitRequest.ReleaseQuarantine()], Future);
        Assert.Equal(("store=1", false), (TextOf(edge, 2), edge.Positions.Through.ContainsKey(Hub)));

        var copy = CopyFrom(Hub, (Hub, Future)) with { Covers = [new(Hub, TableFilter.AllBut([Table]))] };
        edge.Commit([new CommitRequest.CopyComplete(copy, null)], Future);
        Assert.False(edge.Positions.CoveredOf(Hub).Allows(Table));
    }

    [Fact]
    public void A_repaired_edge_should_refuse_a_copy_instead_of_dropping_a_row_when_its_quarantine_is_full()
    {
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        edge.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Hub, null)])], Now);
        var written = Write(edge, Put(1, store: 1)).Version;
        Repair(Edge, store, [Family.Rows, Family.Meta]);
        edge = DatabaseEngine.Open(store, DatabaseName.Data, Edge, EngineSettings.Default with { MaxQuarantineBytes = 1 }, Now, Guid.NewGuid);
        var rows = new CommitRequest.FilteredRows(Filter, Hub, [], Sweep((Edge, written)) with { TakenUpTo = written, IsGiven = false });

        edge.Commit([rows], Now);

        Assert.Single(Assert.Single(edge.ReadQuarantine(10)).Transaction.Changes);
        Assert.Contains("the quarantine is full", $"{Assert.IsType<CommitResult.Rejected>(edge.Commit([rows], Now).Results[0])}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(Now - 40, 0)]
    [InlineData(Now - 20, 1)]
    public void An_intact_edge_should_quarantine_a_row_that_its_hub_may_have_lost(double lostUpTo, int quarantined)
    {
        var edge = Open(Edge);
        Take(edge, Hub, new(Now - 30, Hub), Put(1, store: 1));

        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [], Sweep((Hub, Now))) { SourceDamagedUpTo = lostUpTo }], Now);

        Assert.Equal(("", quarantined), (TextOf(edge, 1), edge.Counts.QuarantinedTransactions));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 2)]
    public void A_receipt_for_a_patch_should_not_prove_that_a_repaired_hub_has_the_whole_row(bool isPatched, int quarantined)
    {
        var edge = Open(Edge);
        var last = Write(edge, Put(1, store: 1)).Version;
        if (isPatched) last = Write(edge, Patch(1, "n", 7)).Version;
        var sweep = Sweep((Edge, last)) with { TakenUpTo = last, Receipts = [new(KeyCodec.FromNumber(1), last)] };

        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [], sweep) { SourceDamagedUpTo = last }], Now);

        Assert.Equal(("", quarantined), (TextOf(edge, 1), edge.Counts.QuarantinedTransactions));
    }

    [Fact]
    public void An_intact_edge_should_quarantine_the_older_values_of_a_row_of_which_a_repaired_hub_has_only_patches()
    {
        var (edge, created) = (Open(Edge), new Stamp(Now - 30, Hub));
        Take(edge, Hub, created, Put(1, store: 1) with { Value = new EncodedRecord(new Shape(["store", "n"]), new byte[] { 1, 7 }) });
        var patch = new FilteredChange(new(Patch(1, "store", 1), new(Now - 10, Hub)), Leaves: false);

        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [patch], Sweep((Hub, Now))) { SourceDamagedUpTo = Now - 20 }], Now);

        Assert.Equal(("store=1", created), (TextOf(edge, 1), Assert.Single(edge.ReadQuarantine(10)).Transaction.Stamp));
    }

    [Theory]
    [InlineData(true, true, 0)]
    [InlineData(false, true, 1)]
    [InlineData(true, false, 1)]
    public void An_edge_should_trust_a_repaired_hub_again_after_a_copy_has_checked_all_its_rows(bool isHubComplete, bool knowsOrigin, int quarantined)
    {
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        Take(edge, Hub, new(Now - 30, Other), Put(1, store: 1));
        var copy = CopyFrom(Hub, (knowsOrigin ? Other : Hub, Now - 30)) with
        {
            Purges = new PurgeState([], TableFilter.All, TableFilter.All) { LostUpTo = Now - 20 },
            SourceLacks = isHubComplete ? MissingCause.None : MissingCause.Repair,
        };
        edge.Commit([new CommitRequest.CopyComplete(copy, null)], Now);
        edge = DatabaseEngine.Open(store, DatabaseName.Data, Edge, EngineSettings.Default, Now, Guid.NewGuid);

        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [], Sweep((Other, Now))) { SourceDamagedUpTo = Now - 20 }], Now);

        Assert.Equal(("", quarantined), (TextOf(edge, 1), edge.Counts.QuarantinedTransactions));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_hub_should_check_a_repaired_edge_after_its_own_loss_or_that_of_its_source_was_accepted(bool isOwnLoss)
    {
        var store = new MemoryStore();
        var (hub, source) = (Open(Hub, store), Open(Other));
        hub.Commit([new CommitRequest.Positions([new PositionUpdate.RowsLost()])], Now);
        (isOwnLoss ? hub : source).Commit([new CommitRequest.Positions([new PositionUpdate.RowsLost(), new PositionUpdate.AcceptRows(null)])], Now);
        var healing = CopyFrom(Other, (Other, Now)) with { Purges = PurgeState.Of(source.Positions, source.Catalog, Other, Hub) };
        if (!isOwnLoss) hub.Commit([new CommitRequest.CopyComplete(healing, null)], Now);
        hub = DatabaseEngine.Open(store, DatabaseName.Data, Hub, EngineSettings.Default, Now, Guid.NewGuid);
        Assert.Empty(ReplicaErrors.Alarms(DatabaseName.Data, hub.Positions));

        var copy = CopyFrom(Edge) with { Purges = new PurgeState([], TableFilter.All, TableFilter.All) { IsStale = true, LostUpTo = Now } };
        hub.Commit([new CommitRequest.CopyChunk([], copy) { IsStart = true }], Now);
        var restored = new FilteredChange(new(Put(1, store: 1), new(Now - 30, Edge)), Leaves: false);
        hub.Commit([new CommitRequest.FilteredRows(Filter, Edge, [restored], null) { SourceDamagedUpTo = Now }], Now);

        Assert.Equal(("", 1), (TextOf(hub, 1), hub.Counts.QuarantinedTransactions));
    }

    [Theory]
    [InlineData(false, false, 0)]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 1)]
    public void A_hub_should_not_lift_the_rejection_of_a_settled_change(bool isSettled, bool isRepaired, int quarantined)
    {
        var store = new MemoryStore();
        var hub = Open(Hub, store);
        Take(hub, Other, new(Now - 40, Other), Put(1, store: 2));
        Take(hub, Edge, new(Now - 20, Edge), Patch(1, "n", 7));
        if (isSettled) hub.Commit([new CommitRequest.Settle(Now - 10)], Now);
        if (isRepaired) hub = Repair(Hub, store, []);

        var older = new CopiedChange(Put(1, store: 1), new(Now - 30, Other));
        hub.Commit([new CommitRequest.CopyChunk([older], CopyFrom(Other)) { IsStart = true }], Now);

        Assert.Equal(quarantined, hub.Counts.QuarantinedTransactions);
        Assert.Equal(quarantined == 0, TextOf(hub, 1).Contains("n=7", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, "n=7 store=2", 0)]
    [InlineData(false, "store=2", 1)]
    public void A_hub_should_lift_the_rejections_of_a_row_together(bool isSentAsRow, string expected, int quarantined)
    {
        var hub = Open(Hub);
        Take(hub, Other, new(Now - 40, Other), Put(1, store: 3));
        CopiedChange[] changes = [new(Put(1, store: 2), new(Now - 20, Edge)), new(Patch(1, "n", 7), new(Now - 10, Edge))];
        if (isSentAsRow) Bring(hub, Edge, null, changes);
        else Array.ForEach(changes, each => Take(hub, Edge, each.Stamp, each.Change));
        Assert.Equal(2, hub.Counts.QuarantinedTransactions);

        Take(hub, Other, new(Now - 30, Other), Patch(1, "store", 1));

        Assert.Equal(expected, TextOf(hub, 1));
        Assert.Equal(quarantined, hub.Counts.QuarantinedTransactions);
    }

    [Fact]
    public void An_edge_should_keep_a_row_with_a_rejected_write_if_it_gets_only_the_start_of_a_copy()
    {
        var (hub, edge) = (Open(Hub), Open(Edge));
        Take(hub, Other, new(Now - 40, Other), Put(1, store: 2));
        Take(hub, Edge, new(Now - 30, Edge), Patch(1, "n", 7));
        Take(hub, Other, new(Now - 20, Other), Put(1, store: 1));
        Take(edge, Hub, new(Now - 20, Other), Put(1, store: 1));

        using var view = hub.OpenView(Now);
        var start = new FilteredCopy(Filter, Hub).Refused(view, view.ReadHeld(default, int.MaxValue), TableFilter.All).ToList();
        Assert.NotEmpty(start);
        var changes = start.Select(each => new FilteredChange(new CopiedChange(each.Item1.Change, each.Item2), each.Item1.IsStub));
        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [.. changes], null)], Now);

        Assert.Equal("store=1", TextOf(edge, 1));
    }

    [Fact]
    public void An_edge_should_not_send_settled_changes_again_with_a_copy()
    {
        var positions = SessionScenes.WithHistory with { SettledTo = Now - 10 };
        Assert.Equal(Now - 10, Assert.IsType<SendAnswer.Copy>(Plan(Edge, positions, CopyRequest(Edge))).Plan.Then.OwnStart);
    }

    [Fact]
    public void An_edge_should_not_send_a_lagging_hub_a_delete_for_a_row_that_it_gave_away()
    {
        var edge = Open(Edge);
        Stamp last = default;
        foreach (var change in (Change[])[Patch(1, "n", 7), Patch(1, "store", 1), Patch(1, "store", 2)])
        {
            var write = new CommitRequest.Local([new LocalWrite(Table, change.Key, WriteMode.Patch, change.Value)], null);
            last = ((CommitResult.Written)edge.Commit([write], Now).Results[0]).Stamp;
        }

        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [new(new(Put(1, store: 2), last), Leaves: true)], null)], Now);
        Assert.DoesNotContain(Stream(edge, Edge).SelectMany(entry => entry.Changes), logged => logged.Change.Kind == ChangeKind.Delete);
    }

    [Theory]
    [InlineData(0, 0, "store=1")]
    [InlineData(-1, 0, "")]
    [InlineData(0, -1, "")]
    public void An_edge_should_take_back_a_row_that_it_gave_away_only_if_its_hub_has_lost_that_write(int applied, int received, string expected)
    {
        var (edge, put) = (Open(Edge), new CopiedChange(Put(1, store: 1), new(Now - 20, Hub)));
        Take(edge, Hub, put.Stamp, put.Change);
        var left = Write(edge, Patch(1, "store", 2));
        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [new(new(Put(1, store: 2), left), Leaves: true)], null)], Now);

        Bring(edge, Hub, Sweep((Hub, Now - 20), (Edge, left.Version + applied)) with { TakenUpTo = left.Version + received }, put);

        Assert.Equal(expected, TextOf(edge, 1));
    }

    [Fact]
    public void A_hub_should_quarantine_a_write_to_a_row_that_the_edge_has_just_given_away()
    {
        var (edge, hub) = (Open(Edge), Open(Hub));
        edge.Commit([new CommitRequest.CopyComplete(CopyFrom(Hub), null)], Now);
        Write(edge, Put(1, store: 1));
        Write(edge, Patch(1, "store", 2));
        Write(edge, Patch(1, "n", 7));
        Write(edge, Put(2, store: 2));
        Write(edge, Patch(2, "n", 7));

        foreach (var entry in Stream(edge, Edge)) Take(hub, Edge, entry.Stamp, [.. entry.Changes.Select(logged => logged.Change)]);

        Assert.Equal(("store=2", ""), (TextOf(hub, 1), TextOf(hub, 2)));
        Assert.Equal(1, hub.Counts.QuarantinedTransactions);
    }

    [Fact]
    public void An_edge_whose_filter_has_just_changed_should_keep_a_write_to_a_row_that_it_has_given_away()
    {
        var edge = Open(Edge);
        Write(edge, Put(1, store: 1));
        var left = Write(edge, Patch(1, "store", 2));
        var kept = Write(edge, Patch(1, "n", 7));

        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [new(new(Put(1, store: 2), left), Leaves: true)], null)], Now);

        Assert.Equal("n=7 store=2", TextOf(edge, 1));
        Assert.DoesNotContain(Stream(edge, Edge), entry => entry.Stamp == kept && !entry.Changes.IsEmpty);
    }

    [Fact]
    public void A_hub_should_send_an_edge_its_own_new_row_if_that_came_late_from_another_hub()
    {
        var (hub, stamp) = (Open(Hub), new Stamp(Now - 20, Edge));
        Take(hub, Edge, new(Now - 10, Edge));
        hub.Commit([new CommitRequest.Remote(new Transaction(stamp, null, [Put(1, store: 1)]), 0, Other, false, null)], Now);
        Assert.Equal([stamp], Assert.Single(Stream(hub, Hub), entry => !entry.RowStamps.IsDefault).RowStamps);
    }

    [Fact]
    public void A_hub_should_store_the_confirmation_of_a_copy_before_its_own_copy_ends_the_session()
    {
        var state = Sending(HubPositions, Other, SessionScenes.Catalog());
        SendingEvent[] events = [new SendingEvent.FrameReceived(CopyRequest(Hub)), SendingEvent.CopySent.Instance, new SendingEvent.OwnCopyChanged(false)];
        state = events.Aggregate(state, (before, happened) => before.On(happened, SessionScenes.At(HubPositions), Now).State);
        var effects = state.On(new SendingEvent.FrameReceived(new ControlFrame.CommittedUpdate(Now)), SessionScenes.At(HubPositions), Now).Effects;
        var updates = effects.OfType<SendingEffect.Commit>().SelectMany(commit => ((CommitRequest.Positions)commit.Request).Updates);
        Assert.Contains(new PositionUpdate.Confirmed(Other, Now), updates);
    }

    [Theory]
    [InlineData(-20, false)]
    [InlineData(-10, true)]
    public void A_hub_should_copy_a_strongly_consistent_table_only_once_it_has_the_edges_commits(int hubAt, bool copies)
    {
        var catalog = SessionScenes.Catalog(SessionScenes.Table(Table.Value) with { AgreedSince = 1 });
        var positions = HubPositions with { Through = Vector((Raft, Now + hubAt)) };
        var request = CopyRequest(Hub);
        request = request with { Entries = request.Entries.Add(new SubscriptionEntry(Raft, Now - 10)) };
        var step = Sending(positions, Edge, catalog).On(new SendingEvent.FrameReceived(request), new SessionMoment(Now, positions, catalog), Now);
        Assert.Equal(copies, step.Effects.OfType<SendingEffect.Copy>().Any());
    }

    [Fact]
    public void An_edge_should_keep_a_new_row_when_a_hub_repeats_its_rejection_of_an_earlier_one()
    {
        var edge = Open(Edge);
        var rejected = Write(edge, Put(1, store: 2));
        Write(edge, Put(1, store: 1));
        edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [new(new(Put(1, store: 2), rejected), Leaves: true)], null)], Now);
        Assert.Equal("store=1", TextOf(edge, 1));
    }

    [Fact]
    public void An_edge_should_serve_no_linearizable_read_of_a_row_that_has_the_columns_of_a_later_commit()
    {
        var hub = DatabaseEngine.Open(new MemoryStore(), DatabaseName.Data, Hub, EngineSettings.Default, Now, Guid.NewGuid);
        var raft = new Declaring(Guid.Empty);
        hub.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Edge, Filter)])], Now);
        Decide([.. Declaring.Changing(hub.Catalog, schema => schema.With(Declaring.Table("t", "store", "n"))).Writes]);
        Decide(Declaring.Put("t", "k", ("store", 2), ("n", 7)));
        Decide(Declaring.Put("t", "k", ("store", 1)) with { Mode = WriteMode.Patch });
        var entered = raft.Last;
        Decide([.. Declaring.Changing(hub.Catalog, schema => schema.RenameColumn("t", "n", "m", text => text)).Writes]);

        var (edge, row) = (Open(Edge), Stream(hub, Hub).Single(entry => !entry.RowStamps.IsDefault));
        Bring(edge, Hub, null, [.. row.Changes.Zip(row.RowStamps, (logged, stamp) => new CopiedChange(logged.Change, stamp))]);
        Take(edge, Hub, entered);
        Assert.False(new ReplicaState(edge.Positions).Allows(ReplicaUse.ReadCurrent));
        Take(edge, Hub, raft.Last);
        Assert.True(new ReplicaState(edge.Positions).Allows(ReplicaUse.ReadCurrent));

        void Decide(params LocalWrite[] writes) =>
            Assert.IsType<CommitResult.Written>(raft.Decide(hub, request => hub.Commit([request], Now).Results[0], Now, writes));
    }

    [Fact]
    public void An_edge_that_is_rolled_back_to_its_copy_of_an_empty_hub_should_get_all_rows()
    {
        var edge = Open(Edge);
        edge.Commit([new CommitRequest.CopyComplete(CopyFrom(Hub) with { StartPosition = 0 }, null)], Now);
        var request = OurRequests.Of(Edge, Hub, edge.Positions, TableFilter.All, [], null, copy: false, null, null, 1);
        var plan = Assert.IsType<SendAnswer.Stream>(Plan(Hub, HubPositions with { Confirmed = Vector((Edge, Now - 10)) }, request)).Plan;
        Assert.Equal(1, plan.RowsAfter);
    }

    [Fact]
    public void A_hub_that_writes_before_it_has_recovered_its_lost_writes_should_ask_every_edge_for_them()
    {
        var hub = Open(Hub);
        hub.Commit([new CommitRequest.Positions([new PositionUpdate.PeerIncarnation(Edge, SessionScenes.Theirs)])], Now);
        hub.Commit([new CommitRequest.CopyComplete(CopyFrom(Edge), null)], Now);
        hub.Commit([new CommitRequest.OwnWritesAhead(Now + 10, Other)], Now);

        hub.Commit([new CommitRequest.Local([new LocalWrite(Table, KeyCodec.FromNumber(1), WriteMode.Put, EncodedRecord.Empty)], null)], Now + 20);
        hub.Commit([new CommitRequest.OwnWritesAhead(Now + 10, Edge)], Now + 20);

        Assert.True(PeerMarks.HasLostOf(hub.Positions, Edge));
    }

    private static ReplicationPositions HubPositions => SessionScenes.WithHistory with { RowFilters = [new(Edge, Filter)] };

    private static ImmutableDictionary<NodeName, double> Vector(params (NodeName, double)[] entries) => SessionScenes.Vector(entries);

    private static CopyCursor CopyFrom(NodeName source, params (NodeName, double)[] vector) =>
        new(source, SessionScenes.Theirs, Vector(vector), Now, null, default, 0, 0, Merging: true);

    private static RowSweep Sweep(params (NodeName, double)[] vector) => new(new RowRange(Table, null, null, Ends: true), Vector(vector), 0, true, []);

    private static ControlFrame.SubscriptionRequest CopyRequest(NodeName source) =>
        new([new SubscriptionEntry(source, 0) { CopyResume = new CopyResume(0, null, null, CopyWalk.OrderVersion) { Number = 1 } }], []);

    private static SendAnswer Plan(NodeName self, ReplicationPositions positions, ControlFrame.SubscriptionRequest request)
    {
        var context = ContextOf(self, self == Hub ? Edge : Hub);
        return new SendingToOurs().Plan(context, context.Peer, request, positions, null, null);
    }

    private static SendingContext ContextOf(NodeName self, NodeName peer) =>
        new(self, Guid.Empty, peer, DatabaseName.Data, true, true, TableFilter.All) { Rows = peer == Other ? null : Filter };

    private static SendingState Sending(ReplicationPositions positions, NodeName peer, DatabaseCatalog catalog) =>
        SendingState.Start(ContextOf(Hub, peer)).On(new SendingEvent.FrameReceived(NameOf(peer)), new SessionMoment(Now, positions, catalog), Now).State;

    private static ReceivingDrive Receiving(DatabaseEngine edge)
    {
        var context = new ReceivingContext(Edge, Guid.Empty, Hub, DatabaseName.Data, TableFilter.All, null, new SessionDeadlines()) { Rows = Filter };
        return new ReceivingDrive(context, edge.Positions with { HasHistory = true, Taken = [] }).Streaming(NameOf(Hub));
    }

    private static ControlFrame.PeerName NameOf(NodeName peer) => EdgeGreeting.With(SessionScenes.OursNamed(peer), peer == Other ? null : Filter);

    private static ImmutableArray<LoggedTransaction> Stream(DatabaseEngine engine, NodeName self, LogStretch? log = null)
    {
        using var view = engine.OpenView(Now);
        var plan = new SendPlan(0, [], ByVersion: true, OnlyStarts: false, self == Hub ? [Edge] : [], Ends: [], TableFilter.All) { Rows = Filter };
        var selection = new LogSelection(plan, self) { Rows = new RowSifting(Filter, plan, self, view.ReadRow) { LatestCommit = () => Now } };
        return selection.Select(log ?? engine.ReadLog(0, int.MaxValue), engine.Catalog, [], drained: true).Send;
    }

    private static DatabaseEngine Open(NodeName self, MemoryStore? store = null)
    {
        var engine = DatabaseEngine.Open(store ?? new MemoryStore(), DatabaseName.Data, self, EngineSettings.Default, Now - 1000, Guid.NewGuid);
        var table = new TableSpec(Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
        engine.Commit([new CommitRequest.Schema([new SchemaEdit.CreateTable(table)])], Now - 1000);
        engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(self == Hub ? Edge : Hub, Filter)])], Now - 1000);
        return engine;
    }

    private static DatabaseEngine Repair(NodeName self, MemoryStore store, Family[] damaged)
    {
        LostStretch[] lost = [.. damaged.Select(family => new LostStretch(family, [], null, new("file", "bad block")))];
        DatabaseMending.Mend(store, DatabaseName.Data, self, Guid.NewGuid, [], [], lost);
        var engine = DatabaseEngine.Open(store, DatabaseName.Data, self, EngineSettings.Default, Now, Guid.NewGuid);
        engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(self == Hub ? Edge : Hub, Filter)])], Now);
        if (damaged.Contains(Family.Rows)) engine.Commit([new CommitRequest.Positions([new PositionUpdate.RowsLost()])], Now);
        return engine;
    }

    private static EncodedRecord Value(string name, byte value) => new(new Shape([name]), new[] { value });

    private static Change Put(int key, byte store) => new(Table, KeyCodec.FromNumber(key), ChangeKind.Put, Value("store", store));

    private static Change Patch(int key, string name, byte value) => new(Table, KeyCodec.FromNumber(key), ChangeKind.Patch, Value(name, value));

    private static Stamp Write(DatabaseEngine engine, Change change)
    {
        var write = new LocalWrite(Table, change.Key, change.Kind == ChangeKind.Put ? WriteMode.Put : WriteMode.Patch, change.Value);
        return ((CommitResult.Written)engine.Commit([new CommitRequest.Local([write], null)], Now).Results[0]).Stamp;
    }

    private static void Take(DatabaseEngine engine, NodeName via, Stamp stamp, params Change[] changes)
    {
        var request = new CommitRequest.Remote(new Transaction(stamp, null, [.. changes]), 0, via, false, null) { Rows = via == Other ? null : Filter };
        Assert.IsType<CommitResult.Applied>(engine.Commit([request], Now).Results[0]);
    }

    private static void Bring(DatabaseEngine engine, NodeName via, RowSweep? sweep, params CopiedChange[] row) =>
        engine.Commit([new CommitRequest.FilteredRows(Filter, via, [.. row.Select(each => new FilteredChange(each, Leaves: false))], sweep)], Now);

    private static string TextOf(DatabaseEngine engine, int key)
    {
        using var view = engine.OpenView(Now);
        var row = view.ReadRow(view.Catalog.Find(Table)!, KeyCodec.FromNumber(key));
        return row is { HasValues: true } ? Support.Records.Text(Counter.Visible(row)) : "";
    }
}
