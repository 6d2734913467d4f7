using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Vectors;

namespace Harper.Core.Search;

/// <summary>Why the nodes cannot go on with a <see cref="MergedScan"/>.</summary>
internal enum ScanObstacle { None, NoIndex, Unsettled, OddRecord }

/// <summary>A view whose scans can ask other nodes.</summary>
internal interface IMergingView
{
    /// <summary>False: it reads only what lies on this node.</summary>
    bool AsksOthers { get; }

    IRecordCursor Open(TableDefinition table, MergedScan scan);
}

/// <summary>
/// One scan of a spread table through a declared index or one of vectors. Each replica walks its own index, and the asker merges by places, which follow from
/// the records alone. A scan that meets an obstacle ends early, and another plan gives the rest. Used by one search, on one thread at a time.
/// </summary>
internal abstract class MergedScan : IPlaceOrder
{
    /// <summary>What a node answers to a scan that it cannot read, as one of an earlier version does for words.</summary>
    public const string Unknown = "The index is of a kind that this node does not know.";

    /// <summary>A node passes over no more records to find where it had stopped, since each question would pass over them again.</summary>
    private const int MostPassed = 10_000;

    /// <summary>3 stands for the words of release 0.3.0, which this version cannot look up.</summary>
    private const byte OfDeclared = 1, OfVectors = 2, OfWords = 4;

    /// <summary>The place of the record on which this node's cursor stands, which need not be computed again.</summary>
    private IndexPlace? _current;

    /// <summary>How the plan is named.</summary>
    public abstract string Text { get; }

    /// <summary>A place depends on several attributes, so the union of two rows may stand where neither of them does.</summary>
    public virtual bool NeedsCalm => false;

    /// <summary>The attributes that a place depends on.</summary>
    public abstract IEnumerable<string> Attributes { get; }

    public ScanObstacle Obstacle { get; set; }

    /// <summary>Up to here the scan has given its records; null: it has given none.</summary>
    public IndexPlace? Reached { get; set; }

    public IndexWalk Walk => new(Text, default, Descending: false) { Order = this };

    /// <exception cref="InvalidDataException">The bytes are no scan.</exception>
    public static MergedScan Read(ref StoredReader from) => from.Byte() switch
    {
        OfDeclared => DeclaredScan.ReadRest(ref from),
        OfVectors => NearScan.ReadRest(ref from),
        OfWords => WordScan.ReadRest(ref from),
        _ => throw new InvalidDataException(Unknown),
    };

    public void Write(StoredWriter to)
    {
        to.Byte(this switch { NearScan => OfVectors, WordScan => OfWords, _ => OfDeclared });
        WriteRest(to);
    }

    public abstract int Compare(IndexPlace x, IndexPlace y);

    public IndexPlace? PlaceOf(in VisibleRecord record) => _current is { } known && known.Key == record.Key ? known
        : ValueOf(record) is { } value ? new IndexPlace(new RecordKey(value), new RecordKey(record.Key.Span.ToArray())) : null;

    public bool HasGiven(in VisibleRecord record) => Reached is { } reached && PlaceOf(record) is { } place && Compare(place, reached) <= 0;

    /// <summary>Whether the record of a place would stand elsewhere in the order that the search relies on.</summary>
    public virtual bool BreaksOrder(IndexPlace place) => false;

    /// <summary>The records whose place no node may know, because the partial row here has a part of it.</summary>
    public virtual IEnumerable<RecordKey> LooseKeys() => [];

    /// <summary>Works a little on this node's index. True: there is more to do before <see cref="Open"/>.</summary>
    public virtual bool Prepare(IReadView view, TableDefinition table, VectorRoom room) => false;

    /// <summary>This node's records behind a place; null: it has no index that gives them.</summary>
    public IRecordCursor? Open(IReadView view, TableDefinition table, IndexPlace? after)
    {
        if (Records(view, table, after) is not { } records) return null;
        var (cursor, isOpen) = (new Cursor(this, records.GetEnumerator()), false);
        try
        {
            isOpen = cursor.TryPass(after);
            return isOpen ? cursor : null;
        }
        finally
        {
            if (!isOpen) cursor.Dispose();
        }
    }

    protected static IEnumerable<RecordKey> LooseKeys(TableStore store, DeclaredIndex index)
    {
        byte[] loose = [.. StoreKeys.Attribute(DeclaredIndex.SpaceOf(store.Table.Id), index.Id), .. DeclaredIndex.Loose];
        using var cursor = store.Snapshot.Cursor(Family.Index);
        var walk = new EntryWalk(cursor, new Stretch(index.Name, loose, StoreKeys.After(loose), Values: 1));
        while (walk.MoveNext()) yield return new RecordKey(walk.Key.ToArray());
    }

    protected abstract void WriteRest(StoredWriter to);

    /// <summary>Null: the scan does not return the record.</summary>
    protected abstract byte[]? ValueOf(in VisibleRecord record);

    /// <summary>May begin before the place. Null: this node has no such index.</summary>
    protected abstract IEnumerable<(IndexPlace Place, VisibleRecord Record)>? Records(IReadView view, TableDefinition table, IndexPlace? after);

    private sealed class Cursor(MergedScan scan, IEnumerator<(IndexPlace Place, VisibleRecord Record)> records) : IRecordCursor
    {
        private bool _isAhead;

        public VisibleRecord Current => records.Current.Record;

        public bool TryPass(IndexPlace? after)
        {
            for (var passed = 1; (_isAhead = records.MoveNext()) && after is { } last && scan.Compare(records.Current.Place, last) <= 0; passed++)
                if (Threshold.RowsOfHolder.IsReached(passed, MostPassed)) return false;
            return true;
        }

        public bool MoveNext()
        {
            scan._current = null;
            if (!_isAhead && !records.MoveNext()) return false;
            (_isAhead, scan._current) = (false, records.Current.Place);
            return true;
        }

        public void Dispose()
        {
            scan._current = null;
            records.Dispose();
        }
    }
}
