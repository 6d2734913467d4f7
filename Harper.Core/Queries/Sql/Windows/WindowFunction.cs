namespace Harper.Core.Sql.Windows;

/// <summary>One window function in one partition. It is asked for the rows in their order.</summary>
internal sealed class WindowFunction(WindowPlan plan, Partition rows)
{
    private readonly FrameWalk _frame = new(plan, rows);
    private FrameAggregate? _aggregate;
    private long _firstPeer;
    private long _afterPeers;

    public object? At(long place)
    {
        var name = plan.Call.Function.Name;
        return name switch
        {
            "ROW_NUMBER" => place + 1d,
            "DENSE_RANK" => rows.GroupOf(place) + 1,
            "RANK" => PeersOf(place).Start + 1d,
            "PERCENT_RANK" => PeersOf(place).Start / Math.Max(1d, rows.Count - 1),
            "CUME_DIST" => PeersOf(place).End / (double)rows.Count,
            "NTILE" => Whole(place, 0, least: 1) is { } tiles ? TileOf(place, tiles) : null,
            "LAG" or "LEAD" => Neighbour(place, name == "LAG" ? -1 : 1),
            "FIRST_VALUE" => Within(_frame.Of(place), 0),
            "LAST_VALUE" => _frame.Of(place) is var frame && frame.End > frame.Start ? Argument(frame.End - 1, 0) : null,
            "NTH_VALUE" => Whole(place, 1, least: 1) is { } number ? Within(_frame.Of(place), number - 1) : null,
            _ => (_aggregate ??= FrameAggregate.Of(plan, rows)).Over(_frame.Of(place)),
        };
    }

    /// <summary>Gives the memory back.</summary>
    public void Clear() => _aggregate?.Clear();

    private object? Argument(long place, int number) => rows[place][plan.Arguments[number]];

    private object? Within((long Start, long End) frame, long place) => place < frame.End - frame.Start ? Argument(frame.Start + place, 0) : null;

    private (long Start, long End) PeersOf(long place)
    {
        if (place < _afterPeers) return (_firstPeer, _afterPeers);
        var group = rows.GroupOf(_firstPeer = _afterPeers = place);
        while (_afterPeers < rows.Count && rows.GroupOf(_afterPeers) == group) _afterPeers++;
        return (_firstPeer, _afterPeers);
    }

    /// <summary>Where the rows do not divide evenly, the first tiles have one more.</summary>
    private double TileOf(long place, long tiles)
    {
        var (size, larger) = Math.DivRem(rows.Count, tiles);
        return 1 + (place < larger * (size + 1) ? place / (size + 1) : larger + ((place - (larger * (size + 1))) / size));
    }

    private object? Neighbour(long place, int direction)
    {
        if ((plan.Arguments.Length > 1 ? Whole(place, 1, least: long.MinValue) : 1) is not { } distance) return null;
        var other = place + (direction * distance);
        return other >= 0 && other < rows.Count ? Argument(other, 0) : plan.Arguments.Length > 2 ? Argument(place, 2) : null;
    }

    private long? Whole(long place, int argument, long least) => Argument(place, argument) switch
    {
        null => null,
        double number when double.IsInteger(number) && number >= least => (long)Math.Clamp(number, -1e15, 1e15),
        _ => throw rows.Room.Run.Text.Invalid(plan.Call.Function.At, $"{plan.Call.Function.Name} needs a whole number{(least == 1 ? ", 1 or more" : "")}"),
    };
}
