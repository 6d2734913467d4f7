using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Running;

/// <summary>Collects the keys of one side of a join, with a filter for each part that is a column of the other side. The filters share their memory.</summary>
internal sealed class JoinKeys
{
    private const int RowsBetweenCounts = 256;

    private readonly (CellFormula Value, Expression Column, KeyFilter Filter)[] _parts;
    private readonly Action<long> _hold;
    private long _rows, _held;

    /// <param name="hold">Counts memory, as <see cref="SqlRun.Hold"/> does.</param>
    public JoinKeys(IEnumerable<(CellFormula Value, Expression Other)> parts, long mostBytes, Action<long> hold)
    {
        var columns = parts.Where(part => part.Other is Field).ToArray();
        (_parts, _hold) = (Array.ConvertAll(columns, part => (part.Value, part.Other, new KeyFilter(mostBytes / columns.Length))), hold);
    }

    public static JoinKeys Of(RowFormula[] own, RowFormula[] other, SqlRun run) =>
        new(own.Zip(other, (value, column) => (value.Cells, column.Source)), run.Host.StepBytes, run.Hold);

    public void Add(Cell[] row)
    {
        foreach (var (value, _, filter) in _parts) filter.Add(value.Of(row));
        if (++_rows % RowsBetweenCounts == 0) Count();
    }

    public KeySieve[] Close()
    {
        KeySieve[] sieves = [.. _parts.Select(part => KeySieve.Of(part.Column, part.Filter.Close())).OfType<KeySieve>()];
        Count();
        return sieves;
    }

    /// <summary>Gives back the memory.</summary>
    public void Clear() => HoldInAll(0);

    private void Count() => HoldInAll(_parts.Sum(part => part.Filter.Bytes));

    private void HoldInAll(long bytes)
    {
        (var before, _held) = (_held, bytes);
        _hold(bytes - before);
    }
}
