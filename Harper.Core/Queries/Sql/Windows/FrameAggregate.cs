using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Keeping;

namespace Harper.Core.Sql.Windows;

/// <summary>An aggregate over the frames of one partition.</summary>
internal abstract class FrameAggregate
{
    private (long Start, long End)? _last;
    private object? _result;

    public static FrameAggregate Of(WindowPlan plan, Partition rows) =>
        plan.Call.Function is { Name: "COUNT" or "SUM" or "AVG" or "MEAN" or "MIN" or "MAX" or "FIRST" or "LAST", Distinct: false } function
            ? new Sliding(function.Name, plan.Arguments[0], rows) : new Growing(Aggregates.Of(plan.Call.Function, rows.Room.Run), plan.Arguments[0], rows);

    public object? Over((long Start, long End) frame)
    {
        if (frame != _last) (_result, _last) = (Compute(frame.Start, frame.End), frame);
        return _result;
    }

    /// <summary>Gives the memory back.</summary>
    public abstract void Clear();

    protected abstract object? Compute(long start, long end);

    /// <summary>Serves every aggregate, but begins anew whenever the frame has lost a row.</summary>
    private sealed class Growing(Func<Aggregate> begin, int slot, Partition rows) : FrameAggregate
    {
        private readonly RowRoom _room = new(rows.Room.Run);
        private Aggregate _state = begin();
        private long _start;
        private long _end;

        public override void Clear() => _room.Hold(-_room.Bytes);

        protected override object? Compute(long start, long end)
        {
            if (start != _start || end < _end)
            {
                Clear();
                (_state, _start, _end) = (begin(), start, start);
            }
            _room.Run.Host.CheckDeadline();
            while (_end < end) _room.Hold(_state.Add(rows[_end++][slot]));
            return _state.Result();
        }
    }

    /// <summary>
    /// For aggregates whose parts can be put together. The frame is cut in two: for the front the result from each row up to the cut is kept, and the back
    /// grows. When the front is used up the back becomes the front. So each row is added twice, and nothing is subtracted, which would lose digits.
    /// </summary>
    private sealed class Sliding(string name, int slot, Partition rows) : FrameAggregate
    {
        private readonly RowList _front = new(rows.Room);
        private (object? Value, double Count) _back;
        private long _cut;
        private long _end;

        public override void Clear() => _front.Clear();

        protected override object? Compute(long start, long end)
        {
            if (start > _cut || start < _cut - _front.Count || end < _end) CutAt(start, end);
            while (_end < end) _back = Joined(_back, PartOf(_end++));
            var (value, count) = start < _cut && _front[_cut - 1 - start] is [var front, double many] ? Joined((front, many), _back) : _back;
            return name switch
            {
                "COUNT" => count,
                "SUM" => count == 0 ? 0d : value,
                "AVG" or "MEAN" => SqlValue.Of(SqlValue.Number(value) / count),
                _ => value,
            };
        }

        private void CutAt(long start, long end)
        {
            _front.Clear();
            (_back, _cut, _end) = (default, end, end);
            var rest = _back;
            for (var place = end - 1; place >= start; place--)
            {
                rest = Joined(PartOf(place), rest);
                _front.Add([rest.Value, rest.Count]);
            }
        }

        private (object? Value, double Count) PartOf(long place)
        {
            if (place % 1024 == 0) rows.Room.Run.Host.CheckDeadline();
            var value = name is "SUM" or "AVG" or "MEAN" ? SqlValue.Numeric(rows[place][slot]) : rows[place][slot];
            return (name == "COUNT" ? null : value, value is null ? 0 : 1);
        }

        private (object? Value, double Count) Joined((object? Value, double Count) earlier, (object? Value, double Count) later) =>
            earlier.Count == 0 ? later : later.Count == 0 ? earlier : (name switch
            {
                "MIN" => Operators.Less(earlier.Value, later.Value),
                "MAX" => Operators.Greater(earlier.Value, later.Value),
                "FIRST" or "COUNT" => earlier.Value,
                "LAST" => later.Value,
                "SUM" => Total.Sum(earlier.Value, later.Value),
                _ => NumberFunctions.Add(earlier.Value, later.Value),
            }, earlier.Count + later.Count);
    }
}
