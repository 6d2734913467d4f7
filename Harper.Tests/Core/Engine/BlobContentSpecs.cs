using System.Security.Cryptography;
using System.Text;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Mending;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>
/// Rows with blobs are rows: content is kept once, under its digest, in whatever order it and the record come, and goes when neither a row nor the log speaks of it (rule 24).
/// </summary>
public sealed class BlobContentSpecs : IDisposable
{
    private static readonly NodeName A = new("a");
    private readonly TestDatabase _database = new(new ScarceStore());

    public void Dispose() => _database.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Content_should_be_read_by_what_the_row_says_also_after_a_restart(bool inOneGroup)
    {
        CommitRequest[] all = [Piece("2a", 0, "abc"), Piece("2a", 3, "def", isLast: true), Row(500, "k", "2a")];
        if (inOneGroup) _database.Engine.Commit(all, _database.Now);
        else
            foreach (var each in all) _database.Commit(each);

        Assert.Equal("abcdef", Read("k"));
        var blob = BlobOf("k")!.Value;
        Assert.Equal((Digest("abcdef"), 6, "text/plain"), (blob.File, blob.Size, blob.Type));
        Assert.Equal(HeldKind.WithBlobs, _database.Log().Single().Changes.Single().Held);
        Assert.True(_database.Log().Single().Changes.Single().IsApplied);
        _database.Reopen();
        Assert.Equal("abcdef", Read("k"));
        Assert.Equal(0, _database.Engine.Statistics.QuarantinedTransactions);
    }

    /// <summary>Rule 9.</summary>
    [Fact]
    public void A_superseded_change_should_keep_its_content_for_peers_and_not_count_as_applied()
    {
        _database.Write(Insert("k", ("x", "newer")));
        _database.Commit(Piece("2a", 0, "abc", isLast: true));
        _database.Commit(TestDatabase.Remote(A, 500, 0, Put("k", ("pic", Reference("2a")))) with { HasBlobs = true });
        _database.Reopen();

        var logged = Assert.Single(_database.Log()[^1].Changes);
        Assert.Equal((true, HeldKind.WithBlobs, false), (logged.IsPassedOn, logged.Held, logged.IsApplied));
        Assert.Equal(Digest("abc"), Assert.Single(BlobValue.Files(logged.Change.Value)!));
        Assert.Equal((1, "id=k x=newer"), (Contents(), _database.Read("k")));
    }

    [Fact]
    public void A_database_with_content_should_have_a_format_that_earlier_releases_refuse()
    {
        _database.Engine.Commit([Piece("2a", 0, "abc", isLast: true), Row(500, "k", "2a")], _database.Now);
        var format = new ByteBuilder(16);
        Assert.True(_database.Store.TryGet(Family.Meta, [(byte)MetaKind.Format], format));
        Assert.Equal(MetaKeys.BlobFileFormat, format.Written[0]);
    }

    [Fact]
    public void Content_that_only_the_log_keeps_should_count_in_its_size()
    {
        CommitRequest Content(char letter) => Piece($"{letter}", 0, new string(letter, 10_000), isLast: true);
        long After(params CommitRequest[] requests)
        {
            foreach (var request in requests) _database.Commit(request);
            return _database.Engine.Statistics.LogBytes / 10_000;
        }

        Assert.Equal(0, After(Content('a'), Row(500, "k", "a")));
        Assert.Equal(2, After(Content('b'), Row(501, "k", "b"), Content('c'), Row(502, "k", "c")));
        Assert.Equal(1, After(Content('a'), Row(503, "l", "a")));
        _database.Reopen();
        Assert.Equal(1, After());
        Assert.Equal(0, After(new CommitRequest.TrimLog(_database.Engine.Positions.Head)));
    }

    [Fact]
    public void Content_should_come_along_when_a_log_is_replayed()
    {
        using var later = new TestDatabase();
        foreach (var request in new[] { Piece("1", 0, "ab"), Piece("1", 2, "cd", isLast: true), Row(500, "k", "1") }) later.Commit(request);
        later.Now += 10;
        later.Write(Delete("k"));

        Harper.Core.Backups.LogReplay.Run(_database.Engine, later.Engine, later.Now - 1, TestContext.Current.CancellationToken);
        Assert.Equal("abcd", Read("k"));
    }

    [Fact]
    public void The_same_content_should_be_the_same_value_whoever_it_came_from_and_be_kept_once()
    {
        foreach (var request in new[] { Piece("1", 0, "same", isLast: true), Row(500, "k", "1"), Piece("ff", 0, "same", isLast: true), Row(501, "l", "ff") }) _database.Commit(request);
        Assert.Equal(BlobOf("k"), BlobOf("l"));
        Assert.Equal(1, Contents());
    }

    [Fact]
    public void Content_that_is_sent_again_should_take_the_place_of_what_an_earlier_attempt_left()
    {
        foreach (var request in new[] { Piece("2a", 0, "old!"), Piece("2a", 4, "old"), Piece("2a", 0, "ab"), Piece("2a", 2, "cd", isLast: true), Row(500, "k", "2a") }) _database.Commit(request);
        Assert.Equal("abcd", Read("k"));
        Assert.Equal(1, Contents());
    }

    [Fact]
    public void A_file_should_serve_later_rows_of_its_connection_and_leave_nothing_when_it_comes_again()
    {
        var again = new CommitRequest.LooseBlob(A, new BlobPiece("1", 0, true, null, "abc"u8.ToArray()) { IsRepeated = true });
        CommitRequest[] all = [Piece("1", 0, "abc", isLast: true), Row(500, "k", "1"), Row(501, "l", "1"), again];
        foreach (var request in all) _database.Commit(request);
        Assert.Equal(("abc", 1), (Read("l"), Contents()));

        _database.Commit(new CommitRequest.DropLooseBlobs(A));
        _database.Commit(Row(502, "m", "1"));
        Assert.Null(Read("m"));
    }

    [Fact]
    public void A_row_whose_content_never_came_should_be_there_without_it()
    {
        foreach (var request in new[] { Piece("2a", 0, "abc"), Row(500, "k", "2a") }) _database.Commit(request);
        Assert.Null(Read("k"));
        Assert.Equal("2a", BlobOf("k")!.Value.File);
        _database.Commit(new CommitRequest.DropLooseBlobs(A));
        Assert.Equal(0, Contents());
    }

    [Fact]
    public void Content_should_outlive_its_row_for_as_long_as_the_log_speaks_of_it()
    {
        foreach (var request in new[] { Piece("1", 0, "first", isLast: true), Row(500, "k", "1"), Piece("2", 0, "second", isLast: true), Row(600, "k", "2") }) _database.Commit(request);
        Assert.Equal("second", Read("k"));
        Assert.Equal(2, Contents());
        _database.Commit(new CommitRequest.TrimLog(_database.Log()[0].Position));
        Assert.Equal(2, Contents());
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        Assert.Equal(1, Contents());
        Assert.Equal("second", Read("k"));

        _database.Commit(new CommitRequest.Schema([new Harper.Core.Schema.SchemaEdit.DropTable(TestDatabase.Dogs)]));
        _database.Commit(new CommitRequest.Positions([]));
        _database.Commit(new CommitRequest.TrimLog(double.MaxValue));
        Assert.Equal(0, Contents());
    }

    [Theory]
    [InlineData("trim piece row")]
    [InlineData("piece row trim")]
    [InlineData("awaited, trim, row")]
    public void Content_that_comes_again_while_the_log_lets_go_of_it_should_stay(string groups)
    {
        foreach (var request in new[] { Piece("1", 0, "again", isLast: true), Row(500, "k", "1") }) _database.Commit(request);
        _database.Write(Delete("k"));
        var (trim, piece) = (new CommitRequest.TrimLog(_database.Engine.Positions.Head), (CommitRequest.LooseBlob)Piece("2", 0, "again", isLast: true));
        _database.Write(Upsert("other"));
        foreach (var group in groups.Split(", ")) _database.Engine.Commit([.. group.Split(' ').Select(Request)], _database.Now);
        Assert.Equal("again", Read("l"));

        CommitRequest Request(string name) => name switch
        {
            "trim" => trim,
            "row" => Row(600, "l", "2"),
            _ => piece with { IsAwaited = name == "awaited" },
        };
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(3_600_000, 0)]
    public void Content_should_wait_some_minutes_for_its_row_although_the_whole_log_goes(double passedMs, int left)
    {
        _database.Write(Upsert("other"));
        _database.Commit((CommitRequest.LooseBlob)Piece("1", 0, "awaited", isLast: true) with { IsAwaited = true });
        _database.Now += passedMs;
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        Assert.Equal(left, Contents());
    }

    [Theory]
    [InlineData("k", "l")]
    [InlineData("l", "k")]
    public void A_row_that_came_ahead_of_its_content_should_count_like_any_other(string deleted, string kept)
    {
        _database.Commit(Row(500, "k", Digest("late")));
        _database.Reopen();
        foreach (var request in new[] { Piece("1", 0, "late", isLast: true), Row(600, "l", "1") }) _database.Commit(request);
        _database.Write(Delete(deleted));
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        Assert.Equal("late", Read(kept));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Rows_that_an_earlier_version_has_not_counted_should_keep_their_content(bool comesByCopy)
    {
        foreach (var (version, key) in ((double, string)[])[(500, "k"), (501, "l")]) _database.Commit(Row(version, key, Digest("late")));
        ChangeStore(batch => batch.Delete(Family.Blobs, BlobKeys.TableKey(_database.Table.Id, Digest("late"))));
        _database.Commit(Piece("1", 0, "late", isLast: true));
        _database.Commit(comesByCopy ? new CommitRequest.BlobRows([new(Put("k", ("pic", Reference("1"))), new Stamp(500, A))], A) : Row(600, "m", "1"));
        ChangeStore(batch => MetaKeys.Put(batch, [(byte)MetaKind.Head], new ByteBuilder(16).Double(_database.Engine.Positions.Head)));
        if (!comesByCopy) _database.Reopen();

        _database.Write(Delete("k"), Delete("m"));
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        Assert.Equal("late", Read("l"));
        _database.Write(Delete("l"));
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        Assert.Equal(0, Contents());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_doubted_content_should_be_taken_again_only_if_it_is_damaged(bool isDamaged)
    {
        foreach (var request in new[] { Piece("1", 0, "abc", isLast: true), Row(500, "k", "1") }) _database.Commit(request);
        if (isDamaged) ChangeStore(batch => batch.DeleteRange(Family.Blobs, [1], [2]));
        _database.Commit(new CommitRequest.DoubtBlobs([Digest("abc")]));
        if (isDamaged) _database.Commit((CommitRequest.LooseBlob)Piece("2", 0, "abc", isLast: true) with { IsAwaited = true });
        _database.Now += 3_600_000;
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        Assert.Equal("abc", Read("k"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Content_on_its_way_should_outlast_a_commit_that_runs_out_of_memory(int piecesBefore)
    {
        CommitRequest[] all = [Piece("1", 0, "abc"), Piece("1", 3, "def", isLast: true), Row(500, "k", "1")];
        foreach (var request in all[..piecesBefore]) _database.Commit(request);
        ((ScarceStore)_database.Store).Room = 30;
        var tooMany = new CommitRequest.Local([.. Enumerable.Range(0, 100).Select(key => Insert($"k{key}"))], null);
        Assert.IsType<CommitResult.Rejected>(_database.Engine.Commit([.. all[piecesBefore..], tooMany], _database.Now).Results[^1]);
        Assert.Equal(("abcdef", 1), (Read("k"), Contents()));
    }

    /// <param name="kind">The first byte of the key that is lost (<see cref="BlobKeys"/>).</param>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public void A_mended_database_should_take_a_damaged_content_again_and_keep_it(byte kind)
    {
        foreach (var request in new[] { Piece("1", 0, "abc", isLast: true), Row(500, "k", "1") }) _database.Commit(request);
        ChangeStore(batch => batch.DeleteRange(Family.Blobs, [kind], [(byte)(kind + 1)]));
        DatabaseMending.Mend(_database.Store, DatabaseName.Data, _database.Name, Guid.NewGuid, [], [], []);
        _database.Reopen();
        foreach (var request in new[] { Piece("2", 0, "abc", isLast: true), Row(600, "l", "2") }) _database.Commit(request);
        _database.Write(Delete("l"));
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        Assert.Equal("abc", Read("k"));
    }

    [Fact]
    public void Content_should_come_along_with_the_tables_that_stay_on_a_node()
    {
        using var former = new TestDatabase();
        foreach (var request in new[] { Piece("1", 0, "ab"), Piece("1", 2, "cd", isLast: true), Row(500, "k", "1") }) former.Commit(request);
        KeptTables.Take(former.Engine, _database.Engine, replicates: false, _database.Name, _database.Now);
        Assert.Equal("abcd", Read("k"));
    }

    [Fact]
    public void A_draft_should_not_name_a_content_although_its_leader_has_none()
    {
        _database.CreateTable(new TableName("cats"), spec => spec with { IsAgreed = true });
        var write = new CommitRequest.Local([Upsert("k", ("pic", Reference(Digest("far")))) with { Table = new TableName("cats") }], null);
        var drafted = _database.Commit<CommitResult.Drafted>(new CommitRequest.Draft([write], new Stamp(0, AgreedOrigin.Of(Guid.NewGuid())), _database.Now));
        Assert.Contains("cannot keep a blob", Assert.IsType<CommitResult.Rejected>(drafted.Results.Single()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_store_should_not_be_cleaned_while_a_content_waits_for_its_row()
    {
        _database.Commit(new CommitRequest.Schema([new Harper.Core.Schema.SchemaEdit.Spread(TestDatabase.Dogs, ResidencyRule.Parse("""{"copies":2}"""))]));
        _database.Commit((CommitRequest.LooseBlob)Piece("1", 0, "awaited", isLast: true) with { IsAwaited = true });
        var traces = new CommitRequest.Scrub(TestDatabase.Dogs, _database.Table.Residency!, ScrubStep.Traces, 0, 0);
        _database.Commit<CommitResult.Rejected>(traces);
        _database.Now += 3_600_000;
        _database.Commit((CommitRequest.LooseBlob)Piece("2", 0, "of another table", isLast: true) with { IsAwaited = true });
        _database.Commit<CommitResult.Scrubbed>(traces);
        Assert.Equal(1, Contents());
    }

    [Fact]
    public void Content_of_a_row_that_waits_for_its_time_should_outlast_the_log()
    {
        foreach (var request in new[] { Piece("1", 0, "early", isLast: true), Row(_database.Now + 100_000, "k", "1") }) _database.Commit(request);
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        _database.Now += 100_000;
        _database.Commit(new CommitRequest.ReleaseQuarantine());
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        Assert.Equal("early", Read("k"));

        _database.Write(Delete("k"));
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        Assert.Equal(0, Contents());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Content_in_the_quarantine_should_stay_while_an_entry_names_it(bool reopens)
    {
        foreach (var version in (double[])[500, 600])
        {
            _database.Commit(Piece("1", 0, "held", isLast: true));
            var transaction = new Transaction(new Stamp(version, A), null, [Put("k", ("pic", Reference("1")))]);
            _database.Commit(new CommitRequest.Quarantine(transaction, A, "unreadable", null, null) { FromOriginal = true, BlobFiles = ["1"] });
        }

        var cutOff = new Transaction(new Stamp(700, A), null, [Put("k", ("pic", Reference("1")[..9]))]);
        _database.Commit<CommitResult.Applied>(new CommitRequest.Quarantine(cutOff, A, "unreadable", null, null) { FromOriginal = true });
        foreach (var (version, left) in ((double, int)[])[(500, 1), (600, 0)])
        {
            _database.Engine.Commit([new CommitRequest.ClearQuarantine(version), new CommitRequest.ClearQuarantine(version)], _database.Now);
            if (reopens) _database.Reopen();
            for (var trim = 0; trim < 2; trim++) _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
            Assert.Equal(left, Contents());
        }
    }

    [Fact]
    public void What_came_in_and_was_never_spoken_of_should_be_gone_after_a_restart()
    {
        _database.Commit(Piece("2a", 0, "abc", isLast: true));
        Assert.Equal(1, Contents());
        _database.Reopen();
        Assert.Equal(0, Contents());
    }

    [Fact]
    public void A_patch_should_leave_the_blob_that_it_does_not_speak_of()
    {
        foreach (var request in new[] { Piece("1", 0, "kept", isLast: true), Row(500, "k", "1") }) _database.Commit(request);
        _database.Receive(A, 600, 500, Patch("k", ("name", "x")));
        _database.Write(Update("k", ("other", 1)));
        _database.Commit(new CommitRequest.TrimLog(_database.Engine.Positions.Head));
        Assert.Equal("kept", Read("k"));
    }

    [Theory]
    [InlineData("text/plain", "\"héllo\"")]
    [InlineData("image/png", "{\"description\":\"Blobs that are not of type text/* can not be directly serialized as JSON, use as the body of a response or convert to another type\"}")]
    public void Readers_of_JSON_should_get_text_as_text_wherever_it_lies(string type, string expected)
    {
        _database.Commit(new CommitRequest.LooseBlob(A, new BlobPiece("1", 0, false, null, "h"u8.ToArray())));
        _database.Commit(new CommitRequest.LooseBlob(A, new BlobPiece("1", 1, true, null, "éllo"u8.ToArray())));
        byte[] small = [0x92, 0xDE, 0, 1, 0xA4, .. "type"u8, (byte)(0xA0 + type.Length), .. Encoding.ASCII.GetBytes(type), 0xC4, 6, .. "héllo"u8];
        _database.Commit(TestDatabase.FromOriginal(A, A, 500, 500, Put("k", ("in", (byte[])[0xC7, (byte)small.Length, 0x0B, .. small]), ("beside", Reference("1", type)))) with { HasBlobs = true });
        using var view = _database.Engine.OpenView(_database.Now);
        Assert.True(view.TryRead(_database.Table, Harper.Core.Keys.KeyCodec.FromText("k"), out var record));
        var json = new System.Buffers.ArrayBufferWriter<byte>();
        using (var writer = new System.Text.Json.Utf8JsonWriter(json, new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            Harper.Core.Json.JsonRecordWriter.Write(view.WithTexts(record).Record, writer);
        Assert.Equal($"{{\"id\":\"k\",\"in\":{expected},\"beside\":{expected}}}", Encoding.UTF8.GetString(json.WrittenSpan));
    }

    /// <summary>As versions did that kept no contents: the transaction in the quarantine, the content beside it.</summary>
    [Fact]
    public void What_was_set_aside_for_its_blobs_alone_should_become_a_row_when_the_database_is_opened()
    {
        var stamp = new Stamp(500, A);
        var change = Put("k", ("pic", Reference("2a")));
        _database.Commit(new CommitRequest.Quarantine(new Transaction(stamp, null, [change]), A, BlobContents.NotKept, null, null) { FromOriginal = true, Kinds = [HeldKind.Blobs] });
        _database.Commit(new CommitRequest.HeldBlob(new BlobPiece("2a", 0, true, null, "abc"u8.ToArray()) { Of = stamp }));
        Assert.Equal(1, _database.Engine.Statistics.QuarantinedTransactions);
        _database.Reopen();
        _database.Commit(new CommitRequest.Positions([]));
        Assert.Equal("abc", Read("k"));
        Assert.Equal((0, 0), (_database.Engine.Statistics.QuarantinedTransactions, _database.Engine.Statistics.QuarantinedBytes));
    }

    private static CommitRequest Piece(string file, long offset, string content, bool isLast = false) =>
        new CommitRequest.LooseBlob(A, new BlobPiece(file, offset, isLast, null, Encoding.ASCII.GetBytes(content)));

    private static CommitRequest Row(double version, string key, string file) =>
        TestDatabase.FromOriginal(A, A, version, version, Put(key, ("pic", Reference(file)))) with { HasBlobs = true };

    private void ChangeStore(Action<IStoreBatch> change)
    {
        using var batch = _database.Store.CreateBatch();
        change(batch);
        _database.Store.Write(batch, sync: true);
    }

    /// <summary>What stands in a record for content beside it: <c>[{type, size}, 0, file]</c>.</summary>
    internal static byte[] Reference(string file, string type = "text/plain")
    {
        byte[] content = [0x93, 0xDE, 0, 2, 0xA4, .. "type"u8, (byte)(0xA0 + type.Length), .. Encoding.ASCII.GetBytes(type), 0xA4, .. "size"u8, 9, 0, 0xD9, (byte)file.Length, .. Encoding.ASCII.GetBytes(file)];
        return [0xC7, (byte)content.Length, 0x0B, .. content];
    }

    private static string Digest(string content) => Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(content)));

    private BlobValue? BlobOf(string key)
    {
        using var view = _database.Engine.OpenView(_database.Now);
        return view.TryRead(_database.Table, Harper.Core.Keys.KeyCodec.FromText(key), out var record) && RecordReader.TryFind(record.Record, "pic", out var value) && BlobValue.TryRead(value, out var blob)
            ? blob : null;
    }

    private string? Read(string key)
    {
        using var view = _database.Engine.OpenView(_database.Now);
        if (BlobOf(key)?.File is not { } file || view.ReadBlob(file, 0) is not { } part) return null;
        var text = new StringBuilder();
        for (var offset = 0L; offset < part.Length; offset += part.Content.Length)
        {
            part = view.ReadBlob(file, offset)!.Value;
            text.Append(Encoding.ASCII.GetString(part.Content.Span));
        }

        return text.ToString();
    }

    /// <summary>How many contents the store holds.</summary>
    private int Contents()
    {
        var ids = new HashSet<string>();
        using var cursor = _database.Store.Cursor(Family.Blobs);
        for (cursor.Seek([1]); cursor.Valid && cursor.Key[0] == 1; cursor.Next()) ids.Add(Convert.ToHexString(cursor.Key[1..17]));
        return ids.Count;
    }
}
