using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>Reads stored rows by key. While the keys ascend in small steps it follows them with a cursor, which is cheaper than lookups.</summary>
internal sealed class NearbyRows(IReadView view, TableDefinition table) : IDisposable
{
    private const int MaxSteps = 8;

    private readonly TableDefinition _table = table with { IgnoresIntents = true };
    private IRowCursor? _cursor;
    private RecordKey _last;
    private bool _hasRow, _isScattered;

    /// <param name="key">Must stay valid until the next call.</param>
    /// <returns>A row that is valid until the next call.</returns>
    public Row? Read(RecordKey key)
    {
        if (_cursor is null)
        {
            _cursor = view.ScanRows(_table, after: key);
            _hasRow = _cursor.MoveNext();
            return view.ReadRow(_table, _last = key);
        }

        _isScattered |= key.CompareTo(_last) <= 0;
        _last = key;
        for (var steps = 0; !_isScattered && _hasRow && _cursor.Key.CompareTo(key) < 0; _isScattered = ++steps > MaxSteps) _hasRow = _cursor.MoveNext();
        if (_isScattered) return view.ReadRow(_table, key);
        return _hasRow && _cursor.Key == key ? _cursor.Row : null;
    }

    public void Dispose() => _cursor?.Dispose();
}
