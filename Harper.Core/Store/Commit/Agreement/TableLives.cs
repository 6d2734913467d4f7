using Harper.Core.Agreement;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>
/// Carries out the drops that the cluster has decided. A node hears of one from the log of the consensus, from the leader, or with the next table of that name,
/// in any order and any number of times. So the stamps of the rows say what goes, and no row that was written after the drop is ever removed (rule 39).
/// </summary>
internal static class TableLives
{
    public static CommitResult.Rejected? End(CommitGroup group, TableDrop drop)
    {
        if (group.State.Tables.GetValueOrDefault(drop.Table) is not { Definition.IsAgreed: true } table || table.Definition.DroppedUpTo >= drop.Version)
            return null;
        TableChanges.Become(group, table, table.Stored with { Definition = table.Definition with { DroppedUpTo = drop.Version } });
        if (drop.Table == HiddenTables.Schema) OtherLines.Forget(group);

        // The rows of the schema go one by one, so that the tables which they declare go too.
        if (!HiddenTables.Has(drop.Table) && table.Definition.Born <= drop.Born && HasNoRowAfter(group, table, drop.Version))
        {
            TableChanges.Drop(group, table);
            return null;
        }

        var former = RowsOf(group, table).Where(row => row.Version <= drop.Version).Select(row => row.Key).ToList();
        foreach (var key in former)
            if (group.Find(table, key) is { Current: { } current } row && current.Latest.Version <= drop.Version) group.Replace(row, null);
        if (former.Count > 0) group.State.NoteUnlogged(table.Name);
        BeginAfterDrop(group, table);
        return null;
    }

    public static CommitResult.Rejected? Mark(CommitGroup group, SchemaEdit.MarkDroppedAlone mark)
    {
        if (group.State.Tables.GetValueOrDefault(mark.Table) is not { Definition.IsAgreed: true } table || table.Id != mark.Id) return null;

        // An edge cannot compare its rows with those of a hub, so it could never tell that it has them again.
        if (mark.Value && group.Positions.RowFilters.Values.Any(filter => filter.Edge == group.State.Self && filter.Tables.Contains(mark.Table)))
            return new(CommitRejection.InvalidSchema, $"An edge cannot drop the agreed table '{mark.Table}' alone: take it out of its filter first");
        TableChanges.Become(group, table, table.Stored with { Definition = table.Definition with { WasDroppedAlone = mark.Value } });
        return null;
    }

    /// <summary>Ends this node's table if a peer announces its successor. False: the peer has a table that has ended, so its word does not count.</summary>
    public static bool Precede(CommitGroup group, TableSpec announced)
    {
        var known = (group.State.Tables.GetValueOrDefault(announced.Name) ?? group.State.Dropped.GetValueOrDefault(announced.Name))?.Definition;
        if (announced.DroppedUpTo < known?.DroppedUpTo) return announced.Born > known.DroppedUpTo;
        if (announced.DroppedUpTo == 0) return true;
        End(group, new TableDrop(announced.Name, announced.DroppedUpTo, announced.DroppedUpTo));
        return true;
    }

    /// <summary>Streams bring no change from before a table began, and writes get later versions, whichever clock has made the table.</summary>
    public static void BeginAfterDrop(CommitGroup group, TableState table)
    {
        var (definition, first) = (table.Definition, Math.BitIncrement(table.Definition.DroppedUpTo));
        if (definition.DroppedUpTo == 0 || Math.Min(definition.Began, definition.Born) >= first) return;
        definition = definition with { Began = Math.Max(definition.Began, first), Born = Math.Max(definition.Born, first) };
        TableChanges.Become(group, table, table.Stored with { Definition = definition });
    }

    private static bool HasNoRowAfter(CommitGroup group, TableState table, double version) =>
        (table.WrittenTo <= version && !group.Touched.Any(row => row.Table == table && row.Changed))
        || RowsOf(group, table).All(row => row.Version <= version);

    /// <summary>The store does not have the rows of this group yet.</summary>
    private static IEnumerable<(RecordKey Key, double Version)> RowsOf(CommitGroup group, TableState table)
    {
        foreach (var row in group.Touched)
            if (row.Table == table && row.Current is { } current) yield return (row.Key, current.Latest.Version);
        var prefix = StoreKeys.Table(table.Id);
        using var rows = group.State.Store.Cursor(Family.Rows);
        for (rows.Seek(prefix); rows.Valid && rows.Key.StartsWith(prefix); rows.Next())
            yield return (new RecordKey(rows.Key[StoreKeys.TablePrefix..].ToArray()), RowCodec.Read(rows.Value.ToArray(), table.Shapes).Latest.Version);
    }
}
