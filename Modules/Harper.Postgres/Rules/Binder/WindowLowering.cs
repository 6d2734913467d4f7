using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Lowers what follows OVER.</summary>
internal sealed class WindowLowering(PgScope scope, int at)
{
    private readonly PgLowering _statement = scope.Statement;

    public Window Lower(PgWindow written)
    {
        var window = Whole(written, scope.Windows.Count);
        var order = window.Order.ConvertAll(term => StoredTerms.Unpadded(new Comparisons(scope).SortKey(scope.Lower(term.Value))));
        Frame? frame = null;
        if (window.Frame is var (unit, start, end))
        {
            if (start.Side > end.Side || start is { Side: 1, Distance: null } || end is { Side: -1, Distance: null })
                throw Invalid("this frame ends before it begins");
            if (unit == FrameUnit.Groups && order is []) throw Invalid("GROUPS mode requires an ORDER BY clause");
            if (unit == FrameUnit.Range && (start.Distance ?? end.Distance) is not null) order = order.ConvertAll(new LooseValues(_statement).AsTime);
            frame = new Frame(unit, Edge(start, unit, order), Edge(end, unit, order));
        }

        var terms = order.Zip(window.Order, (value, term) => new OrderTerm(value.Value, term.Direction));
        return new Window(at, null, window.Partition.ConvertAll(term => scope.Lower(term).EqualityKey().Value), [.. terms], frame);
    }

    private OperationError Invalid(string reason) => PgError.Of("42P20", reason, at);

    /// <param name="known">How many of the named windows it may add to.</param>
    private PgWindow Whole(PgWindow window, int known)
    {
        if (window.Base is null) return window;
        var place = scope.Windows.FindIndex(0, known, named => named.Name == window.Base);
        var basis = place >= 0 ? _statement.Nested(() => Whole(scope.Windows[place].Window, place))
            : throw PgError.Of("42704", $"window \"{window.Base}\" does not exist", at);
        return window.Partition.Count > 0 || (window.Order.Count > 0 && basis.Order.Count > 0)
            ? throw Invalid($"cannot override a clause of window \"{window.Base}\"")
            : basis with { Order = [.. basis.Order, .. window.Order], Frame = window.Frame ?? basis.Frame };
    }

    private FrameEdge Edge(PgEdge edge, FrameUnit unit, List<Typed> order)
    {
        if (edge.Distance is null) return edge.Side == 0 ? default : new FrameEdge(edge.Side * double.PositiveInfinity);
        var type = unit != FrameUnit.Range ? PgType.Int8 : order switch
        {
            [{ Type.Form: PgForm.Whole or PgForm.Float }] => PgType.Float8,
            [{ Type.Form: PgForm.Time } time] when time.Type != PgType.Timestamptz || _statement.Context.Zone == PgZone.Utc => PgType.Interval,
            [var other] => throw PgError.NotServed($"RANGE with a distance over {other.Type}", "cast it to double precision or timestamp", at),
            _ => throw Invalid("RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column"),
        };
        return _statement.Constant(_statement.Convert(scope.Lower(edge.Distance), type, CastPlace.Assignment), "the edge of a frame") switch
        {
            double distance and >= 0 => new FrameEdge(edge.Side * distance),
            PgInterval span when span.Length >= 0 => new FrameEdge(edge.Side * ((span.Days * 86_400_000d) + (span.Micros / 1000d)), edge.Side * span.Months),
            _ => _statement.IsDescribed ? default : throw PgError.Of("22013", "a frame offset must not be null or negative", at),
        };
    }
}
