using System.Globalization;
using Harper.Core.Operations;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgFunction;
using static Harper.Core.Sql.Postgres.PgTime;
using static Harper.Core.Sql.Postgres.TimeUnits;

namespace Harper.Core.Sql.Postgres;

/// <summary>Functions and operators of dates, times and intervals.</summary>
internal static class PgTimeFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        .. OfStamps("timestamp"), .. OfStamps("timestamptz"), .. ((string[])["timestamp", "timestamptz", "date", "time", "interval"]).SelectMany(Parts),
        Strict("now current_timestamp transaction_timestamp", "> timestamptz", a => a.Context.Now),
        Strict("statement_timestamp", "> timestamptz", a => Of(a.Run.Host.Now.UtcDateTime)) with { IsLocal = true },
        Strict("localtimestamp", "> timestamp", a => a.Context.Zone.ToLocal(a.Context.Now)) with { Volatility = Volatility.Stable },
        Strict("localtime", "> time", a => OnClock(a.Context.Zone.ToLocal(a.Context.Now))) with { Volatility = Volatility.Stable },
        Strict("current_date", "> date", a => Today(a)) with { Volatility = Volatility.Stable },
        .. Both("+", "date", "int4", "date", (a, day, count) => checked(a.Time(day) + (a.Whole(count) * Day))),
        .. Both("+", "date", "interval", "timestamp", (a, day, span) => Shifted(a.Time(day), a.Span(span), PgZone.Utc)),
        .. Both("+", "date", "time", "timestamp", (a, day, clock) => a.Time(day) + a.Time(clock)),
        .. Both("+", "time", "interval", "time", (a, clock, span) => OnClock(a.Time(clock) + a.Span(span).Micros)),
        .. Both("*", "interval", "float8", "interval", (a, span, factor) => a.Span(span).Scaled(part => part * a.Float(factor))),
        Strict("-", "date int4 > date", a => checked(a.Time(0) - (a.Whole(1) * Day))),
        Strict("-", "date date > int4", a => (a.Time(0) - a.Time(1)) / Day),
        Strict("-", "date interval > timestamp", a => Shifted(a.Time(0), a.Span(1).Negated(), PgZone.Utc)),
        Strict("-", "time interval > time", a => OnClock(a.Time(0) - a.Span(1).Micros)),
        Strict("+", "time time > time", _ => throw PgError.Of("42725", "operator is not unique: time + time")),
        Strict("-", "time time > interval", a => new PgInterval(0, 0, a.Time(0) - a.Time(1))),
        Strict("+", "interval interval > interval", a => a.Span(0).Plus(a.Span(1))),
        Strict("-", "interval interval? > interval", a => a.Count == 1 ? a.Span(0).Negated() : a.Span(0).Plus(a.Span(1).Negated())),
        Strict("/", "interval float8 > interval", a => a.Float(1) == 0 ? throw PgError.DivisionByZero() : a.Span(0).Scaled(part => part / a.Float(1))),
        Strict("timezone", "text timestamptz > timestamp", a => ZoneOf(a, 0).ToLocal(a.Time(1))) with { Volatility = Volatility.Immutable },
        Strict("timezone", "text timestamp > timestamptz", a => ZoneOf(a, 0).ToMoment(a.Time(1))) with { Volatility = Volatility.Immutable },
        Strict("date_trunc", "text timestamptz text > timestamptz", a => Truncated(a.Text(0), a.Time(1), ZoneOf(a, 2))),
        Strict("date_trunc", "text interval > interval", a => Truncated(a.Text(0), a.Span(1))),
        Strict("to_timestamp", "float8 > timestamptz", a => checked(((long)a.Float(0) * Second) + (long)Math.Round(a.Float(0) % 1 * Second))),
        Strict("make_interval", "int4? int4? int4? int4? int4? int4? float8? > interval", a => checked(new PgInterval(
            (int)((12 * a.Whole(0)) + a.Whole(1)), (int)((7 * a.Whole(2)) + a.Whole(3)),
            (((60 * a.Whole(4)) + a.Whole(5)) * 60_000_000) + (a.Count < 7 ? 0 : (long)Math.Round(a.Float(6) * 1e6))))),
        Strict("clock_timestamp", "> timestamptz", a => (long)(((Int128)a.Context.Settings.UuidTime() * 1000) >> 12)) with
        {
            Volatility = Volatility.Volatile,
        },
        Strict("txid_current", "> int8", a => a.Context.Settings.TransactionId(a.Context.Began)) with
        { Volatility = Volatility.Stable, IsLocal = true, ReadsSession = true },
        Strict("make_timestamptz", "int4 int4 int4 int4 int4 float8 text? > timestamptz", a => MomentOf(a)),
        Strict("make_date", "int4 int4 int4 > date", a => DayOf(a.Whole(0), a.Whole(1), a.Whole(2))),
        Strict("make_time", "int4 int4 float8 > time", a => ClockOf(a.Whole(0), a.Whole(1), a.Float(2))),
        Strict("make_timestamp", "int4 int4 int4 int4 int4 float8 > timestamp", a =>
            DayOf(a.Whole(0), a.Whole(1), a.Whole(2)) + ClockOf(a.Whole(3), a.Whole(4), a.Float(5))),
    ];

    private static IEnumerable<PgFunction> OfStamps(string type) =>
    [
        .. Both("+", type, "interval", type, (a, time, span) => Shifted(a.Time(time), a.Span(span), a.Zone(time))),
        Strict("-", $"{type} interval > {type}", a => Shifted(a.Time(0), a.Span(1).Negated(), a.Zone(0))),
        Strict("-", $"{type} {type} > interval", a => PgInterval.Between(a.Time(0), a.Time(1))),
        Strict("age", $"{type} {type}? > interval", a => a.Count == 1 ? Age(Today(a), a.Local(0)) : Age(a.Local(0), a.Local(1))) with
        { Volatility = Volatility.Stable },
        Strict("date_trunc", $"text {type} > {type}", a => Truncated(a.Text(0), a.Time(1), a.Zone(1))),
        Strict("date_bin", $"interval {type} {type} > {type}", a => a.Span(0) is { Months: 0 } stride && stride.Length > 0
            ? a.Time(2) + Floor(a.Time(1) - a.Time(2), checked((long)stride.Length)) : throw PgError.NotServed("date_bin by months, or by no length")),
        Rows("generate_series", $"{type} {type} interval > {type}", Steps),
    ];

    private static IEnumerable<PgFunction> Parts(string type) =>
    [
        Strict("extract", $"text {type} > numeric", a =>
            type == "date" && PgInterval.OfUnit(a.Text(0)) is { Micros: > 0 } ? throw NoUnit(a.Text(0)) : PartOf(a)),
        Total("isfinite", $"{type} > bool", a => EndlessText(a[0]!) is null),
        Strict("date_part", $"text {type} > float8", a => PartOf(a).ToDouble()),
    ];

    /// <summary>An operator that takes its sides in either order.</summary>
    private static IEnumerable<PgFunction> Both(string sign, string one, string other, string result, Func<PgArguments, int, int, object> apply) =>
        [Strict(sign, $"{one} {other} > {result}", a => apply(a, 0, 1)), Strict(sign, $"{other} {one} > {result}", a => apply(a, 1, 0))];

    /// <summary>A numeric offset counts eastwards here, as in a literal, but westwards in AT TIME ZONE.</summary>
    private static long MomentOf(PgArguments a)
    {
        var local = DayOf(a.Whole(0), a.Whole(1), a.Whole(2)) + ClockOf(a.Whole(3), a.Whole(4), a.Float(5));
        if (a.Text(6) is ['+' or '-', ..] offset) return local + Parse($"1970-01-01 00:00{offset}", PgType.Timestamptz, a.Context);
        return (a.Count < 7 ? a.Context.Zone : ZoneOf(a, 6)).ToMoment(local);
    }

    private static long Today(PgArguments a) => Floor(a.Context.Zone.ToLocal(a.Context.Now), Day);

    private static long OnClock(long micros) => micros - Floor(micros, Day);

    private static PgZone ZoneOf(PgArguments a, int place) => a.Run.Compiled("zone", a.Text(place), (_, name) => PgZone.Of(name, a.Context.Settings));

    private static OperationError NoUnit(string unit) => PgError.NotServed($"the unit \"{SqlText.Short(unit)}\" for this type");

    private static IEnumerable<long> Steps(PgArguments a)
    {
        var sign = a.Span(2).Length == 0 ? throw PgListFunctions.NoStep() : Int128.Sign(a.Span(2).Length);
        for (var time = a.Time(0); time.CompareTo(a.Time(1)) != sign; time = Shifted(time, a.Span(2), a.Zone(0))) yield return time;
    }

    private static PgInterval Age(long later, long earlier)
    {
        if (later < earlier) return Age(earlier, later).Negated();
        var (to, from, clock) = (Calendar(later), Calendar(earlier), OnClock(later) - OnClock(earlier));
        var (months, days) = ((12 * (to.Year - from.Year)) + to.Month - from.Month, to.Day - from.Day - (clock < 0 ? 1 : 0));
        return days < 0 ? new(months - 1, days + DateTime.DaysInMonth(from.Year, from.Month), OnClock(clock)) : new(months, days, OnClock(clock));
    }

    private static long Truncated(string unit, long moment, PgZone zone)
    {
        var local = zone.ToLocal(moment);
        if (PgInterval.OfUnit(unit) is { Micros: > 0 and var length }) return moment - local + Floor(local, length);
        var day = Calendar(local);
        return zone.ToMoment(UnitOf(unit) switch
        {
            "day" => Floor(local, Day),
            "week" => Floor(local, Day) - (((int)day.DayOfWeek + 6) % 7 * Day),
            "month" => DayOf(day.Year, day.Month, 1),
            "quarter" => DayOf(day.Year, day.Month - ((day.Month - 1) % 3), 1),
            "year" => DayOf(day.Year, 1, 1),
            "decade" when day.Year < 10 => throw TooFar(),
            "millennium" => DayOf(day.Year - ((day.Year - 1) % 1000), 1, 1),
            "decade" => DayOf(day.Year / 10 * 10, 1, 1),
            "century" => DayOf(day.Year - ((day.Year - 1) % 100), 1, 1),
            _ => throw NoUnit(unit),
        });
    }

    private static PgInterval Truncated(string unit, PgInterval span) => PgInterval.OfUnit(unit) switch
    {
        { Micros: > 0 and var length } => new(span.Months, span.Days, span.Micros / length * length),
        { Days: 1 } => new(span.Months, span.Days, 0),
        { Months: > 0 and var months } => new(span.Months / months * months, 0, 0),
        _ => throw NoUnit(unit),
    };

    private static PgNumeric PartOf(PgArguments a)
    {
        var (unit, span) = (UnitOf(a.Text(0)), a[1] as PgInterval);
        var clock = span?.Micros ?? OnClock(a.Local(1));
        return (unit, span) switch
        {
            ("microsecond", _) => new(clock % Minute, 0),
            ("millisecond", _) => new(clock % Minute, 3),
            ("second", _) => new(clock % Minute, 6),
            ("minute", _) => PgNumeric.Of(clock / Minute % 60),
            ("hour", _) => PgNumeric.Of(clock / Hour),
            ("epoch", null) => a.Types[1] == PgType.Date ? PgNumeric.Of(a.Time(1) / Second) : new(a.Time(1), 6),

            // A year has five days and a quarter more than twelve months.
            ("epoch", _) => new(span.Length + ((Int128)(span.Months / 12) * 126 * Hour), 6),
            ("timezone", null) when a.Types[1] == PgType.Timestamptz => PgNumeric.Of((a.Local(1) - a.Time(1)) / Second),
            ("timezone_hour", null) when a.Types[1] == PgType.Timestamptz => PgNumeric.Of((a.Local(1) - a.Time(1)) / Hour),
            ("timezone_minute", null) when a.Types[1] == PgType.Timestamptz => PgNumeric.Of((a.Local(1) - a.Time(1)) / Minute % 60),
            (_, null) when a.Types[1] != PgType.Time => PgNumeric.Of(PartOf(unit, Calendar(a.Local(1)))),
            ("quarter", not null) => PgNumeric.Of((span.Months % 12 / 3) + 1),
            ("decade" or "century" or "millennium", not null) => PgNumeric.Of(span.Months / PgInterval.OfUnit(unit)!.Months),
            ("day", not null) => PgNumeric.Of(span.Days),
            ("month", not null) => PgNumeric.Of(span.Months % 12),
            ("year", not null) => PgNumeric.Of(span.Months / 12),
            _ => throw NoUnit(unit),
        };
    }

    private static int PartOf(string unit, DateTime day) => unit switch
    {
        "day" => day.Day,
        "dow" => (int)day.DayOfWeek,
        "isodow" => (((int)day.DayOfWeek + 6) % 7) + 1,
        "doy" => day.DayOfYear,
        "week" => ISOWeek.GetWeekOfYear(day),
        "month" => day.Month,
        "quarter" => (day.Month + 2) / 3,
        "year" => day.Year,
        "isoyear" => ISOWeek.GetYear(day),
        "decade" => day.Year / 10,
        "century" => (day.Year + 99) / 100,
        "millennium" => (day.Year + 999) / 1000,
        _ => throw NoUnit(unit),
    };
}
