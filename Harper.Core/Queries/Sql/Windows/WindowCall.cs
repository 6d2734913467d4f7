using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Windows;

/// <summary>
/// The detail of a call with OVER. The arguments of that call are those of the function, then the values of PARTITION BY, then those of ORDER BY.
/// </summary>
/// <param name="Function">The function as it was written, for its name and its constants.</param>
internal sealed record WindowCall(Call Function, int Partitions, Direction[] Order, Frame Frame)
{
    public const string Name = "(window)";

    private static readonly Dictionary<string, (int Least, int Most)> Arities = new(StringComparer.Ordinal)
    {
        ["ROW_NUMBER"] = (0, 0),
        ["RANK"] = (0, 0),
        ["DENSE_RANK"] = (0, 0),
        ["PERCENT_RANK"] = (0, 0),
        ["CUME_DIST"] = (0, 0),
        ["NTILE"] = (1, 1),
        ["LAG"] = (1, 3),
        ["LEAD"] = (1, 3),
        ["FIRST_VALUE"] = (1, 1),
        ["LAST_VALUE"] = (1, 1),
        ["NTH_VALUE"] = (2, 2),
    };

    /// <summary>Its value is one of those of its first argument.</summary>
    public bool Chooses => Function.Name is "LAG" or "LEAD" or "FIRST_VALUE" or "LAST_VALUE" or "NTH_VALUE" or "MIN" or "MAX" or "FIRST" or "LAST";

    public static bool NeedsOver(string function) => Arities.ContainsKey(function);

    /// <summary>Holds for the first row of each partition.</summary>
    public static Call IsFirst(List<Expression> partition, List<OrderTerm> order)
    {
        var at = partition[0].At;
        var number = new WindowCall(new Call(at, "ROW_NUMBER", []), partition.Count, [.. order.Select(term => term.Direction)], Frame.UpToPeers);
        return new Call(at, "=", [new Call(at, Name, [.. partition, .. order.Select(term => term.Value)]) { Detail = number }, new Literal(at, 1d)]);
    }

    /// <param name="named">The windows that the SELECT names.</param>
    public static Call Of(Call function, Window written, List<(string Name, Window Window)> named, SqlText text)
    {
        if (!Aggregates.Is(function))
        {
            if (!Arities.TryGetValue(function.Name, out var arity) || function.Distinct)
                throw text.Invalid(function.At, $"OVER follows an aggregate of one value, or one of {string.Join(", ", Arities.Keys)}");
            if (function.Arguments.Length < arity.Least || function.Arguments.Length > arity.Most)
                throw text.Invalid(function.At, $"{function.Name} takes {SqlFunction.ArityOf(arity.Least, arity.Most)}");
        }
        var (_, _, partition, order, frame) = Whole(written, named, text);
        if (frame is { MeasuresValues: true })
            order = order is [var term] ? [term with { Value = new Call(term.Value.At, DateFunctions.AsTimeName, [term.Value]) }]
                : throw text.Invalid(written.At, "RANGE with a distance needs ORDER BY with one value");
        return new Call(function.At, Name, [.. function.Arguments, .. partition, .. order.Select(term => term.Value)])
        {
            Detail = new WindowCall(function, partition.Count, [.. order.Select(term => term.Direction)], frame ?? Frame.UpToPeers),
        };
    }

    /// <summary>A window with what it takes from the one that it names. That one must be named before it, so there are no circles.</summary>
    private static Window Whole(Window window, List<(string Name, Window Window)> named, SqlText text)
    {
        if (window.Base is null) return window;
        var place = named.FindIndex(known => known.Name == window.Base);
        if (place < 0 || named.FindLastIndex(known => known.Name == window.Base) != place)
            throw text.Invalid(window.At, $"WINDOW must name {window.Base} once, and before a window that adds to it");
        var basis = Whole(named[place].Window, named[..place], text);
        if (window.Partition.Count > 0 || (window.Order.Count > 0 && basis.Order.Count > 0) || (window.Frame is not null && basis.Frame is not null))
            throw text.Invalid(window.At, $"a window can only add an order or a frame that {window.Base} does not have");
        return basis with { Order = [.. basis.Order, .. window.Order], Frame = window.Frame ?? basis.Frame };
    }
}
