using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Windows;

/// <summary>Finds the frame of each row of a partition. Both edges move on from where they were, so all frames together cost one pass.</summary>
internal sealed class FrameWalk(WindowPlan plan, Partition rows)
{
    private readonly Frame _frame = plan.Call.Frame;
    private long _start;
    private long _end;

    /// <summary>The first row of the frame, and the one after its last.</summary>
    public (long Start, long End) Of(long place)
    {
        _start = Edge(_frame.Start, place, _start, isEnd: false);
        _end = Edge(_frame.End, place, _end, isEnd: true);
        return (_start, Math.Max(_start, _end));
    }

    private long Edge(FrameEdge edge, long place, long found, bool isEnd)
    {
        if (double.IsInfinity(edge.Offset)) return edge.Offset < 0 ? 0 : rows.Count;
        if (_frame.Unit == FrameUnit.Rows) return (long)Math.Clamp(place + edge.Offset + (isEnd ? 1 : 0), 0, rows.Count);
        var target = Moved(PositionOf(place), edge);
        while (found < rows.Count && IsBefore(found)) found++;
        // A month after a later time can be an earlier one, where the month is too short for its day.
        while (edge.Months != 0 && found > 0 && !IsBefore(found - 1)) found--;
        return found;

        bool IsBefore(long other) => isEnd ? PositionOf(other) <= target : PositionOf(other) < target;
    }

    private double Moved(double position, FrameEdge edge)
    {
        if (edge.Months == 0 || double.IsInfinity(position)) return position + edge.Offset;
        var sign = plan.Call.Order[0].Descending ? -1 : 1;
        return sign * DateFunctions.Shifted(sign * position, sign * edge.Months, sign * edge.Offset) ?? Math.Sign(edge.Months) * double.MaxValue;
    }

    /// <summary>A number that never falls from row to row. Nulls lie infinitely far from all values, so they are only in each other's range.</summary>
    private double PositionOf(long place)
    {
        if (!_frame.MeasuresValues) return rows.GroupOf(place);
        var (value, direction) = (rows[place][plan.Order], plan.Call.Order[0]);
        if (value is null) return direction.NullsLast ? double.PositiveInfinity : double.NegativeInfinity;
        return SqlOrder.IsNumber(value) ? Math.Clamp(SqlValue.Number(value)!.Value, double.MinValue, double.MaxValue) * (direction.Descending ? -1 : 1)
            : throw rows.Room.Run.Text.Invalid(plan.Call.Function.At, "RANGE with a distance needs numbers or times in ORDER BY: use ROWS or GROUPS");
    }
}
