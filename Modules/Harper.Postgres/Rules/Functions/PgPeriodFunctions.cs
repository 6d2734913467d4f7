using static Harper.Core.Sql.Postgres.PgFunction;
using static Harper.Core.Sql.Postgres.TimeUnits;

namespace Harper.Core.Sql.Postgres;

/// <summary>OVERLAPS, and the functions that normalize intervals.</summary>
internal static class PgPeriodFunctions
{
    private const int DaysPerMonth = 30;

    public static IEnumerable<PgFunction> All =>
    [
        .. Overloads("timestamptz"), .. Overloads("timestamp"), .. Overloads("time"),
        Strict("justify_hours", "interval > interval", a => JustifyHours(a.Span(0))),
        Strict("justify_days", "interval > interval", a => JustifyDays(a.Span(0).Months, a.Span(0).Days, a.Span(0).Micros)),
        Strict("justify_interval", "interval > interval", a => JustifyDays(0, (long)(a.Span(0).Length / Day), (long)(a.Span(0).Length % Day))),
    ];

    private static IEnumerable<PgFunction> Overloads(string type) =>
        from first in (string[])[type, "interval"]
        from second in (string[])[type, "interval"]
        select Lax("overlaps", $"{type} {first} {type} {second} > bool", a => Overlaps(Period(a, 0), Period(a, 2)));

    /// <summary>The start is the earlier endpoint, or the only one that is known.</summary>
    private static (long? Start, long? End) Period(PgArguments a, int index)
    {
        var (start, end) = (Endpoint(a[index]), Endpoint(a[index + 1]));
        if (start is not null && a[index + 1] is PgInterval length)
        {
            var isTimeOfDay = a.Types[index] == PgType.Time;
            end = isTimeOfDay ? (start + (length.Micros % Day) + Day) % Day : PgTime.Shifted(a.Time(index), length, a.Zone(index));
        }

        return start is null || start > end ? (end, start) : (start, end);
    }

    private static long? Endpoint(object? time) => time switch
    {
        null or PgInterval => null,
        PgTime.Infinity => long.MaxValue,
        -PgTime.Infinity => long.MinValue,
        _ => PgTime.Of(time),
    };

    private static bool? Overlaps((long? Start, long? End) first, (long? Start, long? End) second)
    {
        if (first.Start > second.Start) (first, second) = (second, first);
        if (first.Start < second.Start && second.Start < first.End) return true;
        return first.End is null || second.End is null ? null : first.Start == second.Start;
    }

    private static PgInterval JustifyHours(PgInterval interval)
    {
        var micros = ((Int128)interval.Days * Day) + interval.Micros;
        return new PgInterval(interval.Months, checked((int)(micros / Day)), (long)(micros % Day));
    }

    private static PgInterval JustifyDays(long months, long days, long micros)
    {
        days += months * DaysPerMonth;
        return new PgInterval(checked((int)(days / DaysPerMonth)), (int)(days % DaysPerMonth), micros);
    }
}
