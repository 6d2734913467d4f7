using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Operations;
using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.TimeUnits;

namespace Harper.Core.Sql.Postgres;

/// <summary>Dates and times as microseconds since 1970, and their texts.</summary>
internal static partial class PgTime
{
    /// <summary>The years 1 to 9999.</summary>
    public const long Least = TimeText.Least, Most = TimeText.Most;

    /// <summary>Stands for infinity, which is stored, compared and shown. Nothing is computed with it.</summary>
    public const double Infinity = 1e300;

    /// <summary>So far from 1970, a double of milliseconds still holds each microsecond.</summary>
    private const long Exact = (1L << 43) * 1000;

    public static long Of(object value)
    {
        if (value is PgFarTime far) return far.Micros;
        if (EndlessText(value) is { } word) throw PgError.NotServed($"the time {word} in this place");
        var milliseconds = value switch { SqlDate date => date.Milliseconds, double number => number, _ => throw PgValue.Misfit(value, "a time") };
        return (checked((long)milliseconds) * 1000) + (long)Math.Round(milliseconds % 1 * 1000);
    }

    public static long Of(DateTime time) => (time - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>A time as the engine holds it.</summary>
    public static object Value(long micros) =>
        Math.Abs(Checked(micros)) < Exact ? micros / 1000d : micros % 1000 == 0 ? (double)(micros / 1000) : new PgFarTime(micros);

    /// <summary>The first and the last day of a zone reach beyond those years. Such a moment can be compared, but not stored.</summary>
    public static object Moment(long micros) => micros is > Least - Day and < Most + Day && micros % 1000 == 0 ? micros / 1000d : Value(micros);

    /// <summary>Null: the text is no infinity, or the type has none.</summary>
    public static object? Endless(string text, PgType type) => type == PgType.Time ? null
        : text.AsSpan().Trim().Equals(TimeText.Infinity, StringComparison.OrdinalIgnoreCase) ? Infinity
        : text.AsSpan().Trim().Equals(TimeText.MinusInfinity, StringComparison.OrdinalIgnoreCase) ? -Infinity : null;

    /// <summary>Null: the time is finite.</summary>
    public static string? EndlessText(object value) => value switch { Infinity => TimeText.Infinity, -Infinity => TimeText.MinusInfinity, _ => null };

    public static DateTime Calendar(long micros) => DateTime.UnixEpoch.AddTicks(Checked(micros) * TimeSpan.TicksPerMicrosecond);

    public static long Floor(long micros, long unit) => micros - (((micros % unit) + unit) % unit);

    public static long DayOf(long year, long month, long day) =>
        year is < 0 or > 9999 ? throw TooFar()
        : year >= 1 && month is >= 1 and <= 12 && day >= 1 && day <= DateTime.DaysInMonth((int)year, (int)month)
            ? Of(new DateTime((int)year, (int)month, (int)day))
        : throw PgError.Of("22008", $"date field value out of range: {year}-{month:00}-{day:00}");

    public static long ClockOf(long hour, long minute, double second) =>
        hour >= 0 && minute is >= 0 and < 60 && second is >= 0 and <= 60
            && (hour * Hour) + (minute * Minute) + (long)Math.Round(second * Second) is <= Day and var all
            ? all : throw PgError.Of("22008", $"time field value out of range: {hour}:{minute:00}:{second:00}");

    public static long Shifted(long moment, PgInterval by, PgZone zone)
    {
        if (by.Months != 0)
        {
            var local = Calendar(zone.ToLocal(moment));
            moment = (12L * local.Year) + local.Month + by.Months is > 12 and <= 120_000 ? zone.ToMoment(Of(local.AddMonths(by.Months))) : throw TooFar();
        }

        return checked((by.Days == 0 ? moment : zone.ToMoment(zone.ToLocal(moment) + (by.Days * Day))) + by.Micros);
    }

    public static string Offset(long offset, bool hasMinutes) =>
        (offset < 0 ? "-" : "+") + Clock(Math.Abs(offset))[..(offset % Minute != 0 ? 8 : hasMinutes || offset % Hour != 0 ? 5 : 2)];

    public static string Text(long micros, PgType type, PgZone zone, bool isJson = false)
    {
        if (type == PgType.Time) return Clock(micros);
        var local = type == PgType.Timestamptz ? zone.ToLocal(micros) : micros;

        // A zone may show the last stored moment in the year 10000, and the first one before the year 1.
        var day = local > Most ? "10000-01-01" : local < Least ? "0001-12-31"
            : DateOnly.FromDateTime(Calendar(local)).ToString("O", CultureInfo.InvariantCulture);
        if (type == PgType.Date) return day;
        var offset = type == PgType.Timestamptz ? Offset(local - micros, isJson) : "";
        return $"{day}{(isJson ? 'T' : ' ')}{Clock(local - Floor(local, Day))}{offset}{(local < Least ? " BC" : "")}";
    }

    public static long Parse(string text, PgType type, PgContext context)
    {
        if (ParseOutput(text, type) is { } time) return time;
        var (day, clock, zone) = PartsOf(text, type, context);
        return type == PgType.Date ? day : type == PgType.Time ? clock : type == PgType.Timestamp ? day + clock : zone.ToMoment(day + clock);
    }

    public static (long Day, long Clock, PgZone Zone) PartsOf(string text, PgType type, PgContext context)
    {
        PgError.RefuseEndless(text);
        var now = context.Zone.ToLocal(context.Now);
        return text.Trim().Trim('(', ')').ToLowerInvariant() switch
        {
            "now" => (Floor(now, Day), now - Floor(now, Day), new PgZone(null, now - context.Now)),
            "epoch" when type != PgType.Time => (0, 0, PgZone.Utc),
            "allballs" when type == PgType.Time => (0, 0, PgZone.Utc),
            _ => Spelled(text.Trim(), type, context),
        };
    }

    /// <summary>Such a text means the same on every day and under every DateStyle.</summary>
    public static bool IsIso(string text) => Iso().IsMatch(text);

    /// <summary>Bulk loads mostly have timestamps as PostgreSQL prints them in UTC, which need no regular expression. Null for any other text.</summary>
    private static long? ParseOutput(ReadOnlySpan<char> text, PgType type)
    {
        const int WholeSecondsLength = 19, MaxLength = 26;
        if (type == PgType.Timestamptz && text.EndsWith("+00", StringComparison.Ordinal)) text = text[..^3];
        else if (type != PgType.Timestamp) return null;
        if (text.Length is < WholeSecondsLength or > MaxLength || text[WholeSecondsLength - 3] != ':') return null;
        var fraction = text[WholeSecondsLength..];
        var isPlain = fraction.IsEmpty || (fraction is ['.', _, ..] && !fraction[1..].ContainsAnyExceptInRange('0', '9'));
        return isPlain ? TimeText.Parse(text, TypeFamily.Timestamp) : null;
    }

    /// <summary>Drivers send ISO 8601, which takes one match.</summary>
    private static (long Day, long Clock, PgZone Zone) Spelled(string text, PgType type, PgContext context)
    {
        if (text.Length > 100 || Iso().Match(text) is not { Success: true, Groups: var parts } || !parts[type == PgType.Time ? "h" : "y"].Success)
            return new DateTimeParser(text, type, context).Parse();
        return (
            parts["y"].Success ? DayOf((long)Number("y"), (long)Number("m"), (long)Number("d")) : 0,
            ClockOf((long)Number("h"), (long)Number("n"), Number("s")),
            parts["o"].Success ? new PgZone(null, PgZone.OffsetOf(parts["o"].Value)) : parts["z"].Success ? PgZone.Utc : context.Zone);

        double Number(string name) => parts[name].Success ? double.Parse(parts[name].ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    public static long Checked(long micros) => micros is >= Least and <= Most ? micros : throw TooFar();

    public static OperationError TooFar() => PgError.NotServed("a time outside the years 1 to 9999");

    [GeneratedRegex(@"\A((?<y>[0-9]{4})([-/](?<m>[0-9]{1,2})[-/](?<d>[0-9]{1,2})|(?<m>[0-9]{2})(?<d>[0-9]{2})))?"
        + @"((\A|T|\s+)(?<h>[0-9]{1,2}):(?<n>[0-9]{1,2})(:(?<s>[0-9]{1,2}(\.[0-9]+)?))?)?"
        + @"\s*((?<o>(\+|(?<=[:\s].*)-)(0?[0-9]|1[0-5])([0-5][0-9]|(:[0-5][0-9]){0,2}))|(?<z>Z))?\z")]
    private static partial Regex Iso();
}
