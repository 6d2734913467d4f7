using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.SqlValue;

namespace Harper.Core.Sql.Functions;

/// <summary>
/// Intervals, and the functions of times that PostgreSQL, MySQL and SQLite have. Those that give a time give a date, unless SQLite gives a text.
/// </summary>
internal static class CalendarFunctions
{
    /// <summary>The name of the function that says whether a value is a date. No statement can spell it.</summary>
    public const string IsDateName = "(date)";

    private const double JulianDayOf1970 = 2_440_587.5;

    public static IEnumerable<SqlFunction> All =>
    [
        new(Intervals.Name, 2, 2, (values, _) => Number(values[0]) == 0 ? values[1] : throw new FormatException(Intervals.NoFixedLength)),
        new(Intervals.Shift, 3, 3, (values, _) =>
            DateFunctions.TimeOf(values[0]) is { } time && (Number(values[1]), Number(values[2])) is ({ } months, { } rest)
            ? DateOf(DateFunctions.Shifted(time.ToUnixTimeMilliseconds(), months, rest)) : null),
        new(IsDateName, 1, 1, (values, _) => Of(values[0] is SqlDate)),
        new("DATE_TRUNC", 2, 2, (values, _) => DateFunctions.TimeOf(values[1]) is { } time ? DateOf(Begin(time, Text(values[0])!)) : null),
        new("TO_TIMESTAMP FROM_UNIXTIME", 1, 1, (values, _) => DateOf(Number(values[0]) * 1000)),
        new("EPOCH", 1, 1, (values, _) => Of(Number(DateFunctions.AsTime(values[0])) / 1000)),
        Part("DOW", time => (int)time.DayOfWeek),
        Part("ISODOW", time => (((int)time.DayOfWeek + 6) % 7) + 1),
        Part("DOY DAYOFYEAR", time => time.DayOfYear),
        Part("DAYOFMONTH", time => time.Day),
        Modified("DATETIME", time => DateFormat.Of(time, "YYYY-MM-DD HH:mm:ss")),
        Modified("MONTHNAME", time => DateFormat.Of(time, "MMMM")),
        Modified("DAYNAME", time => DateFormat.Of(time, "dddd")),
        Modified("UNIXEPOCH UNIX_TIMESTAMP", time => (double)time.ToUnixTimeSeconds()),
        Modified("JULIANDAY", time => JulianDayOf1970 + (time.ToUnixTimeMilliseconds() / 86_400_000d)),
        new("STRFTIME", 1, 10, (values, run) => TimeAfter(values[1..], run) is { } time ? OtherFormats.Sqlite(time, Text(values[0])!) : null),
        new("TO_CHAR", 2, 2, (values, _) => OtherFormats.Postgres(DateFunctions.TimeOf(values[0]), Text(values[1])!)),
    ];

    private static SqlDate? DateOf(double? milliseconds) => DateFunctions.TimeOf(milliseconds) is { } time ? new SqlDate(time.ToUnixTimeMilliseconds()) : null;

    private static SqlFunction Part(string names, Func<DateTimeOffset, int> part) =>
        new(names, 1, 1, (values, _) => DateFunctions.TimeOf(values[0]) is { } time ? (double)part(time) : null);

    private static SqlFunction Modified(string names, Func<DateTimeOffset, object> apply) =>
        new(names, 0, 9, (values, run) => TimeAfter(values, run) is { } time ? apply(time) : null);

    /// <summary>A time or 'now', and SQLite's modifiers of it.</summary>
    private static DateTimeOffset? TimeAfter(object?[] values, SqlRun run)
    {
        var isInSeconds = values is [_, "unixepoch", ..];
        var time = values is [] or ["now", ..] ? run.Host.Now : DateFunctions.TimeOf(isInSeconds ? Number(values[0]) * 1000 : values[0]);
        foreach (var modifier in values.Skip(isInSeconds ? 2 : 1).Select(value => Text(value)!))
        {
            if (time is not { } known) break;
            time = DateFunctions.TimeOf(modifier.StartsWith("start of ", StringComparison.Ordinal) ? Begin(known, modifier[9..])
                : Intervals.Read(modifier) is var (months, rest) ? DateFunctions.Shifted(known.ToUnixTimeMilliseconds(), months, rest)
                : throw new FormatException(
                    $"the modifier '{SqlText.Short(modifier)}' is not supported: there are '-7 days', 'start of month' and 'unixepoch'"));
        }
        return time;
    }

    /// <summary>The beginning of the year, month, week or other unit in which a time lies. A week begins on Monday.</summary>
    private static double Begin(DateTimeOffset time, string unit)
    {
        var (months, length) = DateFunctions.SpanOf(unit) ?? throw new FormatException($"'{SqlText.Short(unit)}' is no unit such as year, month, week or day");
        if (months > 0) return new DateTimeOffset(time.Year, time.Month - ((time.Month - 1) % (int)months), 1, 0, 0, 0, default).ToUnixTimeMilliseconds();
        // The year 1 began on a Monday.
        return time.ToUnixTimeMilliseconds() - (time.UtcTicks / TimeSpan.TicksPerMillisecond % length);
    }
}
