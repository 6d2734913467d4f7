using Harper.Core.Sql.Keeping;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Windows;

/// <summary>Sorts boxed rows by some of their slots, and keeps equal rows in their order. Few rows are sorted sooner than they would be encoded.</summary>
internal sealed class WindowSorter(int[] slots, Direction[] directions, RowRoom room) : IComparer<object?[]>
{
    private readonly List<object?[]> _few = [];
    private RowSorter? _many;
    private long _bytes;

    public void Add(object?[] row)
    {
        if (_many is not null)
        {
            _many.Add([.. row, .. Array.ConvertAll(slots, slot => row[slot])]);
            return;
        }

        _few.Add(row);
        Hold(SqlValue.Size(row) + 16);
        if (!Threshold.SpilledSort.IsExceeded(_bytes, room.Run.Host.StepBytes / 16)) return;
        _many = new RowSorter(directions, keep: null, room.Run);
        _few.ForEach(Add);
        _few.Clear();
        Hold(-_bytes);
    }

    public IEnumerable<object?[]> InOrder() => _many?.InOrder().Select(row => row[..^slots.Length]) ?? _few.Order(this);

    public int Compare(object?[]? x, object?[]? y)
    {
        for (var term = 0; term < slots.Length; term++)
            if (SqlOrder.Compare(x![slots[term]], y![slots[term]], directions[term]) is var order and not 0) return order;
        return 0;
    }

    private void Hold(long bytes)
    {
        _bytes += bytes;
        room.Hold(bytes);
    }
}
