using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Sessions;

/// <summary>The rows that were read from one short read view.</summary>
/// <param name="Place">Where the next chunk begins; null when the walk is over.</param>
public readonly record struct CopyChunkRead(ImmutableArray<CopiedChange> Changes, CopyPlace? Place, int Rows, long Bytes);

/// <summary>
/// Walks through a database for a base copy: tables by name, rows by key. Each chunk is read from a view of its own, which is closed before the chunk is sent
/// (rule 21). A row is sent as the changes that make it (rule 22), so that it adds to what the receiver has. Originals get it as <see cref="RowForOriginal"/>
/// says.
/// </summary>
public static class CopyWalk
{
    /// <summary>
    /// Names the order in which tables are walked. 2 is ours, by name. v5 says 1 for its own order, and begins a copy anew that was begun in another order.
    /// </summary>
    public const int OrderVersion = 2;

    /// <summary>The form that compiled programs call.</summary>
    public static CopyChunkRead Next(IReadView view, CopyPlace place, TableFilter filter, bool toOurs, int maxRows, long maxBytes, double since) =>
        Next(view, place, filter, toOurs, maxRows, maxBytes, since, toV5: null);

    /// <param name="since">Rows whose last change is not newer than this are left out.</param>
    /// <param name="toV5">Not null: each row is sent as one change, as v5 needs it.</param>
    public static CopyChunkRead Next(
        IReadView view, CopyPlace place, TableFilter filter, bool toOurs, int maxRows, long maxBytes, double since = 0, V5Raise? toV5 = null)
    {
        var table = TableAt(view.Catalog, place.Table, filter, out var isNext);
        if (table is null) return new CopyChunkRead([], null, 0, 0);
        var changes = ImmutableArray.CreateBuilder<CopiedChange>(Math.Min(maxRows, 1024));
        var after = isNext ? null : place.After;
        var (rows, bytes) = (0, 0L);
        var original = toOurs ? null : new VisibleRecords(view.Now);
        using var cursor = view.ScanRows(table, after);
        while (cursor.MoveNext())
        {
            var row = cursor.Row;
            var before = changes.Count;
            rows++;
            if (row.Latest.Version > since && IsCopied(row, toOurs, view.Now)) bytes += Add(view, table, cursor.Key, row, original, toV5 is not null, changes);
            if (toOurs && changes.Count > before && KeptProperties.NoteOf(view, table, cursor.Key, row) is { } note)
            {
                changes.Add(note);
                bytes += note.Change.Value.Values.Length;
            }

            if (toV5 is { } raise && changes.Count > before) changes[before] = raise.Of(changes[before], row);
            if (rows < maxRows && bytes < maxBytes) continue;
            return new CopyChunkRead(changes.DrainToImmutable(), new CopyPlace(table.Name, Owned(cursor.Key)), rows, bytes);
        }

        var next = NextAfter(view.Catalog, table.Name, filter);
        return new CopyChunkRead(changes.DrainToImmutable(), next is null ? null : new CopyPlace(next.Name, null), rows, bytes);
    }

    /// <summary>Ours get an expired row while it has its values, because a renewal may be on its way to them (rule 10).</summary>
    private static bool IsCopied(Row row, bool toOurs, double now) => toOurs ? !row.IsGoneHere : !row.HasValues || row.IsSeen(now);

    /// <param name="original">How the readers of an original see rows; null: the copy goes to one of ours.</param>
    private static long Add(
        IReadView view, TableDefinition table, RecordKey key, Row row, VisibleRecords? original, bool merged, ImmutableArray<CopiedChange>.Builder changes)
    {
        var owned = Owned(key);
        var bytes = 0L;
        foreach (var change in original is null ? RowChanges.Of(table.Name, owned, row) : RowForOriginal.Of(table, owned, row, original.TrySee(table, key, row, out var visible) ? visible : null, merged || view.Catalog.Database.IsSystem))
        {
            changes.Add(Owned(change));
            bytes += key.Length + change.Change.Value.Values.Length;
        }

        return bytes;
    }

    /// <summary>The first table at or after the place.</summary>
    private static TableDefinition? TableAt(DatabaseCatalog catalog, TableName? at, TableFilter filter, out bool isNext)
    {
        isNext = false;
        if (at is not { } name) return NextAfter(catalog, null, filter);
        if (catalog.Find(name) is { } table && LocalTables.MayPass(catalog, name, filter)) return table;
        isNext = true;
        return NextAfter(catalog, name, filter);
    }

    private static TableDefinition? NextAfter(DatabaseCatalog catalog, TableName? name, TableFilter filter)
    {
        TableDefinition? next = null;
        foreach (var table in catalog.Tables.Values)
        {
            if (!LocalTables.MayPass(catalog, table.Name, filter)) continue;
            if (name is { } after && string.CompareOrdinal(table.Name.Value, after.Value) <= 0) continue;
            if (next is null || string.CompareOrdinal(table.Name.Value, next.Name.Value) < 0) next = table;
        }

        return next;
    }

    /// <summary>Copies what must outlive the cursor, because the cursor uses its memory again.</summary>
    internal static RecordKey Owned(RecordKey key) => new(key.Bytes.ToArray());

    internal static CopiedChange Owned(in CopiedChange change) =>
        change with { Change = change.Change with { Value = change.Change.Value with { Values = change.Change.Value.Values.ToArray() } } };
}
