using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using Harper.Core.Sql.Windows;

namespace Harper.Core.Sql.Planning;

/// <summary>Rewrites a call before it is bound: the clauses after it, and the names and arguments that other dialects have for what exists here.</summary>
internal static class Spellings
{
    /// <param name="windows">Those that the SELECT names.</param>
    public static Call Plain(Call call, List<(string Name, Window Window)> windows, SqlText text)
    {
        if (call.Detail is not CallClauses clauses) return call.Detail is null ? Own(call, text) : call;
        var function = clauses is { Order.Count: 0, Filter: null } ? Own(call with { Detail = null }, text)
            : Aggregate(call with { Detail = null }, clauses, text);
        if (function is { Name: "COUNT", Arguments: [Column { Name: null, Table: [] }], Distinct: false })
            function = function with { Arguments = [True(call)] };
        if (clauses.Over is { } window) return WindowCall.Of(function, window, windows, text);
        return clauses.IsWithinGroup && call.Name == "MODE" ? new Call(call.At, "->", [function, new Literal(call.At, 0d)]) : function;
    }

    private static Literal True(Call call) => new(call.At, true);

    private static Call Aggregate(Call written, CallClauses clauses, SqlText text)
    {
        var at = written.At;
        var isOfOrder = clauses.IsWithinGroup && written.Name is "PERCENTILE_CONT" or "PERCENTILE_DISC" or "MODE";
        var fits = written is { Name: "MODE", Arguments: [] } or { Name: not "MODE", Arguments: [Literal { Value: double and >= 0 and <= 1 }] };
        if (isOfOrder && (!fits || clauses.Order.Count != 1 || (written.Name == "MODE" && clauses.Over is not null)))
            throw text.Invalid(at, "write PERCENTILE_CONT(0.5), PERCENTILE_DISC(0.5) or MODE() WITHIN GROUP (ORDER BY one value), and MODE without OVER");
        var call = isOfOrder ? written with { Arguments = [clauses.Order[0].Value, .. written.Arguments] } : Own(written, text);
        if (!isOfOrder && !Aggregates.Is(call)) throw text.Invalid(at, "FILTER, ORDER BY and WITHIN GROUP belong to an aggregate of one value");
        var value = call is { Name: "COUNT", Arguments: [Column { Name: null, Table: [] }], Distinct: false } ? True(call) : call.Arguments[0];
        if (clauses.Order.Count == 0 && call.Name != "ARRAY") return call with { Arguments = [Filtered(value), .. call.Arguments[1..]] };
        return new Call(at, OrderedAggregate.Name, [Filtered(new Call(at, "[]", [value, .. clauses.Order.Select(term => term.Value)]))])
        {
            Detail = new OrderedAggregate(call, [.. clauses.Order.Select(term => term.Direction)]),
        };

        Expression Filtered(Expression kept) => clauses.Filter is null ? kept : new Call(at, "CASE", [clauses.Filter, kept, new Literal(at, null)]);
    }

    private static Call Own(Call call, SqlText text) => (call.Name, call.Arguments) switch
    {
        ("STRING_AGG" or "LISTAGG", [_] or [_, Literal { Value: string }]) => call with { Name = "GROUP_CONCAT" },
        ("STRING_AGG" or "LISTAGG", _) => throw text.Invalid(call.At, $"{call.Name} takes a value and a constant text"),
        ("ARRAY_AGG" or "JSON_AGG" or "JSONB_AGG" or "JSON_ARRAYAGG" or "JSON_GROUP_ARRAY", _) => call with { Name = "ARRAY" },
        ("STDDEV_SAMP", _) => call with { Name = "STDEV" },
        ("STDDEV_POP", _) => call with { Name = "STDEVP" },
        ("VAR_SAMP", _) => call with { Name = "VAR" },
        ("VAR_POP", _) => call with { Name = "VARP" },
        ("RAND", []) => call with { Name = "RANDOM" },
        ("TOTAL", _) => call with { Name = "SUM" },
        ("ANY_VALUE", _) => call with { Name = "FIRST" },
        ("BOOL_AND" or "EVERY" or "BOOL_OR", [var truth]) =>
            call with { Name = call.Name == "BOOL_OR" ? "MAX" : "MIN", Arguments = [new Call(call.At, "NOT", [new Call(call.At, "NOT", [truth])])] },
        ("COUNT", [_, _, ..]) when call.Distinct => call with { Arguments = [AllKnown(call)] },
        _ => TimeSpellings.Own(call, text),
    };

    /// <summary>The list of the arguments, or null if one of them is.</summary>
    private static Call AllKnown(Call call)
    {
        var nothing = new Literal(call.At, null);
        var anyNull = new Call(call.At, "OR", Array.ConvertAll(call.Arguments, Expression (value) => new Call(call.At, "IS", [value, nothing])));
        return new Call(call.At, "CASE", [anyNull, nothing, new Call(call.At, "[]", call.Arguments)]);
    }
}
