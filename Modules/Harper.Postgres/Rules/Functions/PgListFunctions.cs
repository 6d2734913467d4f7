using Harper.Core.Operations;
using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Functions of arrays, and those that give rows.</summary>
internal static class PgListFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        Lax("|| array_cat", "_T _T > _T", a => MatrixFunctions.Concat(a)),
        Lax("|| array_append", "_T T > _T", a => a.List(0).Append(a[1])),
        Lax("|| array_prepend", "T _T > _T", a => a.List(1).Prepend(a[0])),
        Strict("[]", "_T int4 > T", a => a[0] is PgMatrix ? null : a.List(0).ElementAtOrDefault((int)a.Whole(1) - a.Types[0].First)),
        Strict("[:]", "_T int4 int4 > _T", a => a[0] is PgMatrix ? MatrixFunctions.Slice(a)
            : a.List(0).Where((_, place) => place + a.Types[0].First >= a.Whole(1) && place + a.Types[0].First <= a.Whole(2))),
        Strict("@>", "_T _T > bool", a => Keys(a, 1).All(SetOf(Keys(a, 0)).Contains)),
        Strict("<@", "_T _T > bool", a => Keys(a, 0).All(SetOf(Keys(a, 1)).Contains)),
        Strict("&&", "_T _T > bool", a => Keys(a, 0).Any(SetOf(Keys(a, 1)).Contains)),
        Strict("width_bucket", "T _T > int4", a => a.List(1).Contains(null) ? throw PgError.Of("22004", "thresholds array must not contain NULLs")
            : a.List(1).Count(threshold => SqlOrder.Compare(threshold, a[0]) <= 0)),
        Strict("cardinality", "_T > int4", a => a.Elements(0).Length),
        Strict("array_length", "_T int4 > int4", a => LengthOf(a)),
        Strict("array_lower", "_T int4 > int4", a => LengthOf(a) is null ? null : a.Types[0].First),
        Strict("array_upper", "_T int4 > int4", a => LengthOf(a) + a.Types[0].First - 1),
        Lax("array_position", "_T T int4? > int4", a => a.Count == 3 && a[2] is null ? throw PgError.Of("22004", "initial position must not be null")
            : Positions(a).Cast<int?>().FirstOrDefault(position => position >= a.Whole(2))),
        Lax("array_positions", "_T T > _int4", a => a[0] is null ? null : Positions(a)),
        Strict("array_ndims", "_T > int4", a => a.Elements(0) is [] ? null : PgMatrix.LengthsOf(a[0]).Length),
        Strict("array_dims", "_T > text", a => a.Elements(0) is [] ? null
            : string.Concat(PgMatrix.LengthsOf(a[0]).Select(length => $"[{a.Types[0].First}:{a.Types[0].First + length - 1}]"))),
        Strict("trim_array", "_T int4 > _T", a => a.Whole(1) >= 0 && a.Whole(1) <= a.List(0).Length ? a.List(0)[..^(int)a.Whole(1)]
            : throw PgError.Of("2202E", $"number of elements to trim must be between 0 and {a.List(0).Length}")),
        Lax("enum_range", "T T? > _T", a => Labels(a).Where(label => a.Count == 1 || IsBetween(label, a[0], a[1]))),
        Lax("enum_first", "T > T", a => Labels(a).FirstOrDefault()), Lax("enum_last", "T > T", a => Labels(a).LastOrDefault()),
        Lax("array_remove", "_T T > _T", a => a[0] is null ? null : a.List(0).Where(item => !IsSought(item, a))),
        Lax("array_replace", "_T T T > _T", a => a[0] is null ? null : PgMatrix.Map(a[0]!, item => IsSought(item, a) ? a[2] : item)),
        Lax("array_to_string", "_T text text? > text", a => a[0] is null || a[1] is null ? null
            : TextFunctions.Join(a.Text(1), a.Elements(0).Select(item => item is null ? a[2] : PgText.Of(item, a.Types[0].Element!, a.Context)), a.Run)),
        Lax("string_to_array", "text text text? > _text", SplitWithNulls),
        Lax("string_to_table", "text text text? > text", SplitWithNulls) with { GivesRows = true },
        Rows("unnest", "_T > T", a => a.Elements(0)),
        Rows("generate_subscripts", "_T int4 bool? > int4", a =>
            Enumerable.Range(a.Types[0].First, LengthOf(a) ?? 0).OrderBy(subscript => a[2] is true ? -subscript : subscript)),
        Rows("_pg_expandarray", "_T > x:T n:int4", a => a.List(0).Select((item, place) => new[] { item, place + 1d })),
        Rows("generate_series", "int4 int4 int4? > int4", Wholes),
        Rows("generate_series", "int8 int8 int8? > int8", Wholes),
        Rows("generate_series", "numeric numeric numeric? > numeric", Numerics),
        Lax("num_nulls", "any ... > int4", a => a.Values.Count(value => value is null)),
        Lax("num_nonnulls", "any ... > int4", a => a.Values.Count(value => value is not null)),
    ];

    public static OperationError NoStep() => PgError.BadArgument("step size cannot equal zero");

    private static object?[] Keys(PgArguments a, int place) => (object?[])a.Types[place].EqualityKey(a.Elements(place))!;

    private static bool IsSought(object? item, PgArguments a) =>
        SqlOrder.Compare(a.Types[1].EqualityKey(item), a.Types[1].EqualityKey(a[1])) == 0;

    private static IEnumerable<int> Positions(PgArguments a) =>
        a.List(0).Index().Where(element => IsSought(element.Item, a)).Select(element => element.Index + a.Types[0].First);

    private static IEnumerable<object> Labels(PgArguments a) => a.Types[0] is { Category: 'E' } type
        ? type.Ranking!.Labels.Select(label => PgText.Parse(label, type, a.Context)) : throw PgError.Of("42883", $"{a.Types[0]} is not an enum type");

    private static bool IsBetween(object label, object? first, object? last) =>
        SqlOrder.Compare(first ?? label, label) <= 0 && SqlOrder.Compare(label, last ?? label) <= 0;

    private static IEnumerable<string?>? SplitWithNulls(PgArguments a) => a[0] is null ? null : Split(a).Select(part => part.Equals(a[2]) ? null : part);

    private static HashSet<object?> SetOf(object?[] items) => new(items.Where(item => item is not null), SqlOrder.Equality);

    private static int? LengthOf(PgArguments a) => PgMatrix.LengthsOf(a[0]).ElementAtOrDefault((int)a.Whole(1) - 1) is > 0 and var length ? length : null;

    private static IEnumerable<string> Split(PgArguments a)
    {
        a.Run.Make(16L * a.Text(0).Length);
        if (a[1] is null || a.Text(0).Length == 0) return a.Text(0).EnumerateRunes().Select(letter => letter.ToString());
        return TextFunctions.IndexOf(a.Text(0), a.Text(1)) < 0 ? [a.Text(0)] : a.Text(0).Split(a.Text(1));
    }

    private static IEnumerable<Int128> Wholes(PgArguments a)
    {
        var step = a.Whole(2, 1) is not 0 and var given ? given : throw NoStep();
        for (Int128 next = a.Whole(0); step > 0 ? next <= a.Whole(1) : next >= a.Whole(1); next += step) yield return next;
    }

    private static IEnumerable<PgNumeric> Numerics(PgArguments a)
    {
        var step = a.Count < 3 ? PgNumeric.Of(1) : a.Exact(2).Digits.IsZero ? throw NoStep() : a.Exact(2);
        for (var next = a.Exact(0); Math.Sign(next.CompareTo(a.Exact(1))) != step.Digits.Sign; next = next.Plus(step)) yield return next;
    }
}
