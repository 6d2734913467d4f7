using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Converts between moments and the clock of a place, both in microseconds since 1970.</summary>
/// <param name="Rules">Null: the offset never changes.</param>
internal sealed partial record PgZone(TimeZoneInfo? Rules, long Offset)
{
    public static readonly PgZone Utc = new(null, 0);

    /// <summary>An offset in a name counts westwards, as in POSIX.</summary>
    public static PgZone Of(string name, PgSettings settings)
    {
        if (name.ToUpperInvariant() is "UTC" or "GMT" or "Z" or "ETC/UTC") return Utc;
        if (Posix().Match(name) is { Success: true } match) return new PgZone(null, -OffsetOf(match.Groups[1].Value));
        return Place().IsMatch(name) && settings.FindZone(name) is { } rules ? new PgZone(rules, 0)
            : throw PgError.NotServed($"the time zone \"{SqlText.Short(name)}\"", "name one of the node's machine, such as Europe/Paris");
    }

    public static PgZone OfSetting(string value, PgSettings settings) =>
        double.TryParse(value, CultureInfo.InvariantCulture, out var hours) && Math.Abs(hours) < 16 ? new(null, (long)(hours * PgTime.Hour))
            : Of(value, settings);

    /// <param name="signed">Such as +02, -0530 or +05:30.</param>
    public static long OffsetOf(string signed)
    {
        var parts = signed.Length > 3 && !signed.Contains(':') ? [signed[1..^2], signed[^2..]] : signed[1..].Split(':');
        return (signed[0] == '-' ? -1 : 1) * parts.Zip([PgTime.Hour, PgTime.Minute, PgTime.Second], (part, unit) => int.Parse(part) * unit).Sum();
    }

    public long OffsetAt(long moment) =>
        Rules is null ? Offset : Rules.GetUtcOffset(PgTime.Calendar(Math.Clamp(moment, PgTime.Least, PgTime.Most))).Ticks / TimeSpan.TicksPerMicrosecond;

    public long ToLocal(long moment) => moment + OffsetAt(moment);

    /// <summary>A time that the clock skips or shows twice is the later of the two moments that it may mean.</summary>
    public long ToMoment(long local) =>
        OffsetAt(local + PgTime.Day) is var after && OffsetAt(local - after) == after ? local - after : local - OffsetAt(local - PgTime.Day);

    [GeneratedRegex(@"\A(?i:UTC|GMT)?([-+][01]?[0-9](:[0-5][0-9])?)\z")]
    private static partial Regex Posix();

    [GeneratedRegex(@"\A[A-Za-z]{1,20}(/[-+A-Za-z0-9_]{1,30}){1,2}\z")]
    private static partial Regex Place();
}
