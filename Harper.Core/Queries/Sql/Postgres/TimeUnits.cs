using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The units of times and intervals, in microseconds, and their names.</summary>
internal static class TimeUnits
{
    public const long Second = TimeText.Second, Minute = TimeText.Minute, Hour = TimeText.Hour, Day = TimeText.Day;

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

    public static string Clock(long micros) => TimeText.Clock(micros);
}
