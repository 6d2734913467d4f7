namespace Harper.Core.Sql.Syntax;

/// <summary>
/// What an expression takes from a sub-select: its only value, whether it has rows, a list of its values, or whether a comparison holds for any.
/// </summary>
internal enum SubQueryKind : byte { Value, Exists, List, Any }

/// <summary>The detail of a call that holds a sub-select. The arguments of that call are the values that are compared with its rows.</summary>
internal sealed record SubQuery(SelectStatement Query, SubQueryKind Kind, string Sign = "=")
{
    public const string Name = "(select)";

    public Call Of(int at, params Expression[] compared) => new(at, Name, compared) { Detail = this };
}

/// <summary>The detail of a call that has ORDER BY, WITHIN GROUP, FILTER or OVER.</summary>
internal sealed record CallClauses(List<OrderTerm> Order, bool IsWithinGroup, Expression? Filter, Window? Over);

/// <param name="Base">The named window that this one adds to.</param>
internal sealed record Window(int At, string? Base, List<Expression> Partition, List<OrderTerm> Order, Frame? Frame);

internal enum FrameUnit : byte { Rows, Range, Groups }

/// <summary>The rows of its partition that a window function sees from one row.</summary>
internal sealed record Frame(FrameUnit Unit, FrameEdge Start, FrameEdge End)
{
    public static readonly Frame UpToPeers = new(FrameUnit.Range, new FrameEdge(double.NegativeInfinity), default);

    /// <summary>An edge is a distance between the values of ORDER BY.</summary>
    public bool MeasuresValues => Unit == FrameUnit.Range && (Start.IsDistance || End.IsDistance);
}

/// <param name="Offset">Negative before the current row, and infinite for UNBOUNDED.</param>
internal readonly record struct FrameEdge(double Offset, double Months = 0)
{
    public bool IsDistance => Months != 0 || (Offset != 0 && double.IsFinite(Offset));
}
