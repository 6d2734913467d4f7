using System.Text.RegularExpressions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Converts between moments and the clock of a place, both in microseconds since 1970.</summary>
/// <param name="Rules">Gives the offset at a moment; null: it never changes.</param>
internal sealed partial record PgZone(Func<long, long>? Rules, long Offset)
{
    public static readonly PgZone Utc = new(null, 0);

    /// <summary>An offset in a name counts westwards, as in POSIX.</summary>
    /// <param name="isSetting">An abbreviation such as CET means a place there, and elsewhere one offset.</param>
    public static PgZone Of(string name, PgSettings settings, bool isSetting = false)
    {
        if (!isSetting && HoursOf(name.ToUpperInvariant()) is { } hours) return new PgZone(null, hours * TimeUnits.Hour);
        if (name.ToUpperInvariant() is "UTC" or "GMT" or "Z" or "ETC/UTC") return Utc;
        if (Posix().Match(name) is { Success: true } match) return new PgZone(null, -OffsetOf(match.Groups[1].Value));
        return Place().IsMatch(name) && settings.FindZone(name) is { } rules ? new PgZone(rules, 0)
            : throw PgError.NotServed($"the time zone \"{SqlText.Short(name)}\"", "name one of the IANA database, such as Europe/Paris");
    }

    /// <summary>The name of a zone that is so far east of Greenwich, such as <c>&lt;+05:30&gt;-05:30</c>.</summary>
    public static string NameOf(PgInterval east) => east is { Months: 0, Days: 0, Micros: > -16 * TimeUnits.Hour and < 16 * TimeUnits.Hour and var offset }
        ? $"<{PgTime.Offset(offset, hasMinutes: false)}>{(offset < 0 ? '+' : '-')}{PgTime.Offset(offset, hasMinutes: false)[1..]}"
        : throw PgError.BadArgument($"invalid value for parameter \"TimeZone\": INTERVAL '{east}'");

    /// <param name="signed">Such as +02, -0530 or +05:30.</param>
    public static long OffsetOf(string signed)
    {
        var parts = signed.Length > 3 && !signed.Contains(':') ? [signed[1..^2], signed[^2..]] : signed[1..].Split(':');
        return (signed[0] == '-' ? -1 : 1) * parts.Zip([TimeUnits.Hour, TimeUnits.Minute, TimeUnits.Second], (part, unit) => int.Parse(part) * unit).Sum();
    }

    public long OffsetAt(long moment) => Rules?.Invoke(Math.Clamp(moment, PgTime.Least, PgTime.Most)) ?? Offset;

    public long ToLocal(long moment) => moment + OffsetAt(moment);

    /// <summary>A time that the clock skips or shows twice is the later of the two moments that it may mean.</summary>
    public long ToMoment(long local) =>
        OffsetAt(local + TimeUnits.Day) is var after && OffsetAt(local - after) == after ? local - after : local - OffsetAt(local - TimeUnits.Day);

    private static int? HoursOf(string abbreviation) => abbreviation switch
    {
        "PST" => -8,
        "PDT" or "MST" => -7,
        "MDT" or "CST" => -6,
        "CDT" or "EST" => -5,
        "EDT" => -4,
        "WET" or "ZULU" or "UT" => 0,
        "CET" or "MET" or "BST" => 1,
        "CEST" or "EET" => 2,
        "JST" => 9,
        _ => null,
    };

    [GeneratedRegex(@"\A(?i:UTC|GMT|<[-+0-9:]{1,9}>)?([-+][01]?[0-9](:[0-5][0-9]){0,2})\z")]
    private static partial Regex Posix();

    [GeneratedRegex(@"\A[-A-Za-z0-9]{1,20}(/[-+A-Za-z0-9_]{1,30}){0,2}\z")]
    private static partial Regex Place();
}
