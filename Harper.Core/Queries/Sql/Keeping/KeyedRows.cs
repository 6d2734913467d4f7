using Harper.Core.Sql.Running;

namespace Harper.Core.Sql.Keeping;

/// <summary>
/// Any number of rows that are found by their first values. While there is room they lie in a dictionary. Otherwise they are sorted by the hash of their key
/// into the scratch file, and only a few hashes stay in memory.
/// </summary>
/// <param name="keyLength">How many of the first values of a row are its key.</param>
/// <param name="isSet">One row of each key is enough.</param>
internal sealed class KeyedRows(int keyLength, bool isSet, RowRoom room)
{
    private const int RowsPerMark = 32;

    private readonly Dictionary<object, List<object?[]>> _byKey = new(SqlOrder.Equality);
    private readonly RowList _sorted = new(room);
    private readonly List<double> _marks = [];
    private RowSorter? _sorter;
    private long _bytes;

    public long Bytes => _bytes + _sorted.Bytes;

    /// <summary>A set that went to the file may have kept a key more than once.</summary>
    public long Count => _byKey.Count + _sorted.Count;

    public IEnumerable<object?[]> All => _byKey.Values.SelectMany(rows => rows).Concat(_sorted.From(0));

    public void Add(object?[] row)
    {
        if (_sorter is not null)
        {
            _sorter.Add([.. row, HashOf(row[..keyLength])]);
            return;
        }
        var key = row[..keyLength];
        if (!_byKey.TryGetValue(key, out var same)) _byKey[key] = [row];
        else if (isSet) return;
        else same.Add(row);
        Hold(SqlValue.Size(row) + 128);
        if (room.HasRoomFor(_bytes)) return;
        _sorter = new RowSorter([default], keep: null, room.Run);
        foreach (var kept in All) Add(kept);
        Clear();
    }

    /// <summary>Called after the last row was added.</summary>
    public async ValueTask CloseAsync()
    {
        foreach (var row in _sorter?.InOrder() ?? [])
        {
            await room.Run.NextRowAsync().ConfigureAwait(false);
            if (_sorted.Count % RowsPerMark == 0) _marks.Add((double)row[^1]!);
            _sorted.Add(row);
        }
        _sorter = null;
        Hold(16L * _marks.Count);
    }

    /// <summary>The rows of a key, in the order in which they were added. They may have more values than then.</summary>
    public IEnumerable<object?[]> Find(object?[] key)
    {
        if (_marks.Count == 0) return _byKey.GetValueOrDefault(key) ?? [];
        var hash = HashOf(key);
        // No hash is a half, so the search ends at the first mark that is not less.
        return _sorted.From(Math.Max(0L, ~_marks.BinarySearch(hash - 0.5) - 1) * RowsPerMark).TakeWhile(row => (double)row[^1]! <= hash)
            .Where(row => (double)row[^1]! == hash && SqlOrder.Compare(row[..keyLength], key) == 0);
    }

    /// <summary>Gives the memory back.</summary>
    public void Clear()
    {
        _byKey.Clear();
        _byKey.TrimExcess();
        _sorted.Clear();
        _marks.Clear();
        Hold(-_bytes);
    }

    private static double HashOf(object?[] key) => SqlOrder.Equality.GetHashCode(key);

    private void Hold(long bytes)
    {
        _bytes += bytes;
        room.Hold(bytes);
    }
}
