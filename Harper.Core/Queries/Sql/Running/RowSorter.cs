using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Running;

/// <summary>A <see cref="CellSorter"/> for boxed rows of one length, which are sorted by their last values.</summary>
internal sealed class RowSorter(Direction[] directions, long? keep, SqlRun run)
{
    private CellSorter? _sorter;
    private Cell[] _row = [];
    private int _width;

    /// <summary>The slots of a row that ends with its terms, beginning with those.</summary>
    public static int[] TermsFirst(int width, int terms) => [.. Enumerable.Range(width - terms, terms), .. Enumerable.Range(0, width - terms)];

    public void Add(object?[] row)
    {
        if (_sorter is null)
        {
            // Without any term, a slot that stays null keeps the rows in their order.
            (_width, _row) = (row.Length, new Cell[row.Length + (directions.Length == 0 ? 1 : 0)]);
            _sorter = new CellSorter(TermsFirst(_row.Length, Math.Max(1, directions.Length)), directions.Length == 0 ? [default] : directions, keep, run);
        }
        for (var slot = 0; slot < _width; slot++) _row[slot] = Cell.Unbox(row[slot]);
        _sorter.Add(_row);
    }

    public IEnumerable<object?[]> InOrder() => _sorter?.Merged(_row).Select(_ => RowFlow.Box(_row, _width)) ?? [];
}
