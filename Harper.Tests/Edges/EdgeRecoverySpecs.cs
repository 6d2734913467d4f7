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
    [InlineData(true, false, "")]
    [InlineData(false, false, "store=1")]
    [InlineData(true, true, "store=1")]
    public void A_repaired_edge_should_remove_a_restored_row_only_if_it_knows_that_it_has_sent_it(bool wasSent, bool losesMetadata, string expected)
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
        Assert.Equal(expected, TextOf(edge, 1));
    }

    [Theory]
    [InlineData(true, "")]
    [InlineData(false, "n=7 store=1")]
    public void An_edge_with_damaged_metadata_should_remove_a_restored_row_if_the_hub_has_received_its_writes(bool isReceived, string expected)
    {
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        var (created, changed) = (Write(edge, Put(1, store: 1)).Version, Write(edge, Patch(1, "n", 7)).Version);
        var sweep = Sweep((Edge, changed)) with { TakenUpTo = changed };
        Bring(edge, Hub, sweep);
        Assert.Equal("", TextOf(edge, 1));

        edge = Repair(Edge, store, [Family.Rows, Family.Meta]);
        Bring(edge, Hub, sweep with { IsGiven = false, TakenUpTo = isReceived ? changed : created });
        Assert.Equal(expected, TextOf(edge, 1));
    }

    [Fact]
    public void A_repair_should_not_mark_a_restored_row_for_copies_if_the_edge_had_moved_it_out_of_its_filter()
    {
        var store = new MemoryStore();
        var edge = Open(Edge, store);
        Write(edge, Put(1, store: 1));
        var moved = Write(edge, Patch(1, "store", 2)).Version;
        Bring(edge, Hub, Sweep((Edge, moved)) with { TakenUpTo = moved });
        edge.Commit([new CommitRequest.Settle(Now + 10)], Now + 20);
        Assert.Equal(0, Mark());

        edge = Repair(Edge, store, [Family.Rows]);
        Assert.Equal(("store=2", 0d), (TextOf(edge, 1), Mark()));

        double Mark() => GivenMarks.Of(store, edge.Catalog.Find(Table)!.Id, KeyCodec.FromNumber(1));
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
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_hub_should_quarantine_a_withheld_increment_that_arrives_after_its_version_was_settled(bool wasSentBefore, int quarantined)
    {
        var narrower = new RowFilter(Edge, Where, [new(Table, new("open", ["1"]))]);
        var hub = Open(Hub);
        hub.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Edge, narrower)])], Now - 900);
        var order = new EncodedRecord(new Shape(["store", "open", "n"]), new byte[] { 1, 1, 0 });
        var created = new CopiedChange(Put(1, store: 1) with { Value = order }, new(Now - 50, Other));
        var addition = new EncodedRecord(new Shape(["n"]), Counter.EncodeAdd(7));
        var added = new CopiedChange(Patch(1, "n", 0) with { Value = addition }, new(Now - 40, Edge));
        Take(hub, Other, created.Stamp, created.Change);
        if (wasSentBefore) Send();
        hub.Commit([new CommitRequest.Remote(new Transaction(new(Now - 30, Edge), null, []), 0, Edge, false, null) { Rows = narrower }], Now);
        hub.Commit([new CommitRequest.Settle(Now - 10)], Now);

        Send();

        Assert.Equal(quarantined, hub.Counts.QuarantinedTransactions);
        Assert.Equal(wasSentBefore ? "n=7 open=1 store=1" : "n=0 open=1 store=1", TextOf(hub, 1));

        void Send() => hub.Commit([new CommitRequest.FilteredRows(narrower, Edge, [new(created, Leaves: false), new(added, Leaves: false)], null)], Now);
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
