using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using Harper.Core.Sql.Windows;
using static Harper.Core.Sql.Syntax.TimeKind;

namespace Harper.Core.Sql.Kinds;

/// <summary>
/// Functions, aggregates and windows that give one of their values. They hand on its kind and its declared type, and compare values by their kind.
/// </summary>
internal static class HandedValues
{
    /// <summary>A distance in a frame is milliseconds, so between days a smaller one was meant as days.</summary>
    private const double LeastRangeOfDays = 60_000;

    /// <summary>The name of the function, also below OVER or an order of its own.</summary>
    public static string NameOf(Call call) => FunctionOf(call).Detail is OrderedAggregate ordered ? ordered.Function.Name : FunctionOf(call).Name;

    /// <summary>The value that an aggregate or a window function works on; null: it has none.</summary>
    public static Expression? ValueOf(Call call) => FunctionOf(call).Detail is OrderedAggregate ? ListOf(call).Arguments[0]
        : FunctionOf(call).Arguments.Length > 0 ? call.Arguments[0] : null;

    public static bool Hands(Call call) => PlacesOf(call).Length > 0;

    /// <summary>The arguments that the call may give.</summary>
    public static IEnumerable<Expression> Given(Call call) => PlacesOf(call).Select(place => call.Arguments[place]);

    /// <summary>A value in the form in which a function that computes takes it.</summary>
    public static Expression AsTaken(string function, Expression value) => function switch
    {
        "AVG" or "MEAN" or "MEDIAN" or "PERCENTILE_CONT" when value.Time.IsTime() => Forms.AsTime(value),
        "COUNT" => Forms.Comparable(value),
        DateFunctions.AsTimeName => Forms.AsNumber(value),
        _ => value,
    };

    /// <summary>The call with the terms of its partitions and orders in the form in which they are compared.</summary>
    public static Call WithComparableTerms(Call call, SqlText text)
    {
        if (FunctionOf(call).Detail is OrderedAggregate)
        {
            var list = ListOf(call);
            var terms = list with { Arguments = [AsTaken(NameOf(call), list.Arguments[0]), .. list.Arguments.Skip(1).Select(Forms.Comparable)] };
            call = call with { Arguments = [call.Arguments[0].Replace(part => ReferenceEquals(part, list) ? terms : null), .. call.Arguments[1..]] };
        }
        if (call.Detail is not WindowCall window) return call;
        if (window.Frame.MeasuresValues && call.Arguments[^1] is Call { Arguments: [{ Time: Day or MixedDay }] }
            && (IsCountOfDays(window.Frame.Start) || IsCountOfDays(window.Frame.End)))
            throw text.Invalid(call.At, "a RANGE over days needs a distance such as INTERVAL '6 days'");
        if (window.Frame.MeasuresValues && call.Arguments[^1] is Call { Arguments: [{ Time: Days } days] }
            && !IsCountOfDays(window.Frame.Start) && !IsCountOfDays(window.Frame.End))
            call = call with { Arguments = [.. call.Arguments[..^1], Forms.AsMilliseconds(days, text)] };
        var own = window.Function.Arguments.Length;
        return call with { Arguments = [.. call.Arguments[..own], .. call.Arguments.Skip(own).Select(Forms.Comparable)] };
    }

    /// <summary>Null: the call computes a new value.</summary>
    public static Call? Of(Call call, SqlText text)
    {
        if (PlacesOf(call) is not [_, ..] places) return null;
        if (FunctionOf(call).Detail is OrderedAggregate) return call with { Time = ValueOf(call)!.Kind(), Declared = ValueOf(call)!.Declared };
        var chooses = NameOf(call) is "MIN" or "MAX" or "LEAST" or "GREATEST";
        var values = Array.ConvertAll(places, place => call.Arguments[place]);
        // Beside a count of days, a text such as '1 day' is rather a label.
        values = chooses || Array.Exists(values, value => value.Time == Span) ? Forms.OfOneUnit(values, text) : Forms.BesideDays(values, text);
        var kind = values.Select(TimeKinds.Kind).Aggregate((one, other) => TimeKinds.Merged(one, other));
        // Times are compared as pairs with their milliseconds, and ranked values with their ranks, so that the chosen one keeps its form.
        var ranking = chooses ? DeclaredTypes.Merged(values)?.Ranking : null;
        var isPaired = ranking is not null || (chooses && kind is Mixed or MixedDay);
        Expression[] arguments = [.. call.Arguments];
        foreach (var (place, value) in places.Zip(values))
            arguments[place] = ranking is not null ? RankedValues.Paired(value, ranking)
                : isPaired ? new Call(value.At, KindFunctions.Timed, [value]) : chooses ? Forms.AsNumber(value) : value;
        call = call with { Arguments = arguments };
        return (isPaired ? new Call(call.At, "->", [call, new Literal(call.At, 1d)]) : call) with
        {
            Time = kind,
            Declared = DeclaredTypes.Merged(values),
            Elements = values.Select(value => value.Kind() == Null ? Null : value.Elements).Aggregate((one, other) => TimeKinds.Merged(one, other)),
        };
    }

    private static bool IsCountOfDays(FrameEdge edge) => edge is { IsDistance: true, Months: 0 } && Math.Abs(edge.Offset) < LeastRangeOfDays;

    private static Call FunctionOf(Call call) => call.Detail is WindowCall window ? window.Function : call;

    /// <summary>The value of an ordered aggregate with its terms. A FILTER stands around them.</summary>
    private static Call ListOf(Call call) => (Call)(call.Arguments[0] is Call { Name: "CASE" } filtered ? filtered.Arguments[1] : call.Arguments[0]);

    /// <summary>The places of the arguments that the call may give.</summary>
    private static int[] PlacesOf(Call call) => (NameOf(call), FunctionOf(call).Arguments.Length) switch
    {
        ("CASE", var count) => [.. Enumerable.Range(0, count).Where(place => place % 2 == 1 || place == count - 1)],
        ("IF" or "IIF", 3) => [1, 2],
        ("LAG" or "LEAD", 3) => [0, 2],
        ("COALESCE" or "IFNULL" or "ISNULL" or "MIN" or "MAX" or "LEAST" or "GREATEST", var count) => [.. Enumerable.Range(0, count)],
        ("NULLIF" or "FIRST" or "LAST" or "PERCENTILE_DISC" or "LAG" or "LEAD" or "FIRST_VALUE" or "LAST_VALUE" or "NTH_VALUE", > 0) => [0],
        _ => [],
    };
}
