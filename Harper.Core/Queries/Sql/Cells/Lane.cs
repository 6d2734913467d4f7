namespace Harper.Core.Sql.Cells;

/// <summary>One value for each row of a <see cref="RowBlock"/>. It is valid until the rows of the block change.</summary>
internal abstract class Lane
{
    /// <summary>Gives for each row a number below <see cref="CodeCount"/>. Rows with the same number have the same value. Null: there is no such.</summary>
    public Func<int[]>? Codes { get; set; }

    public int CodeCount { get; set; }

    public abstract Cell this[int row] { get; }
}

/// <summary>Numbers, dates, or truths as 0 and 1. NaN stands for null.</summary>
/// <param name="values">Longer than the block by at least one vector.</param>
internal sealed class NumberLane(double[] values, CellKind kind) : Lane
{
    public double[] Values => values;

    public CellKind Kind => kind;

    public bool IsNumeric => kind != CellKind.Truth;

    public override Cell this[int row] => values[row] is var value && double.IsNaN(value) ? default
        : kind == CellKind.Number ? Cell.Of(value) : kind == CellKind.Date ? Cell.OfDate(value) : Cell.Of(value != 0);

    public static double Of(bool? truth) => truth switch { true => 1, false => 0, null => double.NaN };
}

/// <summary>Values of any kind. Each is read or computed when it is asked for, so large ones never pile up.</summary>
internal sealed class CellLane(Func<int, Cell> read) : Lane
{
    public override Cell this[int row] => read(row);
}
