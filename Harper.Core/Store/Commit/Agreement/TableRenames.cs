using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Gives stored tables the new names of their declarations, and keeps rows that arrive under an earlier name in the right table (ADR 43).</summary>
internal static class TableRenames
{
    /// <summary>
    /// Comes before the declarations of a request are merged. Taken one by one, the declaration of the former name would drop the rows, and two tables
    /// could not exchange their names.
    /// </summary>
    public static void Apply(CommitGroup group, IEnumerable<CopiedChange> changes)
    {
        List<(TableState Table, TableLife Life)> moves = [];
        foreach (var (change, stamp) in changes)
        {
            if (change.Table != HiddenTables.Schema || change.Kind != ChangeKind.Put) continue;
            if (stamp.Version <= group.State.Schema.Versions.GetValueOrDefault(SchemaRow.KeyOf(change.Key))) continue;
            if (SchemaRow.Read(change.Key, change.Value).Declaration is not TableDeclaration { Life: { Renames: { } renames } life }) continue;
            var table = renames.Select(rename => rename.From).Append(life.Table)
                .Select(name => group.State.Tables.GetValueOrDefault(new TableName(name)))
                .FirstOrDefault(stored => stored?.Definition.Declaration?.Life.Identity == life.Identity);
            var missed = renames.FindAll(rename => rename.At > (table?.Definition.RenamedAt ?? 0));
            if (missed.IsEmpty || MarkIfIncomplete(group, life, missed, isStored: table is not null) || table is null) continue;

            // One chunk of a copy may hold the declarations of two moments.
            moves.RemoveAll(move => move.Table == table);
            moves.Add((table, life));
        }

        foreach (var (table, _) in moves) SchemaFollowing.ReleaseName(group, table);
        foreach (var (table, life) in moves) SchemaFollowing.TakeName(group, table, life);
    }

    /// <summary>The table, dropped or not, that had a name at a version before the latest rename; null: this node has none.</summary>
    public static TableState? RenamedFrom(DatabaseState state, TableName name, double version)
    {
        if (version >= state.LastRenameAt) return null;
        foreach (var (_, table) in state.ById)
        {
            if (table.Definition.Declaration?.Life is { } life && version >= life.Began && version < life.RenamedAt && life.NameAt(version) == name.Value)
                return table;
        }

        return null;
    }

    /// <summary>
    /// The table under which a change is logged, so that readers of the log get it under the name that it came with. If it belongs to a table that this
    /// node never had, the dropped placeholder of that name serves.
    /// </summary>
    public static TableState InLog(DatabaseState state, TableName name, double version) => RenamedFrom(state, name, version)
        ?? state.ById.Values.Where(table => table.Name == name && table.Definition.RenamedAt <= version).MaxBy(table => table.Id)
        ?? state.Tables.GetValueOrDefault(name) ?? state.Dropped[name];

    /// <summary>Whether the source may have read another table under this table's name.</summary>
    public static bool IsRenamedSince(TableDefinition table, CopyCursor copy) =>
        table.RenamedAt > 0 && table.RenamedAt > AgreedOrigin.LatestIn(copy.Vector);

    /// <summary>
    /// The renamed tables whose declarations a repair has lost. Nothing tells a peer that lacks the rename of it, so their rows would go into the
    /// tables that have these names there.
    /// </summary>
    public static TableFilter WithLostDeclaration(DatabaseCatalog catalog) => TableFilter.Only(
        from table in catalog.Tables.Values
        where table.RenamedAt > (catalog.Schema.Table(table.Name.Value)?.Life.RenamedAt ?? 0)
        select table.Name);

    /// <summary>
    /// A copy walks the tables by name, so it may miss one that is renamed meanwhile. That is harmless only if this node already has all that the copy
    /// would bring of it.
    /// </summary>
    public static bool MustRestart(CopyCursor copy, ReplicationPositions positions, IEnumerable<TableDefinition> tables)
    {
        var version = AgreedOrigin.LatestIn(copy.Vector);
        var isKnown = version <= AgreedOrigin.LatestIn(positions.Through) && positions is { SetBackAt: null, SeededAt: null };
        return version > 0 && tables.Any(table => table.RenamedAt > version && copy.Copied.Allows(table.Name)
            && !(isKnown && positions.Covers.Values.All(covered => covered.Allows(table.Name))));
    }

    public static CommitResult.Rejected? RefuseOutdated(CommitGroup group, CopyCursor copy) =>
        group.State.LastRenameAt > 0 && MustRestart(copy, group.Positions, group.State.Tables.Values.Select(table => table.Definition))
            ? new(CommitRejection.Gap, "a table was renamed after the copy began, so the copy starts again")
            : null;

    /// <summary>
    /// A filter may have kept out changes under a former name, or a peer's next table of that name may have displaced the rows. The table then counts as
    /// incomplete, and a session copies it (rule 20).
    /// </summary>
    private static bool MarkIfIncomplete(CommitGroup group, TableLife life, IReadOnlyList<TableLife.Rename> renames, bool isStored)
    {
        var (name, isIncomplete) = (new TableName(life.Table), false);
        foreach (var (origin, through) in group.Positions.Through.Where(pair => AgreedOrigin.Is(pair.Key) && pair.Value >= life.Began))
        {
            var covered = group.Positions.CoveredOf(origin);
            var hasRows = isStored || through < life.SwappedAt;
            if (hasRows && renames.All(rename => covered.Allows(new TableName(rename.From)))) continue;
            group.Positions = CoverResolution.Without(group.Positions, name, [origin]);
            isIncomplete = true;
        }

        return isIncomplete;
    }
}
