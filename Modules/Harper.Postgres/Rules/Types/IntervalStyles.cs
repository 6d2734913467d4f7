using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.TimeUnits;

namespace Harper.Core.Sql.Postgres;

/// <summary>The texts of an interval under each value of the setting <c>IntervalStyle</c>.</summary>
internal static partial class IntervalStyles
{
    private const string Usual = "postgres", Verbose = "postgres_verbose", Standard = "sql_standard", Iso = "iso_8601";

    public static string Named(string style) => style.ToLowerInvariant() is (Usual or Verbose or Standard or Iso) and var known ? known
        : throw PgError.BadArgument($"invalid value for parameter \"IntervalStyle\": \"{SqlText.Short(style)}\"");

    public static string Text(PgInterval span, PgSettings settings) => settings["IntervalStyle"] switch
    {
        Iso => span.Stored.ToString(),
        Standard => InStandard(span),
        Verbose => InVerbose(span),
        _ => span.ToString(),
    };

    /// <summary>In the standard's style a lone minus at the start holds for all fields: <c>-1 2:00</c> is 26 hours back, and otherwise 22.</summary>
    public static PgInterval Parse(string text, PgSettings settings)
    {
        var spelled = YearsAndMonths().Replace(text, "${sign}${years} years ${sign}${months} mons");
        var isWhollyNegative = settings["IntervalStyle"] == Standard && LoneMinus().IsMatch(text);
        return isWhollyNegative ? PgInterval.Parse(spelled.Replace("-", "", StringComparison.Ordinal)).Negated() : PgInterval.Parse(spelled);
    }

    /// <summary>Whether <see cref="Parse"/> may give another value under another style.</summary>
    public static bool DependsOnStyle(string text) => LoneMinus().IsMatch(text);

    private static decimal[] FieldsOf(PgInterval span) => span.Stored.Fields;

    private static string Digits(decimal count) => count.ToString("0.######", CultureInfo.InvariantCulture);

    /// <summary>Such as <c>1-2</c> or <c>-3 4:05:06</c>. What the standard cannot say has three signs: <c>+1-2 -3 +4:05:06</c>.</summary>
    private static string InStandard(PgInterval span)
    {
        var fields = FieldsOf(span);
        var (isNegative, isPositive) = (Array.Exists(fields, count => count < 0), Array.Exists(fields, count => count > 0));
        var (months, days) = ($"{Math.Abs(span.Months / 12)}-{Math.Abs(span.Months % 12)}", Math.Abs((long)span.Days));
        var clock = Clock(Math.Abs(span.Micros)) is var padded && padded[0] == '0' ? padded[1..] : padded;
        if (!isNegative && !isPositive) return "0";
        if ((isNegative && isPositive) || (span.Months != 0 && (span.Days != 0 || span.Micros != 0)))
            return $"{Sign(span.Months)}{months} {Sign(span.Days)}{days} {Sign(span.Micros)}{clock}";
        return (isNegative ? "-" : "") + (span.Months != 0 ? months : span.Days != 0 ? $"{days} {clock}" : clock);

        static char Sign(long count) => count < 0 ? '-' : '+';
    }

    /// <summary>Such as <c>@ 3 days -4 hours ago</c>, where the first field decides on "ago".</summary>
    private static string InVerbose(PgInterval span)
    {
        var fields = FieldsOf(span).Zip<decimal, string>(["year", "mon", "day", "hour", "min", "sec"]).Where(field => field.First != 0).ToList();
        if (fields is []) return "@ 0";
        var sign = Math.Sign(fields[0].First);
        return $"@ {string.Join(' ', fields.Select(field => Counted(sign * field.First, field.Second)))}{(sign < 0 ? " ago" : "")}";

        static string Counted(decimal count, string unit) => $"{Digits(count)} {unit}{(count == 1 || (count == -1 && unit == "sec") ? "" : "s")}";
    }

    [GeneratedRegex(@"\A\s*(?<sign>[-+]?)(?<years>[0-9]+)-(?<months>1[01]|0?[0-9])(?=\s|\z)")]
    private static partial Regex YearsAndMonths();

    [GeneratedRegex(@"\A\s*-([0-9]+-)?[^-+]*\z")]
    private static partial Regex LoneMinus();
}
