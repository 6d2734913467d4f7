using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Storage.Memory;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Core.Sessions;
using Xunit;

namespace Harper.Tests.Edges;

/// <summary>A hub receives a withheld write of its edge after it has settled that version (rule 33).</summary>
public sealed class EdgeLateWriteSpecs
{
    private const double Now = 1_764_000_000_000;

    private static readonly NodeName Hub = new("hub"), Edge = new("edge"), OtherHub = new("other");
    private static readonly TableName Table = new("t");
    private static readonly RecordKey Key = KeyCodec.FromNumber(1), OtherKey = KeyCodec.FromNumber(2);
    private static readonly RowFilter Filter = new(Edge, [new(Table, new("store", ["1"]))], [new(Table, new("open", ["1"]))]);

    private static readonly CopiedChange Created = new(
        new Change(Table, Key, ChangeKind.Put, new EncodedRecord(new Shape(["store", "open", "n"]), new byte[] { 1, 1, 0 })), new(Now - 50, OtherHub));

    private readonly DatabaseEngine _hub = DatabaseEngine.Open(new MemoryStore(), DatabaseName.Data, Hub, EngineSettings.Default, Now - 1000, Guid.NewGuid);

    public EdgeLateWriteSpecs()
    {
        var table = new TableSpec(Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
        Commit(new CommitRequest.Schema([new SchemaEdit.CreateTable(table)]));
        Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(Edge, Filter)]));
        Commit(new CommitRequest.Remote(new Transaction(Created.Stamp, null, [Created.Change]), 0, OtherHub, false, null));

        // The hub knows the edge's incarnation, and its vector has passed the withheld write.
        Commit(new CommitRequest.CopyComplete(CopyFromEdge(), null));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_late_increment_should_count_once(bool isRelayed, bool wasSentBefore)
    {
        var increment = Withheld(Counter.EncodeAdd(7));
        if (wasSentBefore) Send(increment, isRelayed: false);
        Settle();

        Send(increment, isRelayed);
        Settle();
        Send(increment, isRelayed);

        Assert.Equal("n=7 open=1 store=1", Text());
        Assert.Empty(_hub.ReadQuarantine(10));
    }

    [Fact]
    public void A_late_assignment_that_another_hub_has_accepted_should_count()
    {
        Settle();
        Send(Withheld([7]), isRelayed: true);
        Assert.Equal("n=7 open=1 store=1", Text());
    }

    [Fact]
    public void A_late_assignment_should_be_quarantined_if_newer_increments_are_folded()
    {
        Receive(Withheld(Counter.EncodeAdd(1)) with { Stamp = new(Now - 35, OtherHub) });
        Settle();

        Send(Withheld([7]), isRelayed: false);

        Assert.Equal(("n=1 open=1 store=1", 1), (Text(), _hub.Counts.QuarantinedTransactions));
    }

    [Fact]
    public void A_withheld_put_should_get_the_values_that_only_another_hub_has_received()
    {
        var whole = new CopiedChange(Created.Change with { Key = OtherKey }, new(Now - 5, Edge));
        var part = new EncodedRecord(new Shape(["open", "n"]), new byte[] { 1, 0 });
        Bring([whole with { Change = whole.Change with { Value = part } }]);

        Send(whole, isRelayed: true);

        Assert.Equal("n=0 open=1 store=1", Text(OtherKey));
    }

    [Fact]
    public void A_late_increment_should_count_when_the_filter_is_removed()
    {
        Settle();
        Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(Edge, null)]));
        Commit(new CommitRequest.CopyChunk([Created, Withheld(Counter.EncodeAdd(7))], CopyFromEdge()) { IsStart = true });
        Assert.Equal("n=7 open=1 store=1", Text());
    }

    [Fact]
    public void A_late_increment_of_the_edge_of_another_hub_should_count_when_a_copy_brings_it()
    {
        var unknown = new NodeName("unknown");
        Commit(new CommitRequest.Remote(new Transaction(new(Now - 30, unknown), null, []), 0, OtherHub, false, null));
        Settle();

        var increment = Withheld(Counter.EncodeAdd(7)) with { Stamp = new(Now - 40, unknown) };
        Commit(new CommitRequest.CopyChunk([Created, increment], CopyFromEdge() with { Source = OtherHub }) { IsStart = true });

        Assert.Equal("n=7 open=1 store=1", Text());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_hub_without_watermarks_should_quarantine_a_late_increment(bool isRelayed)
    {
        var harperNode = new NodeName("harper");
        Commit(new CommitRequest.Remote(new Transaction(new(Now - 20, harperNode), null, []), null, harperNode, true, Now - 20));
        Settle();

        var increment = Withheld(Counter.EncodeAdd(7));
        Send(increment, isRelayed);

        Assert.Equal("n=0 open=1 store=1", Text());
        Assert.Equal(increment.Stamp, Assert.Single(_hub.ReadQuarantine(10)).Transaction.Stamp);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_hub_should_quarantine_a_late_increment_of_a_sharded_table(bool isFullySharded)
    {
        var rule = ResidencyRule.Parse("""{"copies":1}""");
        var layout = new Layout(rule, 0, [new LayoutNode(Hub, null, "")]);
        Commit(new CommitRequest.Schema([new SchemaEdit.Spread(Table, rule)]));
        if (isFullySharded) Commit(new CommitRequest.Schema([new SchemaEdit.Route(Table, new TableRouting(RoutingMode.Filtering, layout, [layout], 0))]));
        Settle();

        Send(Withheld(Counter.EncodeAdd(7)), isRelayed: false);

        Assert.Equal(("n=0 open=1 store=1", 1), (Text(), _hub.Counts.QuarantinedTransactions));
    }

    [Theory]
    [InlineData(false, false, "n=1", 1)]
    [InlineData(true, false, "n=1", 1)]
    [InlineData(false, true, "n=8", 0)]
    public void A_late_increment_should_be_quarantined_if_the_sum_of_a_row_without_a_base_lacks_it(
        bool isRelayed, bool wasSentBefore, string sum, int quarantined)
    {
        var late = WithoutBase(Withheld(Counter.EncodeAdd(7)));
        var first = WithoutBase(Created) with { Stamp = new(Now - 45, OtherHub) };
        var later = WithoutBase(Withheld(Counter.EncodeAdd(1))) with { Stamp = new(Now - 35, OtherHub) };
        CopiedChange[] row = [first, late, later];
        Receive(first);
        Receive(later);
        if (wasSentBefore) Bring(row);
        Settle();

        if (isRelayed) Send(late, isRelayed);
        else Bring(row);

        Assert.Equal(($"{sum} open=1 store=1", quarantined), (Text(OtherKey), _hub.Counts.QuarantinedTransactions));
    }

    [Fact]
    public void A_node_that_is_not_the_hub_of_the_edge_should_quarantine_such_an_increment_too()
    {
        Receive(WithoutBase(Created) with { Stamp = new(Now - 45, OtherHub) });
        Receive(WithoutBase(Withheld(Counter.EncodeAdd(1))) with { Stamp = new(Now - 35, OtherHub) });
        Settle();

        Send(WithoutBase(Withheld(Counter.EncodeAdd(7))) with { Stamp = new(Now - 40, new NodeName("unknown")) }, isRelayed: true);

        Assert.Equal(("n=1 open=1 store=1", 1), (Text(OtherKey), _hub.Counts.QuarantinedTransactions));
    }

    [Fact]
    public void A_row_that_the_edge_has_created_outside_its_filter_should_arrive_through_another_hub()
    {
        Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(Edge, new RowFilter(Edge, Filter.Down, Filter.Down))]));
        Commit(new CommitRequest.CopyComplete(CopyFromEdge(), null));
        Settle();

        Send(new CopiedChange(Created.Change with { Key = OtherKey }, new(Now - 40, Edge)), isRelayed: true);

        Assert.Equal("n=0 open=1 store=1", Text(OtherKey));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_folded_increment_of_an_unknown_origin_should_not_count_again_when_a_copy_brings_it(bool hasWatermark)
    {
        var increment = Withheld(Counter.EncodeAdd(7)) with { Stamp = new(Now - 40, new NodeName("unknown")) };
        Receive(increment);
        Receive(Withheld(Counter.EncodeAdd(1)) with { Stamp = new(Now - 35, OtherHub) });
        if (hasWatermark) Settle();
        else SettleBesideHarperNode();

        // The source was restored, and lacks the second increment, so the sums do not show what the row contains.
        Commit(new CommitRequest.CopyChunk([Created, increment], CopyFromEdge() with { Source = OtherHub }) { IsStart = true });

        Assert.Equal("n=8 open=1 store=1", Text());
    }

    [Fact]
    public void What_an_earlier_release_has_settled_should_count_as_folded_without_watermarks()
    {
        var stored = new ByteBuilder(8).Double(Now);
        var positions = PositionsStore.Read(_hub.Positions, MetaKind.SettledTo, 0, stored.Written, new OriginTable());
        Assert.Equal((Now, Now), (positions.SettledTo, positions.WatermarksAfter));
    }

    private static CopiedChange Withheld(byte[] value) =>
        new(new Change(Table, Key, ChangeKind.Patch, new EncodedRecord(new Shape(["n"]), value)), new(Now - 40, Edge));

    private static CopiedChange WithoutBase(CopiedChange copied) => copied with { Change = copied.Change with { Key = OtherKey, Kind = ChangeKind.Patch } };

    private static CopyCursor CopyFromEdge() =>
        new(Edge, SessionScenes.Theirs, [new(Edge, Now - 30)], Now, null, default, 0, 0, Merging: true);

    private void Commit(CommitRequest request) => Assert.IsNotType<CommitResult.Rejected>(_hub.Commit([request], Now).Results[0]);

    private void Settle() => Commit(new CommitRequest.Settle(Now - 10));

    /// <summary>Leaves no watermarks. The Harper node is then removed.</summary>
    private void SettleBesideHarperNode()
    {
        var harperNode = new NodeName("harper");
        Commit(new CommitRequest.Remote(new Transaction(new(Now - 20, harperNode), null, []), null, harperNode, true, Now - 20));
        Settle();
        Commit(new CommitRequest.Positions([new PositionUpdate.DropCursor(harperNode)]));
    }

    private void Receive(CopiedChange copied) =>
        Commit(new CommitRequest.Remote(new Transaction(copied.Stamp, null, [copied.Change]), 0, OtherHub, false, null));

    private void Bring(CopiedChange[] row) =>
        Commit(new CommitRequest.FilteredRows(Filter, Edge, [.. row.Select(each => new FilteredChange(each, Leaves: false))], null));

    private void Send(CopiedChange late, bool isRelayed) => Commit(isRelayed
        ? new CommitRequest.Remote(new Transaction(late.Stamp, null, [late.Change]), RemoteResolution.Unordered, OtherHub, false, null)
        : new CommitRequest.FilteredRows(Filter, Edge, [new(Created, Leaves: false), new(late, Leaves: false)], null));

    private string Text(RecordKey? key = null)
    {
        using var view = _hub.OpenView(Now);
        return view.ReadRow(view.Catalog.Find(Table)!, key ?? Key) is { } row ? Support.Records.Text(Counter.Visible(row)) : "";
    }
}
