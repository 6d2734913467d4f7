using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Keeping;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Nesting;

/// <summary>A single reader gets these rows as they are made. For more readers they are made once and kept.</summary>
internal sealed class KeptRows(RowSource rows, StatementState state) : RowSource
{
    private RowList? _kept;
    private bool _isExplained;

    /// <summary>The rows are to be kept at the next reading.</summary>
    public bool IsShared { get; set; }

    /// <summary>The rows depend on an outer row, so they are never kept.</summary>
    public bool Varies { get; init; }

    public override SourceColumn[] Columns { get; } = rows.Columns;

    public override long Estimate => rows.Estimate;

    public override double Records => rows.Records;

    /// <summary>Only the first reader shows the steps, since names that each read the one before twice would double them again and again.</summary>
    public override IEnumerable<object?[]> Steps
    {
        get
        {
            (var isShown, _isExplained) = (_isExplained, true);
            return isShown ? [] : rows.Steps;
        }
    }

    public override IEnumerable<object?[]> StepsFor(int[] slots, RowWish wish)
    {
        if (_isExplained || _kept is not null) return Steps;
        _isExplained = true;
        return rows.StepsFor(slots, wish);
    }

    public override double Values(int column) => rows.Values(column);

    public override IAsyncEnumerable<object?[]> ReadAsync()
    {
        if (IsShared && !Varies) return KeptAsync();
        IsShared = true;
        return rows.ReadAsync();
    }

    /// <summary>Rows that are kept serve all readers, so no wish narrows them.</summary>
    public override IEnumerable<Task?> Read(Cell[] row, int[] slots, RowWish? wish)
    {
        if (IsShared && !Varies) return base.Read(row, slots, wish);
        IsShared = true;
        return rows.Read(row, slots, wish);
    }

    private async IAsyncEnumerable<object?[]> KeptAsync()
    {
        if (_kept is null)
        {
            var kept = new RowList(state.Kept);
            await state.ReadAsync(rows, row =>
            {
                kept.Add(row);
                return true;
            }).ConfigureAwait(false);
            _kept = kept;
        }
        for (var place = 0L; place < _kept.Count; place++) yield return _kept[place];
    }
}
