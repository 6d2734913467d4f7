using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>
/// Reads the stored rows of a large batch with one cursor, which costs a fraction of a lookup for each. It gives up when the keys descend or lie far apart.
/// </summary>
internal sealed class SequentialRows(IOrderedStore store, TableState table, RecordKey last) : IDisposable
{
    /// <summary>Fewer rows do not pay for opening a cursor.</summary>
    public const int MinRows = 200;

    private const int MaxSteps = 8;

    private IStoreCursor? _cursor;
    private RecordKey _previous;
    private bool _isScattered;

    /// <param name="storeKey">The key with the prefix of its table.</param>
    /// <returns>False if the caller has to look the row up.</returns>
    public bool TryRead(TableState of, RecordKey key, ReadOnlySpan<byte> storeKey, out Row? row)
    {
        row = null;
        _isScattered = _isScattered || of != table || key.CompareTo(_previous) < 0 || key.CompareTo(last) > 0;
        if (_isScattered) return false;
        _previous = key;
        if (_cursor is null)
        {
            _cursor = store.Cursor(Family.Rows);
            _cursor.SetBounds(storeKey.ToArray(), [.. StoreKeys.Table(table.Id), .. last.Span, 0]);
            _cursor.Seek(storeKey);
        }

        for (var steps = 0; steps <= MaxSteps; steps++)
        {
            var order = _cursor.Valid ? _cursor.Key.SequenceCompareTo(storeKey) : 1;
            if (order == 0) row = RowCodec.Read(_cursor.Value.ToArray(), table.Shapes);
            if (order >= 0) return true;
            _cursor.Next();
        }

        _isScattered = true;
        return false;
    }

    public void Dispose() => _cursor?.Dispose();
}
