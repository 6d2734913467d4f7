using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps the tables of a database as the rows of <see cref="HiddenTables.Schema"/> declare them, in the batch that changes such a row. It looks only at what a
/// row says now. So it does not matter whether the row comes in a decision, a stream, a copy or a restore, nor how many of its versions were missed (ADR 35).
/// </summary>
internal static class SchemaFollowing
{
    /// <summary>Reads the declarations when a database is opened.</summary>
    public static void Load(DatabaseState state)
    {
        if (!state.Tables.TryGetValue(HiddenTables.Schema, out var table)) return;
        var prefix = StoreKeys.Table(table.Id);
        using var rows = state.Store.Cursor(Family.Rows);
        for (rows.Seek(prefix); rows.Valid && rows.Key.StartsWith(prefix); rows.Next())
        {
            if (RowCodec.ReadIfWhole(rows.Value.ToArray(), table.Shapes) is not { Alive: true } row) continue;
            state.Schema = state.Schema.With(SchemaRow.Read(new RecordKey(rows.Key[prefix.Length..].ToArray()), row.Value), row.Base.Version);
        }

        // During a copy, rows are ahead of the vector.
        var latest = Math.Max(Agreement.AgreedOrigin.LatestIn(state.Positions.Through), Agreement.AgreedOrigin.LatestIn(state.Positions.Seen));
        foreach (var each in state.Tables.Values) each.DecidedTo = latest;
    }

    /// <summary>Merges the declarations that lead a transaction, because its other changes are written to the tables as these leave them.</summary>
    public static void Precede(CommitGroup group, IEnumerable<Change> changes, Stamp stamp)
    {
        var declarations = changes.TakeWhile(change => change.Table == HiddenTables.Schema).ToList();
        TableRenames.Apply(group, declarations.Select(change => new CopiedChange(change, stamp)));
        foreach (var change in declarations)
            group.Apply(group.Find(TableChanges.FindOrMake(group, change.Table)!, change.Key), change, stamp);
    }

    /// <summary>Makes a hidden table that a change names. Null: it is a stage that has ended, since a declaration comes before its rows.</summary>
    public static TableState? Make(CommitGroup group, TableName name)
    {
        if (HiddenTables.IsStage(name.Value))
        {
            End(group, name, DeclaredTables.AgreedFromStart);
            return null;
        }

        foreach (var missing in new[] { HiddenTables.Schema, HiddenTables.Sequences }.Where(each => !group.State.Tables.ContainsKey(each)))
        {
            var table = TableChanges.Create(group, new TableSpec(missing, HiddenTables.Key, []) { SchemaDefined = true }, declared: true);
            Change(group, table, table.Definition with { AgreedSince = DeclaredTables.AgreedFromStart });
        }

        return group.State.Tables[name];
    }

    /// <summary>Follows a row that has just been replaced.</summary>
    public static void Follow(CommitGroup group, PendingRow row)
    {
        var (state, before) = (group.State, group.State.Schema);
        var now = row.Current is { Alive: true } alive ? SchemaRow.Read(row.Key, alive.Value) : new SchemaRow(SchemaRow.KeyOf(row.Key), null);
        var known = before.Versions.GetValueOrDefault(now.Key);
        var version = row.Current?.Base.Version ?? Math.Max(known, row.Table.Definition.DroppedUpTo);

        // A file repair can lose the declaration of a stage and keep its table.
        var hasStage = now.Table is { } stage && HiddenTables.IsStage(stage) && state.Tables.ContainsKey(new TableName(stage));
        if (row.Current is { Alive: true } ? version == known : known == 0 && !hasStage) return;
        state.Schema = row.Current is { Alive: true } ? before.With(now, version) : before.Without(now.Key);
        group.OnUndo(() => state.Schema = before);
        group.SchemaChanged = true;
        if (now.Declaration is TableDeclaration { Intents.IsCommitted: true } intents)
            state.Tables.GetValueOrDefault(new TableName(intents.Name))?.ChangedIn = state.Commits + 1;
        if (now.Table is not { } table) return;

        // A full copy may have brought the table that this stage became, but not its rows. They follow in the log, under the name of the stage.
        var name = new TableName(table);
        if (state.Dropped.GetValueOrDefault(name) is { IsDropped: false } successor && successor.Name != name) return;

        // A peer may have announced a later table of this name, and thereby the end of this one.
        if ((state.Tables.GetValueOrDefault(name) ?? state.Dropped.GetValueOrDefault(name))?.Definition.DroppedUpTo >= version)
        {
            var isOwnDrop = now.Declaration is null && before.Table(table)?.Life.Line == now.Line;
            var displaced = DisplacedTables.NameOf(name, version);
            if (!isOwnDrop || !state.Tables.TryGetValue(displaced, out var aside)) return;
            SaveUnseen(group, aside, row, now, version, hasOutdatedWrites: false);
            TableChanges.Drop(group, state.Tables[displaced]);
            return;
        }

        var present = state.Tables.GetValueOrDefault(name);
        var hasOutdatedWrites = known > 0 && now.Declaration is TableDeclaration { Life: var life } && life.ReplacedAt > known
            && OutdatedWrites.Withdraw(group, name, life.Began);
        if (now.Line > 0 && present?.Definition.Declaration is { } other && other.Life.Line != now.Line) Displace(group, present, version);
        else if (present?.Definition.Declaration is { } own && own.Life.Identity != (now.Declaration as TableDeclaration)?.Life.Identity)
            SaveUnseen(group, present, row, now, version, hasOutdatedWrites);
        if (now.Declaration is not TableDeclaration declared) End(group, name, version);
        else if (state.Tables.GetValueOrDefault(name)?.Definition.Declaration?.Life.Identity == declared.Life.Identity) Alter(group, present!, declared);
        else Begin(group, name, declared, hasOutdatedWrites);
        DeferredTables.Resume(group, name);
    }

    /// <summary>
    /// Frees the name of a declared table for the successor that a peer announces. That may follow another cluster's table, so the rows stay until the
    /// declaration shows that this one was dropped.
    /// </summary>
    public static void GiveWay(CommitGroup group, TableState table, double droppedUpTo)
    {
        var name = table.Name;
        Displace(group, table, droppedUpTo);
        End(group, name, droppedUpTo);
    }

    /// <summary>The first half of a rename. A dropped placeholder keeps the name, because the log still has changes under it.</summary>
    public static void ReleaseName(CommitGroup group, TableState table)
    {
        Put(group, group.State.Tables, table.Name, null);
        End(group, table.Name, DeclaredTables.AgreedFromStart);
    }

    /// <summary>The second half. To subscribers and caches it is a new table, and a schema file's export stays with the name.</summary>
    public static void TakeName(CommitGroup group, TableState table, TableLife life)
    {
        var name = new TableName(life.Table);
        var holder = group.State.Tables.GetValueOrDefault(name);
        if (holder is not null && holder.Definition.Declaration?.Life.Line != life.Line) Displace(group, holder, life.RenamedAt);
        End(group, name, Math.BitDecrement(life.RenamedAt));
        var declared = table.Definition.Declaration!;
        var export = group.State.Published.Find(name) is { Exported: true, Declaration.IsExported: false } byFile ? byFile : null;
        Rename(group, table, table.Definition with
        {
            Name = name,
            Incarnation = group.State.NewGuid(),
            Declaration = declared with { Life = life with { Former = declared.Life.Former }, IsExported = false },
            Exported = export is not null,
            ExportPath = export?.ExportPath,
            HasNoTopics = export?.HasNoTopics == true,
        });
    }

    /// <summary>Gives a table another name, under which it stays on this node.</summary>
    public static void MoveAside(CommitGroup group, TableState table, TableName name)
    {
        if (table.Definition.Declaration?.Life.Stage is { } stage) Put(group, group.State.Dropped, new TableName(stage), null);
        Rename(group, table, table.Definition with { Name = name, Declaration = null, Replicate = false, AgreedSince = 0, Exported = false });
    }

    private static void SaveUnseen(CommitGroup group, TableState table, PendingRow row, SchemaRow next, double version, bool hasOutdatedWrites)
    {
        // A full copy can skip a drop. Its vector is then unknown, and that of a later drop also covers the writes that came too late for it.
        var hasSkippedDrop = next.Received?.Began > table.Definition.Declaration?.Life.Began;
        var received = row.Current is null || hasSkippedDrop ? UnseenRows.KeptElsewhere(group, table) : next.Received;
        if (received is null) return;
        var before = next.Declaration is TableDeclaration { Placement.IsByCluster: false } successor ? successor.Life.Began : double.PositiveInfinity;
        if (hasOutdatedWrites || EarlyRows.Unlogged(group, table, before) is null) before = double.PositiveInfinity;
        new UnseenRows(group, received, before).Save(table, new TableName(next.Table!), version);
    }

    /// <summary>Ends the declared table of a name, so that no change up to the version counts. A node that never had one notes that too.</summary>
    private static void End(CommitGroup group, TableName name, double version)
    {
        if (!group.State.Tables.TryGetValue(name, out var table) && group.State.Dropped.TryGetValue(name, out var dropped))
        {
            if (dropped.IsDropped && !HiddenTables.Has(name)) Change(group, dropped, dropped.Definition with { DroppedUpTo = version });
            return;
        }

        if (table is { Definition.Declaration: null }) return;
        table ??= TableChanges.Create(group, new TableSpec(name, HiddenTables.Key, []), declared: true);
        Change(group, table, table.Definition with { DroppedUpTo = version, Declaration = table.Definition.Declaration ?? new TableDeclaration(name.Value) });
        TableChanges.Drop(group, table);
    }

    private static void Begin(CommitGroup group, TableName name, TableDeclaration declared, bool hasOutdatedWrites)
    {
        var (state, life, spec) = (group.State, declared.Life, DeclaredTables.SpecOf(declared));
        var earlier = state.Tables.GetValueOrDefault(name)?.Definition;
        var early = earlier is null ? EarlyRows.SavedAtDrop(group, name, declared) : null;
        if (earlier is { Declaration: null })
        {
            var isAdopted = EarlyRows.TryAdopt(group, state.Tables[name], declared);
            if (!isAdopted && !declared.Placement.IsByCluster) early = EarlyRows.TakeOut(group, state.Tables[name], life);
            if (!isAdopted && early is null) Displace(group, state.Tables[name], life.Began);
        }
        else if (earlier is not null || life.Renames is not null)
        {
            if (earlier is not null && life.Renames is null && !declared.Placement.IsByCluster)
                early = EarlyRows.Unlogged(group, state.Tables[name], life.Began);
            if (hasOutdatedWrites) early?.RemoveAll(change => change.Stamp.Origin == state.Self);
            End(group, name, Math.BitDecrement(Math.Max(life.Began, life.RenamedAt)));
        }

        var hadName = state.Dropped.ContainsKey(name);
        var table = life.Stage is { } stage && state.Tables.TryGetValue(new TableName(stage), out var staged)
            ? staged
            : state.Tables.GetValueOrDefault(name) ?? TableChanges.Create(group, spec, declared: true);

        // Other threads name the entries of the log by the definition, so the stage gets its name and its life in one step.
        if (table.Name != name) Rename(group, table, table.Definition with { Name = name, Declaration = table.Definition.Declaration! with { Life = life } });
        if (life.Stage is not null) Put(group, state.Dropped, new TableName(life.Stage), table);
        Change(group, table, table.Definition with
        {
            Born = life.Began,
            Began = life.Began,
            DroppedUpTo = Math.BitDecrement(life.Began),
            AgreedSince = declared.Placement.IsByCluster ? DeclaredTables.AgreedFromStart : 0,
            WasDroppedAlone = false,
        });
        var kept = earlier?.Declaration?.Placement == declared.Placement ? earlier : null;
        Alter(group, table, declared, kept);
        if (declared.Placement.IsByCluster) return;
        ResidencyResolution.Follow(group, new SchemaEdit.EnsureTable(spec with { Residency = kept?.Residency ?? spec.Residency }, Declared: true));
        if (state.HasBorders) Scrubbing.Follow(group, table, null);

        // A node that was away has written to the earlier life meanwhile, and the others take those writes for the new one.
        if (hadName) MissedRows.TakeUp(group, table, wasAbsent: earlier is null);

        // The log takes precedence, because the stored rows have followed the earlier table's column renames, which peers do not apply to them.
        early?.RemoveAll(each => group.Find(table, each.Change.Key).Current?.Has(each.Stamp) == true);
        foreach (var (change, stamp) in early ?? []) group.Apply(group.Find(table, change.Key), change, stamp);
    }

    /// <param name="earlier">The table as a schema file may have exported it; null: as it is.</param>
    private static void Alter(CommitGroup group, TableState table, TableDeclaration declared, TableDefinition? earlier = null)
    {
        var changesRecords = declared.HasUnloggedColumns && table.Definition.Declaration is { } old
            && (old.LastColumn, old.Columns.Length) != (declared.LastColumn, declared.Columns.Length);
        var drop = table.Definition.Declaration is { } known && known.ColumnDrop != declared.ColumnDrop ? declared.ColumnDrop : null;
        var unseen = drop is null ? null : new UnseenColumnWrites(group, table, declared, drop);
        unseen?.Find();
        AttributeRenames.Follow(group, table, declared.Life.Former);
        var (before, spec, last) = (table.Definition, DeclaredTables.SpecOf(declared), table.Stored.LastAttributeId);
        var after = TableChanges.WithOptions(before, spec) with { Declaration = declared, Attributes = [.. spec.Attributes.Select(Numbered)] };

        // Earlier changes under this name were written to another table.
        after = after with { Began = Math.Max(after.Began, after.RenamedAt) };
        group.State.LastRenameAt = Math.Max(group.State.LastRenameAt, after.RenamedAt);
        if ((earlier ?? before) is { Exported: true, Declaration.IsExported: false } byFile)
            after = after with { Exported = true, ExportPath = byFile.ExportPath, HasNoTopics = byFile.HasNoTopics };
        AttributeRenames.Revise(group, table, after, last);
        if (declared.HasMissingValues && table.Renaming is { } renaming) AttributeRenames.Relabel(group, table, renaming);
        if (changesRecords) group.State.NoteUnlogged(table.Name);
        unseen?.Save();

        AttributeDefinition Numbered(AttributeDefinition wanted) =>
            wanted with { Id = before.Find(wanted.Name) is { } present && (present.Indexed || !wanted.Indexed) ? present.Id : ++last };
    }

    /// <summary>A node that had not heard of the declaration has made a table of this name, or another cluster has. Its rows stay on this node.</summary>
    private static void Displace(CommitGroup group, TableState table, double version)
    {
        if (table.Definition.Declaration?.Life.Stage is { } stage) Put(group, group.State.Dropped, new TableName(stage), null);
        if (table.Rows == 0 && !group.Touched.Any(row => row.Table == table && row.Changed))
        {
            TableChanges.Drop(group, table);
            return;
        }

        MoveAside(group, table, DisplacedTables.NameOf(table.Name, version));
    }

    private static void Rename(CommitGroup group, TableState table, TableDefinition next)
    {
        var name = next.Name;
        if (group.State.Tables.GetValueOrDefault(table.Name) == table) Put(group, group.State.Tables, table.Name, null);
        Put(group, group.State.Dropped, name, null);
        Put(group, group.State.Tables, name, table);
        Change(group, table, next);
        group.State.NoteUnlogged(name);
    }

    /// <param name="table">Null: the name is removed.</param>
    private static void Put(CommitGroup group, Dictionary<TableName, TableState> tables, TableName name, TableState? table)
    {
        var before = tables.GetValueOrDefault(name);
        Set(table);
        group.OnUndo(() => Set(before));

        void Set(TableState? next)
        {
            if (next is null) tables.Remove(name);
            else tables[name] = next;
        }
    }

    private static void Change(CommitGroup group, TableState table, TableDefinition next) =>
        TableChanges.Become(group, table, table.Stored with { Definition = next });
}
