using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>
/// Deletes rows during a copy into a database that was set back (restored from a backup, or mended). Any other copy deletes nothing (rule 22). A row that the
/// source once had and has no more was deleted since, and would otherwise come back on all nodes. The rows here are read beside the copy, in the same order of
/// keys.
/// </summary>
internal static class CopySweep
{
    /// <summary>Deletes such rows up to the end of this chunk, before its rows are merged.</summary>
    public static void Run(CommitGroup group, CommitRequest.CopyChunk request)
    {
        if ((group.Positions.SetBackAt ?? group.Positions.SeededAt) is not { } setBackAt || !Covers(request.Cursor)) return;
        var state = group.State;
        var (before, last) = (state.LastCopied, state.LastCopied ?? Place(group.Positions.Copy));
        group.OnUndo(() => state.LastCopied = before);
        if (request is { IsStart: true } or { Cursor: { Table: null, Rows: 0 }, Changes.IsEmpty: true }) last = Place(request.Cursor);
        using var rows = state.Store.Cursor(Family.Rows);
        var key = new ByteBuilder(64);
        TableState? table = null;
        foreach (var (name, at) in request.SentKeys ?? KeysOf(request.Changes))
        {
            if (name == Schema.HiddenTables.Schema) continue;
            if (last is { } same && same.Table == name && same.Key == at) continue;
            if (last is { } other && other.Table != name) RemoveAfter(group, request.Cursor, other, setBackAt);
            if (table?.Name != name && state.Tables.TryGetValue(name, out table))
            {
                StoreKeys.Row(key.Clear(), table.Id, last is { } seen && seen.Table == name ? seen.Key.Span : default);
                Seek(rows, key);
            }

            last = (name, at);
            if (table is null) continue;
            StoreKeys.Row(key.Clear(), table.Id, at.Span);
            table.Rules.Sweep(group, rows, table, key.Written, VectorOf(request.Cursor, name), setBackAt);
            if (rows.Valid && rows.Key.SequenceEqual(key.Written)) rows.Next();
        }

        state.LastCopied = last;
    }

    public static IEnumerable<(TableName Table, RecordKey Key)> KeysOf(IEnumerable<CopiedChange> changes) =>
        changes.Where(copied => copied.Change.Kind != ChangeKind.Message).Select(copied => (copied.Change.Table, copied.Change.Key));

    /// <summary>Deletes such rows behind the last copied one, at the end of the copy.</summary>
    public static void End(CommitGroup group, CopyCursor cursor)
    {
        if ((group.Positions.SetBackAt ?? group.Positions.SeededAt) is not { } setBackAt || !Covers(cursor)) return;
        if ((group.State.LastCopied ?? Place(group.Positions.Copy)) is { } last) RemoveAfter(group, cursor, last, setBackAt);
    }

    /// <summary>
    /// Whether the copy shows which rows are gone. A copy of an original has no vector, and one of new rows or new tables tells nothing about older rows.
    /// </summary>
    private static bool Covers(CopyCursor cursor) => cursor.SourceIncarnation != Incarnations.OfOriginal && cursor.Since is null && !cursor.IsPartial;

    private static (TableName Table, RecordKey Key)? Place(CopyCursor? copy) => copy is { Table: { } table } ? (table, copy.After) : null;

    private static void RemoveAfter(CommitGroup group, CopyCursor cursor, (TableName Table, RecordKey Key) last, double setBackAt)
    {
        if (!group.State.Tables.TryGetValue(last.Table, out var table)) return;
        using var rows = group.State.Store.Cursor(Family.Rows);
        var key = new ByteBuilder(64);
        StoreKeys.Row(key, table.Id, last.Key.Span);
        Seek(rows, key);
        table.Rules.Sweep(group, rows, table, StoreKeys.After(StoreKeys.Table(table.Id)), VectorOf(cursor, last.Table), setBackAt);
    }

    /// <summary>Moves to the first row behind the key.</summary>
    private static void Seek(IStoreCursor rows, ByteBuilder key)
    {
        rows.Seek(key.Written);
        if (rows.Valid && key.Length > StoreKeys.TablePrefix && rows.Key.SequenceEqual(key.Written)) rows.Next();
    }

    /// <summary>Returns the vector without origins of which the source lacks changes to this table.</summary>
    private static ImmutableDictionary<NodeName, double> VectorOf(CopyCursor cursor, TableName table) =>
        cursor.Covers.IsEmpty && cursor.Copied.Allows(table) ? cursor.Vector
        : cursor.Vector.RemoveRange(cursor.Vector.Keys.Where(origin => !cursor.Brought(origin).Allows(table)));
}
