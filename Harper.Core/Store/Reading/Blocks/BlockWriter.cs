using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>Copies some attributes of stored rows into columns, straight from the store's memory. Rows that readers do not see are left out.</summary>
internal sealed class BlockWriter(TableStore store, string[] attributes)
{
    private const int MaxShapes = 256;

    private static readonly (double From, double Until) Always = (double.NegativeInfinity, double.PositiveInfinity);

    private readonly ByteBuilder[] _columns = Array.ConvertAll(attributes, _ => new ByteBuilder(4096));
    private readonly int _keys = Array.IndexOf(attributes, ColumnScan.Keys);
    private readonly int _holders = Array.FindIndex(attributes, HoldersColumn.IsName);
    private readonly PlainRows _plain = new(store.Table, store.Names);
    private readonly VisibleRecords _visible = new(store.Now);
    private readonly Dictionary<Shape, Layout> _layouts = [];
    private HoldersColumn.Writer? _holdersOfRows;
    private Layout? _last;
    private (double From, double Until) _time = Always;
    private int _rows;
    private long _bytes;

    private HoldersColumn.Writer Holders => _holdersOfRows ??= new(store.Table.Routing!.Layout);

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        if (_holders < 0 && _plain.ShapeOf(stored, out var head) is { } shape)
        {
            if (IsSeen(head.ExpiresAt)) Add(key, shape, stored[head.Length..]);
            return;
        }
        var row = RowCodec.Read(stored.ToArray(), store.Names);
        if (row.IsPassing || !IsSeen(row.ExpiresAt) || !_visible.TrySee(store.Table, new RecordKey(key.ToArray()), row, out var seen)) return;
        Add(key, seen.Record.Shape, seen.Record.Values.Span);
        if (_holders >= 0) Holders.Add(seen.Key, row);
    }

    /// <summary>The rows that were added since the last block.</summary>
    /// <param name="time">When a reader sees just these rows.</param>
    public ColumnBlock Take(out (double From, double Until) time)
    {
        var block = new ColumnBlock(_rows, [.. _columns.Select(Pack)], _bytes);
        foreach (var column in _columns) column.Clear();
        (time, _time, _rows, _bytes) = (_time, Always, 0, 0);
        return block;
    }

    private BlockColumn Pack(ByteBuilder column, int place) =>
        place == _keys ? StoredColumn.OfKeys(column.Written, _rows) : place == _holders ? Holders.Take() : BlockColumn.Of(column.Written, _rows);

    private bool IsSeen(double? expiresAt)
    {
        if (expiresAt is not { } at || double.IsNaN(at)) return true;
        _time = at <= store.Now ? (Math.Max(_time.From, at), _time.Until) : (_time.From, Math.Min(_time.Until, at));
        return at > store.Now;
    }

    private void Add(ReadOnlySpan<byte> key, Shape shape, ReadOnlySpan<byte> values)
    {
        var layout = ReferenceEquals(shape, _last?.Shape) ? _last : _last = LayoutOf(shape);
        _rows++;
        _bytes += values.Length;
        foreach (var column in layout.Columns)
        {
            var length = ValueLength.Of(values);
            column?.Bytes(values[..length]);
            values = values[length..];
        }
        foreach (var column in layout.Absent) column.Byte(ColumnBlock.Absent);
        if (_keys >= 0) _columns[_keys].UInt16(checked((ushort)key.Length)).Bytes(key);
    }

    private Layout LayoutOf(Shape shape)
    {
        if (_layouts.TryGetValue(shape, out var known)) return known;
        if (_layouts.Count == MaxShapes) _layouts.Clear();
        var places = attributes.Select((name, column) => (Place: shape.IndexOf(name), Column: _columns[column]))
            .Where((_, column) => column != _keys && column != _holders).ToList();
        var columns = new ByteBuilder?[places.Select(one => one.Place + 1).DefaultIfEmpty().Max()];
        foreach (var (place, column) in places.Where(one => one.Place >= 0)) columns[place] = column;
        return _layouts[shape] = new Layout(shape, columns, [.. places.Where(one => one.Place < 0).Select(one => one.Column)]);
    }

    /// <param name="Columns">For each attribute of the shape its column, up to the last that has one.</param>
    private sealed record Layout(Shape Shape, ByteBuilder?[] Columns, ByteBuilder[] Absent);
}
