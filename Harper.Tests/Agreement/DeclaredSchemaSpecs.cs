using Harper.Core.Agreement;
using Harper.Core.Backups;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Storage.Memory;
using Harper.Core.Transactions;
using Harper.Core.Wire.Dictionaries;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Declaring;

namespace Harper.Tests.Agreement;

/// <summary>How the writer judges and follows what SQL declares (ADR 35).</summary>
public sealed class DeclaredSchemaSpecs : IDisposable
{
    private static readonly TableName Pets = new("pets");

    private readonly TestDatabase _node = new(withTable: false);
    private readonly Declaring _leader = new(Guid.NewGuid());

    public DeclaredSchemaSpecs() => Assert.Equal(
        "Written", Declare(schema => schema.With(Indexed(Table("pets", "age"), "age")), Put("pets", "a", ("age", 3)), Put("pets", "b", ("age", 1))));

    private DatabaseCatalog Catalog => _node.Engine.Catalog;

    public void Dispose() => _node.Dispose();

    [Fact]
    public void A_declaration_and_its_rows_should_be_one_transaction_that_outlasts_a_restart_in_a_format_of_its_own()
    {
        var declared = Catalog.Find(Pets)!;
        _node.Reopen();

        Assert.Equal(["age=3 id=a", "age=1 id=b"], Read("pets"));
        Assert.Equal(declared.Attributes, Catalog.Find(Pets)!.Attributes);
        Assert.Equal(declared.Declaration!.ToText(), Catalog.Schema.Table("pets")!.ToText());
        Assert.Equal([Pets], Catalog.Tables.Keys);
        Assert.Single(_node.Log());
        var format = new ByteBuilder();
        Assert.True(_node.Store.TryGet(Family.Meta, [(byte)MetaKind.Format], format));
        Assert.Equal(MetaKeys.DeclaredFormat, format.Written[0]);
    }

    [Fact]
    public void A_transaction_that_fails_after_its_declarations_should_leave_nothing()
    {
        var taken = Put("pets", "a") with { Mode = WriteMode.Insert, Condition = WriteCondition.New };
        Assert.Equal("RecordExists", Declare(schema => schema.RenameColumn("pets", "age", "years", text => text).With(Table("cats")), Put("cats", "c"), taken));
        Assert.Equal("NoSuchTable", Declare(schema => schema.DropTable("pets"), Put("pets", "c")));
        _node.Commit(new CommitRequest.Sync());
        _node.Reopen();

        Assert.Equal([Pets], Catalog.Tables.Keys);
        Assert.Equal(["age=1 id=b", "age=3 id=a"], Read("pets", "age"));
    }

    [Fact]
    public void Of_two_transactions_that_change_one_table_the_second_should_fail_and_one_about_another_table_should_not()
    {
        var emptying = Changing(Catalog, schema => schema.With(schema.Table("pets")!.Emptied()));
        var creating = Changing(Catalog, schema => schema.With(Table("cats")));
        var referring = Changing(Catalog, schema => schema.With(Table("toys") with { ForeignKeys = [new("owner", ["id"], "pets", ["id"])] }));
        Assert.Equal("Written", Declare(schema => schema.DropTable("pets")));

        Assert.Equal(["ConditionFailed", "Written", "ConditionFailed"], [Decide(emptying.Writes), Decide(creating.Writes), Decide(referring.Writes)]);
    }

    [Fact]
    public void A_renamed_column_should_keep_its_rows_and_its_index_while_an_earlier_snapshot_keeps_its_name()
    {
        using var earlier = _node.Engine.OpenView(_node.Now);
        var pending = Changing(Catalog, schema => schema.RenameColumn("pets", "age", "years", text => text));
        using (var own = new PendingView(_node.Engine.OpenView(_node.Now), pending))
            Assert.Equal(["id=a years=3", "id=b years=1"], Rows(own, own.Catalog.Find(Pets)!));
        Decide(pending.Writes);
        Decide([Put("pets", "c", ("age", 2))]);

        Assert.Equal(["id=b years=1", "id=c years=2", "id=a years=3"], Read("pets", "years"));
        Assert.Equal(["age=3 id=a", "age=1 id=b"], Rows(earlier, earlier.Catalog.Find(Pets)!));
    }

    [Fact]
    public void A_stage_should_be_unseen_until_it_is_swapped_in_and_keep_its_name_in_the_log()
    {
        var (stage, swap) = Stage();
        Assert.Equal([Pets], Catalog.Tables.Keys);
        Assert.Equal(["age=3 id=a", "age=1 id=b"], Read("pets"));
        Assert.Equal("Written", Decide(swap.Writes.Append(Put("pets", "d"))));
        _node.Reopen();

        Assert.Equal(["id=c", "id=d"], Read("pets"));
        Assert.Equal(2, _node.Engine.Counts.Rows[Pets]);
        Assert.Equal(["pets", stage, "pets"], _node.Log().Select(entry => entry.Changes[^1].Change.Table.Value));
        Assert.Equal([HiddenTables.Schema, HiddenTables.Sequences], Catalog.Hidden.Keys.OrderBy(name => name.Value, StringComparer.Ordinal));
    }

    [Fact]
    public void A_swap_should_fail_if_the_table_was_written_meanwhile()
    {
        var (_, swap) = Stage();
        Decide([Put("pets", "late")]);

        Assert.Equal("ConditionFailed", Decide(swap.Writes));
        Assert.Contains("id=late", Read("pets"));
    }

    [Fact]
    public void A_write_that_was_encoded_for_other_columns_should_be_refused()
    {
        var stale = Put("pets", "e", ("age", 1)) with { Form = Catalog.Schema.Table("pets")!.Life.Form };
        Declare(schema => schema.With(schema.Table("pets")!.Emptied()));
        Assert.Equal("Written", Decide([stale]));

        Decide(Stage().Swap.Writes);
        Assert.Equal("ConditionFailed", Decide([stale]));
    }

    [Fact]
    public void A_replay_of_the_log_should_give_the_tables_of_each_moment()
    {
        using var early = new TestDatabase(((MemoryStore)_node.Store).Copy(), withTable: false);
        Decide(Stage().Swap.Writes);
        var swapped = _node.Now;
        Declare(schema => schema.DropTable("pets").With(Table("cats")));

        LogReplay.Run(early.Engine, _node.Engine, swapped, TestContext.Current.CancellationToken);
        using (var view = early.Engine.OpenView(swapped)) Assert.Equal(["id=c"], Rows(view, view.Catalog.Tables.Values.Single()));
        LogReplay.Run(early.Engine, _node.Engine, _node.Now, TestContext.Current.CancellationToken);
        Assert.Equal([new TableName("cats")], early.Engine.Catalog.Tables.Keys);
    }

    [Fact]
    public void Operations_and_schema_files_should_change_nothing_of_a_declared_table_but_its_export()
    {
        var file = new TableSpec(Pets, "id", [new(0, "id", "ID")]) { Exported = true };
        SchemaEdit[] edits =
        [
            new SchemaEdit.DropTable(Pets), new SchemaEdit.DropAttribute(Pets, "age"), new SchemaEdit.CreateAttribute(Pets, "x"),
            new SchemaEdit.RenameAttribute(Pets, "age", "x"), new SchemaEdit.EnsureTable(file with { ExpirationSeconds = 5 }, Declared: true),
        ];
        Assert.All(edits, edit => Assert.Contains("ALTER TABLE", _node.Commit<CommitResult.Rejected>(new CommitRequest.Schema([edit])).Message));

        _node.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([new SchemaEdit.EnsureTable(file, Declared: true)]));
        Declare(schema => schema.With(schema.Table("pets")!.Emptied()));
        Assert.True(Catalog.Find(Pets) is { Exported: true, Attributes.Length: 2, KeyType: "String" });
    }

    [Fact]
    public void A_table_that_an_operation_made_under_the_same_name_on_another_node_should_keep_its_rows_there()
    {
        using var other = new TestDatabase(self: new NodeName("other"), withTable: false);
        other.CreateTable(Pets);
        other.Write(Put("pets", "own"));
        foreach (var request in _leader.Decision!.CommitsFor(other.Engine.Catalog, 0)!) other.Commit<CommitResult.Applied>(request);
        other.Reopen();

        using var view = other.Engine.OpenView(other.Now);
        Assert.Equal(["age=3 id=a", "age=1 id=b"], Rows(view, view.Catalog.Find(Pets)!));
        Assert.Equal(["id=own"], Rows(view, view.Catalog.Tables.Values.Single(table => table.Name.Value.StartsWith("pets_before_", StringComparison.Ordinal))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cluster_that_is_joined_should_keep_the_rows_of_a_table_whose_name_the_other_has_declared_later(bool isDropped)
    {
        using var other = new TestDatabase(self: new NodeName("other"), withTable: false);
        var leader = new Declaring(Guid.NewGuid());
        leader.Decide(other.Engine, other.Commit, _node.Now += 10, Changing(other.Engine.Catalog, schema => schema.With(Table("pets"))).Writes);
        if (isDropped) leader.Decide(other.Engine, other.Commit, _node.Now += 10, Changing(other.Engine.Catalog, schema => schema.DropTable("pets")).Writes);
        foreach (var request in leader.Decision!.CommitsFor(Catalog, 0)!) _node.Commit(request with { Previous = RemoteResolution.Unordered });
        _node.Reopen();

        var kept = Catalog.Tables.Values.Single(table => table.Name != Pets);
        Assert.Equal(["age=3 id=a", "age=1 id=b"], Read(kept.Name.Value));
        Assert.True(kept is { Declaration: null, Replicate: false });
    }

    [Fact]
    public void The_drop_of_its_database_should_end_the_declarations_on_a_node_that_was_away()
    {
        var drops = Proposal.DroppedBy(Catalog, ProposalPurpose.DropAll).Select(table => new SchemaEdit.EndTable(table.Name, _node.Now + 1, table.Born));
        _node.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([.. drops]));

        Assert.True(Catalog.Tables.Count == 0 && Catalog.Schema.Declared.IsEmpty);
    }

    [Fact]
    public void An_original_should_get_nothing_and_an_older_node_should_not_get_past_a_declaration()
    {
        var (entry, messages) = (_node.Log()[0], new List<byte[]>());
        var toOriginal = new OutgoingChanges(_node.Name, batches: false, parts: false);
        toOriginal.OriginMap([entry.Stamp.Origin], []);
        toOriginal.Append(entry, Catalog, null, messages);

        Assert.Empty(messages);
        Assert.Empty(SchemaAnnouncement.OfDatabase(Catalog, TableFilter.All, withOptions: true, withSchema: false));
        var toOlder = new OutgoingChanges(_node.Name, batches: true, parts: true) { LacksSchemas = true };
        Assert.Throws<InvalidOperationException>(() => toOlder.Append(entry, Catalog, null, messages));
    }

    [Fact]
    public void A_direction_that_keeps_a_table_back_should_keep_its_stage_back()
    {
        var stage = HiddenTables.StageOf("pets", Guid.NewGuid());
        Assert.False(TableFilter.AllBut([Pets]).Allows(stage));
        Assert.True(TableFilter.Only([Pets]).Allows(stage) && TableFilter.Only([Pets]).Allows(HiddenTables.Schema));
    }

    /// <summary>Gathers the one row <c>c</c> for a life of the table without its column.</summary>
    private (string Stage, PendingSchema Swap) Stage()
    {
        var (begin, stage, swapped) = Staging(Catalog.Schema.DropColumn("pets", "age").Table("pets")!, Guid.NewGuid());
        var swap = Changing(Catalog, schema => schema.With(swapped)).HavingRead("pets", _leader.Last.Version);
        Assert.Equal("Written", Decide([begin, Put(stage, "c")]));
        return (stage, swap);
    }

    private string Declare(Func<DatabaseSchema, DatabaseSchema> change, params LocalWrite[] writes) => Decide(Changing(Catalog, change).Writes.Concat(writes));

    private string Decide(IEnumerable<LocalWrite> writes) =>
        _leader.Decide(_node.Engine, _node.Commit, _node.Now += 10, writes) is CommitResult.Rejected refused ? refused.Reason.ToString() : "Written";

    private List<string> Read(string table, string? byIndexOf = null)
    {
        using var view = _node.Engine.OpenView(_node.Now);
        var definition = view.Catalog.Find(new TableName(table))!;
        return Rows(view, definition, byIndexOf is null ? null : definition.Find(byIndexOf));
    }
}
