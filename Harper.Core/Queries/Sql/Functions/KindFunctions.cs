using static Harper.Core.Sql.SqlValue;

namespace Harper.Core.Sql.Functions;

/// <summary>Functions for values whose kind only their row can tell. No statement can spell them, and older nodes do not have them.</summary>
internal static class KindFunctions
{
    /// <summary>A time as a pair of its milliseconds and itself.</summary>
    public const string Timed = "(timed)";

    /// <summary>Adds a number to a day as days. Other values it adds or joins as plus does.</summary>
    public const string PlusDays = "(days)";

    /// <summary>
    /// A part of a difference that is a time or a length. It takes the name of the part, whether that stood in EXTRACT, the difference, and if it is known
    /// the value that was subtracted.
    /// </summary>
    public const string Part = "(part)";

    /// <summary>The part that is the whole difference, which must be a time.</summary>
    public const string Calendar = "calendar";

    /// <summary>The part that is the whole difference, which stands beside days and so must be one of numbers.</summary>
    public const string Count = "count";

    public const string NoCount = "this difference has milliseconds, and stands beside days: CAST its sides AS TIMESTAMP or AS DATE";

    /// <summary>No count of days within the calendar is greater, so such a number is milliseconds.</summary>
    public const double MostDays = 3_000_000;

    private const double Day = 86_400_000, Year = 365.25 * Day;

    public static IEnumerable<SqlFunction> All =>
    [
        new(Timed, 1, 1, (values, _) => new[] { DateFunctions.AsTime(values[0]), values[0] }),
        new(PlusDays, 2, 2, (values, run) => (DaysAfter(values[0], values[1]) ?? DaysAfter(values[1], values[0])) is not { } later ? Apply("+", values, run)
            : DateFunctions.TimeOf(later) is { } day ? DateFormat.Of(day, "YYYY-MM-DD") : null),
        new(Part, 3, 4, PartOf),
    ];

    public static bool Has(string name) => name is Timed or PlusDays or Part;

    /// <summary>The milliseconds of a part of a length, and how many of it make the next greater part; null: a length has no such part.</summary>
    public static (double Length, double? Count)? UnitOfLength(string part) => part switch
    {
        "DAY" => (Day, null),
        "HOUR" => (3_600_000, 24),
        "MINUTE" => (60_000, 60),
        "SECOND" => (1000, 60),
        "MILLISECOND" => (1, 1000),
        _ => null,
    };

    public static string NoPartOfLength(string part) =>
        $"a length of time has no {part}: use DATE_DIFF(later, earlier, 'months'), or EXTRACT its DAY, HOUR, MINUTE, SECOND or EPOCH";

    /// <returns>The same value.</returns>
    public static object? NoteSubtracted(object? value, SqlRun run)
    {
        if (value is not null) run.Subtracted = MayBeTime(value) ? run.Subtracted with { Times = true } : run.Subtracted with { Amounts = true };
        return value;
    }

    /// <param name="subtracted">Null: the difference was handed on.</param>
    public static bool IsCount(object? difference, object? subtracted, SqlRun run) =>
        Number(difference) is not { } value || (Math.Abs(value) <= MostDays && !(subtracted is null ? run.Subtracted.Times : MayBeTime(subtracted)));

    private static bool MayBeTime(object value) => DateFunctions.IsTime(value) || Math.Abs(Number(value) ?? 0) >= Year;

    private static object? Apply(string function, object?[] values, SqlRun run) => SqlFunction.Find(function)!.Apply(values, run);

    private static double? DaysAfter(object? day, object? count) =>
        count is double days && day is SqlDate or string && DateFunctions.AsTime(day) is double or SqlDate
            ? Number(DateFunctions.AsTime(day)) + (days * Day) : null;

    /// <summary>
    /// A number of less than a year that was subtracted is a length, and leaves a time. Without that value, only a difference of less than a year is a length.
    /// </summary>
    private static object? PartOf(object?[] values, SqlRun run)
    {
        var (part, isExtract, subtracted) = ((string)values[0]!, values[1] is true, values.ElementAtOrDefault(3));
        if (Number(values[2]) is not { } value) return null;
        if (part == Count) return IsCount(value, subtracted, run) ? values[2] : throw new FormatException(NoCount);
        var isLength = subtracted is null ? Math.Abs(value) < Year
            : DateFunctions.IsTime(subtracted) || (Math.Abs(Number(subtracted) ?? 0) >= Year && (isExtract || UnitOfLength(part) is not null));
        if (!isLength && subtracted is null && isExtract && part == "DAY" && run.Subtracted is not (Times: false, Amounts: true))
            throw new FormatException("this difference may be a time or a length of time: CAST the times in it AS TIMESTAMP");
        if (!isLength) return part == Calendar ? values[2] : Apply(part, [value], run);
        var (length, count) = UnitOfLength(part) ?? throw new FormatException(NoPartOfLength(part));
        return Of(Math.Truncate(value / length) % (count ?? double.PositiveInfinity));
    }
}
