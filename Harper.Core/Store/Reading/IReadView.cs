using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>
/// A database at one moment: a snapshot of the store with the catalog of that moment. Each request opens one, and disposes it after 30 s at most. Only one
/// thread at a time may use it. Deleted and expired rows are left out, except by the members that return rows with their stamps.
/// </summary>
public interface IReadView : IDisposable
{
    DatabaseCatalog Catalog { get; }

    /// <summary>The time by which this view decides which rows have expired, in milliseconds since 1970.</summary>
    double Now { get; }

    /// <summary>Reads a record as readers see it: counters are added up, and the primary key is among the attributes. False: there is none.</summary>
    bool TryRead(TableDefinition table, RecordKey key, out VisibleRecord record);

    /// <summary>Reads a row with its stamps, even if it is deleted or expired; null: the store has no row for the key.</summary>
    Row? ReadRow(TableDefinition table, RecordKey key);

    /// <summary>Returns records in key order, beginning after <paramref name="after"/> in the direction of the scan.</summary>
    IRecordCursor Scan(TableDefinition table, RecordKey? after = null, bool descending = false);

    /// <summary>The same scan for a search, which may end it among deleted and expired rows.</summary>
    internal IRecordCursor Scan(TableDefinition table, RecordKey? after, bool descending, ScanWatch? watch) => Scan(table, after, descending);

    /// <summary>Returns rows in key order, deleted and expired ones included. For copies and digests.</summary>
    IRowCursor ScanRows(TableDefinition table, RecordKey? after = null);

    /// <summary>
    /// Returns the records whose indexed attribute lies in a range, ordered by its value and then by key. The bounds are values in ordered-binary form; a null
    /// bound is open. The index holds only the beginning of long values, so these are compared with the record itself.
    /// </summary>
    IRecordCursor ScanIndex(TableDefinition table, AttributeDefinition attribute, IndexRange range, bool descending = false);

    /// <summary>
    /// The keys of the rows that this node keeps only until their holders have them: as of now, and not of the snapshot. No index and no scan shows these.
    /// </summary>
    internal IEnumerable<RecordKey> PassingKeys(TableDefinition table) => [];

    /// <summary>Like <see cref="PassingKeys"/>, but it may leave out deleted rows.</summary>
    internal IEnumerable<RecordKey> LivePassingKeys(TableDefinition table) => PassingKeys(table);

    /// <summary>The table's entries and counts; null: the view must see every record that a search passes over.</summary>
    internal TableStore? StoreOf(TableDefinition table) => null;

    /// <summary>The stores of the table's write intents, the latest first, and then its own. A row hides those of later layers.</summary>
    internal TableStore[] LayersOf(TableDefinition table) => StoreOf(table) is { } store ? [store] : [];

    /// <summary>How many records a table has: a running estimate, or with <paramref name="exact"/> a count by scanning.</summary>
    long Count(TableDefinition table, bool exact);

    /// <summary>
    /// Reads transactions that were set aside, for a copy (rule 24): in order, up to so many bytes, but at least one transaction. Those that keep their place
    /// among the changes of their origin while they wait are left out, because the log brings them when their time has come.
    /// </summary>
    /// <param name="after">Where the last call ended (<see cref="HeldStretch.Next"/>); empty: the beginning.</param>
    HeldStretch ReadHeld(ReadOnlyMemory<byte> after, long maxBytes);

    /// <summary>Reads the contents of blobs that are kept with the set-aside transaction of this stamp, in order.</summary>
    IEnumerable<BlobPiece> ReadBlobs(Stamp stamp);

    /// <summary>Reads a blob's content from an offset to the end of its piece; null: it is not on this node.</summary>
    /// <param name="file">The name in the record (<see cref="BlobValue.File"/>).</param>
    BlobPart? ReadBlob(string file, long offset) => null;

    /// <summary>False: no record refers to a stored blob.</summary>
    bool HasBlobs => false;

    /// <summary>The properties of the retained publish that made the record; empty: it has none.</summary>
    internal ReadOnlyMemory<byte> ReadProperties(TableDefinition table, in VisibleRecord record) => default;

    /// <summary>The table's indexes of vectors, and a commit that the view surely has; null: the view offers none.</summary>
    internal (Vectors.TableVectors Indexes, long Commit)? VectorsOf(TableDefinition table) => null;
}

public static class ReadViewContents
{
    /// <summary>
    /// The longest text that is put into JSON, because an answer in JSON holds each record in memory. For a longer text the answer gives only type and size.
    /// </summary>
    private const long MaxTextBytes = 64 << 20;

    /// <summary>Returns the record with its stored texts in place of their blobs, for readers of JSON.</summary>
    public static VisibleRecord WithTexts(this IReadView view, in VisibleRecord record) => record with { Record = BlobValue.WithTexts(record.Record, view.ReadContent) };

    /// <summary>The whole content of a blob; null: it is not on this node, or too long.</summary>
    public static byte[]? ReadContent(this IReadView view, string file)
    {
        if (view.ReadBlob(file, 0) is not { Length: <= MaxTextBytes } part) return null;
        var content = new byte[part.Length];
        for (var offset = 0L; offset < content.Length && !part.Content.IsEmpty;)
        {
            part.Content.CopyTo(content.AsMemory((int)offset));
            offset += part.Content.Length;
            if (offset == content.Length || view.ReadBlob(file, offset) is not { } next) break;
            part = next;
        }

        return content;
    }

    /// <summary>
    /// Returns the contents of all blobs in a transaction, piece by piece. Callers collect them in memory, so this is only for transactions that were set
    /// aside, which are rare. The contents of applied transactions may be larger than memory.
    /// </summary>
    public static IEnumerable<BlobPiece> ReadContents(this IReadView view, Transactions.Transaction transaction) =>
        transaction.Changes.SelectMany(change => BlobValue.Files(change.Value) ?? []).Distinct().SelectMany(view.ReadPieces)
            .Select(piece => piece with { Of = transaction.Stamp });

    /// <summary>The content of a blob, piece by piece; empty: it is not on this node.</summary>
    internal static IEnumerable<BlobPiece> ReadPieces(this IReadView view, string file)
    {
        for (var offset = 0L; view.ReadBlob(file, offset) is { } part; offset += part.Content.Length)
        {
            var isLast = offset + part.Content.Length >= part.Length;
            yield return new BlobPiece(file, offset, isLast, null, part.Content);
            if (isLast) break;
        }
    }
}

/// <param name="Length">The length of the whole content.</param>
public readonly record struct BlobPart(ReadOnlyMemory<byte> Content, long Length);

/// <param name="Next">Where the next call continues; null: nothing is left.</param>
public readonly record struct HeldStretch(ImmutableArray<HeldTransaction> Transactions, ReadOnlyMemory<byte>? Next)
{
    /// <summary>The transactions that wait for their time in their origin's order. The stream brings them later, except to that origin.</summary>
    internal IReadOnlyList<HeldTransaction>? Deferred { get; init; }
}

/// <summary>A range of index values in ordered-binary form.</summary>
public readonly record struct IndexRange(
    ReadOnlyMemory<byte>? From = null, bool FromInclusive = true, ReadOnlyMemory<byte>? To = null, bool ToInclusive = true)
{
    /// <summary>A scan goes on after this place; null: it begins with the range.</summary>
    public IndexPlace? After { get; init; }

    internal ScanWatch? Watch { get; init; }

    /// <summary>The keys of one value run against the direction of the scan. Not for spread tables, whose nodes merge their scans in one order.</summary>
    internal bool TurnsTies { get; init; }
}

/// <summary>A record as readers see it. Its memory is valid until the cursor that gave it moves, or the view is disposed.</summary>
/// <param name="Version">The row's version, milliseconds since 1970.</param>
public readonly record struct VisibleRecord(RecordKey Key, EncodedRecord Record, double Version, double? ExpiresAt);

public interface IRecordCursor : IDisposable
{
    bool MoveNext();

    VisibleRecord Current { get; }
}

public interface IRowCursor : IDisposable
{
    bool MoveNext();

    RecordKey Key { get; }

    Row Row { get; }
}
