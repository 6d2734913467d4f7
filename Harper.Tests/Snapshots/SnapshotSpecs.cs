using System.Security.Cryptography;
using System.Text;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Snapshots;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;
using static Harper.Tests.Support.TestDatabase;

namespace Harper.Tests.Snapshots;

/// <summary>What a snapshot contains, and what its receiver keeps (ADR 51).</summary>
[Slow]
public sealed class SnapshotSpecs : IDisposable
{
    private static readonly TableName Other = new("other");

    private readonly SnapshotPair _pair = new();

    /// <summary>The receiver creates the tables in the order of their names, and so gives them other IDs.</summary>
    public SnapshotSpecs()
    {
        Source.CreateTable(Other);
        Source.CreateTable(Dogs);
        Source.Write(Insert("a", ("age", 1)), Insert("b", ("age", 2)), Insert("c", ("age", 3)), Insert("a", ("n", 0)) with { Table = Other });
    }

    private TestDatabase Source => _pair.Source;

    private TestDatabase Receiver => _pair.Receiver;

    public void Dispose() => _pair.Dispose();

    [Fact]
    public void The_receiver_should_keep_its_own_sequence_ranges_and_get_none_of_the_source()
    {
        Reserve(Source, "theirs");
        _pair.BeginCopy();
        _pair.Transfer();
        Reserve(Receiver, "own");

        _pair.Install();
        _pair.Restart();

        var (id, kept) = Assert.Single(((IDatabaseEngine)Receiver.Engine).ReadSequenceRanges());
        Assert.Equal(("own", Receiver.Name, 100L), (id, kept.Owner.Node, kept.Count));

        static void Reserve(TestDatabase database, string sequence)
        {
            var none = new ReservedValues(new RangeOwner(database.Name, database.Engine.Positions.Incarnation), null);
            var values = none.Add(new SequenceRange(1, 100, 1), "request", allocation: default);
            database.Commit(new StoredRanges.Save(sequence, new SequenceCursor(values)));
        }
    }

    [Fact]
    public void The_receiver_should_keep_its_writes_its_log_and_its_own_tables()
    {
        var own = new TableName("own");
        Receiver.CreateTable(own, spec => spec with { Replicate = false });
        _pair.BeginCopy();
        Receiver.Write(Upsert("a", ("age", 9), ("toy", "ball")), Insert("b"), Insert("k") with { Table = own });
        _pair.Transfer();
        using var install = _pair.BeginInstall();
        install.CatchUp(Receiver.Now);
        Receiver.Write(Delete("b"), Insert("d", ("age", 0), ("late", 1)));
        var (log, positions) = (LogOf(Receiver), Receiver.Engine.Positions);

        Assert.Equal(InstallOutcome.Installed, install.TryFinish(Receiver.Now));

        Check();
        _pair.Restart();
        Check();

        void Check()
        {
            Assert.Equal(["age=0 id=d late=1", "age=3 id=c", "age=9 id=a toy=ball"], Rows(Dogs, "age"));
            Assert.Equal(["age=0 id=d late=1"], Rows(Dogs, "late"));
            Assert.Equal(["id=k"], Rows(own));
            Assert.Equal(3, Receiver.Engine.Counts.Rows[Dogs]);
            Assert.Equal(log, LogOf(Receiver));
            Assert.Equal(positions.Incarnation, Receiver.Engine.Positions.Incarnation);
            Assert.Equal(positions.Through, Receiver.Engine.Positions.Through);
            Assert.Equal(Source.Engine.Positions.Through, Receiver.Engine.Positions.Copy!.Vector);
        }
    }

    [Fact]
    public void A_write_of_the_receiver_that_the_source_has_deleted_and_purged_should_not_come_back()
    {
        _pair.BeginCopy();
        Receiver.Write(Insert("mine"));
        Source.Receive(Receiver.Name, Receiver.Engine.Positions.Head, 0, Put("mine"));
        Source.Write(Delete("mine"));
        Source.Commit(new CommitRequest.Settle(Source.Engine.Positions.Head));
        Assert.Null(Source.Row("mine"));
        _pair.Transfer();
        _pair.Install();
        Assert.Null(Receiver.Read("mine"));
        Assert.Single(Receiver.Log());
    }

    [Theory]
    [InlineData("unreplicated", false)]
    [InlineData("filtered", true)]
    [InlineData("dropped", false)]
    [InlineData("dropped", true)]
    [InlineData("emptied", true)]
    public void No_byte_of_a_withheld_table_should_be_sent(string why, bool isCompacted)
    {
        var hidden = new TableName("hidden");
        Source.CreateTable(hidden, spec => spec with { Replicate = why is "unreplicated" or "emptied" ? false : null });
        var (secret, shared) = (Upload(Source, "SECRET"), Upload(Source, "SHARED"));
        Source.Write(Insert("SECRET", ("SECRET", "SECRET"), ("one", secret), ("two", shared)) with { Table = hidden }, Insert("p", ("pic", shared)));
        Source.Commit(CommitRequest.LooseBlob.Restored(new BlobPiece("unfinished", 0, false, null, ContentOf("SECRET"))));
        if (isCompacted) Source.Store.Compact();
        if (why == "filtered") _pair.Filter = TableFilter.AllBut([hidden]);
        if (why == "dropped") Source.Commit(new CommitRequest.Schema([new SchemaEdit.DropTable(hidden)]));
        if (why == "emptied") Source.Write(Delete("SECRET") with { Table = hidden });
        Source.Commit(new CommitRequest.Settle(Source.Engine.Positions.Head));

        _pair.BeginCopy();
        _pair.Transfer();
        _pair.Install();

        Assert.Contains("SHARED", _pair.SentText, StringComparison.Ordinal);
        Assert.DoesNotContain("SECRET", _pair.SentText, StringComparison.Ordinal);
        Assert.Null(Receiver.Engine.Catalog.FindInLog(hidden));
        Assert.Empty(Receiver.Log());
        AssertHasBlob("SHARED");
    }

    [Fact]
    public void The_blobs_of_both_nodes_and_an_unfinished_upload_should_survive()
    {
        Source.Write(Insert("p", ("pic", Upload(Source, "theirs"))));
        _pair.BeginCopy();
        Receiver.Write(Insert("q", ("pic", Upload(Receiver, "mine"))));
        var waiting = Upload(Receiver, "waiting");
        Receiver.Commit(CommitRequest.LooseBlob.Restored(new BlobPiece("file", 0, false, null, ContentOf("half").AsMemory(0, 100))));
        _pair.Transfer();
        _pair.Install();
        Receiver.Commit(CommitRequest.LooseBlob.Restored(new BlobPiece("file", 100, true, null, ContentOf("half").AsMemory(100))));
        Receiver.Write(Insert("r", ("pic", waiting), ("more", ReferenceTo("half"))));
        Assert.All(["theirs", "mine", "waiting", "half"], AssertHasBlob);
    }

    [Fact]
    public void An_index_that_the_source_is_building_and_one_of_the_receiver_alone_should_be_completed()
    {
        const int count = 11_000;
        var wide = new TableName("wide");
        Source.CreateTable(wide, spec => spec with { SchemaDefined = true, Attributes = [.. spec.Attributes, new(0, "x"), new(0, "y")] });
        Source.Write([.. Enumerable.Range(0, count).Select(n => Insert($"k{n}", ("x", n), ("y", -n)) with { Table = wide })]);
        Source.Commit(new CommitRequest.Schema([new SchemaEdit.AddIndex(wide, "x")]));
        Source.Commit(new IndexBuilds.Slice());
        _pair.BeginCopy();
        Receiver.Commit(new CommitRequest.Schema([new SchemaEdit.AddIndex(wide, "y")]));
        Receiver.Write(Upsert("k0", ("x", 0.5), ("y", 0.5)) with { Table = wide });
        _pair.Transfer();
        _pair.Install();

        Assert.Equal(2, Receiver.Engine.Catalog.Find(wide)!.Builds.Length);
        while (Receiver.Engine.Catalog.HasIndexBuilds) Receiver.Commit(new IndexBuilds.Slice());
        Assert.Equal(count, Rows(wide).Count);
        Assert.Equal(Rows(wide), Rows(wide, "x"));
        Assert.Equal(Rows(wide), Rows(wide, "y"));
    }

    [Fact]
    public void Complete_indexes_and_statistics_should_not_be_built_again()
    {
        var composite = new CommitRequest.Schema([new SchemaEdit.WantIndex(Dogs, DeclaredIndex.Of(["age", "id"]), IsWanted: true)]);
        Source.Commit(composite);
        Source.Write([.. Enumerable.Range(0, 11_000).Select(n => Insert($"k{n}", ("age", n)))]);
        _pair.BeginCopy();
        Receiver.Commit(composite);
        Receiver.Write(Insert("mine", ("toy", "ball")));
        _pair.Transfer();
        _pair.Install();
        _pair.Restart();

        Assert.False(Receiver.Engine.Catalog.HasIndexBuilds);
        Assert.Single(Receiver.Table.Indexes);
        Assert.Equal(["id=mine toy=ball"], Rows(Dogs, "toy"));
        Assert.NotNull(Receiver.Engine.State.Tables[Dogs].Surveys.Known(Receiver.Table.Find("age")!, commits: 0));
    }

    [Fact]
    public void A_table_that_the_receiver_has_dropped_meanwhile_should_stay_dropped()
    {
        _pair.BeginCopy();
        Receiver.Write(Insert("z"));
        _pair.Transfer();
        Receiver.Commit(new CommitRequest.Schema([new SchemaEdit.DropTable(Dogs)]));
        _pair.Install();
        Assert.Equal(Other, Assert.Single(Receiver.Engine.Catalog.Tables).Key);
        Assert.Equal(Dogs, Receiver.Log().Single().Changes.Single().Change.Table);
    }

    [Fact]
    public void A_table_that_the_receiver_has_recreated_should_not_get_the_old_rows()
    {
        _pair.BeginCopy();
        _pair.Transfer();
        Receiver.Commit(new CommitRequest.Schema([new SchemaEdit.DropTable(Dogs)]));
        Receiver.CreateTable(Dogs);
        Assert.Throws<SnapshotException>(_pair.Install);
        Assert.Empty(Rows(Dogs));
    }

    [Fact]
    public void The_swap_should_wait_for_a_reader_and_redirect_its_definitions()
    {
        _pair.BeginCopy();
        _pair.Transfer();
        var before = Receiver.Table;
        using var install = _pair.BeginInstall();
        using (Receiver.Engine.OpenView(Receiver.Now)) Assert.Equal(InstallOutcome.Busy, install.TryFinish(Receiver.Now));
        Receiver.Write(Insert("d", ("age", 4)));
        Assert.Equal(InstallOutcome.Installed, install.TryFinish(Receiver.Now));

        using var view = Receiver.Engine.OpenView(Receiver.Now);
        Assert.NotEqual(before.Id, Receiver.Table.Id);
        Assert.Same(Receiver.Table, view.Catalog.FindSame(before));
        Assert.Equal("age=1 id=a", Text(view.ReadRow(before, KeyCodec.FromText("a"))!.Value));
        Assert.Equal(4, Declaring.Rows(view, before, before.Find("age")).Count);
    }

    [Fact]
    public async Task The_files_of_a_table_should_be_freed_even_if_a_table_with_its_ID_was_freed_before_the_swap()
    {
        var (own, dropped) = (new TableName("own"), new Harper.Actors.Databases.DroppedRows(Receiver.Engine, Receiver.Store));
        Source.Write(Insert("large", ("text", new string('x', 2 << 20))) with { Table = Other });
        Receiver.CreateTable(own);
        var id = Receiver.Engine.Catalog.Find(own)!.Id;
        Receiver.Commit(new CommitRequest.Schema([new SchemaEdit.DropTable(own)]));
        await dropped.Look()!;
        _pair.BeginCopy();
        _pair.Transfer();
        _pair.Install();
        Assert.Equal(id, Receiver.Engine.Catalog.Find(Other)!.Id);

        Receiver.Commit(new CommitRequest.Schema([new SchemaEdit.DropTable(Other)]));
        await dropped.Look()!;
        Assert.InRange(Receiver.Store.ApproximateBytes(Family.Rows, StoreKeys.Table(id), StoreKeys.Table(id + 1)), 0, 1 << 20);
    }

    [Fact]
    public void A_snapshot_should_not_replace_the_rows_of_a_later_copy()
    {
        _pair.BeginCopy();
        _pair.Transfer();
        using var install = _pair.BeginInstall();
        Source.Write(Insert("d"));
        _pair.BeginCopy();
        Assert.Equal(InstallOutcome.Superseded, install.TryFinish(Receiver.Now));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_transfer_should_resume_after_restarts_unless_the_log_was_trimmed_or_a_table_dropped(bool trims, bool drops)
    {
        _pair.BeginCopy();
        var first = _pair.Transfer(upTo: 1);
        var reached = _pair.Incoming.Progress!.Offset;
        Source.Write(Delete("a"));
        if (drops) Source.Commit(new CommitRequest.Schema([new SchemaEdit.DropTable(Other)]));
        if (trims) Source.Commit(new CommitRequest.TrimLog(Source.Engine.Positions.Head));
        _pair.Restart();

        var second = _pair.Transfer();
        _pair.Install();
        Assert.Equal(trims || drops ? (false, 0, 2) : (true, reached, 3), (second.Manifest.Id == first.Manifest.Id, second.Offset, Rows(Dogs).Count));
    }

    [Theory]
    [InlineData("committed")]
    [InlineData("moving")]
    public void A_swap_that_a_crash_has_interrupted_should_be_finished_at_the_next_start(string step)
    {
        _pair.BeginCopy();
        _pair.Transfer();
        _pair.Install();
        _pair.Restart(() =>
        {
            var pending = Directory.CreateDirectory(Path.Combine(_pair.ReceiverFolder, "snapshots", step)).FullName;
            var files = Directory.GetFiles(_pair.ReceiverFolder);
            foreach (var file in step == "moving" ? files[(files.Length / 2)..] : files) File.Move(file, Path.Combine(pending, Path.GetFileName(file)));
            if (step == "committed") File.WriteAllText(Path.Combine(_pair.ReceiverFolder, "999999.log"), "of the old store");
        });
        Assert.Equal(3, Rows(Dogs, "age").Count);
    }

    [Fact]
    public void The_receiver_should_have_neither_nodes_journal_so_that_its_bucket_takes_a_new_base()
    {
        Source.Commit(new CommitRequest.KeepJournal(Guid.NewGuid()));
        _pair.BeginCopy();
        Receiver.Write(Insert("mine"));
        Receiver.Commit(new CommitRequest.KeepJournal(Guid.NewGuid()));
        _pair.Transfer();
        Assert.NotNull(Receiver.Engine.State.Journal);
        _pair.Install();
        Assert.Null(Receiver.Engine.State.Journal);
    }

    [Fact]
    public void A_damaged_file_should_leave_the_receiver_as_it_was()
    {
        _pair.BeginCopy();
        Receiver.Write(Insert("mine"));
        var file = _pair.Transfer().Manifest.Files[0];
        Receiver.Store.Folders!["received"].Write(file.Name, 10, "damage"u8);
        Assert.Equal(StoreFault.Corrupt, Assert.Throws<StoreException>(_pair.Install).Fault);
        Assert.Equal(["id=mine"], Rows(Dogs));
    }

    [Fact]
    public void A_file_name_should_not_lead_out_of_the_snapshots_folder()
    {
        var manifest = _pair.Transfer().Manifest with { Files = [new StoreFile("../../CURRENT", 1)] };
        _pair.Incoming.Receive(new SnapshotMessage.Start(manifest, 0), Receiver.Now);
        Assert.Throws<StoreException>(() => _pair.Incoming.Receive(new SnapshotMessage.Chunk(manifest.Id, 0, new byte[1]), Receiver.Now));
    }

    [Theory]
    [InlineData(Family.Rows, true)]
    [InlineData(Family.Index, true)]
    [InlineData(Family.Blobs, true)]
    [InlineData(Family.Meta, true)]
    [InlineData(Family.Index, false)]
    public void An_unknown_key_on_either_node_should_prevent_a_snapshot(Family family, bool onSource)
    {
        var store = (onSource ? Source : Receiver).Store;
        using (var batch = store.CreateBatch())
        {
            if (family == Family.Meta) MetaKeys.Put(batch, [200], new ByteBuilder());
            else batch.Put(family, [200, 1, 2, 3, 4], []);
            store.Write(batch, sync: false);
        }

        Assert.Contains($"{family} C8", Assert.Throws<SnapshotException>(() => _pair.Transfer()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_sharded_table_should_prevent_a_snapshot()
    {
        Source.Commit(new CommitRequest.Schema([new SchemaEdit.Spread(Other, null)]));
        Assert.Contains("sharded", Assert.Throws<SnapshotException>(() => _pair.Transfer()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Every_kind_of_metadata_should_be_classified() =>
        Assert.DoesNotContain(Enum.GetValues<MetaKind>(), kind => SnapshotContents.ScopeOf(kind) == MetaScope.Unknown);

    private static byte[] ContentOf(string word) => Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(word, 2000)));

    private static string DigestOf(string word) => Convert.ToHexStringLower(SHA256.HashData(ContentOf(word)));

    private static byte[] ReferenceTo(string word) => Core.Engine.BlobContentSpecs.Reference(DigestOf(word));

    private static byte[] Upload(TestDatabase database, string word)
    {
        database.Commit(CommitRequest.LooseBlob.Restored(new BlobPiece(DigestOf(word), 0, true, null, ContentOf(word))));
        return ReferenceTo(word);
    }

    private static List<string> LogOf(TestDatabase database) =>
    [
        .. from entry in database.Log()
           from logged in entry.Changes
           select $"{entry.Position:R} {entry.Stamp} {entry.Previous:R} {logged.Change.Table} {logged.Change.Key} {Text(logged.Change.Value)}",
    ];

    private void AssertHasBlob(string word)
    {
        using var view = Receiver.Engine.OpenView(Receiver.Now);
        Assert.Equal(ContentOf(word), view.ReadPieces(DigestOf(word)).SelectMany(piece => piece.Content.ToArray()));
        Assert.Equal(1, Receiver.Engine.State.Blobs.References.Find(DigestOf(word))!.References);
    }

    private List<string> Rows(TableName name, string? index = null)
    {
        using var view = Receiver.Engine.OpenView(Receiver.Now);
        var table = view.Catalog.Find(name)!;
        return [.. Declaring.Rows(view, table, index is null ? null : table.Find(index)!).Order(StringComparer.Ordinal)];
    }
}
