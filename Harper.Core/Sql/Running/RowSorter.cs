using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Running;

/// <summary>
/// Sorts any number of rows by their last values, and keeps equal rows in their order. When its memory is full it writes a sorted part to the scratch file, and
/// in the end it merges the parts.
/// </summary>
/// <param name="keep">How many of the first rows are wanted; null: all.</param>
internal sealed class RowSorter(Direction[] directions, long? keep, SqlRun run) : IComparer<(object?[] Row, long Turn)>
{
    private readonly List<(object?[] Row, long Turn)> _rows = [];
    private readonly List<IEnumerable<object?[]>> _parts = [];
    private (object?[] Row, long Turn)? _lastKept;
    private long _turn;
    private long _bytes;

    public void Add(object?[] row)
    {
        var entry = (row, _turn++);
        if (_lastKept is { } last && Compare(entry, last) > 0) return;
        _rows.Add(entry);
        Holding(_bytes + SizeOf(row));
        if (_rows.Count > 2 * keep + 256) Sort();
        if (_bytes <= run.Host.StepBytes) return;
        Sort();
        var part = new RowFile(run);
        foreach (var (sorted, _) in _rows) part.Add(sorted);
        _parts.Add(part.Read());
        _rows.Clear();
        Holding(0);
    }

    public IEnumerable<object?[]> InOrder()
    {
        Sort();
        var heads = new PriorityQueue<IEnumerator<object?[]>, (object?[] Row, long Turn)>(this);
        foreach (var (turn, part) in _parts.Append(_rows.Select(entry => entry.Row)).Select(part => part.GetEnumerator()).Index())
            if (part.MoveNext()) heads.Enqueue(part, (part.Current, turn));
        while (heads.TryDequeue(out var part, out var head))
        {
            yield return head.Row;
            if (part.MoveNext()) heads.Enqueue(part, (part.Current, head.Turn));
        }
        _rows.Clear();
        Holding(0);
    }

    public int Compare((object?[] Row, long Turn) x, (object?[] Row, long Turn) y)
    {
        var at = x.Row.Length - directions.Length;
        foreach (var direction in directions)
        {
            var (one, other) = (x.Row[at], y.Row[at++]);
            if (SqlOrder.Compare(one, other) is var order and not 0) return (one is null || other is null ? direction.NullsLast : direction.Descending) ? -order : order;
        }
        return x.Turn.CompareTo(y.Turn);
    }

    private static long SizeOf(object?[] row) => SqlValue.Size(row) + 24;

    private void Sort()
    {
        _rows.Sort(this);
        if (keep is not { } most || _rows.Count <= most) return;
        _rows.RemoveRange((int)most, _rows.Count - (int)most);
        _lastKept = _rows[^1];
        Holding(_rows.Sum(entry => SizeOf(entry.Row)));
    }

    private void Holding(long bytes)
    {
        run.Hold(bytes - _bytes);
        _bytes = bytes;
    }
}
