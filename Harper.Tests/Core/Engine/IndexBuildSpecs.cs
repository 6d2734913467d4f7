using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Storage.Memory;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.TestDatabase;

namespace Harper.Tests.Core.Engine;

/// <summary>Indexes that are backfilled in slices. The rows are long, so that a few hundred of them take many slices.</summary>
[Slow]
public sealed class IndexBuildSpecs : IDisposable
{
    private const int Rows = 300;

    private static readonly string Padding = new('x', 100_000);

    private readonly TestDatabase _node = new(settings: EngineSettings.Default with { BuildsIndexesInSlices = true }, withTable: false);
    private readonly Declaring _leader = new(Guid.NewGuid());

    private static CommitRequest.Schema AllIndexes => new(
    [
        new SchemaEdit.AddIndex(Dogs, "a"),
        new SchemaEdit.WantIndex(Dogs, DeclaredIndex.Of(["a", "b"]), IsWanted: true),
        new SchemaEdit.WantIndex(Dogs, DeclaredIndex.Of(["b"], isOfWords: true), IsWanted: true),
    ]);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Slices_among_writes_and_crashes_should_give_the_entries_of_one_scan(int seed)
    {
        var random = new Random(seed);
        using var reference = new TestDatabase(withTable: false);
        Fill(_node);
        Fill(reference);
        _node.Commit(AllIndexes);
        Assert.Equal((3, false, 0), (_node.Table.Builds.Length, _node.Table.Find("a")!.Indexed, _node.Table.Indexes.Length));

        while (_node.Engine.Catalog.HasIndexBuilds)
        {
            List<CommitRequest> group = [.. Enumerable.Range(0, random.Next(12)).Select(_ => new CommitRequest.Local([RandomWrite(random)], null))];
            reference.Engine.Commit(group, reference.Now);
            group.Insert(random.Next(group.Count + 1), new IndexBuilds.Slice());
            _node.Engine.Commit(group, _node.Now);
            if (random.Next(4) > 0) continue;
            var progress = _node.Table.Builds.Select(build => build.RowsDone).ToList();
            ((MemoryStore)_node.Store).LosePower();
            _node.Reopen();
            Assert.Equal(progress, _node.Table.Builds.Select(build => build.RowsDone));
        }

        reference.Commit(AllIndexes);
        Assert.Equal(Entries(reference), Entries(_node));
        Assert.Equal((true, 2), (_node.Table.Find("a")!.Indexed, _node.Table.Indexes.Length));
    }

    [Fact]
    public void Cancelled_builds_should_leave_no_entries()
    {
        Fill(_node);
        _node.Commit(AllIndexes);
        _node.Commit(new IndexBuilds.Slice());
        var drops = _node.Table.Builds.Select(build => new SchemaEdit.WantIndex(Dogs, build.IndexIn(_node.Table)!, IsWanted: false));
        _node.Commit(new CommitRequest.Schema([.. drops]));

        Assert.False(_node.Reopen().Catalog.HasIndexBuilds);
        Assert.False(_node.Table.Find("a")!.Indexed);
        Assert.Empty(Entries(_node));
    }

    [Fact]
    public void Damaged_progress_should_restart_the_builds_and_an_offline_tool_should_finish_them()
    {
        Fill(_node);
        _node.Commit(AllIndexes);
        var (key, format) = (new ByteBuilder(), new ByteBuilder());
        Assert.True(_node.Store.TryGet(Family.Meta, [(byte)MetaKind.Format], format));
        Assert.Equal(MetaKeys.OnlineFormat, format.Written[0]);
        MetaKeys.Write(key, MetaKind.IndexBuilds, _node.Table.Id);
        using var batch = _node.Store.CreateBatch();
        batch.Put(Family.Meta, key.Written, "damaged"u8);
        _node.Store.Write(batch, sync: true);

        _node.Reopen();
        Assert.Equal([0L, 0, 0], _node.Table.Builds.Select(build => build.RowsDone));
        using var tool = new TestDatabase(((MemoryStore)_node.Store).Copy());
        Assert.Empty(tool.Table.Builds);
        Assert.Equal(4 * Rows, Entries(tool).Count);
    }

    [Fact]
    public void A_unique_index_should_admit_no_duplicate_while_it_is_built()
    {
        Declare();
        var duplicate = Declaring.Put("dogs", "new", ("a", Rows - 1));
        Assert.Equal(CommitRejection.RecordExists, Refused([.. Change(Unique).Writes, duplicate]).Reason);
        Assert.IsType<CommitResult.Written>(Decide(Change(Unique).Writes));

        _node.Reopen();
        Assert.True(IndexNotReady.Is(Refused([duplicate])));
        while (_node.Engine.Catalog.HasIndexBuilds) _node.Commit(new IndexBuilds.Slice());
        Assert.Equal(CommitRejection.RecordExists, Refused([duplicate]).Reason);
    }

    [Fact]
    public void The_leader_should_scan_only_if_rows_have_changed_since_the_validation()
    {
        Declare();
        var validatedAt = _leader.Last.Version;
        Decide([Declaring.Put("dogs", "new", ("a", 0))]);
        Assert.NotNull(Refused(Change(Unique).HavingValidated("dogs", validatedAt).Writes).Violation);
        Assert.NotNull(Refused(Change(Unique).HavingValidated("dogs", null).HavingValidated("dogs", _leader.Last.Version).Writes).Violation);

        // A scan would find the duplicate.
        Assert.IsType<CommitResult.Written>(Decide(Change(Unique).HavingValidated("dogs", _leader.Last.Version).Writes));
    }

    [Fact]
    public void The_leader_should_scan_a_foreign_key_of_a_rewritten_table_only_without_a_current_validation()
    {
        var child = Declaring.Table("pets") with { ForeignKeys = [new("owned", ["id"], "owners", ["id"])] };
        Decide(Declaring.Changing(_node.Engine.Catalog, schema => schema.With(child).With(Declaring.Table("owners"))).Writes);
        var (begin, stage, swapped) = Declaring.Staging(child with { ForeignKeys = [] }, Guid.NewGuid());
        Decide([begin, Declaring.Put(stage, "orphan")]);
        var swap = Declaring.Changing(_node.Engine.Catalog, schema => schema.With(swapped with { ForeignKeys = child.ForeignKeys }));
        var (key, validatedAt) = (ForeignKeyLink.From(swap.Over(_node.Engine.Catalog).Schema, "pets").Single(), _leader.Last.Version);
        Decide([Declaring.Put("owners", "other")]);

        Assert.NotNull(Refused(swap.Writes).Violation);
        Assert.NotNull(Refused(swap.HavingValidated(key, validatedAt).Writes).Violation);

        // A scan would find the orphan.
        Assert.IsType<CommitResult.Written>(Decide(swap.HavingValidated(key, _leader.Last.Version).Writes));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(11_999, false)]
    [InlineData(-1, true)]
    public void A_unique_attribute_should_be_validated_in_slices_together_with_the_writes_between_them(int written, bool isUnique)
    {
        _node.CreateTable(Dogs, spec => spec with { SchemaDefined = true, Attributes = [.. spec.Attributes, new(0, "a")] });
        _node.Commit(new CommitRequest.Local([.. Enumerable.Range(0, 12_000).Select(row => Support.Records.Insert($"{row}", ("a", row)))], null));
        using var validation = new UniqueValidation(Dogs, "a");
        while (validation.NextEntry is []) Assert.Equal(new CommitResult.Maintained(1), _node.Commit(new UniqueValidation.Slice(validation)));

        _node.Write(Support.Records.Insert("new", ("a", written)));
        var unique = TableSpec.Of(_node.Table) with { IsAgreed = true, Attributes = [new(0, "a", Indexed: true) { IsUnique = true }] };
        _node.Commit(new CommitRequest.Schema([new SchemaEdit.EnsureTable(unique, Declared: true)]));

        Assert.Equal(isUnique, _node.Table.Find("a")!.IsUnique);
    }

    public void Dispose() => _node.Dispose();

    private static TableDeclaration Unique(TableDeclaration table) =>
        table with { Indexes = table.Indexes.Add(new("by_a", IndexRole.UniqueIndex, [new IndexPart("a")])) };

    private static void Fill(TestDatabase node)
    {
        node.CreateTable(Dogs, spec => spec with { SchemaDefined = true, Attributes = [.. spec.Attributes, new(0, "a"), new(0, "b", "String")] });
        for (var row = 0; row < Rows; row++) node.Write(Support.Records.Insert($"{row:000}", ("a", row % 7), ("b", $"dog w{row % 5}"), ("pad", Padding)));
    }

    private static LocalWrite RandomWrite(Random random)
    {
        var key = $"{random.Next(Rows / 3, Rows + 20):000}";
        return random.Next(4) switch
        {
            0 => Support.Records.Delete(key),
            1 => Support.Records.Upsert(key, ("a", random.Next(7))),
            2 => Support.Records.Upsert(key, ("b", $"dog w{random.Next(5)}")),
            _ => Support.Records.Update(key, ("other", 1)),
        };
    }

    private static List<string> Entries(TestDatabase node)
    {
        List<string> entries = [];
        using var cursor = node.Store.Cursor(Family.Index);
        byte[][] prefixes = [StoreKeys.Attribute(node.Table.Id, node.Table.Find("a")!.Id), StoreKeys.Table(DeclaredIndex.SpaceOf(node.Table.Id))];
        foreach (var prefix in prefixes)
            for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next()) entries.Add(Convert.ToHexString(cursor.Key));
        return entries;
    }

    private void Declare()
    {
        var table = Declaring.Table("dogs", "a");
        Decide(Declaring.Changing(_node.Engine.Catalog, schema => schema.With(table.WithColumn(new("pad", table.Columns[0].Type)))).Writes);
        for (var row = 0; row < Rows; row++) Decide([Declaring.Put("dogs", $"{row:000}", ("a", row), ("pad", Padding))]);
    }

    private PendingSchema Change(Func<TableDeclaration, TableDeclaration> change) =>
        Declaring.Changing(_node.Engine.Catalog, schema => schema.With(change(schema.Table("dogs")!)));

    private CommitResult Decide(IEnumerable<LocalWrite> writes) => _leader.Decide(_node.Engine, _node.Commit, _node.Now, writes);

    private CommitResult.Rejected Refused(IEnumerable<LocalWrite> writes) => Assert.IsType<CommitResult.Rejected>(Decide(writes));
}
