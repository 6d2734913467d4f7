using System.Numerics;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.Typed;

namespace Harper.Core.Sql.Postgres;

/// <summary>Lowers comparisons to those of the engine. Where it can it converts the constant and not the column, so that indexes serve.</summary>
internal sealed class Comparisons(PgScope scope)
{
    private readonly PgLowering _statement = scope.Statement;

    public static bool Has(string sign) => sign is "=" or "<>" or "<" or "<=" or ">" or ">=" or "same";

    public static Typed All(int at, string junction, IEnumerable<Typed> parts) =>
        parts.ToList() is var all && all is [var only] ? only : Test(at, junction, all);

    /// <summary>Refuses a value whose order in the engine is not that of PostgreSQL.</summary>
    public static Typed Ordered(Typed value) => (value.Type.Element ?? value.Type) == PgType.Tsquery
        ? throw PgError.NotServed("ordering values of type tsquery", "cast them to text", value.At)
        : (value.Type.Element ?? value.Type).Form is not (PgForm.Json or PgForm.Record) ? value
        : throw PgError.NotServed($"ordering values of type {value.Type}", "order by a part, such as value->>'name'", value.At);

    /// <summary>What the engine sorts in place of a value.</summary>
    public Typed SortKey(Typed value) =>
        (value.Type.Element ?? value.Type).Form == PgForm.Record ? RowValues.SortKey(_statement, value)
        : value.Type == PgType.Jsonb ? _statement.Builtin(value.At, PgFunctionCatalog.JsonbSortKey, PgType.Record, [value]) : ArraySortKey(Ordered(value));

    /// <summary>The engine sorts a null element first, and PostgreSQL last. Any other value than an array is its own key.</summary>
    public Typed ArraySortKey(Typed value) => value.Type.Element is null ? value : _statement.Map(
        "array sort key", value.EqualityKey(), PgType.Record,
        array => MatrixFunctions.WithShape([.. PgMatrix.ElementsOf(array).SelectMany(item => new[] { item is null, item })], array));

    /// <summary>An argument of min, max, least or greatest, which compare the values themselves instead of their sort keys.</summary>
    public Typed Extremal(Typed value) => Ordered(value).Type.Element is null ? value : _statement.Map("without nulls", value, value.Type, items =>
        items is object?[] list && Array.IndexOf(list, null) < 0 ? items
            : throw PgError.NotServed("the minimum or maximum of arrays with nulls or several dimensions", "use ORDER BY and LIMIT"));

    public Typed Compare(int at, string sign, Typed left, Typed right)
    {
        if (left.IsRowConstructor && right.IsRowConstructor) return OfRows(at, sign, left.Fields!, right.Fields!);
        return _statement.Predicate(scope, [left, right], sides => OfValues(at, sign, sides[0], sides[1]));
    }

    private Typed OfValues(int at, string sign, Typed left, Typed right)
    {
        var sides = Alike(at, sign, [left, right]);
        if (sign == "=" && scope.Clause == "WHERE" && new StoredTerms(_statement).RangeOfEquals(left, right) is { } range)
            return Test(at, "AND", range, Test(at, sign, sides));
        return sign != "same" ? Test(at, sign, sides) : Test(at, "=", sides.Select(side => Native(at, "[]", PgType.Record, side)));
    }

    public Typed In(int at, Typed value, Typed[] items) =>
        value.Fields is null ? _statement.Predicate(scope, [value, .. items], sides => Test(at, "IN", Alike(at, "=", sides)))
            : All(at, "OR", items.Select(item => Compare(at, "=", _statement.Again(value), item)));

    /// <summary>A comparison holds for ALL if its opposite holds for none.</summary>
    public Typed Quantified(PgTerm.Quantified term)
    {
        var (at, value) = (term.At, scope.Lower(term.Value));
        var sign = !term.IsAll ? term.Sign : term.Sign switch
        {
            "=" => "<>",
            "<>" => "=",
            "<" => ">=",
            "<=" => ">",
            ">" => "<=",
            ">=" => "<",
            var other => other[0] == '!' ? other[1..] : "!" + other,
        };
        var any = term.Among is PgTerm.Nested { Kind: SubQueryKind.Value } rows ? AnyRow(at, sign, value, rows.Query)
            : _statement.Predicate(scope, [value, scope.Lower(term.Among)], sides => AnyItem(at, sign, sides[0], sides[1]));
        return term.IsAll ? any.Not() : any;
    }

    /// <summary>The engine compares numbers exactly, but beside a float PostgreSQL rounds 9007199254740993 to 9007199254740992.</summary>
    private static bool IsRounded(Typed integer, PgType common) => common == PgType.Float8 && integer.Value is Literal { Value: BigInteger } or Placeholder;

    /// <summary>A numeric as the engine compares it with stored numbers; null: that could give another answer.</summary>
    private Typed? AsStored(Typed side) => side.Value switch
    {
        _ when side.Type.IsInteger => side,
        Literal { Value: null } => side,
        Literal { Value: PgNumeric { NonFinite: not null } } => null,
        Literal { Value: PgNumeric { Scale: 0 } whole } when whole.Digits.GetBitLength() < 900 => Of(side.At, SqlValue.Whole(whole.Digits), PgType.Int8),
        Literal { Value: PgNumeric { Scale: < 20 } number } when number.Digits.GetBitLength() < 49 => Of(side.At, number.ToDouble(), PgType.Float8),
        Call { Arguments: [Column column] } when side is { Type.Form: PgForm.Numeric, Origin.Column: { IsComparable: true } stored }
            && (stored.Guard is null || _statement.Guards.Covers(column.Table[0])) => new Typed(column, PgType.Int8),
        _ => null,
    };

    private Typed[] Alike(int at, string sign, Typed[] sides)
    {
        if (Array.Exists(sides, side => side.Type == PgType.TriggerArguments)) throw PlTriggerVariables.LowerBoundLost("comparing");
        if (Array.Exists(sides, side => side.Type.Form == PgForm.Time)) sides = Array.ConvertAll(sides, new LooseValues(_statement).AsTime);
        var given = sides.Select(side => side.Offered).Distinct().ToArray();
        if (Array.Exists(given, one => one.Form == PgForm.Record)) return AlikeRows(at, sign, sides);
        var type = PgCasts.Common(given) is { } common && common != PgType.Json ? common
            : throw PgLowering.Undefined(at, sign == "same" ? "=" : sign, given[0], given[^1]);
        if (type == PgType.Float4 && Array.Exists(given, one => one.Form is PgForm.Whole or PgForm.Numeric)) type = PgType.Float8;
        if (Array.IndexOf(given, PgType.Bpchar) >= 0) type = given.Contains(PgType.Text) || given.Contains(PgType.Citext) ? PgType.Text : PgType.Bpchar;
        if (new StoredTerms(_statement).Alike(sides, type, isEquality: sign is "=" or "<>" or "same") is { } asStored) return asStored;
        sides = Array.ConvertAll(sides, side => side.Type.IsInteger && !IsRounded(side, type) ? side : _statement.Convert(side, type, CastPlace.Explicit));
        if (sign is not ("=" or "<>" or "same")) sides = Array.ConvertAll(sides, SortKey);
        if (type.HasEqualityKey) return Array.ConvertAll(sides, side => side.EqualityKey());
        if (type != PgType.Numeric) return sides;
        return sides.Select(AsStored).OfType<Typed>().ToArray() is var stored && stored.Length == sides.Length ? stored : _statement.Alike(sides, sign);
    }

    private Typed[] AlikeRows(int at, string sign, Typed[] sides)
    {
        var type = RowValues.ComparisonType(at, sides);
        var rows = sides.Select(side => RowValues.HasSameFields(side.Type, type) ? side : _statement.Convert(side, type));
        return [.. rows.Select(row => sign is "=" or "<>" or "same" ? row.EqualityKey() : SortKey(row))];
    }

    private Typed OfRows(int at, string sign, Typed[] ones, Typed[] others)
    {
        if (ones.Length != others.Length || ones.Length == 0) throw PgError.Syntax("unequal number of entries in row expressions", at);
        if (sign is "=" or "<>" or "same" || ones.Length == 1)
            return All(at, sign == "<>" ? "OR" : "AND", ones.Zip(others, (one, other) => Compare(at, sign, one, other)));
        var later = _statement.Nested(() => OfRows(at, sign, ones[1..], others[1..]));
        return Test(
            at, "AND", Compare(at, sign[0] + "=", ones[0], others[0]), Test(at, "OR", _statement.Again(Compare(at, sign[..1], ones[0], others[0])), later));
    }

    private Typed AnyRow(int at, string sign, Typed value, PgQuery query)
    {
        var (queries, values) = (new QueryLowering(scope), (value.Fields ?? [value]).ToArray());
        var rows = queries.Lower(query);
        if (rows.Columns is [{ Type.Form: PgForm.Record }] && !value.IsRowConstructor) values = [value];
        if (!Has(sign) || (sign != "=" && values.Length > 1)) throw PgError.NotServed($"this {sign} with the rows of a SELECT", at: at);
        if (rows.Columns.Count != values.Length) throw PgError.Syntax($"subquery has too {(rows.Columns.Count > values.Length ? "many" : "few")} columns", at);
        rows = queries.Changed(rows, (column, place) =>
        {
            var sides = Alike(at, sign, [values[place], column]);
            values[place] = sides[0];
            return sides[1];
        });
        return new Typed(new SubQuery(rows.Query, SubQueryKind.Any, sign).Of(at, Array.ConvertAll(values, one => one.Value)), PgType.Bool);
    }

    private Typed AnyItem(int at, string sign, Typed value, Typed list)
    {
        if (list.Type == PgType.Unknown) list = _statement.Convert(list, PgCasts.Common([value.Type])!.Array);
        if (!Has(sign)) list = _statement.Pinned(list);
        var element = list.Type.Element ?? throw PgError.Of("42809", "op ANY/ALL (array) requires array on right side", at);
        if (list.Value is Literal { Value: object?[] { Length: > 0 } known }
            && Array.ConvertAll(known, item => Of(at, item, element).CollatedAs(list)) is var items)
        {
            if (sign == "=") return In(at, value, items);
            if (!Has(sign)) return All(at, "OR", items.Select(item => _statement.Truth(_statement.Apply(at, sign, _statement.Again(value), item), "ANY")));
        }

        if (!Has(sign)) return _statement.Constant(list, $"{sign} with an array") is null ? Of(at, null, PgType.Bool) : Of(at, false, PgType.Bool);
        var type = PgCasts.Common([value.Offered, element]) ?? throw PgLowering.Undefined(at, sign, value.Type, element);
        (value, list) = (_statement.Convert(value, type, CastPlace.Explicit), _statement.Convert(list, type.Array));
        if (sign is not ("=" or "<>") || type == PgType.Json) value = Ordered(value);
        return Test(at, "(any)", value.EqualityKey(), list.EqualityKey(), Of(at, sign, PgType.Text));
    }
}
