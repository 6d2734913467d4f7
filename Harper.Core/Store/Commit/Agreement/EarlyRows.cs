using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Keeps rows that arrive before the declaration of their eventually consistent table (rule 54). A node that has a declaration only from a copy can write
/// to the table before its log has that declaration. Its peers then store the rows in a table that they create implicitly.
/// </summary>
internal static class EarlyRows
{
    private const int MaxMovedChanges = 20_000, MaxMovedBytes = 16 << 20;

    /// <summary>Prepares an implicitly created table to become the declared one. It keeps its id, so the log still has its changes for other peers.</summary>
    /// <returns>False if it is a different table with the same name.</returns>
    public static bool TryAdopt(CommitGroup group, TableState table, TableDeclaration declared)
    {
        if (!CanAdopt(declared) || !IsImplicit(table.Definition) || HasRowBefore(group, table, declared.Life.Began)) return false;

        // The declaration adds the other columns, and builds its own indexes.
        var key = table.Definition.Find(table.Definition.PrimaryKey)! with { Name = declared.Key };
        var withOnlyKey = table.Definition with { PrimaryKey = key.Name, Attributes = [key] };
        AttributeRenames.Revise(group, table, withOnlyKey, table.Stored.LastAttributeId);
        TableChanges.Become(group, table, table.Stored with { Declared = true });
        return true;
    }

    /// <summary>
    /// Drops an implicitly created table that cannot be adopted, and returns its rows for the declared one. <see cref="RefuseWrite"/> makes them rare, but
    /// a copy can resume from a source that is further behind. Null: they belong to another table, or do not fit one commit.
    /// </summary>
    public static List<CopiedChange>? TakeOut(CommitGroup group, TableState table, TableLife life)
    {
        if (!IsImplicit(table.Definition) || HasRowBefore(group, table, Math.Max(life.Began, life.RenamedAt))) return null;
        var changes = ChangesSince(group, table, version: 0);
        if (changes is not null) TableChanges.Drop(group, table);
        return changes;
    }

    /// <summary>
    /// The changes that a table has taken after another node truncated it, unless the log has them all. They count for its successor.
    /// Null: they cannot be moved, and must be saved with the rows that the truncation has not seen.
    /// </summary>
    public static List<CopiedChange>? Unlogged(CommitGroup group, TableState table, double truncatedAt)
    {
        var gaps = group.Positions.Floor.Concat(group.Positions.Seen);
        if (table.Definition.IsAgreed || !gaps.Any(origin => origin.Value >= truncatedAt && !AgreedOrigin.Is(origin.Key))) return [];
        return table.Rules.HasEveryKey ? ChangesSince(group, table, truncatedAt) : null;
    }

    /// <summary>The same after a drop, which has saved those changes with the rows that it had not seen.</summary>
    public static List<CopiedChange>? SavedAtDrop(CommitGroup group, TableName name, TableDeclaration successor)
    {
        if (successor is not { Placement: { IsByCluster: false, Residency: null }, Life.Renames: null }) return null;
        if (!group.State.Dropped.TryGetValue(name, out var dropped)) return null;
        var saved = group.State.Tables.GetValueOrDefault(DisplacedTables.NameOfDropped(name, dropped.Definition.DroppedUpTo));
        var changes = saved is null ? null : Unlogged(group, saved, successor.Life.Began);
        return changes?.ConvertAll(each => each with { Change = each.Change with { Table = name } });
    }

    /// <summary>Refuses a write whose rows could reach a peer before a declaration that cannot adopt them.</summary>
    public static CommitResult.Rejected? RefuseWrite(ReplicationPositions positions, TableDefinition table)
    {
        if (positions is { Copy: null, Rest: null }) return null;
        if (table.Declaration is not { Placement.IsByCluster: false, Life: var life } declared || CanAdopt(declared)) return null;

        // A peer that lacks a declaration from before this node's copy is below the log's floor, and gets a full copy too.
        var ordered = Math.Max(AgreedOrigin.LatestIn(positions.Through), AgreedOrigin.LatestIn(positions.Copy?.Vector ?? []));
        var declaredAt = Math.Max(life.Began, Math.Max(life.SwappedAt, life.RenamedAt));
        if (declaredAt <= ordered) return null;
        var message = $"Table '{table.Name}' was created or rewritten while this node was copying the database. "
            + "Retry when the copy is complete, or write on another node";
        return new(CommitRejection.Overloaded, message);
    }

    /// <summary>Null: they do not fit one commit.</summary>
    private static List<CopiedChange>? ChangesSince(CommitGroup group, TableState table, double version)
    {
        var (changes, bytes) = (new List<CopiedChange>(), 0L);
        foreach (var (key, row) in UnseenRows.RowsOf(group, table).Where(each => each.Row.Latest.Version >= version))
        {
            changes.AddRange(RowChanges.Of(table.Name, key, row).Where(change => change.Stamp.Version >= version));
            if ((bytes += row.Value.Values.Length) > MaxMovedBytes || changes.Count > MaxMovedChanges) return null;
        }

        return changes;
    }

    private static bool CanAdopt(TableDeclaration declared) =>
        declared.Placement is { IsByCluster: false, Residency: null } && declared.Life is { Stage: null, Renames: null };

    /// <summary>Tables of Harper and of version 0.1.0 have no creation time either, but they have a schema or timestamps.</summary>
    private static bool IsImplicit(TableDefinition table) =>
        table is { Born: 0, SchemaDefined: false, PrimaryKey: "id", Residency: null } && table.Find("__createdtime__") is null;

    private static bool HasRowBefore(CommitGroup group, TableState table, double version)
    {
        if (group.Touched.Any(row => row.Table == table && row.Current?.Latest.Version < version)) return true;
        var prefix = StoreKeys.Table(table.Id);
        using var rows = group.State.Store.Cursor(Family.Rows);
        for (rows.Seek(prefix); rows.Valid && rows.Key.StartsWith(prefix); rows.Next())
        {
            if (RowCodec.ReadIfWhole(rows.Value.ToArray(), table.Shapes) is not { } row || row.Latest.Version < version) return true;
        }

        return false;
    }
}
