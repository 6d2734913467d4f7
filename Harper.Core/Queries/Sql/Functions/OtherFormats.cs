using System.Globalization;
using System.Text.RegularExpressions;

namespace Harper.Core.Sql.Functions;

/// <summary>Writes a time by a format of MySQL, SQLite or PostgreSQL. A letter that is not known here is refused, never copied.</summary>
internal static partial class OtherFormats
{
    private static readonly Dictionary<string, string> OfMySql = Letters(
        "Y=YYYY y=YY m=MM c=M d=DD e=D D=Do j=DDDD H=HH k=H h=hh I=hh l=h i=mm s=ss S=ss f=SSSSSS p=A M=MMMM b=MMM "
        + "W=dddd a=ddd w=d v=WW x=GGGG T=HH:mm:ss %=[%]");

    private static readonly Dictionary<string, string> OfSqlite = Letters(
        "Y=YYYY m=MM d=DD j=DDDD H=HH I=hh M=mm S=ss f=ss.SSS p=A s=X w=d u=E V=WW G=GGGG F=YYYY-MM-DD T=HH:mm:ss R=HH:mm %=[%]");

    private static readonly Dictionary<string, string> OfPostgres = Letters(
        "YYYY=YYYY YY=YY IYYY=GGGG Q=Q MM=MM IW=WW DDD=DDDD DD=DD ID=E HH24=HH HH12=hh HH=hh MI=mm SS=ss MS=SSS AM=A PM=A MONTH=MMMM MON=MMM DAY=dddd DY=ddd");

    public static bool IsOfMySql(string format) =>
        Percents().IsMatch(format) && !format.Contains('[', StringComparison.Ordinal) && !format.Contains("YY", StringComparison.Ordinal);

    public static string MySql(DateTimeOffset time, string format) =>
        Percents().Replace(Checked(format), token => Part(time, OfMySql, token.Value[1..], token));

    public static string Sqlite(DateTimeOffset time, string format) => Percents().Replace(Checked(format), token => token.Value == "%W"
        ? ((time.DayOfYear + 6 - (((int)time.DayOfWeek + 6) % 7)) / 7).ToString("00", CultureInfo.InvariantCulture)
        : Part(time, OfSqlite, token.Value[1..], token));

    /// <param name="time">Null: the value is no time. The format is checked all the same, since it may be one for numbers.</param>
    public static string? Postgres(DateTimeOffset? time, string format)
    {
        var written = Patterns().Replace(Checked(format), token =>
        {
            if (token.Value is ['"', .. var quoted, '"']) return quoted;
            var name = token.Groups["name"].Value;
            var part = Part(time ?? default, OfPostgres, name.ToUpperInvariant(), token);
            if (token.Groups["bare"].Success && char.IsAsciiDigit(part[0])) return part[..^1].TrimStart('0') + part[^1];
            return name.All(char.IsLower) ? part.ToLowerInvariant() : name.All(char.IsUpper) ? part.ToUpperInvariant() : part;
        });
        return time is null ? null : written;
    }

    private static string Checked(string format) =>
        format.Length <= DateFormat.MaxChars ? format : throw new FormatException($"a format has at most {DateFormat.MaxChars} characters");

    private static string Part(DateTimeOffset time, Dictionary<string, string> letters, string name, Match token) => letters.TryGetValue(name, out var own)
        ? DateFormat.Of(time, own)
            : throw new FormatException($"{token.Value} is not supported in a format, which is for times and has {string.Join(' ', letters.Keys)}");

    private static Dictionary<string, string> Letters(string pairs) =>
        pairs.Split(' ').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);

    [GeneratedRegex("%[A-Za-z%]")]
    private static partial Regex Percents();

    [GeneratedRegex(
        "\"[^\"]*\"|(?<bare>FM)?(?<name>I?YYY+|YY|MONTH|MON|MM|MI|MS|IW|ID|DDD?|DAY|DY|HH(24|12)?|SS|[AP]M|[A-Z0-9])",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Patterns();
}
