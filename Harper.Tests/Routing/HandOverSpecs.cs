using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Routing;

/// <summary>The writer of one node takes, drops and settles rows of a routed table. Keys that begin with b lie on b, and all others here.</summary>
[Slow]
public sealed class HandOverSpecs : IDisposable
{
    private const string ByKey = """{"nodes":["self"],"places":[{"prefix":"b","nodes":["b"]}]}""";
    private const string ByHome = """{"by":"home","strict":true,"nodes":["self"],"places":[{"value":"b","nodes":["b"]}]}""";
    private const string InBothLocations = """{"by":"home","strict":true,"nodes":["self"],"places":[{"value":"both","nodes":["self","b"]}]}""";

    private static readonly NodeName B = new("b");

    private readonly TestDatabase _database = new();
    private double _version = 1000;

    private TableRouting Routing => _database.Table.Routing!;

    private KeeperNotes Notes => ((IDatabaseEngine)_database.Engine).NotesOf(_database.Table)!;

    public void Dispose() => _database.Dispose();

    [Fact]
    public void A_node_should_take_only_rows_that_it_holds_under_the_same_layout_and_that_are_not_from_the_future()
    {
        var earlier = Route(ByHome).Layout;
        Route(ByKey);
        Receive(Patch("a1", ("y", 2)));
        Assert.Equal([false], Take(earlier, RowOf(Put("a1", ("x", 1)), 5)).Done);

        var taken = Take(Routing.Layout, RowOf(Put("a1", ("x", 1), ("y", 1)), 5), RowOf(Put("b1"), 5), RowOf(Put("a2"), _database.Now + 3_600_000));

        Assert.Equal([true, false, false], taken.Done);
        Assert.Equal("id=a1 x=1 y=2", _database.Read("a1"));
        Assert.NotNull(_database.Table.Find("x"));
        Assert.All([_database.Row("b1"), _database.Row("a2")], Assert.Null);
    }

    [Fact]
    public void An_addition_that_comes_after_its_sum_should_count_once_and_be_logged_whole()
    {
        var (key, row) = RowOf(Put("a1"), 5);
        Take(Route(ByKey).Layout, (key, row with { Adds = [new CounterAdd("n", new Stamp(2000, B), 40) { IsSum = true }] }));
        Receive(Patch("a1", ("n", Counter.EncodeAdd(1))));

        Assert.Equal("id=a1 n=40", _database.Read("a1"));
        Assert.False(_database.Engine.ReadLog(0, int.MaxValue).Transactions[^1].Changes[0].IsStub);
    }

    /// <summary>Invariant 16. This node is in both locations, and b only in the second.</summary>
    [Fact]
    public void A_superseded_value_should_not_follow_its_record_to_another_location()
    {
        Route(InBothLocations);
        ReceiveNewer(Put("moved", ("home", "both")), Put("patched", ("home", "both")), Put("stayed", ("home", "both")));
        ReceiveSuperseded(Put("moved", ("home", "here"), ("x", 1)), Patch("patched", ("x", 1)), Put("stayed", ("home", "both"), ("x", 1)));

        Assert.Equal(["Put home=both id=stayed x=1"], ForwardedToB());
    }

    /// <summary>Rule 9: b meets the session token of the write once it has read the entry.</summary>
    [Fact]
    public void A_superseded_value_should_reach_the_location_for_which_it_was_written()
    {
        Route(InBothLocations);
        ReceiveNewer(Put("put", ("home", "here")), Put("patched", ("home", "here")));
        ReceiveSuperseded(Put("put", ("home", "both")), Patch("patched", ("home", "both")));

        Assert.Equal(["Put home=both id=put", "Patch home=both"], ForwardedToB());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_superseded_patch_should_reach_the_only_location_of_its_relay(bool isInside)
    {
        Route(isInside ? """{"by":"home","strict":true,"places":[{"value":"here","nodes":["self","b"]},{"value":"b","nodes":["b"]}]}""" : ByHome);
        Receive(Put("deleted", ("home", "here")));
        ReceiveNewer(Put("replaced", ("home", "here")), Remove("deleted"));
        ReceiveSuperseded(Patch("replaced", ("x", 1)), Patch("deleted", ("x", 2)));

        Assert.Equal(isInside ? ["Patch x=1", "Patch x=2"] : [], ForwardedToB());
    }

    /// <summary>This node may have been in another location when the patch was sent.</summary>
    [Fact]
    public void A_superseded_patch_from_before_the_layout_should_not_be_forwarded()
    {
        _database.Write(Insert("earlier"));
        Route("""{"by":"home","strict":true,"nodes":["self","b"],"places":[{"value":"b","nodes":["b"]}]}""");
        ReceiveNewer(Put("replaced", ("home", "here")));
        Receive(Patch("replaced", ("x", 1)));

        Assert.Empty(ForwardedToB());
    }

    [Fact]
    public void A_strict_table_should_store_no_row_that_has_moved_away_and_no_tombstone_of_a_key_that_it_does_not_have()
    {
        Route(ByHome);
        Receive(Put("1", ("home", "here")), Put("2", ("home", "here")));

        var taken = Take(Routing.Layout, RowOf(Patch("1", ("home", "b")), 5000), RowOf(Remove("2"), 5000), RowOf(Remove("3"), 5000));

        Assert.Equal([false, true, false], taken.Done);
        Assert.Equal("home=here id=1", _database.Read("1"));
        Assert.Null(_database.Read("2"));
        Assert.Null(_database.Row("3"));
    }

    [Fact]
    public void A_row_should_go_only_if_it_is_unchanged_and_not_held_here_and_the_layout_has_stayed()
    {
        var earlier = Route(ByKey);
        Receive(Put("a1"), Put("b1"), Put("b2"));
        var prints = PrintsOf("a1", "b1", "b2");
        Receive(Patch("b2", ("x", 1)));
        Route(ByHome);
        Route(ByKey);

        Assert.Equal([false, false, false], Drop(earlier, prints).Done);
        Assert.Equal([false, true, false], Drop(Routing, prints).Done);
        Assert.Null(_database.Row("b1"));
        Assert.Equal(2, _database.Engine.Statistics.Rows[TestDatabase.Dogs]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_leaving_row_that_only_this_node_has_written_meanwhile_should_go_on_as_a_passing_one(bool hasOtherWriter)
    {
        Route(ByKey);
        Receive(Put("b1"));
        var (readAt, prints) = (_database.Engine.Positions.Head, PrintsOf("b1"));
        if (hasOtherWriter) Receive(Patch("b1", ("y", 1)));
        var loan = new TableLoan(TestDatabase.Dogs, Routing.Layout.Id, _database.Engine.Counts.Commits, _database.Now);
        _database.Commit<CommitResult.Written>(new CommitRequest.Local([Update("b1", ("x", 1))], null) { Loans = [loan] });

        Assert.Equal([false], Drop(Routing, prints, readAt).Done);
        Assert.Equal(!hasOtherWriter, _database.Row("b1")!.IsPassing);
    }

    [Fact]
    public void Tombstones_and_adds_should_be_settled_only_up_to_the_limit_of_the_keeper()
    {
        Route(ByKey);
        Receive(Put("a1", ("n", 10)), Remove("a2"));
        for (var i = 0; i < 1100; i++) Receive(Patch("a1", ("n", Add(1))));
        _database.Commit(new CommitRequest.Settle(_database.Now));
        Assert.Equal(1100, _database.Row("a1")!.Adds.Length);
        Assert.NotNull(_database.Row("a2"));
        Assert.Single(Notes.TakeCrowded());

        var unsettled = _database.Row("a1")!;
        Notes.SettleLimit = _version - 2;
        _database.Commit(new CommitRequest.Settle(_database.Now));
        Take(Routing.Layout, (KeyCodec.FromText("a1"), unsettled));

        Assert.Equal(3, _database.Row("a1")!.Adds.Length);
        Assert.Equal("id=a1 n=1110", _database.Read("a1"));
        Assert.Null(_database.Row("a2"));
        Assert.Equal(0, _database.Commit<CommitResult.Maintained>(new CommitRequest.Settle(_database.Now)).Count);
    }

    [Fact]
    public void A_partial_row_should_not_bring_back_an_add_that_its_holder_had_added_up_before_the_table_was_routed()
    {
        _database.Commit(new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, ResidencyRule.Parse(ByKey))]));
        Receive(Put("b1", ("n", 10)));
        Receive(Patch("b1", ("n", Add(1))));
        var whole = _database.Row("b1")!;
        _database.Commit(new CommitRequest.ReleaseValues(TestDatabase.Dogs, [(KeyCodec.FromText("b1"), PartialRow.Fingerprint(whole))]));

        Route(ByKey);

        Assert.Equal("n=11", Text(Counter.Visible(RowUnion.Of(_database.Row("b1"), Counter.Settle(whole, _version), default))).Replace("id=b1 ", ""));
    }

    [Fact]
    public void A_cursor_should_outlast_a_restart_and_not_its_table()
    {
        var cursor = new KeeperCursor(Route(ByKey).Layout.Id, Routing.Since, 7, ImmutableDictionary<NodeName, double>.Empty.Add(B, 3));
        var table = _database.Table;
        _database.Commit(new CommitRequest.StoreCursor(TestDatabase.Dogs, cursor));

        Assert.Equal(cursor.Write().ToArray(), ((IDatabaseEngine)_database.Reopen()).CursorOf(table)!.Write().ToArray());
        _database.Commit(new CommitRequest.Schema([new SchemaEdit.DropTable(TestDatabase.Dogs)]));
        Assert.Null(((IDatabaseEngine)_database.Engine).CursorOf(table));
    }

    [Fact]
    public void A_node_should_wait_for_the_word_of_an_origin_only_while_that_is_present_and_its_word_moves()
    {
        var (discharge, holder) = (new Discharge(TestDatabase.Self), new NodeName("c"));
        Assert.Equal(Duty.None, discharge.Judge(B, 5, holder, 5, isOriginPresent: false, now: 0));
        Assert.Equal(Duty.HandOver, discharge.Judge(B, 5, holder, 1, isOriginPresent: false, now: 0));
        Assert.Equal(Duty.HandOver, discharge.Judge(B, 5, holder, null, isOriginPresent: true, now: 0));
        Assert.Equal(Duty.Wait, discharge.Judge(B, 5, holder, 1, isOriginPresent: true, now: 0));
        Assert.Equal(Duty.Wait, discharge.Judge(B, 5, holder, 2, isOriginPresent: true, now: 60_000));
        Assert.Equal(Duty.HandOver, discharge.Judge(B, 5, holder, 2, isOriginPresent: true, now: 120_000));
    }

    [Fact]
    public void A_row_that_moves_here_should_bring_a_dropped_attribute_back_only_if_that_was_written_since()
    {
        Route(ByKey);
        Receive(Put("a1", ("x", 1)));
        _database.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.DropAttribute(TestDatabase.Dogs, "x")]));

        Assert.Equal([true], Take(Routing.Layout, RowOf(Put("a2", ("x", 2)), 5)).Done);
        Assert.Null(_database.Table.Find("x"));
        Take(Routing.Layout, RowOf(Put("a3", ("x", 3)), _database.Now + 1000));
        Assert.NotNull(_database.Table.Find("x"));
    }

    [Fact]
    public void A_node_should_bear_witness_also_to_the_tombstones_that_went_before_the_table_was_routed()
    {
        Receive(Remove("a1"));
        _database.Commit(new CommitRequest.Settle(_database.Now));
        Assert.Null(_database.Row("a1"));

        Route(ByKey);

        Assert.InRange(((IDatabaseEngine)_database.Engine).ForgotTo(_database.Table), _version, _database.Now);
    }

    private static (RecordKey Key, Row Row) RowOf(Change change, double version) => (change.Key, RowMerge.Apply(null, change, new Stamp(version, B), null).Row);

    private TableRouting Route(string json)
    {
        var rule = ResidencyRule.Parse(json);
        var layout = new Layout(rule, 0, new[] { TestDatabase.Self, B }.Select(name => new LayoutNode(name, null, "")));
        var route = new SchemaEdit.Route(TestDatabase.Dogs, new TableRouting(RoutingMode.Filtering, layout, [layout], 0));
        _database.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, rule), route]));
        return Routing;
    }

    private void Receive(params Change[] changes) => _database.Commit<CommitResult.Applied>(TestDatabase.Remote(B, ++_version, null, changes));

    private void ReceiveNewer(params Change[] changes) => _database.Receive(new NodeName("c"), _database.Now + 5000, 0, changes);

    private void ReceiveSuperseded(params Change[] changes) => _database.Receive(new NodeName("d"), _database.Now + 1000, 0, changes);

    /// <summary>The values that a stream to b carries of the last log entry.</summary>
    private string[] ForwardedToB()
    {
        var entry = _database.Log()[^1];
        Assert.All(entry.Changes, logged => Assert.True(logged.IsStub));
        var sent = RoutedShare.For(B, entry.Changes, entry, _database.Engine.Catalog, keeps: null);
        return [.. sent.Where(logged => logged.IsPassedOn).Select(logged => $"{logged.Change.Kind} {Text(logged.Change.Value)}")];
    }

    private ImmutableArray<(RecordKey, ulong)> PrintsOf(params string[] keys) =>
        [.. keys.Select(key => (KeyCodec.FromText(key), RowUnion.Fingerprint(_database.Row(key))))];

    private CommitResult.Kept Take(Layout under, params (RecordKey, Row)[] rows) =>
        _database.Commit<CommitResult.Kept>(new CommitRequest.TakeRows(TestDatabase.Dogs, under, [.. rows]));

    private CommitResult.Kept Drop(TableRouting under, ImmutableArray<(RecordKey, ulong)> rows, double? readAt = null) =>
        _database.Commit<CommitResult.Kept>(new CommitRequest.DropRows(TestDatabase.Dogs, under, rows) { ReadAt = readAt });
}
