namespace Harper.Core.Sql.Postgres;

/// <summary>The units of times and intervals, in microseconds, and their names.</summary>
internal static class TimeUnits
{
    public const long Second = 1_000_000, Minute = 60 * Second, Hour = 60 * Minute, Day = 24 * Hour;

    /// <summary>The one name of a unit that has several.</summary>
    public static string UnitOf(string word) => word.ToLowerInvariant() switch
    {
        "us" or "usec" or "usecs" => "microsecond",
        "ms" or "msec" or "msecs" => "millisecond",
        "s" or "sec" or "secs" => "second",
        "m" or "min" or "mins" => "minute",
        "h" or "hr" or "hrs" => "hour",
        "d" => "day",
        "w" => "week",
        "mon" or "mons" => "month",
        "y" or "yr" or "yrs" => "year",
        "centuries" => "century",
        var other => other.TrimEnd('s'),
    };

    public static string Clock(long micros) =>
        $"{micros / Hour:00}:{micros / Minute % 60:00}:{micros / Second % 60:00}" + (micros % Second == 0 ? "" : $".{micros % Second:000000}".TrimEnd('0'));
}
