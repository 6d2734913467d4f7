using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Running;

/// <summary>
/// Sorts any number of rows, and keeps equal rows in their order. When its memory is full it writes a sorted part to the scratch file, and in the end it merges
/// the parts.
/// </summary>
/// <param name="slots">Those that are kept of each row, beginning with one for each direction.</param>
/// <param name="keep">How many of the first rows are wanted; null: all.</param>
internal sealed class CellSorter(int[] slots, Direction[] directions, long? keep, SqlRun run)
{
    private const int EntryBytes = 18;

    private readonly ByteBuilder _bytes = new();
    private readonly List<RowFile> _parts = [];
    private readonly int _width = slots.Max() + 1;
    private RowHeap _heap = new(run);
    private ulong[] _beginnings = new ulong[16];

    /// <summary>A later row has a greater address.</summary>
    private int[] _addresses = new int[16];
    private int _count;
    private Cell[]? _lastKept;

    public void Add(Cell[] row)
    {
        if (_lastKept is not null && Compare(row, _lastKept) >= 0) return;
        Append(row);
        if (_count > (2 * keep) + 256) Shorten();
        if (!Threshold.SpilledSort.IsExceeded(_heap.Bytes, run.Host.StepBytes)) return;
        var (part, each) = (new RowFile(slots, run), new Cell[_width]);
        foreach (var _ in Sorted(each)) part.Add(each);
        part.Close();
        _parts.Add(part);
    }

    /// <summary>Fills the slots with row after row.</summary>
    public IEnumerable<Task?> InOrder(Cell[] row) => RowFlow.Paced(_parts.Count == 0 ? Sorted(row) : Merged(row), run);

    public IEnumerable<Task?> Of(IEnumerable<Task?> rows, Cell[] row)
    {
        foreach (var wait in rows)
        {
            if (wait is null) Add(row);
            else yield return wait;
        }
        foreach (var wait in InOrder(row)) yield return wait;
    }

    /// <summary>The same without pauses, for a caller that makes its own.</summary>
    public IEnumerable<long> Merged(Cell[] row)
    {
        var heads = new PriorityQueue<IEnumerator<long>, (Cell[] Row, int Turn)>(
            Comparer<(Cell[] Row, int Turn)>.Create((one, other) => Compare(one.Row, other.Row) is var order and not 0 ? order : one.Turn - other.Turn));
        for (var turn = 0; turn <= _parts.Count; turn++)
        {
            var each = new Cell[_width];
            var part = (turn < _parts.Count ? _parts[turn].Read(each) : Sorted(each)).GetEnumerator();
            if (part.MoveNext()) heads.Enqueue(part, (each, turn));
        }
        while (heads.TryDequeue(out var part, out var head))
        {
            foreach (var slot in slots) row[slot] = head.Row[slot];
            yield return 0;
            if (part.MoveNext()) heads.Enqueue(part, head);
        }
    }

    private void Append(Cell[] row)
    {
        if (_count == _addresses.Length)
        {
            Array.Resize(ref _addresses, 2 * _count);
            Array.Resize(ref _beginnings, 2 * _count);
        }
        _beginnings[_count] = CellOrder.Beginning(row[slots[0]], directions[0]);
        _addresses[_count++] = _heap.Add(CellCodec.Write(row, slots, _bytes.Clear()), EntryBytes);
    }

    /// <summary>Forgets the rows that can no longer be among the first.</summary>
    private void Shorten()
    {
        Sort();
        var (all, count, each) = (_heap, _count, new Cell[_width]);
        (_heap, _count) = (new RowHeap(run), 0);
        while (_count < count)
        {
            CellCodec.Read(all.At(_addresses[_count], out var at), ref at, each, slots);
            Append(each);
        }
        _lastKept = Array.ConvertAll(each, static cell => cell.Copy());
        all.Clear();
    }

    /// <summary>Gives the rows in memory, and forgets them.</summary>
    private IEnumerable<long> Sorted(Cell[] row)
    {
        try
        {
            Sort();
            for (var place = 0; place < _count; place++)
            {
                CellCodec.Read(_heap.At(_addresses[place], out var at), ref at, row, slots);
                yield return 0;
            }
        }
        finally
        {
            _heap.Clear();
            _count = 0;
        }
    }

    private void Sort()
    {
        _beginnings.AsSpan(0, _count).Sort(_addresses.AsSpan(0, _count));
        Comparison<int> compare = Compare;
        var wanted = (int)Math.Min(_count, keep ?? _count);
        for (int from = 0, to = 1; from < wanted; from = to++)
        {
            while (to < _count && _beginnings[to] == _beginnings[from]) to++;
            if (to - from > 1) _addresses.AsSpan(from..to).Sort(compare);
        }
        _count = wanted;
    }

    private int Compare(int one, int other)
    {
        var (left, right) = (_heap.At(one, out var leftAt), _heap.At(other, out var rightAt));
        foreach (var direction in directions)
            if (CellOrder.Compare(CellCodec.Read(left, ref leftAt), CellCodec.Read(right, ref rightAt), direction) is var order and not 0) return order;
        return one - other;
    }

    private int Compare(Cell[] one, Cell[] other)
    {
        for (var term = 0; term < directions.Length; term++)
            if (CellOrder.Compare(one[slots[term]], other[slots[term]], directions[term]) is var order and not 0) return order;
        return 0;
    }
}
