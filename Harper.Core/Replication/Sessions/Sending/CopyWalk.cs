using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Sessions;

/// <summary>The rows that were read from one short read view.</summary>
/// <param name="Place">Where the next chunk begins; null when the walk is over.</param>
public readonly record struct CopyChunkRead(ImmutableArray<CopiedChange> Changes, CopyPlace? Place, int Rows, long Bytes)
{
    /// <summary>The table that was read; null: there was none left.</summary>
    internal TableName? Table { get; init; }

    /// <summary>Nothing was read, because the rows at <see cref="Place"/> must first be fetched from other nodes.</summary>
    internal bool WantsPage { get; init; }

    /// <summary>Null unless the table has a filter on rows.</summary>
    internal Edges.RowRange? Range { get; init; }

    /// <summary>The rows in <see cref="Range"/> that an edge has written to and does not get, each as a stub with the stamp of its last write.</summary>
    internal IReadOnlyList<(TransactionLog.LoggedChange, Stamp)>? Receipts { get; init; }
}

/// <summary>The form in which a dialect copies rows (rule 22).</summary>
internal interface ICopiedRows
{
    /// <summary>Adds the changes that stand for a row, or none. Returns about how many bytes they take.</summary>
    long Add(TableDefinition table, RecordKey key, Row row, ImmutableArray<CopiedChange>.Builder changes);
}

/// <summary>
/// Walks through a database for a base copy: tables by name, rows by key. Each chunk is read from a view of its own, which is closed before the chunk is sent
/// (rule 21).
/// </summary>
public static partial class CopyWalk
{
    /// <summary>Names the order in which tables are walked. 2 is ours, by name. A copy that was begun in another order begins anew.</summary>
    public const int OrderVersion = 2;

    /// <param name="since">Rows whose last change is not newer than this are left out.</param>
    internal static CopyChunkRead Next(
        IReadView view, CopyPlace place, TableFilter filter, ICopiedRows form, int maxRows, long maxBytes, double since, Routing.CopiedPages? pages = null)
    {
        if (place.IsAfterSnapshot) return new CopyChunkRead([], null, 0, 0);
        var schema = view.Catalog.Schema;
        var chunk = ReferenceEquals(schema, place.Sent) || filter.IsNone || view.Catalog.Hidden.Count == 0
            ? NextRows(view, place, filter, form, maxRows, maxBytes, since, pages) : Declarations(view, place, form);
        return chunk.Place is { } next ? chunk with { Place = next with { Sent = schema } } : chunk;
    }

    /// <summary>
    /// The declarations go before any row that was read under them: at the beginning, where a cut copy goes on, and whenever they change. They are no part of
    /// the walk, so they move no cursor (rule 54).
    /// </summary>
    private static CopyChunkRead Declarations(IReadView view, CopyPlace place, ICopiedRows form)
    {
        var (changes, bytes) = (ImmutableArray.CreateBuilder<CopiedChange>(), 0L);
        var table = view.Catalog.Hidden[HiddenTables.Schema];
        using var cursor = view.ScanRows(table);
        while (cursor.MoveNext()) bytes += form.Add(table, cursor.Key, cursor.Row, changes);
        return new CopyChunkRead(changes.DrainToImmutable(), place, 0, bytes);
    }

    private static CopyChunkRead NextRows(
        IReadView view, CopyPlace place, TableFilter filter, ICopiedRows form, int maxRows, long maxBytes, double since, Routing.CopiedPages? pages)
    {
        // The table may have become strict since the copy began.
        if (!view.Catalog.Policy.Allows(TableFeature.LeavingPlaces))
            filter = filter.Without(TableFilter.Only(view.Catalog.Lacking(TableFeature.LeavingPlaces).Select(each => each.Name)));
        var table = TableAt(view.Catalog, place.Table, filter, out var isNext);
        if (table is null) return new CopyChunkRead([], null, 0, 0);
        var changes = ImmutableArray.CreateBuilder<CopiedChange>(Math.Min(maxRows, 1024));
        var after = isNext ? null : place.After;
        var next = NextAfter(view.Catalog, table.Name, filter) is { } following ? new CopyPlace(following.Name, null) : null;
        if (pages?.Tables.Contains(table.Name) == true) return pages.ChunkOf(table, after, next, form, since);
        var (rows, bytes) = (0, 0L);
        using var cursor = view.ScanRows(table, after);
        while (cursor.MoveNext())
        {
            var row = cursor.Row;
            rows++;
            if (row.Latest.Version > since) bytes += form.Add(table, cursor.Key, row, changes);
            if (!Threshold.CopiedRows.IsReached(rows, maxRows) && bytes < maxBytes) continue;
            return new CopyChunkRead(changes.DrainToImmutable(), new CopyPlace(table.Name, Owned(cursor.Key)), rows, bytes) { Table = table.Name };
        }

        return new CopyChunkRead(changes.DrainToImmutable(), next, rows, bytes) { Table = table.Name };
    }

    /// <summary>Adds the changes of one row. Returns about how many bytes they take.</summary>
    internal static long Add(ImmutableArray<CopiedChange> row, ImmutableArray<CopiedChange>.Builder changes)
    {
        var bytes = 0L;
        foreach (var change in row)
        {
            changes.Add(Owned(change));
            bytes += change.Change.Key.Length + change.Change.Value.Values.Length;
        }

        return bytes;
    }

    /// <summary>The first table at or after the place.</summary>
    private static TableDefinition? TableAt(DatabaseCatalog catalog, TableName? at, TableFilter filter, out bool isNext)
    {
        isNext = false;
        if (at is not { } name) return NextAfter(catalog, null, filter);
        if (catalog.FindStored(name) is { } table && LocalTables.MayPass(catalog, name, filter)) return table;
        isNext = true;
        return NextAfter(catalog, name, filter);
    }

    private static TableDefinition? NextAfter(DatabaseCatalog catalog, TableName? name, TableFilter filter)
    {
        TableDefinition? next = null;
        foreach (var table in catalog.Tables.Values.Concat(catalog.Hidden.Values))
        {
            if (table.Name == HiddenTables.Schema || !LocalTables.MayPass(catalog, table.Name, filter)) continue;
            if (name is { } after && Compare(table.Name, after) <= 0) continue;
            if (next is null || Compare(table.Name, next.Name) < 0) next = table;
        }

        return next;
    }

    /// <summary>Stages come first. The rows of one that is swapped in while it is walked are then still ahead, under the name of its table.</summary>
    private static int Compare(TableName one, TableName other) =>
        HiddenTables.Has(other).CompareTo(HiddenTables.Has(one)) is not 0 and var order ? order : string.CompareOrdinal(one.Value, other.Value);

    /// <summary>Copies what must outlive the cursor, because the cursor uses its memory again.</summary>
    internal static RecordKey Owned(RecordKey key) => new(key.Bytes.ToArray());

    internal static CopiedChange Owned(in CopiedChange change) =>
        change with { Change = change.Change with { Value = change.Change.Value with { Values = change.Change.Value.Values.ToArray() } } };
}
