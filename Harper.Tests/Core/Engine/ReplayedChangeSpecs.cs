using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;
using Harper.Core.Wire.Dictionaries;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>Proves rule 33: a change counts once although its row has forgotten it, and an old change that was never here is taken.</summary>
[Slow]
public sealed class ReplayedChangeSpecs : IDisposable
{
    private static readonly NodeName Origin = new("origin"), Relay = new("relay"), Other = new("other");
    private static readonly Change One = Patch("sum", ("n", Add(1)));
    private static readonly ResidencyRule TwoCopies = ResidencyRule.Parse("""{"copies":2}""");
    private readonly TemporaryFolder _folder = new();
    private readonly RocksStoreFactory _factory = new(RocksSettings.Default);
    private readonly TestDatabase _database;

    public ReplayedChangeSpecs()
    {
        _database = new TestDatabase(_factory.Open(_folder.Below("data")), EngineSettings.Default with { Sync = false });
        _database.Receive(Other, 100, 0, Put("sum", ("n", 0)));
    }

    public void Dispose()
    {
        _database.Dispose();
        _factory.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("ours", "relay")]
    [InlineData("origin", "relay")]
    [InlineData("origin", "origin")]
    [InlineData("relay", "relay")]
    [InlineData("relay", "other")]
    [InlineData("relay", "ours")]
    [InlineData("relay", "origin")]
    public void What_was_settled_should_not_count_again_whichever_way_it_comes(string first, string again)
    {
        _database.Commit(By(first, 500, One, Put("gone")));
        _database.Write(Delete("gone"));
        Settle();
        _database.Commit(By(again, 500, One, Put("gone")));
        Assert.Equal(("id=sum n=1", null), (_database.Read("sum"), _database.Read("gone")));
        Assert.DoesNotContain(_database.Log()[^1].Changes, change => change.IsStub);
    }

    [Fact]
    public void A_relayed_put_that_lost_against_a_tombstone_should_not_outlive_it()
    {
        _database.Receive(Other, 600, 100, Remove("gone"));
        _database.Commit(By("relay", 500, Put("gone")));
        Settle();
        _database.Commit(By("relay", 500, Put("gone")));
        Assert.Null(_database.Read("gone"));
    }

    [Theory]
    [InlineData("ours", true)]
    [InlineData("origin", false)]
    [InlineData("relay", false)]
    public void Additions_that_were_added_up_early_should_count_once_and_a_late_one_too(string first, bool inOneGroup)
    {
        var versions = Enumerable.Range(500, Counter.MaxAdds + 3).ToList();
        CommitRequest[] sent = [.. versions.Select(version => By(first, version, One))];
        CommitRequest[] replayed = [.. versions.Take(5).Append(400).Append(400).Select(version => By("relay", version, One))];
        if (!inOneGroup) _database.Engine.Commit(sent, _database.Now);
        _database.Engine.Commit(inOneGroup ? [.. sent, .. replayed] : replayed, _database.Now);
        Assert.Equal($"id=sum n={versions.Count + 1}", _database.Read("sum"));
    }

    [Fact]
    public void What_a_relay_left_out_should_be_taken_after_settlement()
    {
        _database.Commit(By("relay", 500, One));
        Settle();
        _database.Commit(By("other", 400, One));
        _database.Commit(By("other", 500, One, Put("new")));
        Assert.Equal(("id=sum n=2", "id=new"), (_database.Read("sum"), _database.Read("new")));
    }

    [Fact]
    public void What_a_filter_kept_out_should_be_taken_once_after_settlement()
    {
        _database.Commit(By("ours", 500) with { Under = TableFilter.AllBut([TestDatabase.Dogs]) });
        for (var replay = 0; replay < 2; replay++)
        {
            Settle();
            _database.Commit(By("relay", 500, One));
            Assert.Equal("id=sum n=1", _database.Read("sum"));
        }
    }

    [Theory]
    [InlineData(901, true, "own")]
    [InlineData(901, false, "own")]
    [InlineData(200, false, "own")]
    [InlineData(901, false, "relayed")]
    [InlineData(901, false, "position")]
    public void An_original_whose_clock_was_set_back_should_still_be_heard(double cursor, bool settlesBefore, string firstSign)
    {
        _database.Commit(By("origin", 900, One) with { IssuerPosition = cursor });
        if (settlesBefore) Settle();
        if (firstSign == "position") Move(new PositionUpdate.Cursor(Origin, 501));
        else _database.Commit(TestDatabase.FromOriginal(firstSign == "own" ? Origin : Other, Origin, 500, 501, Put("first")));
        Settle();
        _database.Commit(By("origin", 600, One) with { IssuerPosition = 601 });
        Assert.Equal("id=sum n=2", _database.Read("sum"));
    }

    /// <summary>The bridge sends such an entry again on each connection.</summary>
    [Theory]
    [InlineData("blob")]
    [InlineData("clock")]
    [InlineData("quarantine")]
    [InlineData("clock", true)]
    public void What_a_bridge_took_late_should_count_once_behind_it(string cause, bool isSpread = false)
    {
        if (isSpread) Spread();
        using var bridge = new TestDatabase(self: Relay);
        var late = By("origin", 500, One);
        if (cause == "quarantine") bridge.Commit(new CommitRequest.Quarantine(late.Transaction, Other, "too early", null, bridge.Now + 1) { FromOriginal = true });
        bridge.Commit(By("origin", 900, One));
        PassOn();
        bridge.Now += 2;
        bridge.Commit(cause == "quarantine" ? new CommitRequest.ReleaseQuarantine() : late with { HasBlobs = cause == "blob" });
        for (var connection = 0; connection < 2; connection++)
        {
            Settle();
            PassOn();
            Assert.Equal("id=sum n=2", _database.Read("sum"));
        }

        void PassOn()
        {
            foreach (var entry in bridge.Log())
                _database.Commit(TestDatabase.Remote(Origin, entry.Stamp.Version, entry.Previous, [.. entry.Changes.Select(each => each.Change)]) with { Via = Relay });
        }
    }

    [Fact]
    public void A_node_that_keeps_a_spread_table_should_tell_repeated_changes_of_an_unmet_origin_from_late_ones()
    {
        Spread();
        _database.Commit(By("ours", 500, One, Put("gone")) with { Via = Relay });
        _database.Write(Delete("gone"));
        for (var replay = 0; replay < 2; replay++)
        {
            Settle();
            _database.Commit(WithoutOrder(500, One, Put("gone")));
            _database.Commit(WithoutOrder(400, One, Put("late")));
            Assert.Equal(("id=sum n=2", null, "id=late"), (_database.Read("sum"), _database.Read("gone"), _database.Read("late")));
        }

        Assert.Empty(_database.Engine.ReadQuarantine(9));
    }

    [Theory]
    [InlineData("in a copy")]
    [InlineData("in a copy", true)]
    [InlineData("days ago")]
    [InlineData("before the table was spread")]
    [InlineData("before the upgrade")]
    [InlineData("while an earlier version was back")]
    public void A_change_of_an_unmet_origin_that_no_receipt_can_show_should_be_set_aside(string came, bool hasBlobs = false)
    {
        if (came != "before the table was spread") Spread();
        var copy = new CopyCursor(Relay, Guid.NewGuid(), ImmutableDictionary<NodeName, double>.Empty.Add(Origin, 500), 0, null, default, 0, 0, true);
        if (came == "in a copy") _database.Commit(new CommitRequest.CopyChunk([new CopiedChange(One, new Stamp(500, Origin))], copy));
        _database.Commit(came == "in a copy" ? new CommitRequest.CopyComplete(copy, null) : By("ours", 500, One) with { Via = Relay });
        if (came == "days ago") _database.Now += 4 * 86_400_000.0;
        if (came == "before the table was spread") Spread();
        if (came is "before the upgrade" or "while an earlier version was back") AsAnEarlierVersionWrote(knowsToday: came != "before the upgrade");
        Settle();
        _database.Commit(WithoutOrder(500, One) with { HasBlobs = hasBlobs });
        _database.Commit(WithoutOrder(400, Put("either"), Patch("sum", ("x", 1))) with { HasBlobs = hasBlobs });
        Assert.Equal(("id=sum n=1 x=1", null), (_database.Read("sum"), _database.Read("either")));
        Assert.Equal([400, 500], _database.Engine.ReadQuarantine(9).Select(held => held.Transaction.Stamp.Version));
    }

    [Fact]
    public void Only_what_was_written_before_the_upgrade_should_be_in_doubt()
    {
        Spread();
        _database.Commit(By("ours", 500, One) with { Via = Relay });
        Settle();
        AsAnEarlierVersionWrote(knowsToday: false);
        _database.Commit(WithoutOrder(500, One));
        _database.Commit(By("ours", 700, One) with { Via = Relay, Previous = 500 });
        var cats = new TableSpec(new TableName("cats"), "id", []);
        _database.Commit(new CommitRequest.Schema([new SchemaEdit.CreateTable(cats), new SchemaEdit.Spread(cats.Name, TwoCopies)]));
        Settle();
        foreach (var version in (double[])[600, 700]) _database.Commit(WithoutOrder(version, One));
        Assert.Equal("id=sum n=3", _database.Read("sum"));
        Assert.Equal(500, Assert.Single(_database.Engine.ReadQuarantine(9)).Transaction.Stamp.Version);
    }

    [Fact]
    public void What_a_filter_kept_out_should_not_be_in_doubt_when_receipts_have_aged()
    {
        _database.Commit(By("ours", 500) with { Under = TableFilter.AllBut([TestDatabase.Dogs]) });
        _database.Commit(WithoutOrder(600, One));
        _database.Now += 4 * 86_400_000.0;
        Settle();
        _database.Commit(WithoutOrder(500, One));
        Assert.Equal("id=sum n=2", _database.Read("sum"));
    }

    [Theory]
    [InlineData("origin")]
    [InlineData("relay")]
    public void A_record_that_was_passed_while_it_waited_for_its_blob_should_count_once(string way)
    {
        _database.Commit(By("origin", 900, One) with { HasBlobs = true });
        if (way == "relay") _database.Commit(new CommitRequest.ForgetPeer(Origin));
        for (var replay = 0; replay < 2; replay++)
        {
            Settle();
            foreach (var version in (double[])[500, 900]) _database.Commit(By(way, version, One) with { HasBlobs = true });
            Assert.Equal("id=sum n=2", _database.Read("sum"));
        }
    }

    [Fact]
    public void What_was_set_aside_should_count_once_when_it_comes_readable()
    {
        _database.Commit(new CommitRequest.Quarantine(By("origin", 500, One).Transaction, Origin, "unreadable", 501, null) { FromOriginal = true });
        for (var replay = 0; replay < 2; replay++)
        {
            Settle();
            _database.Commit(By("relay", 500, One));
            Assert.Equal("id=sum n=1", _database.Read("sum"));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_from_4_7_should_hold_its_changes_below_the_cursor_unless_it_was_filtered(bool isFiltered)
    {
        var copy = new CopyCursor(Origin, Incarnations.OfOriginal, ImmutableDictionary<NodeName, double>.Empty, 0, null, default, 0, 0, true)
        {
            Filter = isFiltered ? TableFilter.AllBut([TestDatabase.Dogs]) : TableFilter.All,
        };
        _database.Commit(new CommitRequest.CopyChunk(isFiltered ? [] : [new CopiedChange(Remove("gone"), new Stamp(600, Origin))], copy));
        _database.Commit(new CommitRequest.CopyComplete(copy, 700));
        Settle();
        _database.Commit(By("relay", 500, Put("gone")));
        _database.Commit(By("relay", 700, One));
        _database.Commit(By("origin", 650, One));
        Assert.Equal(("id=sum n=2", isFiltered ? "id=gone" : null), (_database.Read("sum"), _database.Read("gone")));
    }

    [Fact]
    public void Own_writes_that_an_original_gives_back_should_count_only_if_they_were_lost()
    {
        var written = _database.Write(Update("sum", ("n", Add(1)))).Stamp.Version;
        Settle();
        _database.Commit(TestDatabase.FromOriginal(TestDatabase.Self, Relay, written, null, One));
        Assert.Equal("id=sum n=1", _database.Read("sum"));

        _database.Commit(new CommitRequest.OwnWritesAhead(written - 1, Relay));
        _database.Commit(TestDatabase.FromOriginal(TestDatabase.Self, Relay, written - 1, null, One));
        Assert.Equal("id=sum n=2", _database.Read("sum"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Receipts_should_go_when_an_origin_of_ours_has_caught_up_or_they_are_old(bool catchesUp)
    {
        _database.Commit(By("relay", 500, One));
        Assert.Equal(1, CountReceipts());
        Move(new PositionUpdate.PeerIncarnation(Origin, Guid.NewGuid()));
        if (catchesUp) _database.Commit(By("ours", 500, One));
        else _database.Now += 4 * 86_400_000.0;
        Settle();
        _database.Commit(By("relay", 500, One));
        _database.Commit(By("ours", 500, One) with { Via = Other, Previous = double.NaN });
        Assert.Equal(("id=sum n=1", 0), (_database.Read("sum"), CountReceipts()));
    }

    [Fact]
    public void A_settled_increment_should_count_once_when_its_restored_origin_sends_it_out_of_order()
    {
        Move(new PositionUpdate.PeerIncarnation(Origin, Guid.NewGuid()));
        _database.Commit(By("ours", 500, One));
        _database.Commit(By("ours", 600, One) with { Previous = 500 });
        Settle();

        _database.Commit(WithoutOrder(500, One) with { Via = Origin });

        Assert.Equal("id=sum n=2", _database.Read("sum"));
    }

    [Fact]
    public void Old_receipts_should_go_with_the_log_where_nothing_is_settled()
    {
        const int Additions = Counter.MaxAdds + 2000;
        _database.Engine.Commit([.. Enumerable.Range(500, Additions).Select(version => By("ours", version, One))], _database.Now);
        Trim(afterDays: 0);
        Assert.Equal(Additions, CountReceipts());
        Trim(afterDays: 4);
        Assert.Equal(1, CountReceipts());

        // The first is new, and the second was counted. Nothing tells them apart any more.
        foreach (var version in (double[])[400, 500]) _database.Commit(By("relay", version, One));
        Assert.Equal($"id=sum n={Additions}", _database.Read("sum"));
        Assert.Equal([400, 500], _database.Engine.ReadQuarantine(9).Select(held => held.Transaction.Stamp.Version));
        _database.Commit(By("relay", 500 + Additions, One));
        Assert.Equal($"id=sum n={Additions + 1}", _database.Read("sum"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_settled_change_should_count_once_although_its_receipt_went_with_the_log(bool settlesBefore)
    {
        foreach (var version in (double[])[500, 600]) _database.Commit(By("relay", version, One));
        if (settlesBefore) Settle();
        Trim(afterDays: 4);
        if (!settlesBefore) Settle();
        _database.Commit(By("relay", 500, One));
        Assert.Equal("id=sum n=2", _database.Read("sum"));
    }

    [Fact]
    public void Pieces_of_a_transaction_that_comes_in_order_should_need_no_receipts()
    {
        using var sender = new TestDatabase(self: Relay);
        sender.Commit(By("ours", 500, [One, .. Enumerable.Range(0, 200).Select(id => Put($"row {id}"))]));
        var (outgoing, incoming) = (new OutgoingChanges(Relay, batches: true, parts: true), new IncomingChanges(FrameLimits.Default) { WholeBytes = 4096 });
        List<byte[]> messages = [outgoing.OriginMap([Origin], [Origin])];
        outgoing.Append(sender.Log()[^1], sender.Engine.Catalog, null, messages);
        outgoing.Flush(messages);
        foreach (var frame in messages[..^1]) incoming.Learn(ControlFrameCodec.Decode(frame, FrameLimits.Default));
        List<ReceivedTransaction> pieces = [];
        incoming.Read(messages[^1], pieces);
        while (incoming.HasRest) pieces.Add(incoming.ReadRest());
        Assert.True(pieces[0].IsPiece);
        for (var replay = 0; replay < 2; replay++)
        {
            foreach (var piece in pieces)
                _database.Commit(By("ours", 500, [.. piece.Changes.Select(change => change.Change)]) with { Via = Relay, Previous = piece.Previous, IsPiece = piece.IsPiece });
            Assert.Equal(("id=sum n=1", 0), (_database.Read("sum"), CountReceipts()));
            Settle();
        }
    }

    /// <summary>The position lies before the change, as after v5 has relayed something last.</summary>
    private static CommitRequest.Remote By(string way, double version, params Change[] changes) =>
        way == "ours" ? TestDatabase.Remote(Origin, version, 0, changes) : TestDatabase.FromOriginal(Origin, new NodeName(way), version, 200, changes);

    private static CommitRequest.Remote WithoutOrder(double version, params Change[] changes) =>
        By("ours", version, changes) with { Via = Relay, Previous = double.NaN };

    private void Spread() => _database.Commit(new CommitRequest.Schema([new SchemaEdit.Spread(TestDatabase.Dogs, TwoCopies)]));

    /// <summary>Earlier versions give no receipts for echoes, and store the head alone. They leave the entries that they do not know.</summary>
    private void AsAnEarlierVersionWrote(bool knowsToday)
    {
        using var batch = _database.Store.CreateBatch();
        Receipts.RemoveAll(batch);
        MetaKeys.Put(batch, [(byte)MetaKind.Head], new ByteBuilder(16).Double(_database.Engine.Positions.Head));
        if (!knowsToday) batch.Delete(Family.Meta, [(byte)MetaKind.ReceiptsFrom]);
        _database.Store.Write(batch, sync: false);
        _database.Reopen();
    }

    private void Move(PositionUpdate update) => _database.Commit(new CommitRequest.Positions([update]));

    private void Settle()
    {
        _database.Commit(new CommitRequest.Settle(_database.Engine.Positions.Head));
        _database.Reopen();
    }

    private void Trim(int afterDays)
    {
        _database.Now += afterDays * 86_400_000.0;
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        _database.Reopen();
    }

    private int CountReceipts()
    {
        using var cursor = _database.Store.Cursor(Family.Index);
        var count = 0;
        for (cursor.Seek([0x7F, 0xFF, 0xFF, 0xFF]); cursor.Valid; cursor.Next()) count++;
        return count;
    }
}
