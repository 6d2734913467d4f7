using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.SqlValue;

namespace Harper.Core.Sql.Functions;

/// <summary>Functions of times, all in UTC. A time is a date, a text in ISO 8601 or milliseconds since 1970.</summary>
internal static class DateFunctions
{
    /// <summary>The name of <see cref="AsTime"/> as a function. No statement can spell it.</summary>
    public const string AsTimeName = "(time)";

    private const string Iso = "YYYY-MM-DDTHH:mm:ss.SSSZZ";

    /// <summary>The years 1 to 9999.</summary>
    private const double Earliest = -62_135_596_800_000, Latest = 253_402_300_799_999;

    private static readonly Unit[] Units =
    [
        new("year", "y", "YYYY", Months: 12), new("quarter", "Q", "Q", Months: 3), new("month", "M", "MM", Months: 1), new("week", "w", "WW", 604_800_000),
        new("day", "d", "DD", 86_400_000), new("hour", "h", "HH", 3_600_000), new("minute", "m", "mm", 60_000), new("second", "s", "ss", 1000), new("millisecond", "ms", "SSS", 1),
    ];

    public static IEnumerable<SqlFunction> All =>
    [
        new("NOW GETDATE CURRENT_TIMESTAMP", 0, 0, (_, run) => (double)run.Host.Now.ToUnixTimeMilliseconds()),
        new(AsTimeName, 1, 1, (values, _) => AsTime(values[0])),
        new("CURRENT_DATE", 0, 0, (_, run) => DateFormat.Of(run.Host.Now, "YYYY-MM-DD")),
        new("CURRENT_TIME", 0, 0, (_, run) => DateFormat.Of(run.Host.Now, "HH:mm:ss.SSS")),
        new("GET_SERVER_TIME", 0, 0, (_, run) => DateFormat.Of(run.Host.Now, Iso)),
        new("DATE", 0, 1, (values, run) => (values is [var value] ? TimeOf(value) : run.Host.Now) is { } time ? DateFormat.Of(time, Iso) : null),
        OfTime("DATE_FORMAT", 2, 2, (time, values) =>
            Text(values[1]) is { } format && OtherFormats.IsOfMySql(format) ? OtherFormats.MySql(time, format) : DateFormat.Of(time, Text(values[1])!)),
        OfTime("EXTRACT", 2, 2, (time, values) => DateFormat.Of(time, UnitOf(values[1]).Format)),
        OfTime("DATE_ADD", 3, 3, (time, values) => Add(time, Number(values[1]), UnitOf(values[2]))),
        OfTime("DATE_SUB", 3, 3, (time, values) => Add(time, -Number(values[1]), UnitOf(values[2]))),
        OfTime("DATE_DIFF", 2, 3, (time, values) => TimeOf(values[1]) is { } since ? Of(Between(since, time, UnitOf(values is [_, _, var unit] ? unit : "ms"))) : null),
        OfTime("OFFSET_UTC", 2, 2, (time, values) => AtOffset(time, OffsetOf(Number(values[1])))),
        OfTime("DAYOFWEEK", 1, 1, (time, _) => (double)time.DayOfWeek),
        .. Units.Select(unit => OfTime(unit.Name.ToUpperInvariant(), 1, 1, (time, _) => Numeric(DateFormat.Of(time, unit.Format)))),
    ];

    /// <summary>The milliseconds of a text in ISO 8601. Other values stay as they are.</summary>
    public static object? AsTime(object? value) =>
        value is string { Length: <= 100 } text and [>= '0' and <= '9', _, _, _, '-', ..] && TypedValue.TryDate(text, out var since) ? since : value;

    /// <summary>Whether a value is a date, or a text that spells a time.</summary>
    public static bool IsTime(object? value) => value is SqlDate || (value is string && AsTime(value) is double);

    /// <summary>Whether a text that spells a time has only the day.</summary>
    public static bool IsDay(string time) => time is [_, _, _, _, '-', _, _, '-', _, _];

    public static DateTimeOffset? TimeOf(object? value)
    {
        var since = value is string { Length: <= 100 } text && TypedValue.TryMoment(text, out var parsed) ? parsed : value is bool ? null : Number(value);
        return since is >= Earliest and <= Latest ? DateTimeOffset.FromUnixTimeMilliseconds((long)since) : null;
    }

    /// <summary>Whether a function takes a part of a time, as EXTRACT does.</summary>
    public static bool IsPart(string name) => name is "EPOCH" or "DOW" or "ISODOW" or "DOY" || (SpanOf(name) is not null && SqlFunction.Find(name) is not null);

    /// <summary>The length of a unit such as <c>days</c>; null: the word is none.</summary>
    public static (double Months, double Milliseconds)? SpanOf(string word)
    {
        var name = word.ToLowerInvariant().TrimEnd('s') switch { "mon" => "month", "min" => "minute", "sec" => "second", var other => other };
        return Array.Find(Units, unit => unit.Name == name) is { } found ? (found.Months, found.Milliseconds) : null;
    }

    /// <summary>Null: the months are no whole number, or lead out of the calendar.</summary>
    public static double? Shifted(double time, double months, double milliseconds) =>
        (months == 0 ? time : double.IsInteger(months) && TimeOf(time) is { } known ? AfterMonths(known, months) : null) + milliseconds;

    private static SqlFunction OfTime(string name, int least, int most, Func<DateTimeOffset, object?[], object?> apply) =>
        new(name, least, most, (values, _) => TimeOf(values[0]) is { } time ? apply(time, values) : null);

    private static Unit UnitOf(object? value)
    {
        var name = SqlText.Short(Text(value)!);
        return Array.Find(Units, unit => unit.Letter == name || name.AsSpan().TrimEnd("sS").Equals(unit.Name, StringComparison.OrdinalIgnoreCase))
            ?? throw new FormatException($"'{name}' is none of {string.Join(", ", Units.Select(unit => unit.Name))}");
    }

    /// <summary>Small numbers are hours and others minutes, as in the original.</summary>
    private static TimeSpan OffsetOf(double? offset) => (offset is > -16 and < 16 ? offset * 60 : offset) is { } minutes and >= -840 and <= 840
        ? TimeSpan.FromMinutes(Math.Round(minutes)) : throw new FormatException("an offset is at most 14 hours or 840 minutes");

    private static string? AtOffset(DateTimeOffset time, TimeSpan offset) =>
        time.ToUnixTimeMilliseconds() + offset.TotalMilliseconds is >= Earliest and <= Latest ? DateFormat.Of(time.ToOffset(offset), Iso) : null;

    private static object? Add(DateTimeOffset time, double? count, Unit unit) =>
        Of(count is not { } known ? null : unit.Months == 0 ? time.ToUnixTimeMilliseconds() + known * unit.Milliseconds : AfterMonths(time, Math.Round(known * unit.Months)));

    private static double? AfterMonths(DateTimeOffset time, double months) =>
        time.Year * 12 + time.Month - 1 + months is >= 12 and < 120_000 ? time.AddMonths((int)months).ToUnixTimeMilliseconds() : null;

    /// <summary>Months are counted from the time with the later day of the month, and the rest is a part of the month in which it lies.</summary>
    private static double? Between(DateTimeOffset from, DateTimeOffset to, Unit unit)
    {
        if (unit.Months == 0) return (to - from).TotalMilliseconds / unit.Milliseconds;
        if (from.Day < to.Day) return -Between(to, from, unit);
        var months = (to.Year - from.Year) * 12 + to.Month - from.Month;
        var rest = to.ToUnixTimeMilliseconds() - AfterMonths(from, months);
        var begun = rest < 0 ? months - 1 : months;
        return (months + rest / (AfterMonths(from, begun + 1) - AfterMonths(from, begun))) / unit.Months;
    }

    private sealed record Unit(string Name, string Letter, string Format, double Milliseconds = 0, int Months = 0);
}
