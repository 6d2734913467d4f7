using System.Text.Json;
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
using Harper.Core.Wire.Control;
using Xunit;

namespace Harper.Tests.Edges;

/// <summary>Proves rules 48 and 51 on plain values and on one writer, against a peer that does not keep the filter.</summary>
public sealed class EdgeRuleSpecs
{
    private const double Now = 1_764_000_000_000;
    private const string Mine = """{"database":"data","edge":"edge","where":{"t":{"store":[1,"2"]}}}""";

    private static readonly NodeName Hub = new("hub"), Edge = new("edge"), Other = new("other");
    private static readonly TableName Table = new("t");

    [Fact]
    public void A_filtered_table_should_pass_for_sessions_alone_and_an_edge_should_have_no_other_way()
    {
        var plan = PlanOf(Edge, $$"""{"host":"hub","sendsTo":[{{Mine}}],"receivesFrom":[{{Mine}}]}""", "\"other\"");
        var link = plan.Peers[Hub].Links[DatabaseName.Data];
        Assert.Equal((false, false, true), (link.Sends.Allows(Table), link.Receives.Allows(Table), link.SessionReceives.Allows(Table)));
        Assert.Equal(link.Rows!.Filter, RowFilter.Parse(link.Rows.Filter.Text));
        Assert.True(plan.Peers[Other].Links[DatabaseName.Data] is { IsApart: true, IsDialled: false, SessionSends.IsNone: true });
    }

    [Theory]
    [InlineData("""{"database":"data","edge":"edge","where":{"t":{"store":3}}}""", "the same filter with all its hubs")]
    [InlineData("""{"database":"data","edge":"other","where":{"t":{"store":3}}}""", "cannot have edges of its own")]
    [InlineData("""{"database":"data","edge":"edge","where":{"t":"store = 3"}}""", "must be one attribute")]
    [InlineData("""{"edge":"edge","where":{"t":{"store":3}}}""", "needs a 'database'")]
    public void A_route_with_a_filter_that_cannot_be_kept_should_close_its_link_and_say_why(string entry, string words)
    {
        var plan = PlanOf(Edge, $$"""{"host":"hub","receivesFrom":[{{Mine}}]}""", $$"""{"host":"other","sendsTo":[{{entry}}],"receivesFrom":[{{entry}}]}""");
        var link = plan.Peers[Other].Links[DatabaseName.Data];
        Assert.True(link.SessionSends.IsNone && link.SessionReceives.IsNone);
        Assert.Contains(words, link.Problem);
    }

    [Fact]
    public void A_hub_should_send_the_changes_of_its_edge_to_an_original_that_asks_only_for_those_of_the_hub()
    {
        var plan = PlanOf(Hub, $$"""{"host":"edge","sendsTo":[{{Mine}}],"receivesFrom":[{{Mine}}]}""", "\"other\"");
        var context = new SendingContext(Hub, Guid.Empty, new("old"), DatabaseName.Data, true, true, TableFilter.All)
        {
            IsFirstHubOf = node => Tree.IsFirstHub(plan, node, DatabaseName.Data),
        };
        var request = new ControlFrame.SubscriptionRequest([ReceivingRequests.Entry(Hub, 0, TableFilter.All)], default);
        var stream = Assert.IsType<SendAnswer.Copy>(new SendingToOriginal4().Plan(context, context.Peer, request, Open(Hub).Positions, null, null)).Plan.Then;
        Assert.Equal([Hub, Edge], new[] { Hub, Edge, Other }.Where(stream.Wants));
    }

    [Fact]
    public void An_original_should_be_refused_by_name() =>
        Assert.Contains("hub is an original", EdgeGreeting.Refusal(new ControlFrame.PeerName(Hub, DatabaseName.Data, []), Filter(), Edge)!.Reason);

    [Fact]
    public void An_edge_should_take_no_row_of_another_whatever_its_hub_sends()
    {
        var engine = Open(Edge);
        Take(engine, Hub, 1, Put(1, store: 1), Put(2, store: 3), Put(3, store: 2), Put(4, store: 1) with { Kind = ChangeKind.Patch, Value = Value("n", 1) });
        var foreign = new FilteredChange(new CopiedChange(Put(5, store: 3), new Stamp(Now + 2, Hub)), Leaves: false);
        engine.Commit([new CommitRequest.FilteredRows(Filter(), Hub, [foreign], null)], Now);
        Assert.Equal([1, 3], Keys(engine));
    }

    [Theory]
    [InlineData(-5)]
    [InlineData(5)]
    public void An_edge_that_has_settled_with_only_its_own_addition_to_a_row_should_count_each_addition_of_the_whole_row_once(int settledTo)
    {
        var (engine, key) = (Open(Edge), KeyCodec.FromNumber(1));
        var add = new Change(Table, key, ChangeKind.Patch, new EncodedRecord(new Shape(["n"]), Counter.EncodeAdd(1)));
        engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Hub, Filter())])], Now - 100);
        var own = engine.Commit([new CommitRequest.Local([new LocalWrite(Table, key, WriteMode.Patch, add.Value)], null)], Now).Results[0];
        CopiedChange[] row = [new(Put(1, store: 1), new(Now - 20, Hub)), new(add, new(Now - 10, Hub)), new(add, ((CommitResult.Written)own).Stamp)];
        foreach (var upTo in (double[])[Now + settledTo, Now + 10])
        {
            engine.Commit([new CommitRequest.Settle(upTo)], Now + 20);
            engine.Commit([new CommitRequest.FilteredRows(Filter(), Hub, [.. row.Select(each => new FilteredChange(each, Leaves: false))], null)], Now + 20);
            using var view = engine.OpenView(Now + 20);
            Assert.Equal("n=2 store=1", TextOf(view.ReadRow(view.Catalog.Find(Table)!, key)));
        }
    }

    [Fact]
    public void A_counter_that_two_hubs_bring_in_one_group_should_have_its_addition_once()
    {
        var (engine, key) = (Open(Edge), KeyCodec.FromNumber(1));
        engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Hub, Filter())]), new CommitRequest.Settle(Now - 5)], Now);
        var add = new CopiedChange(new Change(Table, key, ChangeKind.Patch, new EncodedRecord(new Shape(["n"]), Counter.EncodeAdd(1))), new(Now - 10, Hub));
        engine.Commit([Bring(Hub, Base(1)), Bring(Other, Base(0), add)], Now);
        using var view = engine.OpenView(Now);
        Assert.Equal("n=1 store=1", TextOf(view.ReadRow(view.Catalog.Find(Table)!, key)));

        CopiedChange Base(byte n) =>
            new(Put(1, store: 1) with { Value = new EncodedRecord(new Shape(["n", "store"]), new byte[] { n, 1 }) }, new(Now - 20, Hub));

        CommitRequest Bring(NodeName hub, params CopiedChange[] row) =>
            new CommitRequest.FilteredRows(Filter(), hub, [.. row.Select(each => new FilteredChange(each, Leaves: false))], null);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_edge_should_keep_a_row_that_it_gave_away_until_its_hub_has_that_write(bool inOneGroup)
    {
        var engine = Open(Edge);
        engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Hub, Filter())])], Now - 100);
        Take(engine, Hub, -20, Put(1, store: 1));
        var giving = new CommitRequest.Local([new LocalWrite(Table, KeyCodec.FromNumber(1), WriteMode.Patch, Value("store", 3))], null);
        var leaving = new CommitRequest.FilteredRows(Filter(), Hub, [new FilteredChange(new(Put(1, store: 4), new Stamp(Now - 10, Hub)), Leaves: true)], null);
        if (!inOneGroup) engine.Commit([giving], Now);
        engine.Commit(inOneGroup ? [giving, leaving] : [leaving], Now);
        Assert.Equal([1], Keys(engine));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_edge_should_take_an_older_state_of_a_row_that_it_gave_away_only_if_that_was_refused(bool isRefused)
    {
        var engine = Open(Edge);
        engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Hub, Filter())])], Now - 100);
        Take(engine, Hub, -20, Put(1, store: 1));
        var giving = new CommitRequest.Local([new LocalWrite(Table, KeyCodec.FromNumber(1), WriteMode.Patch, Value("store", 3))], null);
        var (older, given) = (new Stamp(Now - 10, Hub), ((CommitResult.Written)engine.Commit([giving], Now).Results[0]).Stamp);
        Send(leaves: true, isRefused ? [older, given] : [given]);
        Send(leaves: false, older);
        Assert.Equal(isRefused ? [1] : [], Keys(engine));
        Send(leaves: false, new Stamp(Now + 10, Hub));
        Assert.Equal([1], Keys(engine));

        void Send(bool leaves, params Stamp[] stamps) => engine.Commit(
            [new CommitRequest.FilteredRows(Filter(), Hub, [.. stamps.Select(at => new FilteredChange(new(Put(1, store: 1), at), leaves))], null)], Now);
    }

    [Fact]
    public void Counters_that_wait_for_their_rows_on_an_edge_should_not_keep_other_rows_from_settling()
    {
        var (engine, add) = (Open(Edge), new EncodedRecord(new Shape(["n"]), Counter.EncodeAdd(1)));
        engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Hub, Filter())])], Now - 100);
        var counters = Enumerable.Range(0, 10_001).Select(key => new LocalWrite(Table, KeyCodec.FromNumber(key), WriteMode.Patch, add));
        engine.Commit([new CommitRequest.Local([.. counters], null)], Now);
        engine.Commit([new CommitRequest.Local([new LocalWrite(Table, KeyCodec.FromNumber(1), WriteMode.Delete, EncodedRecord.Empty)], null)], Now + 1);
        Assert.Equal(new CommitResult.Maintained(1), engine.Commit([new CommitRequest.Settle(Now + 10)], Now + 20).Results[0]);
    }

    /// <summary>Rule 20.</summary>
    [Fact]
    public void An_edge_should_take_no_former_row_into_a_table_that_was_made_again_since_it_asked()
    {
        var engine = Open(Edge);
        var spec = TableSpec.Of(engine.Catalog.Tables[Table]);
        engine.Commit([new CommitRequest.Schema([new SchemaEdit.DropTable(Table)]), new CommitRequest.Schema([new SchemaEdit.CreateTable(spec)])], Now + 10);
        engine.Commit([new CommitRequest.FilteredRows(Filter(), Hub, [Row(1, Now + 5), Row(2, Now + 15)], null) { AskedAt = Now }], Now + 20);
        Assert.Equal([2], Keys(engine));

        static FilteredChange Row(int id, double version) => new(new CopiedChange(Put(id, store: 1), new Stamp(version, Hub)), Leaves: false);
    }

    [Fact]
    public void A_hub_should_set_aside_what_its_edge_does_to_rows_of_others_and_lose_no_row_by_its_word()
    {
        var engine = Open(Hub);
        engine.Commit([new CommitRequest.Local([new LocalWrite(Table, KeyCodec.FromNumber(1), WriteMode.Put, Value("store", 3))], null)], Now);
        Take(engine, Edge, 10, Put(1, store: 1) with { Kind = ChangeKind.Delete, Value = EncodedRecord.Empty }, Put(2, store: 3), Put(3, store: 1));
        Take(engine, Edge, 11, Put(1, store: 1));
        var leaves = new FilteredChange(new CopiedChange(Put(3, store: 1), new Stamp(Now + 20, Edge)), Leaves: true);
        engine.Commit([new CommitRequest.FilteredRows(Filter(), Edge, [leaves], null)], Now);
        Assert.Equal([1, 3], Keys(engine));
        Assert.Equal(3, engine.Counts.QuarantinedTransactions);
    }

    [Fact]
    public void A_hub_should_take_a_refused_patch_from_another_hub_also_after_it_has_settled()
    {
        var (engine, patch) = (Open(Hub), Put(1, store: 1) with { Kind = ChangeKind.Patch, Value = Value("n", 7) });
        engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(Edge, Filter())])], Now);
        engine.Commit([new CommitRequest.Local([new LocalWrite(Table, KeyCodec.FromNumber(1), WriteMode.Put, Value("store", 3))], null)], Now);
        Take(engine, Edge, 10, patch);
        engine.Commit([new CommitRequest.Settle(Now + 20)], Now + 20);
        Assert.Equal(1, engine.Counts.QuarantinedTransactions);

        engine.Commit([new CommitRequest.Remote(new Transaction(new Stamp(Now + 10, Edge), null, [patch]), 0, Other, false, null)], Now + 30);
        using var view = engine.OpenView(Now + 30);
        Assert.True(view.ReadRow(view.Catalog.Find(Table)!, patch.Key)!.Has(new Stamp(Now + 10, Edge)));
        Assert.Equal(0, engine.Counts.QuarantinedTransactions);
    }

    [Theory]
    [InlineData("hub", "edge")]
    [InlineData("edge", "hub")]
    public void A_writer_should_swap_edge_and_hub_only_after_their_filter_has_ended(string self, string peer)
    {
        var (engine, swapped) = (Open(new(self)), new RowFilter(Hub, Filter().Down, Filter().Up));
        Assert.Equal([Edge, Edge, null, Hub], new[] { Filter(), swapped, null, swapped }.Select(filter =>
        {
            engine.Commit([new CommitRequest.Positions([new PositionUpdate.FiltersRows(new(peer), filter)])], Now);
            return engine.Positions.RowFilters.GetValueOrDefault(new(peer))?.Edge;
        }));
    }

    private static DialPlan PlanOf(NodeName self, params string[] routes)
    {
        var settings = new MembershipSettings { Self = self, Url = $"ws://{self}:9933" };
        var parsed = settings.CreateRouteParser().Parse(routes.Select(route => JsonElement.Parse(route)));
        return DialPlanner.Plan(settings, NodeRecords.Empty, parsed, [new LocalDatabase(DatabaseName.Data, [])]);
    }

    private static RowFilter Filter() =>
        PlanOf(Edge, $$"""{"host":"hub","sendsTo":[{{Mine}}],"receivesFrom":[{{Mine}}]}""").Peers[Hub].Links[DatabaseName.Data].Rows!.Filter;

    private static DatabaseEngine Open(NodeName self)
    {
        var engine = DatabaseEngine.Open(new MemoryStore(), DatabaseName.Data, self, EngineSettings.Default, Now, Guid.NewGuid);
        var table = new TableSpec(Table, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]);
        engine.Commit([new CommitRequest.Schema([new SchemaEdit.CreateTable(table)])], Now - 1000);
        return engine;
    }

    private static EncodedRecord Value(string name, byte value) => new(new Shape([name]), new[] { value });

    private static Change Put(int key, byte store) => new(Table, KeyCodec.FromNumber(key), ChangeKind.Put, Value("store", store));

    private static void Take(DatabaseEngine engine, NodeName from, int after, params Change[] changes)
    {
        var request = new CommitRequest.Remote(new Transaction(new Stamp(Now + after, from), null, [.. changes]), 0, from, false, null) { Rows = Filter() };
        Assert.IsType<CommitResult.Applied>(engine.Commit([request], Now).Results[0]);
    }

    private static List<int> Keys(DatabaseEngine engine)
    {
        using var view = engine.OpenView(Now);
        return [.. Enumerable.Range(1, 9).Where(key => view.TryRead(view.Catalog.Find(Table)!, KeyCodec.FromNumber(key), out _))];
    }

    private static string TextOf(Row? row) => Support.Records.Text(Counter.Visible(row!));
}
