using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Routing;

/// <summary>The writer and the streams of one node with a routed table. Keys that begin with b lie on b, those with c on c, and all others here.</summary>
public sealed class PassingRowSpecs : IDisposable
{
    private const string ByKey = """{"nodes":["self"],"places":[{"prefix":"b","nodes":["b"]},{"prefix":"c","nodes":["c"]}]}""";
    private const string ByHome = """{"by":"home","nodes":["self"],"places":[{"value":"b","nodes":["b"]},{"value":"c","nodes":["c"]}]}""";

    private static readonly NodeName B = new("b"), C = new("c"), D = new("d");

    private readonly TestDatabase _database = new(settings: EngineSettings.Default with { MaxQuarantineBytes = 300 });

    public PassingRowSpecs() => Route(ByKey);

    private TableRouting Routing => _database.Table.Routing!;

    public void Dispose() => _database.Dispose();

    [Fact]
    public void A_write_without_its_loan_or_with_an_old_one_should_be_refused()
    {
        var old = Loan();
        Assert.Equal(CommitRejection.StaleLoan, Refusal(new CommitRequest.Local([Insert("b1")], null)));
        Assert.Equal(CommitRejection.StaleLoan, Refusal(Request(old with { LayoutId = 2 }, Insert("b1"))));
        _database.Now += TableLoan.LifeMs + 1;
        Assert.Equal(CommitRejection.StaleLoan, Refusal(Request(old, Insert("b1"))));
        Assert.Empty(_database.Log());
    }

    [Fact]
    public void A_scan_should_not_read_the_old_deletes_that_wait_for_a_replica()
    {
        Write(Loan(), Insert("b0"));
        for (var job = 1; job <= 50; job++)
        {
            Write(Loan(), Delete($"b{job - 1}"));
            Write(Loan(), Insert($"b{job}"));
            using var view = _database.Engine.OpenView(_database.Now);
            Assert.Equal([KeyCodec.FromText($"b{job}")], view.LivePassingKeys(_database.Table));
            Assert.Equal(job + 1, view.PassingKeys(_database.Table).Count());
        }

        Write(Loan(), Insert("b7"));
        using var later = _database.Engine.OpenView(_database.Now);
        Assert.Equal([KeyCodec.FromText("b50"), KeyCodec.FromText("b7")], later.LivePassingKeys(_database.Table));
    }

    [Fact]
    public void A_loan_from_before_a_passing_row_went_should_be_refused_for_that_key_only()
    {
        var early = Loan();
        Sweep((B, Write(Loan(), Insert("b1", ("x", 1))).Stamp.Version));
        Assert.Equal(CommitRejection.StaleLoan, Refusal(Request(early, Insert("b1", ("x", 2)))));
        Assert.Equal([true], Write(early, Insert("b2")).Done);
    }

    [Fact]
    public void A_write_should_be_judged_by_the_lent_row_and_be_later_than_it()
    {
        var ahead = new Stamp(_database.Now + 5000, B);
        var loan = Loan(("b1", Put("b1", ("x", 1), ("y", 1)), ahead), ("b2", Put("b2", ("x", 1)), ahead));
        var written = Write(loan, Update("b1", ("x", 2)), Insert("b2", ("x", 2)), Update("b3", ("x", 2)));
        Assert.Equal([true, false, false], written.Done);
        Assert.True(written.Stamp > ahead);
        Assert.Equal("id=b1 x=2 y=1", _database.Read("b1"));
        Assert.Null(_database.Row("b2"));
    }

    [Fact]
    public void A_passing_row_that_a_write_moves_should_stay_since_its_former_holder_may_lack_the_earlier_write()
    {
        Route(ByHome);
        Write(Loan(), Insert("1", ("home", "b"), ("x", 1)), Insert("2", ("home", "c")));
        Sweep((C, Write(Loan(), Update("1", ("home", "c")), Update("2", ("x", 2))).Stamp.Version));
        Assert.Equal("home=c id=1 x=1", _database.Read("1"));
        Assert.Null(_database.Row("2"));
    }

    [Fact]
    public void A_moved_row_should_stay_if_a_change_that_the_write_has_borrowed_arrives_later()
    {
        Route(ByHome);
        var (insert, stamp) = (Put("1", ("home", "here"), ("x", 1)), new Stamp(_database.Now, B));
        var written = Write(Loan(("1", insert, stamp)), Update("1", ("home", "c")));
        _database.Receive(B, stamp.Version, 0, insert);
        Sweep((C, written.Stamp.Version));
        Assert.Equal("home=c id=1 x=1", _database.Read("1"));
    }

    [Fact]
    public void A_blind_upsert_should_be_a_patch_and_a_blind_delete_should_be_written()
    {
        var loan = Loan() with { Blind = new HashSet<RecordKey> { KeyCodec.FromText("b1"), KeyCodec.FromText("b2") } };
        Assert.Equal([true, true], Write(loan, Upsert("b1", ("x", 1)), Delete("b2")).Done);
        Assert.Equal([ChangeKind.Patch, ChangeKind.Delete], _database.Log().Single().Changes.Select(logged => logged.Change.Kind));

        // Another write of the transaction to the same key must not make an insert take the record for present.
        Assert.Equal([true, true], Write(loan, Insert("b2", ("x", 1)), Upsert("b2", ("y", 1))).Done);
    }

    [Fact]
    public void A_passing_row_should_stay_out_of_counts_and_indexes_and_go_when_its_holder_has_it()
    {
        var version = Write(Loan(), Insert("a1", ("x", 1)), Insert("b1", ("x", 1)), Insert("c1", ("x", 1))).Stamp.Version;
        _database.Reopen();
        Assert.Equal(["a1"], Listed());
        Assert.Equal("id=b1 x=1", _database.Read("b1"));

        Sweep((B, version), (C, Math.BitDecrement(version)));
        Assert.Null(_database.Row("b1"));
        Assert.True(_database.Row("c1")!.IsPassing);
        Assert.Equal(["a1"], Listed());
    }

    [Fact]
    public void A_passing_row_of_an_earlier_layout_should_become_an_ordinary_one_and_never_just_go()
    {
        Write(Loan(), Insert("b1", ("x", 1)), Insert("b2", ("x", 1)));
        Route("""{"nodes":["c"]}""");
        Sweep((C, Write(Loan(), Update("b1", ("y", 1))).Stamp.Version));
        Assert.Equal(["b1", "b2"], Listed());
    }

    [Fact]
    public void A_stream_should_bring_its_peer_only_its_share_and_the_last_version()
    {
        Write(Loan(), Insert("a1"), Insert("b1"), Insert("c1"));
        var last = Write(Loan(), Insert("c2")).Stamp.Version;
        Assert.Equal(["b1", ""], Sent(B));
        Assert.Equal(["c1", "c2"], Sent(C));
        Assert.Equal([""], Sent(D));
        Assert.Equal(last, _database.Engine.Counts.Shares.OwedTo(C));
        Assert.True(_database.Engine.Counts.Shares.OwedTo(B) < last);
    }

    [Fact]
    public void A_change_of_a_scattered_table_should_go_to_the_holders_before_and_after_it_also_after_a_start()
    {
        Route(ByHome);
        Write(Loan(), Insert("k", ("home", "b")));
        Write(Loan(), Update("k", ("x", 1)));
        Write(Loan(), Update("k", ("home", "c")));
        Write(Loan(), Delete("k"));
        _database.Reopen();
        Assert.Equal(["k", "k", "k", ""], Sent(B));
        Assert.Equal(["k", "k"], Sent(C));
    }

    [Fact]
    public void A_transaction_of_which_a_relay_brought_a_part_should_be_taken_from_its_origin_again()
    {
        _database.Commit(TestDatabase.Remote(B, 1_000_500, 0, Put("a1")) with { Via = C });
        _database.Receive(B, 1_000_500, 0, Put("a1"), Put("a2"));
        Assert.Equal(["a1", "a2"], Listed());
    }

    [Fact]
    public void Confirmations_should_count_only_as_far_as_streams_follow_each_other_without_a_gap()
    {
        var streams = new DirectStreams();
        foreach (var (from, to) in new[] { (10, 20), (15, 30), (40, 50) }) streams.Begin(B, Plan(from), TestDatabase.Self)!.To = to;
        Assert.Equal([5, 30, 50], new double[] { 5, 10, 40 }.Select(from => streams.Reach(B, TestDatabase.Dogs, from)));
        Assert.False(streams.Brought(B, 35));
    }

    [Fact]
    public void The_end_of_a_copy_of_other_tables_should_confirm_nothing_that_the_stream_has_yet_to_bring()
    {
        var streams = new DirectStreams();
        var copy = new CopyPlan(CopyPlace.Beginning, [], 20, Plan(10), 10) { Only = TableFilter.Only([new TableName("cats")]) };
        var stream = streams.Begin(B, copy.Then, TestDatabase.Self, copy)!;
        stream.To = 20;
        Assert.False(streams.Brought(B, 15));
        stream.To = 21;
        Assert.True(streams.Brought(B, 15));
    }

    [Fact]
    public void A_change_that_is_sent_after_the_layout_has_changed_should_go_to_its_holders_of_then_and_of_now()
    {
        var logged = new LoggedChange(Put("c1"), false) { Recipients = [B] };
        Assert.Equal([B, C], new[] { B, C, D }.Where(peer => RoutedShare.Includes(_database.Table, logged, peer, isOld: true)));
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public void The_note_of_a_retained_publish_should_go_where_the_value_of_its_write_goes(bool hasLost, int sent)
    {
        Route("""{"strict":true,"by":"home","nodes":["self"],"places":[{"value":"b","nodes":["b"]},{"value":"c","nodes":["c"]}]}""");
        var put = Put("k", ("home", "b"));
        var note = new Change(put.Table, put.Key, ChangeKind.Message, Harper.Core.Messages.Message.NoteOn(put.Table, put.Key, [1]).Value);
        ImmutableArray<LoggedChange> changes = [new LoggedChange(put, hasLost) { Recipients = [B] }, new LoggedChange(note, false)];
        Assert.Equal([sent, 0], new[] { B, C }.Select(peer => RoutedShare.Of(changes, double.MaxValue, _database.Engine.Catalog, peer).Length));
    }

    /// <summary>No copy brings a routed table, and the origin lets go of what its holders have confirmed.</summary>
    [Fact]
    public void A_share_that_comes_too_early_should_wait_with_its_sender_while_the_quarantine_is_full()
    {
        var (early, large) = (_database.Now + 100_000, ("x", new string('x', 500)));
        var second = TestDatabase.Remote(B, early + 1, early, Put("a2", large));
        _database.Receive(B, early, 0, Put("a1", large));
        Assert.Equal(CommitRejection.Overloaded, Refusal(second));
        Assert.Equal(CommitRejection.Gap, Refusal(TestDatabase.Remote(B, early + 2, early + 1)));

        _database.Now = early;
        _database.Commit<CommitResult.Maintained>(new CommitRequest.ReleaseQuarantine());
        _database.Commit<CommitResult.Applied>(second);
        Assert.Equal(["a1", "a2"], Listed());
    }

    [Fact]
    public void A_share_that_cannot_be_applied_should_stay_whole_in_the_quarantine_or_with_its_sender()
    {
        CommitRequest.Quarantine Unreadable(int after, string key) =>
            new(new Transaction(new Stamp(_database.Now + after, B), null, [Put(key, ("x", new string('x', 500)))]), B, "unreadable", null, null);
        _database.Commit<CommitResult.Applied>(Unreadable(0, "a1"));
        Assert.Single(Assert.Single(_database.Engine.ReadQuarantine(9)).Transaction.Changes);
        Assert.Equal(CommitRejection.Overloaded, Refusal(Unreadable(1, "a2")));
    }

    private static SendPlan Plan(double from) =>
        new(0, ImmutableDictionary<NodeName, double>.Empty.Add(TestDatabase.Self, from), ByVersion: true, OnlyStarts: false, [], [], TableFilter.All);

    private static CommitRequest.Local Request(TableLoan loan, params LocalWrite[] writes) => new([.. writes], null) { Loans = [loan] };

    private void Route(string json)
    {
        var rule = ResidencyRule.Parse(json);
        var layout = new Layout(rule, 0, new[] { TestDatabase.Self, B, C, D }.Select(name => new LayoutNode(name, null, "")));
        var routing = new TableRouting(RoutingMode.Filtering, layout, [layout], _database.Engine.Positions.Head);
        _database.Commit<CommitResult.SchemaChanged>(
            new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, rule), new SchemaEdit.Route(TestDatabase.Dogs, routing)]));
    }

    private TableLoan Loan(params (string Key, Change Change, Stamp Stamp)[] lent) =>
        new(TestDatabase.Dogs, Routing.Layout.Id, _database.Engine.Counts.Commits, _database.Now)
        {
            Rows = [.. lent.Select(each => (KeyCodec.FromText(each.Key), RowMerge.Apply(null, each.Change, each.Stamp, expirationMs: null).Row))],
        };

    private CommitResult.Written Write(TableLoan loan, params LocalWrite[] writes) => _database.Commit<CommitResult.Written>(Request(loan, writes));

    private CommitRejection Refusal(CommitRequest request) => _database.Commit<CommitResult.Rejected>(request).Reason;

    private void Sweep(params (NodeName Peer, double Version)[] delivered) => _database.Commit<CommitResult.Swept>(
        new CommitRequest.SweepPassing(TestDatabase.Dogs, 0, double.MaxValue)
        {
            Under = Routing,
            Delivered = delivered.ToImmutableDictionary(each => each.Peer, each => each.Version),
        });

    /// <summary>The keys that a scan finds, which both counts and the index must agree with.</summary>
    private List<string> Listed()
    {
        using var view = _database.Engine.OpenView(_database.Now);
        var (table, keys) = (_database.Table, new List<string>());
        using var scan = view.Scan(table);
        while (scan.MoveNext()) keys.Add(System.Text.Encoding.UTF8.GetString(scan.Current.Key.Span));
        Assert.Equal([keys.Count, keys.Count], [view.Count(table, exact: true), view.Count(table, exact: false)]);
        if (table.Find("x") is not { } attribute) return keys;
        var indexed = 0;
        using var index = view.ScanIndex(table, attribute, default);
        while (index.MoveNext()) indexed++;
        Assert.Equal(keys.Count, indexed);
        return keys;
    }

    private IEnumerable<string> Sent(NodeName peer) => new LogSelection(Plan(0), TestDatabase.Self) { Peer = peer }
        .Select(new LogStretch(_database.Log(), 0), _database.Engine.Catalog, [], drained: true).Send
        .Select(sent => string.Join(' ', sent.Changes.Select(logged => System.Text.Encoding.UTF8.GetString(logged.Change.Key.Span))));
}
