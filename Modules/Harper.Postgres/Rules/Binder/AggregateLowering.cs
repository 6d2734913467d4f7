using System.Collections.Frozen;
using System.Numerics;
using Harper.Core.Sql.Syntax;
using Harper.Core.Sql.Windows;
using static Harper.Core.Sql.Postgres.PgType;

namespace Harper.Core.Sql.Postgres;

/// <summary>Lowers an aggregate or a window function. Most become those of the engine, which holders can share, and a last step that gives the type.</summary>
internal sealed class AggregateLowering(PgScope scope, PgTerm.Function call)
{
    private static readonly FrozenSet<string> Names = (
        "count sum avg min max bool_and bool_or every string_agg array_agg json_agg jsonb_agg json_object_agg jsonb_object_agg stddev stddev_samp stddev_pop "
        + "bit_and bit_or bit_xor variance var_samp var_pop corr percentile_cont percentile_disc mode").Split(' ').ToFrozenSet();

    private readonly PgLowering _statement = scope.Statement;
    private readonly PgScope _inner = scope.In(call.Over is null ? "the argument of an aggregate" : null);
    private readonly int _at = call.At;
    private List<OrderTerm> _order = [];
    private Expression? _filter;
    private Window? _over;

    public static bool Takes(PgTerm.Function call) =>
        Names.Contains(call.Name) || call is not { Over: null, Filter: null, IsDistinct: false, Order: [] }
            || WindowCall.NeedsOver(call.Name.ToUpperInvariant());

    public Typed Lower()
    {
        if (scope.Clause is not null && IsOfOuterQuery())
            throw PgError.NotServed("an aggregate of only outer columns", "compute it in a subquery in FROM", _at);
        if (scope.Clause is { } clause)
            throw PgError.Of(call.Over is null ? "42803"
                : "42P20", $"{(call.Over is null ? "aggregate" : "window")} functions are not allowed in {clause}", _at);
        var values = call is { Name: "count", Arguments: [PgTerm.Star { Table: [] }] } ? [Typed.Of(_at, true, Bool)]
            : call.Arguments.Select(_inner.Lower).ToArray();
        _order = call.Order.ConvertAll(term => new OrderTerm(new Comparisons(scope).SortKey(_inner.Lower(term.Value)).Value, term.Direction));
        _filter = call.Filter is null ? null : _inner.Condition(call.Filter, "FILTER").Value;
        _over = call.Over is null ? null : new WindowLowering(_inner, _at).Lower(call.Over);
        if (call.Name == "array_agg" && values is [{ Type.Element: not null }]) _statement.Collected?.AddFeature(MatrixFunctions.Feature);
        if (call.IsWithinGroup) return OfOrder(values);
        var result = Names.Contains(call.Name) ? Aggregate([.. values.Select(value => value.Type == Unknown ? _statement.Convert(value, Text) : value)])
            : OfWindow(values);
        return result ?? throw PgLowering.Undefined(_at, call.Name, [.. values.Select(value => value.Type)]);
    }

    /// <summary>Such an aggregate belongs to the outer query, so it is valid in any clause of this one.</summary>
    private bool IsOfOuterQuery()
    {
        if (call.Over is not null || _statement.IsNarrowing || scope.Outer is not { Clause: null, Names.Tables: [_, ..] }) return false;
        List<SelectItem> ownColumns = [];
        var watched = _inner with { Names = scope.Names.Through("", column => Lowered.Add(ownColumns, column.Value)) };
        var values = call.Arguments.Where(argument => argument is not PgTerm.Star).Select(watched.Lower).ToList();
        return ownColumns.Count == 0 && values.Exists(value => value.Value.Parts().Any(part => part is Column));
    }

    private Typed Engine(string name, PgType type, params Typed[] values)
    {
        // PostgreSQL finds distinct values by sorting them, and programs count on that order.
        var order = name is not ("ARRAY" or "GROUP_CONCAT") ? [] : _order.Count == 0 && call.IsDistinct
            ? [new((values[0].Type.IsComposite ? RowValues.SortKey(_statement, values[0]) : new Comparisons(scope).ArraySortKey(values[0])).Value,
                new Direction(false, true))]
            : _order;
        var clauses = order.Count == 0 && _filter is null && _over is null ? null : new CallClauses(order, IsWithinGroup: false, _filter, _over);
        return new Typed(new Call(_at, name, [.. values.Select(value => _statement.Again(value).Value)], call.IsDistinct) { Detail = clauses }, type)
            .CollatedAs(values);
    }

    private Typed? Aggregate(Typed[] values) => (call.Name, values) switch
    {
        ("sum" or "avg", [{ Offered.Category: 'X' } blank]) => Aggregate([_statement.Convert(blank, Float8)]),
        ("count", [var value]) => Count(value),
        ("min" or "max", [{ Type.Category: 'D' or 'N' } value]) when StoredTerms.InOrder(value) is { } stored =>
            _statement.Read(value.Origin!.Value.Column, Engine(call.Name.ToUpperInvariant(), value.Type, stored)),
        ("min" or "max", [{ Type.Category: not ('B' or 'U') } value]) =>
            Engine(call.Name.ToUpperInvariant(), value.Type.Category == 'S' && value.Type != Bpchar && value.Type != Citext ? Text : value.Type,
                new Comparisons(scope).Extremal(value)),
        ("bool_and" or "every" or "bool_or", [{ Type.Category: 'B' } value]) => Engine(call.Name == "bool_or" ? "MAX" : "MIN", Bool, value),
        ("bit_and" or "bit_or" or "bit_xor", [{ Type.IsInteger: true } value]) => Collected(value, value.Type, Bits),
        ("sum", [{ Type.Category: 'N' or 'T' } value]) => Sum(value),
        ("avg", [{ Type.Category: 'N' or 'T' } value]) => Apply("/", value.Type.IsInteger ? Exact(Sum(value)) : Sum(Wide(value)), Count(value)),
        (['s', 't', 'd', ..] or ['v', ..], [{ Type.Category: 'N' } value]) => Variance(value),
        ("corr", [{ Type.Category: 'N' } one, { Type.Category: 'N' } other]) => Correlation(_statement.Convert(one, Float8), _statement.Convert(other, Float8)),
        ("string_agg", [{ Type.Category: 'S' } value, { Type.Category: 'S' } separator]) =>
            Engine("GROUP_CONCAT", Text, _statement.Convert(value, Text), Typed.Of(_at, _statement.Constant(separator, "a separator") ?? "", Text)),
        ("string_agg", [{ Type.Form: PgForm.Bytes } value, { Type.Form: PgForm.Bytes or PgForm.Text } separator]) => Engine(
            "GROUP_CONCAT", Bytea, value,
            Typed.Of(_at, _statement.Constant(_statement.Convert(separator, Bytea, CastPlace.Explicit), "a separator") ?? "", Bytea)),
        ("array_agg", [{ Type.Element: { } element } value]) => Collected(value, element.Array, MatrixFunctions.Accumulate),
        ("array_agg", [var value]) => Collected(value, value.Type.Array, items => items),
        ("json_agg" or "jsonb_agg", [var value]) => AsJson(value, (items, context) => JsonArray(items, value.Type, context)),
        ("json_object_agg" or "jsonb_object_agg", [_, _]) =>
            AsJson(Apply("json_build_object", values), (items, _) => $"{{ {string.Join(", ", items.Select(item => ((string)item!)[1..^1]))} }}"),
        _ => null,
    };

    /// <summary>PostgreSQL begins a new line before each further row or array.</summary>
    private static string JsonArray(object?[] items, PgType type, PgContext context)
    {
        var lineBreak = type.Category is 'P' or 'C' or 'A' ? "\n " : "";
        var texts = items.Select((item, index) => (index > 0 && item is not null ? lineBreak : "") + PgJson.Of(item, type, context));
        return $"[{string.Join(", ", texts)}]";
    }

    private Typed Apply(string name, params Typed[] values) => _statement.Apply(_at, name, values);

    private Typed Count(Typed value) => Engine("COUNT", Int8, call.IsDistinct ? value.EqualityKey() : value);

    private Typed Exact(Typed value) => _statement.Convert(value, Numeric);

    private Typed Wide(Typed value) => value.Type == Float4 ? _statement.Convert(value, Float8) : value;

    private Typed Collected(Typed value, PgType type, Func<object?[], object?> end) => Collected(value, type, (items, _) => end(items));

    private Typed Collected(Typed value, PgType type, Func<object?[], PgContext, object?> end) =>
        _statement.Map(call.Name, Engine("ARRAY", Record, value), type,
            (items, context) => items is object?[] { Length: > 0 } all ? end(Distinct(all, value.Type), context) : null).CollatedAs(value);

    private object?[] Distinct(object?[] items, PgType type) =>
        call.IsDistinct && type.HasEqualityKey ? [.. items.DistinctBy(type.EqualityKey, SqlOrder.Equality)] : items;

    private object? Bits(object?[] items) => items.OfType<object>().Select(PgValue.Long).ToList() is [_, ..] numbers
        ? PgValue.Whole(numbers.Aggregate((all, one) => call.Name switch { "bit_and" => all & one, "bit_or" => all | one, _ => all ^ one }), Int8) : null;

    private Typed AsJson(Typed value, Func<object?[], PgContext, object?> end) =>
        _statement.Convert(Collected(value, PgType.Json, end), call.Name[4] == 'b' ? Jsonb : PgType.Json, CastPlace.Explicit);

    /// <summary>The engine's sum passes over what is no number, and is 0 without values. The greatest value shows both.</summary>
    private Typed Sum(Typed value)
    {
        if (value.Type == Int8 || value.Type.Form is PgForm.Numeric or PgForm.Interval)
            return Engine(PgAggregates.ExactSum, value.Type == Int8 ? Numeric : value.Type, value);
        var type = value.Type.Form == PgForm.Whole ? Int8 : value.Type;
        return _statement.Compute(_at, "sum", type, Total, Engine("SUM", type, value), Engine("MAX", type, value));

        object? Total(object?[] parts) => (parts[0], parts[1]) switch
        {
            (_, null) => null,
            (_, PgNonFinite nan) => nan,
            (_, double greatest) when double.IsInfinity(greatest) => throw PgError.NotServed("a sum of infinite floats", "cast them to numeric"),
            (_, not (double or BigInteger) and var odd) => throw PgValue.Misfit(odd, "a number"),
            (null, _) => throw PgError.OutOfRange(type),
            (double total, _) when type == Int8 && Math.Abs(total) >= 1L << 53 =>
                throw PgError.NotServed("a sum of integers beyond 2^53", "cast them to bigint"),
            (var total, _) => type == Float4 ? PgValue.Narrowed(PgValue.Float(total), type) : total,
        };
    }

    private Typed Squares(params Typed[] values) => Engine(PgAggregates.Squares, Float8, Typed.Native(_at, "[]", Record, values));

    private Typed Correlation(Typed one, Typed other) => _statement.Compute(
        _at, "corr", Float8, sums => sums is [double both, double first, double second] ? SqlValue.Of(both / Math.Sqrt(first * second)) : null,
        Squares(one, other), Squares(one, one, other), Squares(other, other, one));

    private Typed Variance(Typed value)
    {
        var (lost, isRoot) = (call.Name.EndsWith("pop", StringComparison.Ordinal) ? 0 : 1, call.Name[0] == 's');
        if (value.Type.Form == PgForm.Float) return _statement.Compute(_at, call.Name, Float8, OfFloats, Count(value), Squares(value, value));
        if (call.IsDistinct) throw PgError.NotServed($"{call.Name} with DISTINCT", "cast its value to double precision", _at);
        return _statement.Compute(_at, call.Name, Numeric, OfNumerics, Count(value), Sum(Exact(value)), Sum(Apply("*", Exact(value), Exact(value))));

        object? OfFloats(object?[] parts) =>
            parts is [double count, double squares] && count > lost ? isRoot ? Math.Sqrt(squares / (count - lost)) : squares / (count - lost) : null;

        object? OfNumerics(object?[] parts)
        {
            if (parts is not [double count, PgNumeric sum, PgNumeric squares] || count <= lost) return null;
            var top = PgNumeric.Of((long)count).Times(squares).Plus(sum.Times(sum).Negated());
            var variance = top.Digits.IsZero ? PgNumeric.Of(0) : top.Over(PgNumeric.Of(new BigInteger(count) * (long)(count - lost)));
            return isRoot ? variance.Root(variance.Scale) : variance;
        }
    }

    private Typed OfOrder(Typed[] direct)
    {
        var value = call.Order is [var term] ? _inner.Lower(term.Value) : null;
        if (call.Name == "mode" && value is not null && direct is [])
            return Collected(value, value.Type, all =>
                all.OfType<object>().GroupBy(value.Type.EqualityKey, SqlOrder.Equality).MaxBy(same => same.Count())?.First());
        if ((call.Name, value) is not (("percentile_disc", not null) or ("percentile_cont", { Type.Category: 'N' }))
            || direct is not [{ Type.Element: null } part])
            throw PgError.NotServed($"this {call.Name} WITHIN GROUP", at: _at);
        if (call.Name == "percentile_cont") value = _statement.Convert(value, Float8);
        return _statement.Compute(_at, call.Name, value.Type, Percentile, Engine("ARRAY", Record, value), _statement.Convert(part, Float8));
    }

    private object? Percentile(object?[] parts)
    {
        if (parts is not [object?[] all, double share] || all.OfType<object>().ToList() is not [_, ..] known) return null;
        if (share is < 0 or > 1) throw PgError.Of("22003", $"percentile value {share} is not between 0 and 1");
        if (call.Name == "percentile_disc") return known[Math.Max(0, (int)Math.Ceiling(share * known.Count) - 1)];
        var place = share * (known.Count - 1);
        var (low, high) = (PgValue.Float(known[(int)place]), PgValue.Float(known[(int)Math.Ceiling(place)]));
        return place % 1 == 0 ? low : PgNonFinite.Box(low + (place % 1 * (high - low)));
    }

    private Typed? OfWindow(Typed[] values)
    {
        var name = call.Name.ToUpperInvariant();
        if (!WindowCall.NeedsOver(name)) throw PgError.NotServed($"the aggregate {call.Name}", at: _at);
        if (_over is null) throw PgError.Of("42809", $"window function {call.Name} requires an OVER clause", _at);
        var type = PgLowering.CommonType(values.Where((_, place) => place != 1), name);
        return (call.Name, values.Length) switch
        {
            ("row_number" or "rank" or "dense_rank", 0) => Engine(name, Int8),
            ("percent_rank" or "cume_dist", 0) => Engine(name, Float8),
            ("ntile", 1) => Engine(name, Int4, _statement.Convert(values[0], Int4)),
            ("lag" or "lead", 1 or 2 or 3) or ("first_value" or "last_value", 1) or ("nth_value", 2) =>
                Engine(name, type, [.. values.Select((value, place) => _statement.Convert(value, place == 1 ? Int4 : type))]),
            _ => null,
        };
    }
}
