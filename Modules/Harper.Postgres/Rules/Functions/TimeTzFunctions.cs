using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using static Harper.Core.Sql.Postgres.PgFunction;
using static Harper.Core.Sql.Postgres.TimeUnits;

namespace Harper.Core.Sql.Postgres;

/// <summary>The functions and casts of <c>time with time zone</c>.</summary>
internal static class TimeTzFunctions
{
    public static IEnumerable<PgFunction> All =>
    [
        Strict("current_time", "> timetz", a => OfMoment(a.Context.Now, a.Context.Zone)) with { Volatility = Volatility.Stable },
        Strict("+", "timetz interval > timetz", a => Shifted(a[0]!, a.Span(1).Micros % Day)),
        Strict("-", "timetz interval > timetz", a => Shifted(a[0]!, -(a.Span(1).Micros % Day))),
        Strict("+", "date timetz > timestamptz", a => a.Time(0) + InUtc(a[1]!)),
        Strict("timezone", "text timetz > timetz", a =>
            OfMoment(InUtc(a[1]!), new PgZone(null, PgZone.Of(a.Text(0), a.Context.Settings).OffsetAt(a.Context.Now)))) with { Volatility = Volatility.Stable },
    ];

    /// <summary>A text without an offset gets that of the session's zone, on its own date or else today.</summary>
    public static object Parse(string text, PgContext context)
    {
        var (day, clock, zone) = PgTime.PartsOf(text, PgType.Time, context);
        var local = (day == 0 ? PgTime.Floor(zone.ToLocal(context.Now), Day) : day) + clock;
        return Of(clock, local - zone.ToMoment(local));
    }

    public static object? FromTimestamp(object moment, PgContext context) =>
        PgTime.EndlessText(moment) is null ? OfMoment(PgTime.Of(moment), context.Zone) : null;

    public static object Rounded(object time, int digits) => Of(TimeText.Rounded(PartsOf(time).Clock, digits, TypeFamily.Time), PartsOf(time).Offset);

    private static (long Clock, long Offset) PartsOf(object time) => TimeTzDescriptor.Parse(PgValue.Text(time))!.Value;

    private static long InUtc(object time) => PartsOf(time).Clock - PartsOf(time).Offset;

    private static PgRankedText Shifted(object time, long micros) => OfMoment(InUtc(time) + micros, new PgZone(null, PartsOf(time).Offset));

    private static PgRankedText OfMoment(long moment, PgZone zone)
    {
        var local = zone.ToLocal(moment);
        return Of(local - PgTime.Floor(local, Day), local - moment);
    }

    private static PgRankedText Of(long clock, long offset)
    {
        var text = TimeTzDescriptor.Format(clock, offset);
        return new PgRankedText(text, PgType.TimeTz.Column!.RankOf(text) ?? throw PgError.Of("22009", "time zone displacement out of range"));
    }
}
