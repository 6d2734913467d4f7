using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Storage.Memory;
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

    private readonly DatabaseEngine _edge = DatabaseEngine.Open(new MemoryStore(), DatabaseName.Data, Edge, EngineSettings.Default, Now - 1000, Guid.NewGuid);

    public EdgeLocalWriteSpecs()
    {
        var table = new TableSpec(Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
        _edge.Commit([new CommitRequest.Schema([new SchemaEdit.CreateTable(table)])], Now - 1000);
        _edge.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Hub, Filter)])], Now - 1000);
    }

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
    [InlineData(false)]
    [InlineData(true)]
    public void A_settled_increment_that_was_not_sent_should_keep_its_row(bool byCopy)
    {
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

        using var view = _edge.OpenView(Now + 100);
        var plan = new SendPlan(0, [], ByVersion: true, OnlyStarts: false, [], Ends: [], TableFilter.All) { Rows = Filter };
        var selection = new LogSelection(plan, Edge) { Rows = new RowSifting(Filter, plan, Edge, view.ReadRow) };
        var sent = selection.Select(_edge.ReadLog(0, int.MaxValue), _edge.Catalog, [], drained: true).Send;

        var changes = sent.Where(entry => entry.Stamp.Origin == Edge).SelectMany(entry => entry.Changes);
        Assert.Equal("open=1", Support.Records.Text(Assert.Single(changes).Change.Value));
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
        var given = new FilteredCopy(sendsAll, Edge, givesAway: true).GivenAway(view, _edge.ReadLog(0, int.MaxValue), TableFilter.All);

        Stamp[] expected = hasLeft ? [written] : [];
        Assert.Equal(expected, given.Select(each => each.Stamp));
    }

    private static EncodedRecord Order(byte open) => new(new Shape(["store", "open"]), new byte[] { 1, open });

    private static EncodedRecord Value(string name, byte[] value) => new(new Shape([name]), value);

    private void Receive(double version, ChangeKind kind, EncodedRecord value)
    {
        var transaction = new Transaction(new Stamp(version, Hub), null, [new Change(Table, Key, kind, value)]);
        var request = new CommitRequest.Remote(transaction, 0, Hub, false, null) { Rows = Filter };
        Assert.IsType<CommitResult.Applied>(_edge.Commit([request], Now).Results[0]);
    }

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
