using System.Runtime.CompilerServices;
using Harper.Core.Reading;
using Harper.Core.Sql.Cells;

namespace Harper.Core.Sql.Running;

/// <summary>The columns of a scan as lanes.</summary>
/// <param name="withTexts">Reads the long texts of a value that has blobs; null: they stay as they are.</param>
internal sealed class ScannedLanes(BlockColumn[] columns, int[] slots, Func<byte[], Cell>? withTexts) : ILaneSource
{
    public int[] Slots => slots;

    public Lane Read(int column, int[] rows, RowBlock block)
    {
        Lane lane = columns[column] is StoredColumn stored ? new CellLane(row => CellOf(stored, rows[row], block))
            : NumbersOf((NumberColumn)columns[column], rows, block);
        if (columns[column].Codes is { } codes) (lane.Codes, lane.CodeCount) = (() => CodesOf(codes, rows, block), columns[column].CodeCount);
        return lane;
    }

    private static NumberLane NumbersOf(NumberColumn column, int[] rows, RowBlock block)
    {
        var lane = block.NewLane(column.IsDates ? CellKind.Date : CellKind.Number);
        column.Read(rows.AsSpan(0, block.Count), lane.Values, block.IsWhole);
        return lane;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static int[] CodesOf(byte[] codes, int[] rows, RowBlock block)
    {
        var picked = block.NewPlaces(block.Count);
        for (var row = 0; row < block.Count; row++) picked[row] = codes[rows[row]];
        return picked;
    }

    private Cell CellOf(StoredColumn column, int row, RowBlock block)
    {
        var at = column.StartOf(row);
        var cell = CellCodec.Read(column.Values, ref at);
        if (cell.IsText || cell.Kind != CellKind.Boxed || withTexts is null || !SqlCodec.HasBlob(cell.Boxed)) return cell;
        block.NeedRun().Host.CheckDeadline();
        return withTexts(column[row].ToArray());
    }
}
