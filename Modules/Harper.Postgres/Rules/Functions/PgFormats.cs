using System.Globalization;
using System.Text.RegularExpressions;
using static Harper.Core.Sql.Postgres.PgFunction;

namespace Harper.Core.Sql.Postgres;

/// <summary>Times as the templates of <c>to_char</c> spell them.</summary>
internal static partial class PgFormats
{
    private const int MaxTemplateLength = 10_000;

    public static IEnumerable<PgFunction> All =>
    [
        Strict("to_char", "timestamptz text > text", Written), Strict("to_char", "timestamp text > text", Written),
        Strict("to_char", "interval text > text", a => IntervalTemplate.Format(a.Span(0), a.Text(1))),
        Strict("to_date", "text text > date", a => PgTime.Floor(new TimeTemplateParser(a.Text(0), a.Text(1)).Parse().Local, TimeUnits.Day)),
        Strict("to_timestamp", "text text > timestamptz", a => Moment(a)),
    ];

    public static List<TemplatePattern> PatternsOf(string template)
    {
        if (template.Length > MaxTemplateLength) throw PgError.Of("54000", $"a template has at most {MaxTemplateLength} characters");
        if (template.Contains('\\', StringComparison.Ordinal)) throw PgError.NotServed("a backslash in a template");
        var (patterns, end) = (new List<TemplatePattern>(), 0);
        foreach (Match match in Field().Matches(template))
        {
            AddLiterals(template[end..match.Index], isQuoted: false);
            var groups = match.Groups;
            if (match.Value[0] == '"') AddLiterals(match.Value[1..^1], isQuoted: true);
            else patterns.Add(FieldOf(groups[2].Value) with { IsUnpadded = groups[1].Success, IsOrdinal = groups[3].Success });
            end = match.Index + match.Length;
        }

        AddLiterals(template[end..], isQuoted: false);
        return patterns;

        static TemplatePattern FieldOf(string word) => new(word.ToUpperInvariant(), IsField: true, IsLowerCase: char.IsLower(word[0]));

        void AddLiterals(string text, bool isQuoted) => patterns.AddRange(text.Select(letter => new TemplatePattern($"{letter}", IsQuoted: isQuoted)));
    }

    private static string? Written(PgArguments a) => a.Text(1).Length == 0 ? null : Field().Replace(a.Text(1), match =>
    {
        if (match.Value[0] == '"') return match.Value.Trim('"');
        var (time, word, isPadded) = (PgTime.Calendar(a.Local(0)), match.Groups[2].Value, !match.Groups[1].Success);
        return (match.Groups[3].Success ? "" : word.ToUpperInvariant()) switch
        {
            "YYYY" => Digits(time.Year, 4),
            "YY" => Digits(time.Year % 100, 2),
            "IYYY" => Digits(ISOWeek.GetYear(time), 4),
            "IW" => Digits(ISOWeek.GetWeekOfYear(time), 2),
            "ID" => Digits((((int)time.DayOfWeek + 6) % 7) + 1, 1),
            "WW" => Digits((time.DayOfYear + 6) / 7, 2),
            "Q" => Digits((time.Month + 2) / 3, 1),
            "MM" => Digits(time.Month, 2),
            "DDD" => Digits(time.DayOfYear, 3),
            "DD" => Digits(time.Day, 2),
            "D" => Digits((int)time.DayOfWeek + 1, 1),
            "HH24" => Digits(time.Hour, 2),
            "HH12" or "HH" => Digits(((time.Hour + 11) % 12) + 1, 2),
            "MI" => Digits(time.Minute, 2),
            "SS" => Digits(time.Second, 2),
            "MS" => Named("fff", 0),
            "US" => Named("ffffff", 0),
            "MONTH" => Named("MMMM", 9),
            "MON" => Named("MMM", 0),
            "DAY" => Named("dddd", 9),
            "DY" => Named("ddd", 0),
            "AM" or "PM" => Named("tt", 0),
            ['F', 'F', >= '1' and <= '6' and var digits] => Named("ffffff", 0)[..(digits - '0')],
            "TZH" => PgTime.Offset(a.Local(0) - a.Time(0), hasMinutes: true)[..3],
            "TZM" => PgTime.Offset(a.Local(0) - a.Time(0), hasMinutes: true)[4..6],
            "OF" => PgTime.Offset(a.Local(0) - a.Time(0), hasMinutes: false),
            _ => throw PgError.NotServed($"{match.Value} in to_char"),
        };

        string Digits(int number, int width) => number.ToString().PadLeft(isPadded ? width : 0, '0');

        string Named(string format, int width)
        {
            var name = time.ToString(format, CultureInfo.InvariantCulture).PadRight(isPadded ? width : 0);
            return char.IsLower(word[0]) ? name.ToLowerInvariant() : char.IsUpper(word[1]) ? name.ToUpperInvariant() : name;
        }
    });

    private static long Moment(PgArguments a)
    {
        var (local, offset) = new TimeTemplateParser(a.Text(0), a.Text(1)).Parse();
        return (local - offset) ?? a.Context.Zone.ToMoment(local);
    }

    [GeneratedRegex(
        @"""[^""\\]*""|(FM)?(Y,YYY|Y{1,4}|IDDD|IY{1,3}|I[WD]?|WW?|Q|MONTH|MON|M[MIS]|DAY|DY|D{1,3}|HH(?:24|12)?|S{4,5}|SS|US|[AP]\.?M|OF|TZ[HM]?|TM|FX|FF\d"
        + @"|CC|J|RM|A\.?D|B\.?C|\\)(TH(?!H))?", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Field();
}
