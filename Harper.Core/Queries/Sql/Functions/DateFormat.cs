using System.Globalization;
using System.Text.RegularExpressions;

namespace Harper.Core.Sql.Functions;

/// <summary>Writes a time by a format in the notation of moment.js, which the original uses.</summary>
internal static partial class DateFormat
{
    public const int MaxChars = 200;

    public static string Of(DateTimeOffset time, string format) => format.Length > MaxChars
        ? throw new FormatException($"a format has at most {MaxChars} characters") : Tokens().Replace(format, token => Part(time, token.Value));

    private static string Part(DateTimeOffset time, string token) => token switch
    {
        ['[', .. var literal, ']'] => literal,
        ['%' or 'y', ..] => throw new FormatException($"{token} belongs to another notation: write as in 'YYYY-MM-DD HH:mm:ss', and other text in [brackets]"),
        "MMMM" or "MMM" or "dddd" or "ddd" => time.ToString(token, CultureInfo.InvariantCulture),
        "dd" => Part(time, "ddd")[..2],
        "Do" => time.Day + (time.Day is >= 11 and <= 13 ? "th" : (time.Day % 10) switch { 1 => "st", 2 => "nd", 3 => "rd", _ => "th" }),
        "DDD" or "DDDD" => Padded(time.DayOfYear, token == "DDD" ? 1 : 3),
        "A" => time.Hour < 12 ? "AM" : "PM",
        "a" => time.Hour < 12 ? "am" : "pm",
        "Z" => time.ToString("zzz", CultureInfo.InvariantCulture),
        "ZZ" => Part(time, "Z").Remove(3, 1),
        ['S', ..] => Padded(time.Millisecond, 3).PadRight(9, '0')[..token.Length],
        _ => Padded(NumberOf(time, token), token.Length),
    };

    private static long NumberOf(DateTimeOffset time, string token) => token[0] switch
    {
        'Y' => token == "YY" ? time.Year % 100 : time.Year,
        'G' => ISOWeek.GetYear(time.DateTime),
        'Q' => (time.Month + 2) / 3,
        'M' => time.Month,
        'W' => ISOWeek.GetWeekOfYear(time.DateTime),
        'D' => time.Day,
        'd' => (int)time.DayOfWeek,
        'E' => ((int)time.DayOfWeek + 6) % 7 + 1,
        'H' => time.Hour,
        'h' => (time.Hour + 11) % 12 + 1,
        'm' => time.Minute,
        's' => time.Second,
        'X' => time.ToUnixTimeSeconds(),
        _ => time.ToUnixTimeMilliseconds(),
    };

    private static string Padded(long number, int digits) => number.ToString(CultureInfo.InvariantCulture).PadLeft(digits, '0');

    [GeneratedRegex(@"\[[^\]]*\]|%[A-Za-z]|y{2,4}|YYYY|YY?|GGGG|M{1,4}|Do|D{1,4}|d{1,4}|WW?|HH?|hh?|mm?|ss?|S{1,9}|ZZ?|[QEAaXx]")]
    private static partial Regex Tokens();
}
