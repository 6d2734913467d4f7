using System.Buffers.Binary;
using System.Collections.Concurrent;
using Harper.Core.Keys;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Reading;

/// <summary>
/// Short runs of rows from all over a table, or all rows of a small one. The planner of joins tries conditions on them. Drawing one takes a few milliseconds,
/// so it is not stored. Safe for any thread.
/// </summary>
internal sealed class TableSample
{
    private const int Places = 64, RowsOfPlace = 8, MostBytes = 256 << 10, MostColumns = 64;

    private readonly List<(byte[] Key, byte[] Stored)> _rows = [];
    private readonly ConcurrentDictionary<string, BlockColumn> _columns = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, double> _values = new(StringComparer.Ordinal);
    private readonly long _changes, _records;
    private readonly double _now;

    private TableSample(TableStore store)
    {
        (_changes, _records, _now) = (store.State.Changes, store.Rows, store.Now);
        using var cursor = store.Snapshot.LiveRows();
        var (all, bytes) = (store.AllRows, 0L);
        cursor.SetBounds(all.From, all.To);
        cursor.SeekForPrevious(all.To);
        var last = IsWithin() ? cursor.Key[StoreKeys.TablePrefix..].ToArray() : [];
        cursor.Seek(all.From);
        var first = IsWithin() ? cursor.Key[StoreKeys.TablePrefix..].ToArray() : [];
        for (var place = 0; place < Places && IsWithin(); place++)
        {
            byte[] next = [.. all.From, .. _records > Places * RowsOfPlace ? Between(first, last, (double)place / Places) : []];
            if (cursor.Key.SequenceCompareTo(next) < 0) cursor.Seek(next);
            for (var left = RowsOfPlace; left > 0 && IsWithin() && bytes < (place + 1L) * MostBytes / Places; left--, cursor.Next())
            {
                bytes += cursor.Value.Length;
                if (bytes <= 2 * MostBytes) _rows.Add((cursor.Key[StoreKeys.TablePrefix..].ToArray(), cursor.Value.ToArray()));
            }
        }

        Rows = Read(store, []).Rows;

        bool IsWithin() => cursor.Valid && cursor.Key.StartsWith(all.From);
    }

    public int Rows { get; }

    /// <summary>The last sample serves until a tenth of the table has changed.</summary>
    public static TableSample Of(TableStore store) =>
        store.State.Sample is { } known && 10 * (store.State.Changes - known._changes) <= known._records ? known : store.State.Sample = new TableSample(store);

    public BlockColumn Column(TableStore store, string attribute)
    {
        if (_columns.TryGetValue(attribute, out var known)) return known;
        if (_columns.Count >= MostColumns) _columns.Clear();
        return _columns[attribute] = Read(store, [attribute]).Columns[0];
    }

    /// <summary>About how many different values an attribute has. Neighbours often share theirs, so Chao's estimate is given places in place of rows.</summary>
    public double Values(TableStore store, string attribute)
    {
        if (_values.TryGetValue(attribute, out var known)) return known;
        var (column, value, places) = (Column(store, attribute), new ByteBuilder(), new Dictionary<RecordKey, ulong>());
        for (var row = 0; row < Rows; row++)
        {
            column.TryWrite(row, value.Clear());
            var bytes = new RecordKey(value.Written.ToArray());
            places[bytes] = places.GetValueOrDefault(bytes) | (1UL << (row / RowsOfPlace));
        }

        var (once, twice) = (places.Values.Count(bits => ulong.PopCount(bits) == 1), places.Values.Count(bits => ulong.PopCount(bits) == 2));
        var most = (double)_records * places.Count / Math.Max(1, Rows);
        return _values[attribute] = Math.Max(1, twice == 0 && once > Places ? most : Math.Min(most, places.Count + (once * (once - 1d) / (2 * (twice + 1)))));
    }

    /// <summary>A key at some share of the way from one to another.</summary>
    private static byte[] Between(byte[] first, byte[] last, double share)
    {
        var key = new byte[OrderedNumber.FullBytes + 1];
        if (IsNumber(first) && IsNumber(last) && (OrderedNumber.Read(first) * (1 - share)) + (OrderedNumber.Read(last) * share) is var number)
            return double.IsFinite(number) ? key[..OrderedNumber.Write(key, number, inArray: false)] : [];
        var same = first.AsSpan().CommonPrefixLength(last);
        BinaryPrimitives.WriteUInt32BigEndian(key, (uint)((NumberOf(first) * (1 - share)) + (NumberOf(last) * share)));
        return [.. first[..same], .. key[..4]];

        static bool IsNumber(byte[] key) => key is [>= 8 and < 24, ..] and { Length: <= OrderedNumber.FullBytes };
        uint NumberOf(byte[] key) => BinaryPrimitives.ReadUInt32BigEndian([.. key[same..], 0, 0, 0, 0]);
    }

    private ColumnBlock Read(TableStore store, string[] attributes)
    {
        var writer = new BlockWriter(store with { Now = _now }, attributes);
        foreach (var (key, stored) in _rows) writer.Add(key, stored);
        return writer.Take(out _);
    }
}
