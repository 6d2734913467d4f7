using Harper.Actors.Agreement;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Backups;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Reading;
using Harper.Core.Records;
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
    public void The_first_function_should_raise_the_format_and_survive_reopening()
    {
        var routine = new RoutineDeclaration("f", "1") { Body = "SELECT $1", Parameters = [new("n", new("int4"))] };
        Declare(schema => schema.With(routine));
        _node.Reopen();

        Assert.Equal(routine.ToText(), Assert.Single(Catalog.Schema.Overloads("f")).ToText());
        var format = new ByteBuilder();
        Assert.True(_node.Store.TryGet(Family.Meta, [(byte)MetaKind.Format], format));
        Assert.Equal(MetaKeys.ExtendedSchemaFormat, format.Written[0]);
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
    [RaisesAlarm("the records that this node had under that name")]
    public void A_table_that_an_operation_made_under_the_same_name_on_another_node_should_keep_its_rows_there()
    {
        using var other = new TestDatabase(self: new NodeName("other"), withTable: false);
        other.CreateTable(Pets);
        other.Write(Put("pets", "own"));
        _node.Now = 1_800_000_000_000;
        Declare(schema => schema.With(schema.Table("pets")!.Emptied()), Put("pets", "a", ("age", 3)), Put("pets", "b", ("age", 1)));
        foreach (var request in _leader.Decision!.CommitsFor(other.Engine.Catalog, 0)!)
            other.Commit<CommitResult.Applied>(request with { Previous = RemoteResolution.Unordered });
        other.Reopen();

        using var view = other.Engine.OpenView(other.Now);
        Assert.Equal(["age=3 id=a", "age=1 id=b"], Rows(view, view.Catalog.Find(Pets)!));
        Assert.Equal(["id=own"], Rows(view, view.Catalog.Tables.Values.Single(table => table.Name.Value.StartsWith("pets_before_", StringComparison.Ordinal))));
        Assert.Contains("pets_before_", Assert.Single(DisplacedTables.Alarms(view.Catalog)));
    }

    [Fact]
    [RaisesAlarm("has written to a table of its own")]
    public void A_write_to_another_table_of_the_same_name_should_be_left_out_and_noted()
    {
        var (write, stamp) = (Put("pets", "own", ("age", "old")), new Stamp(_node.Now += 10, new NodeName("other")));
        var change = new Change(Pets, write.Key, ChangeKind.Put, write.Value);
        _node.Commit<CommitResult.Applied>(new CommitRequest.Remote(new Transaction(stamp, null, [change]), 0, stamp.Origin, FromOriginal: false, null));
        _node.Commit(new CommitRequest.MergeRows([new CopiedChange(change, stamp with { Version = stamp.Version + 1 })], stamp.Origin));

        Assert.Equal(["age=3 id=a", "age=1 id=b"], Read("pets"));
        Assert.Contains("not taken", Assert.Single(_node.Engine.Counts.Undecided).Value.Describe(Catalog.Database, Pets, stamp.Origin));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_announced_successor_should_cost_a_table_its_rows_only_if_that_very_table_was_dropped(bool isOwnDrop)
    {
        using var other = new TestDatabase(isOwnDrop ? ((MemoryStore)_node.Store).Copy() : new MemoryStore(), self: _node.Name, withTable: false);
        var leader = isOwnDrop ? _leader : new Declaring(Guid.NewGuid());
        if (!isOwnDrop) leader.Decide(other.Engine, other.Commit, _node.Now += 10, Changing(other.Engine.Catalog, schema => schema.With(Table("pets"))).Writes);
        leader.Decide(other.Engine, other.Commit, other.Now = _node.Now += 10, Changing(other.Engine.Catalog, schema => schema.DropTable("pets")).Writes);
        other.Now = _node.Now += 10;
        other.CreateTable(Pets);
        var announced = SchemaAnnouncement.Of(other.Engine.Catalog, TableFilter.All, withOptions: true);
        _node.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema(SchemaAnnouncement.Edits(Catalog, Catalog.Database, announced)));
        foreach (var request in leader.Decision!.CommitsFor(Catalog, 0)!) _node.Commit(request with { Previous = RemoteResolution.Unordered });
        _node.Reopen();

        Assert.Empty(Read("pets"));
        Assert.Equal(isOwnDrop ? 0 : 2, Catalog.Tables.Keys.Sum(table => Read(table.Value).Count));
    }

    [Fact]
    public void A_node_whose_clock_is_behind_should_take_declarations_and_rows_of_a_copy()
    {
        using var other = new TestDatabase(self: new NodeName("other"), withTable: false);
        _node.Now += 600_000;
        Declare(schema => schema.With(Indexed(schema.Table("pets")!, "age", "id")));
        foreach (var table in new[] { HiddenTables.Schema, Pets })
        {
            using var source = _node.Engine.OpenView(_node.Now);
            using var rows = source.ScanRows(source.Catalog.FindStored(table)!);
            while (rows.MoveNext()) other.Commit(new CommitRequest.MergeRows(RowChanges.Of(table, CopyWalk.Owned(rows.Key), rows.Row), _node.Name));
        }

        Assert.NotNull(Assert.Single(other.Engine.Catalog.Tables.Values).Declaration);
        Assert.Equal(2, other.Engine.Counts.Rows[Pets]);
    }

    [Fact]
    public void The_rows_of_a_stage_should_reach_the_table_whose_declaration_was_copied_before_them()
    {
        using var other = new TestDatabase(self: new NodeName("other"), withTable: false);
        Decide(Stage().Swap.Writes);
        other.Now = _node.Now;

        // The copy has no tombstone of the stage, as after a purge.
        using var source = _node.Engine.OpenView(_node.Now);
        using var rows = source.ScanRows(source.Catalog.FindStored(HiddenTables.Schema)!);
        while (rows.MoveNext())
        {
            var changes = RowChanges.Of(HiddenTables.Schema, CopyWalk.Owned(rows.Key), rows.Row);
            if (rows.Row.Alive) other.Commit(new CommitRequest.MergeRows(changes, _node.Name));
        }

        var previous = 0d;
        foreach (var entry in _node.Log())
        {
            other.Receive(entry.Stamp.Origin, entry.Stamp.Version, previous, [.. entry.Changes.Select(logged => logged.Change)]);
            previous = entry.Stamp.Version;
        }

        Assert.Equal(1, other.Engine.Counts.Rows[Pets]);
    }

    [Fact]
    public void A_node_that_rejoins_should_keep_the_declarations_of_the_tables_that_stay_on_it()
    {
        Decide(Stage().Swap.Writes);
        using var anew = new TestDatabase(withTable: false);

        Assert.Equal("pets", Assert.Single(KeptTables.Take(_node.Engine, anew.Engine, replicates: false, _node.Name, _node.Now)));
        Assert.Equal(Catalog.Schema.Table("pets")!.ToText(), anew.Engine.Catalog.Find(Pets)!.Declaration!.ToText());
        Assert.Equal(1, anew.Engine.Counts.Rows[Pets]);
    }

    [Fact]
    public void A_declaration_should_come_in_only_with_its_table()
    {
        var declaration = _node.Log()[0].Changes[0].Change;
        Assert.Equal([true, false, false], new[] { TableFilter.Only([Pets]), TableFilter.Only([new("cats")]), TableFilter.AllBut([Pets]) }.Select(filter =>
            Intake.Passes(new ReceivingContext(_node.Name, Guid.Empty, new NodeName("hub"), Catalog.Database, filter, null, null!), Catalog, declaration)));
    }

    [Fact]
    public void A_write_that_was_completed_under_former_defaults_should_be_refused()
    {
        var (before, write) = (Catalog.Schema.Table("pets")!, Put("pets", "e", ("age", 1)));
        Assert.Equal("Written", Declare(schema => schema.With(before.WithChanged(before.Find("age")! with { Default = "7" }))));

        Assert.Equal("ConditionFailed", Decide([write with { Form = before.FormWithDefaults() }]));
        Assert.Equal("Written", Decide([write with { Form = Catalog.Schema.Table("pets")!.FormWithDefaults() }]));
    }

    [Theory]
    [InlineData("{}", "ConditionFailed")]
    [InlineData("""{"id": "given"}""", "Written")]
    public void A_key_that_was_generated_under_a_former_default_should_be_refused(string record, string outcome)
    {
        var (pets, writes) = (Catalog.Schema.Table("pets")!, new WriteList(10, 1000));
        TableEncoder.Of(Catalog.Find(Pets)!).Read(System.Text.Encoding.UTF8.GetBytes(record), key: null, WriteMode.Insert, new OneKey(), writes);
        Assert.Equal("Written", Declare(schema => schema.With(pets.WithChanged(pets.Find("id")! with { Default = "'new'" }))));

        Assert.Equal(outcome, Decide([writes[0]]));
    }

    [Fact]
    public void A_key_from_a_sequence_should_not_be_told_before_the_commit()
    {
        var pets = Catalog.Schema.Table("pets")!;
        var encoder = TableEncoder.Of(DeclaredTables.Pending(pets.WithChanged(pets.Find("id")! with { Sequence = "numbers" }), null));
        var (keys, writes) = (new OneKey(), new WriteList(10, 1000) { TellsKey = true });

        var refusal = Assert.Throws<OperationError>(() => encoder.Read("{}"u8.ToArray(), key: null, WriteMode.Insert, keys, writes));
        Assert.Contains("the sequence 'numbers'", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_column_by_which_rows_are_filtered_should_keep_its_name()
    {
        var filter = RowFilter.Parse("""{"edge": "edge", "gets": {"pets": {"age": 1}}, "gives": {}}""");
        _node.Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(filter.Edge, filter)]));

        Assert.Equal("InvalidSchema", Declare(schema => schema.RenameColumn("pets", "age", "years", text => text)));
    }

    [Fact]
    public void The_leader_should_wait_for_the_successor_of_a_dropped_table_unless_the_write_was_made_for_that_table()
    {
        var stale = Put("pets", "e") with { Form = Catalog.Schema.Table("pets")!.Life.Form };
        Declare(schema => schema.DropTable("pets"));

        Assert.Null(Proposal.Of(Catalog, new CommitRequest.Local([stale], null)).Lack(Catalog));
        Assert.NotNull(Proposal.Of(Catalog, new CommitRequest.Local([Put("pets", "e")], null)).Lack(Catalog));
    }

    [Fact]
    public void A_late_change_to_a_dropped_table_should_stay_readable_in_the_log()
    {
        Declare(schema => schema.DropTable("pets"));
        var (write, stamp) = (Put("pets", "late", ("colour", "red")), new Stamp(_node.Now += 10, new NodeName("other")));
        var transaction = new Transaction(stamp, null, [new Change(Pets, write.Key, ChangeKind.Put, write.Value)]);
        _node.Commit<CommitResult.Applied>(new CommitRequest.Remote(transaction, 0, stamp.Origin, FromOriginal: false, null));
        _node.Reopen();

        Assert.Equal("colour=red id=late", Records.Text(_node.Log()[^1].Changes[0].Change.Value));
    }

    [Fact]
    public void A_change_of_schema_should_be_refused_beside_an_older_member()
    {
        var dropping = Proposal.Of(Catalog, new CommitRequest.Local([.. Changing(Catalog, schema => schema.DropTable("pets")).Writes], null));
        Assert.Contains("upgrade", Assert.Throws<OperationError>(() => dropping.RefuseBeside(() => [new NodeName("older")])).Message);
    }

    [Theory]
    [InlineData("pets", 10)]
    [InlineData("pets", -15)]
    [InlineData("dropped", 10)]
    [InlineData("mood", 10)]
    [InlineData("view", 10)]
    [InlineData("view", -15)]
    public void What_another_cluster_has_declared_under_the_same_name_should_be_refused_in_a_stream_and_in_a_copy(string name, int later)
    {
        Declare(schema => schema.With(new EnumDeclaration("mood", ["calm"])));
        using var other = new TestDatabase(self: new NodeName("other"), withTable: false);
        var (leader, before) = (new Declaring(Guid.NewGuid()), Catalog.Schema);
        DeclareThere(schema => schema.With(name switch
        {
            "mood" => new EnumDeclaration(name, ["wild"]),
            "view" => new ViewDeclaration("pets", "SELECT 1"),
            _ => Table("pets"),
        }), later);
        if (name == "dropped") DeclareThere(schema => schema.DropTable("pets"), 20);
        var streamed = leader.Decision!.CommitsFor(Catalog, 0)![0] with { Previous = RemoteResolution.Unordered };
        var copied = new CommitRequest.MergeRows([new CopiedChange(streamed.Transaction.Changes[0], streamed.Transaction.Stamp)], other.Name);

        Assert.All<CommitRequest>([streamed, copied], request => Assert.Contains("Two clusters", _node.Commit<CommitResult.Rejected>(request).Message));
        Assert.Same(before, Catalog.Schema);
        Assert.Equal(["age=3 id=a", "age=1 id=b"], Read("pets"));

        void DeclareThere(Func<DatabaseSchema, DatabaseSchema> change, int after) =>
            leader.Decide(other.Engine, other.Commit, other.Now = _node.Now + after, Changing(other.Engine.Catalog, change).Writes);
    }

    [Fact]
    public void A_view_that_has_followed_a_table_of_its_name_should_be_taken_before_the_drop_of_that_table()
    {
        using var away = new TestDatabase(self: new NodeName("away"), withTable: false);
        away.Now = _node.Now;
        away.Commit<CommitResult.Applied>(_leader.Decision!.CommitsFor(away.Engine.Catalog, 0)![0]);
        Declare(schema => schema.DropTable("pets"));
        Declare(schema => schema.With(new ViewDeclaration("pets", "SELECT 1")));
        var view = _leader.Decision!.CommitsFor(Catalog, 0)![0].Transaction;

        away.Commit<CommitResult.Maintained>(new CommitRequest.MergeRows([new CopiedChange(view.Changes[0], view.Stamp)], new NodeName("peer")));
        Assert.NotNull(away.Engine.Catalog.Schema.View("pets"));
    }

    [Fact]
    public void A_node_that_has_missed_the_drop_of_its_database_should_refuse_a_peer_only_until_it_hears_of_that()
    {
        using var other = new TestDatabase(self: new NodeName("other"), withTable: false);
        var (leader, peer) = (new Declaring(Guid.NewGuid()), new NodeName("peer"));
        leader.Decide(other.Engine, other.Commit, other.Now = _node.Now + 10, Changing(other.Engine.Catalog, schema => schema.With(Table("pets"))).Writes);
        var next = leader.Decision!.CommitsFor(Catalog, 0)![0] with { Previous = RemoteResolution.Unordered, Via = peer };
        _node.Commit<CommitResult.Rejected>(next);
        Assert.True(OtherLines.ComeFrom(peer, _node.Engine.Counts, _node.Now));
        Assert.False(OtherLines.ComeFrom(new NodeName("own"), _node.Engine.Counts, _node.Now));

        var drops = Proposal.DroppedBy(Catalog, ProposalPurpose.DropAll).Select(table => new SchemaEdit.EndTable(table.Name, _node.Now + 1, table.Born));
        _node.Commit<CommitResult.SchemaChanged>(new CommitRequest.Schema([.. drops]));
        _node.Commit<CommitResult.Applied>(next);
        Assert.False(OtherLines.ComeFrom(peer, _node.Engine.Counts, _node.Now));
        Assert.Empty(Read("pets"));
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

    private sealed class OneKey : IKeySource
    {
        public RecordKey Next() => KeyCodec.FromText("former");
    }
}
