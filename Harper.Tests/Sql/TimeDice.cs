using System.Globalization;

namespace Harper.Tests.Sql;

internal enum Sort { Day, Time, Length, Count }

/// <summary>A part of a statement as we get it, and as PostgreSQL gets it. They differ only by <see cref="Differences"/>.</summary>
internal sealed record Spelling(string Ours, string Theirs)
{
    public static implicit operator Spelling(string both) => new(both, both);

    public static Spelling Of(Spelling form, params Spelling[] parts) => new(
        string.Format(CultureInfo.InvariantCulture, form.Ours, [.. parts.Select(part => part.Ours)]),
        string.Format(CultureInfo.InvariantCulture, form.Theirs, [.. parts.Select(part => part.Theirs)]));
}

/// <summary>Where our dialect means something else than PostgreSQL's on purpose, and what says the same there.</summary>
internal static class Differences
{
    /// <summary>A length of time is milliseconds, so 24 hours always make a day.</summary>
    public static readonly Spelling HoursMakeDays = new("{0}", "justify_hours({0})");

    public static readonly Spelling SumOfNothingIsZero = new("{0}", "COALESCE({0}, INTERVAL '0')");

    public static readonly Spelling GreatestOfNullIsNull = new("{2}({0}, {1})", "CASE WHEN {0} IS NOT NULL AND {1} IS NOT NULL THEN {2}({0}, {1}) END");

    public static readonly Spelling NullsComeFirst = new("{0}", "{0} NULLS FIRST");

    public static readonly Spelling SecondsAreWhole = new("{0}", "TRUNC({0})");

    public static readonly Spelling LengthsHaveAnAbsoluteValue = new("ABS({0})", "GREATEST({0}, -({0}))");

    public static readonly Spelling HavingTakesAliases = new("{0}", "{1}");
}

/// <param name="Write">Runs before the query, which reads what it wrote; null: there is none.</param>
internal sealed record TimeCase(Spelling Query, Sort Sort, bool IsOrdered = false, Spelling? Write = null);

/// <summary>Generates expressions of days, times and lengths of time, and places them wherever a statement hands a value on.</summary>
internal sealed class TimeDice(int seed)
{
    private readonly Random _random = new(seed);
    private int _names;

    /// <summary>Gives the values that an expression is built from.</summary>
    private delegate Spelling Leaves(Sort sort);

    public TimeCase Next()
    {
        var (sort, row) = (Any(Sort.Day, Sort.Time, Sort.Length, Sort.Length, Sort.Count, Sort.Count), Row("o"));
        var column = NameOf(sort);
        return _random.Next(16) switch
        {
            0 => Case("SELECT id, {0} FROM loan o", Value(sort, row, 3)),
            1 => Case("SELECT k, {0} FROM loan o GROUP BY k", Value(sort, Grouped(row), 2)),
            2 => Case("SELECT id, {0} FROM loan o", Value(sort, Windowed(row), 2)),
            3 => Case("SELECT id, {0} FROM loan o", Value(sort, Selected(row), 2)),
            4 => Case("SELECT id, {0} FROM ({1}) x", Value(sort, Named, 2), Table()),
            5 => Case("WITH x AS ({1}) SELECT {0} FROM x", Value(sort, Grouped(Named), 2), Table()),
            6 => Case("SELECT {0} FROM ({1} {2} {3}) x", Value(sort, Named, 2), Table(), Any("UNION", "UNION ALL", "EXCEPT"), Table()),
            7 => Case("SELECT {0} FROM loan o {1} SELECT {2} FROM loan o", Value(sort, row, 1), Any("UNION", "INTERSECT", "EXCEPT"), Value(sort, row, 1)),
            8 => Case("SELECT id FROM ({1}) x WHERE {0}", Condition(Named, 2), Table()),
            9 => Having(sort, Value(sort, Grouped(row), 1), Value(sort, Grouped(row), 1)),
            10 => Case("SELECT id, {0} AS v FROM loan o ORDER BY {1}, id", Value(sort, row, 2), Of(Differences.NullsComeFirst, "v")) with { IsOrdered = true },
            11 => Case(Any("SELECT DISTINCT {0} FROM ({1}) x", "SELECT {0}, COUNT(*) FROM ({1}) x GROUP BY 1"), Value(sort, Named, 1), Table()),
            12 => Case(
                "SELECT id FROM loan o WHERE {0} {1} (SELECT {2} FROM loan i)",
                Value(sort, row, 1), Any("IN", "> ANY", "<= ALL"), Value(Kin(sort), Row("i"), 1)),
            13 => Case(
                "WITH RECURSIVE x(id, d, t, l, c) AS ({1} UNION ALL SELECT id + 10, d + 1, t + l, l + l, c FROM x WHERE id < 20) SELECT id, {0} FROM x",
                Value(sort, Named, 2), Table()),
            14 => Case($"SELECT id, {column} FROM kept") with
            {
                Write = Of($"INSERT INTO kept (id, {column}) SELECT id, {{0}} FROM ({{1}}) x", Value(sort, Named, 2), Table()),
            },
            _ => Case($"SELECT id, {column} FROM loan") with
            {
                Write = Of($"UPDATE loan o SET {column} = {{0}}", Value(sort, Selected(row), 2)),
            },
        };

        TimeCase Case(string form, params Spelling[] parts) => new(Of(form, parts), sort);
    }

    private static Spelling Of(Spelling form, params Spelling[] parts) => Spelling.Of(form, parts);

    private static string NameOf(Sort sort) => sort switch { Sort.Day => "d", Sort.Time => "t", Sort.Length => "l", _ => "c" };

    private static Spelling Named(Sort sort) => "x." + NameOf(sort);

    private T Any<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    /// <summary>Days and times can be compared with each other, and stand beside each other.</summary>
    private Sort Kin(Sort sort) => sort is Sort.Day or Sort.Time ? Any(Sort.Day, Sort.Time) : sort;

    private string Sign() => Any("<", "<=", "=", "<>", ">", ">=");

    private TimeCase Having(Sort sort, Spelling value, Spelling bound) => new(
        Of("SELECT k, {0} AS v FROM loan o GROUP BY k HAVING {1} {2} {3}", value, Of(Differences.HavingTakesAliases, "v", value), Sign(), bound), sort);

    /// <summary>A SELECT with a column of each sort.</summary>
    private Spelling Table()
    {
        var (name, way) = ($"t{++_names}", _random.Next(4));
        var leaves = way switch { 0 => Grouped(Row(name)), 1 => Windowed(Row(name)), _ => Row(name) };
        return Of(
            $"SELECT {(way == 0 ? "k" : "id")} AS id, {{0}} AS d, {{1}} AS t, {{2}} AS l, {{3}} AS c FROM loan {name}{(way == 0 ? " GROUP BY k" : "")}",
            [.. Enum.GetValues<Sort>().Select(sort => Value(sort, leaves, 1))]);
    }

    private Leaves Row(string table) => sort => Of(
        sort switch
        {
            Sort.Day => Any("{0}.out::date", "CAST({0}.back AS DATE)"),
            Sort.Time => Any("{0}.out", "{0}.back"),
            Sort.Length => Any("({0}.back - {0}.out)", "({0}.out - {0}.back)", "({0}.out - TIMESTAMP '2024-03-01 06:00')"),
            _ => "{0}.n",
        },
        table);

    private Leaves Grouped(Leaves row) => sort => Aggregate(sort, row, over: "");

    private Leaves Windowed(Leaves row) => sort => _random.Next(4) switch
    {
        0 => row(sort),
        1 => Aggregate(sort, row, Any(" OVER (PARTITION BY k)", " OVER (ORDER BY id ROWS 2 PRECEDING)")),
        2 => Of("{0}({1}, 1, {2}) OVER (ORDER BY id)", Any("LAG", "LEAD"), Value(sort, row, 1), Value(sort, row, 0)),
        _ => Of("{0}({1}) OVER (PARTITION BY k ORDER BY id)", Any("LAG", "LEAD", "FIRST_VALUE", "LAST_VALUE"), Value(sort, row, 1)),
    };

    private Leaves Selected(Leaves row) => sort => _random.Next(3) switch
    {
        0 => row(sort),
        1 => Of("(SELECT {0} FROM loan i WHERE i.id <= o.id)", Aggregate(sort, Row("i"), over: "")),
        _ => Of("(SELECT {0} FROM loan i WHERE i.id = o.k + 1)", Value(sort, inner => Any(row, Row("i"))(inner), 1)),
    };

    private Spelling Aggregate(Sort sort, Leaves row, string over)
    {
        var (value, filter) = (Value(sort, row, 1), _random.Next(5) == 0 ? Of(" FILTER (WHERE {0})", Condition(row, 0)) : "");
        return _random.Next(6) switch
        {
            0 when sort == Sort.Length => Of(Differences.SumOfNothingIsZero, Of("SUM({0}){1}{2}", value, filter, over)),
            1 when sort == Sort.Length => Of("AVG({0}){1}{2}", value, filter, over),
            2 when over.Length == 0 => Of("PERCENTILE_DISC(0.5) WITHIN GROUP (ORDER BY {0})", value),
            3 when over.Length == 0 && sort == Sort.Count => Of("COUNT(DISTINCT {0})::int", Value(Sort.Time, row, 1)),
            _ => Of("{3}({0}){1}{2}", value, filter, over, Any("MIN", "MAX")),
        };
    }

    private Spelling Condition(Leaves leaves, int depth)
    {
        var sort = Any(Sort.Day, Sort.Time, Sort.Length, Sort.Count);
        var value = Value(sort, leaves, depth);
        return _random.Next(5) switch
        {
            0 => Of("{0} {1} {2}", value, Sign(), Text(sort)),
            1 => Of("{0} BETWEEN {1} AND {2}", value, Constant(sort), Value(Kin(sort), leaves, depth)),
            2 => Of("{0} IN ({1}, {2})", value, Text(sort), Value(sort, leaves, depth)),
            _ => Of("{0} {1} {2}", value, Sign(), Value(Kin(sort), leaves, depth)),
        };
    }

    private string Text(Sort sort) => sort switch
    {
        Sort.Day => Any("'2024-05-01'", "'2024-02-29'", "'2024-06-15'"),
        Sort.Time => Any("'2024-05-01'", "'2024-05-11 12:00'", "'2024-03-31T00:00:00'"),
        Sort.Length => Any("'1 day'", "'36 hours'", "'45 days'", "'-2 days'", "'1 day 06:30'"),
        _ => Any("0", "1", "7", "45"),
    };

    private string Constant(Sort sort) => sort switch { Sort.Day => "DATE ", Sort.Time => "TIMESTAMP ", Sort.Length => "INTERVAL ", _ => "" } + Text(sort);

    private Spelling Value(Sort sort, Leaves leaves, int depth)
    {
        if (depth == 0 || _random.Next(6) == 0) return leaves(sort);
        return _random.Next(5) < 2 ? Chosen(sort, leaves, depth - 1) : Computed(sort, wanted => Value(wanted, leaves, depth - 1));
    }

    private Spelling Chosen(Sort sort, Leaves leaves, int depth)
    {
        var one = Value(sort, leaves, depth);
        var other = _random.Next(6) switch { 0 => Text(sort), 1 => Constant(sort), _ => Value(sort == Sort.Time ? Kin(sort) : sort, leaves, depth) };
        return _random.Next(6) switch
        {
            0 => Of("CASE WHEN {2} THEN {0} ELSE {1} END", one, other, Condition(leaves, 0)),
            1 => Of("CASE WHEN {2} THEN {1} WHEN {3} THEN {0} END", one, other, Condition(leaves, 0), Condition(leaves, 0)),
            2 => Of(Differences.GreatestOfNullIsNull, one, other, Any("GREATEST", "LEAST")),
            3 => Of("NULLIF({0}, {1})", one, other),
            _ => Of("COALESCE({0}, {1})", one, other),
        };
    }

    private Spelling Computed(Sort sort, Leaves of) => (sort, _random.Next(7)) switch
    {
        (Sort.Day, < 2) => Of("CAST({0} AS DATE)", of(Sort.Time)),
        (Sort.Day, 2) => Of("({0} + {1})", of(Sort.Count), of(Sort.Day)),
        (Sort.Day, 3) => Of("({0} {1} 7)", of(Sort.Day), Any("+", "-")),
        (Sort.Day, _) => Of("({0} {1} {2})", of(Sort.Day), Any("+", "-"), of(Sort.Count)),
        (Sort.Time, 0) => Of("CAST({0} AS TIMESTAMP)", of(Kin(sort))),
        (Sort.Time, 1) => Of("DATE_TRUNC('{0}', {1})", Any("month", "week", "day", "hour"), of(Sort.Time)),
        (Sort.Time, 2) => Of("({0} {1} INTERVAL '{2}')", of(Kin(sort)), Any("+", "-"), Any("1 month", "1 year 2 days", "90 minutes", "3 days")),
        (Sort.Time, 3) => Of("({0} + {1})", of(Sort.Length), of(Kin(sort))),
        (Sort.Time, 4) => Of("({0} + {1} * INTERVAL '1 day')", of(Kin(sort)), of(Sort.Count)),
        (Sort.Time, _) => Of("({0} {1} {2})", of(Kin(sort)), Any("+", "-"), of(Sort.Length)),
        (Sort.Length, 0) => Of("({0} - {1})", of(Sort.Time), of(Kin(Sort.Time))),
        (Sort.Length, 1) => Of("({0} - {1})", of(Kin(Sort.Time)), of(Sort.Time)),
        (Sort.Length, 2) => Of("({0} {1} {2})", of(sort), Any("+", "-"), of(sort)),
        (Sort.Length, 3) => Of(Any("({0} + {1})", "({0} - {1})", "({1} - {0})", "({1} + {0})"), of(sort), Constant(sort)),
        (Sort.Length, 4) => Of(Any("({0} * 2)", "({0} / 2)", "(3 * {0})", "(-{0})"), of(sort)),
        (Sort.Length, 5) => Of(Differences.LengthsHaveAnAbsoluteValue, of(sort)),
        (Sort.Length, _) => Of("DATE_TRUNC('{0}', {1})", Any("day", "hour"), Of(Differences.HoursMakeDays, of(sort))),
        (_, < 2) => Of("({0} - {1})", of(Sort.Day), of(Sort.Day)),
        (_, 2) => Of("EXTRACT({0} FROM {1})::int", Any("YEAR", "MONTH", "DAY", "DOW", "DOY", "WEEK", "QUARTER"), of(Kin(Sort.Day))),
        (_, 3) => Of("FLOOR(EXTRACT(EPOCH FROM {0}) / 86400)::int", of(Any(Sort.Day, Sort.Time, Sort.Length))),
        (_, 4) => Of("{0}::int", Of(Differences.SecondsAreWhole, Part(Any("HOUR", "MINUTE", "SECOND"), of(Sort.Length)))),
        // We refuse the months of a length, which are always 0 in PostgreSQL.
        _ => Of("{0}::int", Part(_random.Next(30) == 0 ? "MONTH" : "DAY", of(Sort.Length))),
    };

    private Spelling Part(string unit, Spelling length) =>
        Of(Any("EXTRACT({0} FROM {1})", "DATE_PART('{0}', {1})"), unit, Of(Differences.HoursMakeDays, length));
}
