using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Storage.Memory;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Xunit;

namespace Harper.Tests.Edges;

/// <summary>What becomes of an edge's writes that no hub has received when their row leaves the filter (rules 49, 50).</summary>
public sealed class EdgeLocalWriteSpecs
{
    private const double Now = 1_764_000_000_000;

    private static readonly NodeName Hub = new("hub"), Edge = new("edge");
    private static readonly TableName Table = new("t");
    private static readonly RecordKey Key = KeyCodec.FromNumber(1);

    /// <summary>The edge receives the rows of its store, but sends only those that are open.</summary>
    private static readonly RowFilter Filter = new(Edge, [new(Table, new("store", ["1"]))], [new(Table, new("open", ["1"]))]);

    private readonly DatabaseEngine _edge = Open(Edge, Hub);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_was_not_sent_should_keep_its_row(bool byCopy)
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        Write([7]);
        Remove(byCopy);
        Assert.Equal("n=7 open=0 store=1", Text());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_was_not_sent_should_keep_its_row_after_the_hub_has_made_the_row_match_the_sending_filter(bool byCopy)
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        Write([7]);
        Receive(Now + 10, ChangeKind.Patch, Value("open", [1]));
        Remove(byCopy);
        Assert.Equal("n=7 open=1 store=1", Text());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_write_that_was_not_sent_should_keep_its_row_after_a_hub_has_brought_back_the_write_that_opened_it(bool isSharded, bool hasBlob)
    {
        if (isSharded) Shard();
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        var opened = Write([1], "open");
        Update(new PositionUpdate.Confirmed(Hub, _edge.Positions.Head));
        Update(new PositionUpdate.Given(Hub, TableFilter.All));
        var rejection = new FilteredChange(new CopiedChange(RowSifting.StubOf(Table, Key).Change, opened), Leaves: true);
        var created = new CopiedChange(new Change(Table, Key, ChangeKind.Put, Order(open: 0)), new Stamp(Now - 100, Hub));
        _edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [rejection], null)], Now);
        Bring(created);
        if (hasBlob) Receive(Now - 90, ChangeKind.Patch, Value("picture", Core.Engine.BlobContentSpecs.Reference("2a")));
        var withheld = Write([7]);
        Bring(new CopiedChange(new Change(Table, Key, ChangeKind.Patch, Value("open", [1])), opened));

        Remove(byCopy: false);

        using var view = _edge.OpenView(Now + 100);
        Assert.True(view.ReadRow(view.Catalog.Find(Table)!, Key)?.Has(withheld));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void An_old_increment_that_was_not_sent_should_keep_its_row(bool byCopy, bool isSharded)
    {
        if (isSharded) Shard();
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        Write(Counter.EncodeAdd(7));
        _edge.Commit([new CommitRequest.Settle(Now + 10)], Now + 20);
        Remove(byCopy);
        Assert.Equal("n=7 open=0 store=1", Text());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_was_sent_should_not_keep_its_row(bool byCopy)
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 1));
        Write([7]);
        Receive(Now + 10, ChangeKind.Patch, Value("open", [0]));
        Remove(byCopy);
        Assert.Equal("", Text());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_the_hub_has_overwritten_should_not_keep_its_row(bool byCopy)
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        Write([7]);
        Receive(Now + 10, ChangeKind.Patch, Value("n", [8]));
        Remove(byCopy);
        Assert.Equal("", Text());
    }

    [Theory]
    [InlineData(false, "n=7 open=1 store=1")]
    [InlineData(true, "")]
    public void A_write_that_was_trimmed_from_the_log_should_keep_its_row_unless_a_hub_has_confirmed_it(bool isConfirmed, string expected)
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 1));
        Write([7]);
        if (isConfirmed) Update(new PositionUpdate.Confirmed(Hub, _edge.Positions.Head));
        _edge.Commit([new CommitRequest.TrimLog(_edge.Positions.Head)], Now);

        Remove(byCopy: false);
        Assert.Equal((expected, !isConfirmed), (Text(), _edge.Positions.Hubs.GetValueOrDefault(Hub).NeedsCopy));
        Remove(byCopy: true);
        Assert.Equal("", Text());
    }

    [Fact]
    public void A_write_that_a_new_filter_allows_should_keep_its_row_until_the_hub_has_confirmed_the_copy()
    {
        var wider = new RowFilter(Edge, Filter.Down, Filter.Down);
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        Write([7]);
        Update(new PositionUpdate.Confirmed(Hub, _edge.Positions.Head));
        Update(new PositionUpdate.FiltersRows(Hub, wider));

        Remove(byCopy: false, wider);
        Assert.Equal("n=7 open=0 store=1", Text());
        Update(new PositionUpdate.Given(Hub, TableFilter.All));
        Remove(byCopy: false, wider);
        Assert.Equal("", Text());
    }

    [Fact]
    public void A_withheld_write_should_keep_its_row_although_the_new_filter_has_allowed_a_later_write()
    {
        var wider = new RowFilter(Edge, Filter.Down, Filter.Down);
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        Write([7]);
        Update(new PositionUpdate.Confirmed(Hub, _edge.Positions.Head));
        Update(new PositionUpdate.FiltersRows(Hub, wider));
        Write([8], "m");

        Remove(byCopy: false, wider);
        Assert.Equal("m=8 n=7 open=0 store=1", Text());
        Update(new PositionUpdate.Given(Hub, TableFilter.All));
        Remove(byCopy: false, wider);
        Assert.Equal("", Text());
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_write_that_is_trimmed_after_its_row_has_left_should_be_quarantined_unless_a_hub_has_confirmed_it(bool isConfirmed, bool isRowBack)
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 1));
        var written = Write([7]);
        Remove(byCopy: false);
        if (isRowBack) Receive(Now + 200, ChangeKind.Patch, Order(open: 1));
        if (isConfirmed) Update(new PositionUpdate.Confirmed(Hub, _edge.Positions.Head));

        _edge.Commit([new CommitRequest.TrimLog(_edge.Positions.Head)], Now + 300);

        var kept = _edge.ReadQuarantine(10).Select(entry => (entry.Transaction.Stamp, Support.Records.Text(entry.Transaction.Changes.Single().Value)));
        List<(Stamp, string)> expected = isConfirmed ? [] : [(written, "n=7")];
        Assert.Equal(expected, kept.ToList());
    }

    [Fact]
    public void Trimmed_writes_should_not_be_quarantined_while_their_row_is_on_the_edge()
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 1));
        Write([7]);
        Write([8]);
        for (var i = 0; i <= Counter.MaxAdds; i++) Write(Counter.EncodeAdd(1));

        _edge.Commit([new CommitRequest.TrimLog(_edge.Positions.Head)], Now);

        Assert.Empty(_edge.ReadLog(0, 1).Transactions);
        Assert.Empty(_edge.ReadQuarantine(10));
    }

    [Fact]
    public void A_row_whose_move_the_hub_has_lost_should_come_back_although_other_rows_were_deleted_on_the_edge_only()
    {
        var other = KeyCodec.FromNumber(2);
        DeleteHere(other, Write([7], key: other));
        Receive(Now - 100, ChangeKind.Put, Order(open: 1));
        var moved = Write([2], "store");
        var leaving = new FilteredChange(new CopiedChange(RowSifting.StubOf(Table, Key).Change, moved), Leaves: true);
        _edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [leaving], null)], Now);
        Assert.Equal("", Text());

        Copy(Now - 100, Order(open: 1));

        Assert.Equal("open=1 store=1", Text());
    }

    [Fact]
    public void A_row_that_was_deleted_on_the_edge_only_should_not_come_back_because_the_hub_lacks_a_withheld_write()
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        DeleteHere(Key, Write([7]));
        Copy(Now - 100, Order(open: 0));
        Assert.Equal("", Text());
    }

    [Fact]
    public void A_write_that_makes_a_row_match_the_sending_filter_should_be_sent_although_the_hub_has_removed_the_row()
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        Write([1], "open");
        Remove(byCopy: false);
        Assert.Equal("", Text());

        Assert.Equal("open=1", Support.Records.Text(Assert.Single(Sent()).Change.Value));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_withheld_write_should_be_sent_with_a_later_one_although_the_hub_has_moved_the_row_meanwhile(bool isOpenedByHub)
    {
        Update(new PositionUpdate.Given(Hub, TableFilter.All));
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        var withheld = Write([7]);
        if (isOpenedByHub) Receive(Now + 10, ChangeKind.Patch, Value("open", [1]));
        Write([1], isOpenedByHub ? "m" : "open");

        Remove(byCopy: false);
        Assert.Contains(Sent(), each => each.Stamp == withheld);

        Update(new PositionUpdate.Confirmed(Hub, _edge.Positions.Head));
        Remove(byCopy: false);
        Assert.Equal("", Text());
    }

    [Fact]
    public void A_withheld_write_should_be_sent_although_the_hub_has_overwritten_the_later_one()
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        var withheld = Write([7]);
        Write([1], "open");
        Receive(Now + 10, ChangeKind.Patch, Value("open", [0]));

        var sweep = new RowSweep(new RowRange(Table, null, null, Ends: true), [new(Hub, Now + 100), new(Edge, withheld.Version)], Now, IsGiven: true, []);
        _edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [], sweep)], Now + 100);

        Assert.Contains(Sent(), each => each.Stamp == withheld);
    }

    [Fact]
    public void A_row_should_leave_without_a_copy_if_the_hub_has_the_unconfirmed_writes()
    {
        Update(new PositionUpdate.Given(Hub, TableFilter.All));
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        Write([7]);
        Write([1], "open");
        var hub = Open(Hub, Edge);
        hub.Commit([new CommitRequest.FilteredRows(Filter, Edge, [.. Sent().Select(each => new FilteredChange(each, Leaves: false))], null)], Now);
        hub.Commit([new CommitRequest.Local([new LocalWrite(Table, Key, WriteMode.Patch, Value("store", [2]))], null)], Now + 10);

        var rows = Stream(hub, Hub, excluded: Edge).Last(entry => !entry.RowStamps.IsDefault);
        var changes = rows.Changes.Zip(rows.RowStamps, (logged, stamp) => new FilteredChange(new CopiedChange(logged.Change, stamp), logged.IsStub));
        _edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [.. changes], null)], Now + 10);

        Assert.Equal(("", false), (Text(), _edge.Positions.Hubs.GetValueOrDefault(Hub).NeedsCopy));
    }

    [Fact]
    public void A_hub_should_keep_the_deferred_change_of_a_row_that_its_edge_sends_twice()
    {
        const double Future = Now + 90_000;
        var hub = Open(Hub, Edge);
        FilteredChange[] row = [Part(Now, ChangeKind.Put, Value("note", [1])), Part(Future, ChangeKind.Patch, Value("open", [0]))];

        hub.Commit([new CommitRequest.FilteredRows(Filter, Edge, [.. row], null)], Now);
        hub.Commit([new CommitRequest.FilteredRows(Filter, Edge, [.. row], null)], Now);
        hub.Commit([new CommitRequest.ReleaseQuarantine()], Future);

        Assert.Equal(0, hub.Counts.QuarantinedTransactions);

        static FilteredChange Part(double version, ChangeKind kind, EncodedRecord value) =>
            new(new CopiedChange(new Change(Table, Key, kind, value), new Stamp(version, Edge)), Leaves: false);
    }

    [Fact]
    public void A_hub_should_send_a_deferred_row_back_after_its_rejection_of_a_later_patch_has_removed_it_from_the_edge()
    {
        const double Future = Now + 90_000;
        var hub = Open(Hub, Edge);
        Take(Future, ChangeKind.Put, Order(open: 1));
        Take(Future + 1, ChangeKind.Patch, Value("open", [0]));
        hub.Commit([new CommitRequest.ReleaseQuarantine()], Future);

        var sent = Stream(hub, Hub, excluded: Edge).SelectMany(entry => entry.Changes);
        Assert.Contains(sent, logged => logged is { IsStub: false, Change.Kind: ChangeKind.Put });

        void Take(double version, ChangeKind kind, EncodedRecord value)
        {
            var transaction = new Transaction(new Stamp(version, Edge), null, [new Change(Table, Key, kind, value)]);
            hub.Commit([new CommitRequest.Remote(transaction, 0, Edge, false, null) { Rows = Filter }], Now);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_write_that_opens_a_row_should_be_sent_after_a_hub_has_replaced_the_row(byte openOnHub)
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        var opened = Write([1], "open");
        Remove(byCopy: false);
        Receive(Now - 50, ChangeKind.Put, Order(openOnHub));

        Assert.Equal($"open={openOnHub} store=1", Text());
        Assert.Contains(Sent(), each => each.Stamp == opened);
    }

    [Fact]
    public void A_rolled_back_hub_should_get_the_move_of_a_row_that_has_left_the_edge()
    {
        var equal = new RowFilter(Edge, Filter.Down, Filter.Down);
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        Update(new PositionUpdate.FiltersRows(Hub, equal));
        Update(new PositionUpdate.Given(Hub, TableFilter.All));
        Stamp[] written = [Write([2], "store"), Write([1], "store"), Write([3], "store")];
        var leaving = new FilteredChange(new CopiedChange(RowSifting.StubOf(Table, Key).Change, written[^1]), Leaves: true);
        _edge.Commit([new CommitRequest.FilteredRows(equal, Hub, [leaving], null)], Now);

        Assert.Equal("", Text());
        Assert.Equal(written, Sent(equal).Select(each => each.Stamp));
    }

    [Fact]
    public void A_withheld_increment_should_not_be_folded_until_a_hub_has_confirmed_it()
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        var withheld = Write(Counter.EncodeAdd(7));
        Assert.Equal(0, Settle());
        Write([1], "open");
        Assert.Equal(0, Settle());
        Assert.Contains(Sent(), each => each.Stamp == withheld && !CounterWatermarks.IsWatermark(each));

        Update(new PositionUpdate.Confirmed(Hub, _edge.Positions.Head));
        Assert.Equal(1, Settle());

        long Settle() => Assert.IsType<CommitResult.Maintained>(_edge.Commit([new CommitRequest.Settle(withheld.Version)], Now).Results[0]).Count;
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(8, 0)]
    public void A_withheld_increment_should_be_quarantined_if_the_sum_of_a_row_without_a_base_replaces_it_and_lacks_it(byte sum, int quarantined)
    {
        Receive(Now - 100, ChangeKind.Patch, Order(open: 0));
        Write(Counter.EncodeAdd(7));
        Receive(Now + 10, ChangeKind.Patch, Value("n", Counter.EncodeAdd(1)));

        Bring(
            new(new Change(Table, Key, ChangeKind.Patch, Order(open: 0)), new Stamp(Now - 100, Hub)),
            new(new Change(Table, Key, ChangeKind.Patch, Value("n", [sum])), new Stamp(Now + 10, Hub)));

        Assert.Equal(($"n={sum} open=0 store=1", quarantined), (Text(), _edge.Counts.QuarantinedTransactions));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_without_a_sending_condition_should_bring_a_logged_write_whose_row_has_left(bool hasLeft)
    {
        var sendsAll = new RowFilter(Edge, Filter.Down, []);
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        Update(new PositionUpdate.FiltersRows(Hub, sendsAll));
        Update(new PositionUpdate.Given(Hub, TableFilter.All));
        var written = Write([7]);
        if (hasLeft) Remove(byCopy: false, sendsAll);

        using var view = _edge.OpenView(Now + 100);
        var given = new FilteredCopy(sendsAll, Edge).GivenAway(view, _edge.ReadLog(0, int.MaxValue), TableFilter.All);

        Stamp[] expected = hasLeft ? [written] : [];
        Assert.Equal(expected, given.Select(each => each.Stamp));
    }

    [Fact]
    public void A_copy_should_bring_a_logged_write_that_its_row_has_lost_by_leaving_and_entering_again()
    {
        Update(new PositionUpdate.Given(Hub, TableFilter.All));
        Receive(Now - 100, ChangeKind.Put, Order(open: 1));
        var written = Write([7]);
        Remove(byCopy: false);
        Bring(new CopiedChange(new Change(Table, Key, ChangeKind.Put, Order(open: 1)), new Stamp(Now - 100, Hub)));

        using var view = _edge.OpenView(Now + 100);
        var given = new FilteredCopy(Filter, Edge).GivenAway(view, _edge.ReadLog(0, int.MaxValue), TableFilter.All);

        Assert.Equal(written, Assert.Single(given).Stamp);
    }

    [Fact]
    public void An_edge_should_not_send_a_put_of_its_hub_without_the_values_that_it_has_overwritten()
    {
        Update(new PositionUpdate.Given(Hub, TableFilter.All));
        Receive(Now - 100, ChangeKind.Put, Order(open: 0));
        var withheld = Write([7]);
        Receive(Now + 10, ChangeKind.Patch, Value("open", [1]));
        Write([1], "store");

        var sent = Sent();

        Assert.Contains(sent, each => each.Stamp == withheld);
        Assert.DoesNotContain(sent, each => each.Change.Kind == ChangeKind.Put);
    }

    [Theory]
    [InlineData(Now - 200, "open=1 store=1")]
    [InlineData(Now - 100, "")]
    public void The_copy_of_a_recovering_hub_should_not_remove_a_write_that_this_hub_may_have_lost(double intactUpTo, string expected)
    {
        Receive(Now - 100, ChangeKind.Put, Order(open: 1));
        var sweep = new RowSweep(new RowRange(Table, null, null, Ends: true), [new(Hub, Now - 100)], Now, IsGiven: true, [])
        {
            HubIntactUpTo = new Stamp(intactUpTo, Hub),
        };

        _edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [], sweep)], Now);

        Assert.Equal(expected, Text());
    }

    private static DatabaseEngine Open(NodeName self, NodeName peer)
    {
        var engine = DatabaseEngine.Open(new MemoryStore(), DatabaseName.Data, self, EngineSettings.Default, Now - 1000, Guid.NewGuid);
        var table = new TableSpec(Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
        engine.Commit([new CommitRequest.Schema([new SchemaEdit.CreateTable(table)])], Now - 1000);
        engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(peer, Filter)])], Now - 1000);
        return engine;
    }

    private static ImmutableArray<LoggedTransaction> Stream(DatabaseEngine engine, NodeName self, NodeName excluded, RowFilter? filter = null)
    {
        filter ??= Filter;
        using var view = engine.OpenView(Now + 100);
        var plan = new SendPlan(0, [], ByVersion: true, OnlyStarts: false, [excluded], Ends: [], TableFilter.All) { Rows = filter };
        var selection = new LogSelection(plan, self) { Rows = new RowSifting(filter, plan, self, view.ReadRow) };
        return selection.Select(engine.ReadLog(0, int.MaxValue), engine.Catalog, [], drained: true).Send;
    }

    /// <summary>What the edge's stream sends for its own writes.</summary>
    private List<CopiedChange> Sent(RowFilter? filter = null) =>
    [
        .. Stream(_edge, Edge, excluded: Hub, filter).Where(entry => entry.Stamp.Origin == Edge).SelectMany(entry => entry.Changes.Select(
            (logged, index) => new CopiedChange(logged.Change, entry.RowStamps.IsDefault ? entry.Stamp : entry.RowStamps[index]))),
    ];

    private static EncodedRecord Order(byte open) => new(new Shape(["store", "open"]), new byte[] { 1, open });

    private static EncodedRecord Value(string name, byte[] value) => new(new Shape([name]), value);

    private void Receive(double version, ChangeKind kind, EncodedRecord value)
    {
        var transaction = new Transaction(new Stamp(version, Hub), null, [new Change(Table, Key, kind, value)]);
        var request = new CommitRequest.Remote(transaction, 0, Hub, false, null) { Rows = Filter };
        Assert.IsType<CommitResult.Applied>(_edge.Commit([request], Now).Results[0]);
    }

    private void Bring(params CopiedChange[] row) =>
        _edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [.. row.Select(each => new FilteredChange(each, Leaves: false))], null)], Now);

    private void Shard() => Assert.IsType<CommitResult.SchemaChanged>(
        _edge.Commit([new CommitRequest.Schema([new SchemaEdit.Spread(Table, ResidencyRule.Parse("""{"copies":1}"""))])], Now - 1000).Results[0]);

    private void Update(PositionUpdate update) => _edge.Commit([new CommitRequest.Positions([update])], Now);

    private Stamp Write(byte[] value, string name = "n", RecordKey? key = null)
    {
        var request = new CommitRequest.Local([new LocalWrite(Table, key ?? Key, WriteMode.Patch, Value(name, value))], null);
        return Assert.IsType<CommitResult.Written>(_edge.Commit([request], Now).Results[0]).Stamp;
    }

    private void DeleteHere(RecordKey key, Stamp latest)
    {
        var result = _edge.Commit([new CommitRequest.DeleteHere(Table, [(key, latest)])], Now).Results[0];
        Assert.Equal(1, Assert.IsType<CommitResult.Maintained>(result).Count);
    }

    /// <summary>The hub's vector has passed all writes of the edge, but its row has none of them.</summary>
    private void Copy(double version, EncodedRecord value)
    {
        const double Later = Now + 100;
        var row = new FilteredChange(new CopiedChange(new Change(Table, Key, ChangeKind.Put, value), new Stamp(version, Hub)), Leaves: false);
        var sweep = new RowSweep(new RowRange(Table, null, null, Ends: true), [new(Hub, Later), new(Edge, Later)], Later, IsGiven: true, []);
        Assert.IsType<CommitResult.Applied>(_edge.Commit([new CommitRequest.FilteredRows(Filter, Hub, [row], sweep)], Later).Results[0]);
    }

    /// <summary>The hub has given the row to another store, and its vector has passed all writes of the edge.</summary>
    private void Remove(bool byCopy, RowFilter? filter = null)
    {
        filter ??= Filter;
        const double Later = Now + 100;
        var leaving = new FilteredChange(new CopiedChange(RowSifting.StubOf(Table, Key).Change, new Stamp(Later, Hub)), Leaves: true);
        var sweep = new RowSweep(new RowRange(Table, null, null, Ends: true), [new(Hub, Later), new(Edge, Later)], Later, IsGiven: true, []);
        var request = byCopy ? new CommitRequest.FilteredRows(filter, Hub, [], sweep) : new CommitRequest.FilteredRows(filter, Hub, [leaving], null);
        Assert.IsType<CommitResult.Applied>(_edge.Commit([request], Later).Results[0]);
    }

    private string Text()
    {
        using var view = _edge.OpenView(Now + 100);
        var row = view.ReadRow(view.Catalog.Find(Table)!, Key);
        return row is { HasValues: true } ? Support.Records.Text(Counter.Visible(row)) : "";
    }
}
