using System.Globalization;

namespace Harper.Core.Sql.Postgres;

/// <summary><c>to_char</c> of an interval or a time of day.</summary>
internal static class IntervalTemplate
{
    public static string? Format(PgInterval span, string template) => template.Length == 0 ? null
        : string.Concat(PgFormats.PatternsOf(template).Select(pattern => pattern.IsField ? Field(span, pattern) : pattern.Text));

    private static string Field(PgInterval span, TemplatePattern pattern)
    {
        var (seconds, micros) = Math.DivRem(span.Micros, 1_000_000);
        var hours = seconds / 3600;
        return (pattern.IsOrdinal ? "" : pattern.Text) switch
        {
            "YYYY" => Digits(span.Months / 12, 4),
            "YY" => Digits(span.Months / 12 % 100, 2),
            "MM" => Digits(span.Months % 12, 2),
            "DDD" => Digits((30L * span.Months) + span.Days, 3, countsSign: true),
            "DD" => Digits(span.Days, 2, countsSign: true),
            "HH24" => Digits(hours, 2),
            "HH" or "HH12" => hours % 12 == 0 ? Digits(12, hours < 0 ? 3 : 2) : Digits(hours % 12, 2),
            "MI" => Digits(seconds / 60 % 60, 2),
            "SS" => Digits(seconds % 60, 2),
            "SSSS" or "SSSSS" => Digits(seconds, 1),
            "MS" => Fraction(3),
            "US" => Fraction(6),
            ['F', 'F', >= '1' and <= '6' and var digits] => Fraction(digits - '0'),
            "AM" or "PM" when pattern.IsLowerCase => hours % 24 >= 12 ? "pm" : "am",
            "AM" or "PM" => hours % 24 >= 12 ? "PM" : "AM",
            "MONTH" or "MON" or "DAY" or "DY" or "D" or "ID" or "TZ" or "TZH" or "TZM" or "OF" =>
                throw PgError.Of("22007", "invalid format specification for an interval value"),
            _ => throw PgError.NotServed($"{pattern.Text}{(pattern.IsOrdinal ? "TH" : "")} in to_char of an interval"),
        };

        string Digits(long number, int width, bool countsSign = false) => Padded(number, pattern.IsUnpadded ? 1 : width, countsSign);

        string Fraction(int digits) => Padded(micros / (long)Math.Pow(10, 6 - digits), digits, countsSign: true);
    }

    private static string Padded(long number, int width, bool countsSign) =>
        number.ToString($"D{(countsSign && number < 0 ? width - 1 : width)}", CultureInfo.InvariantCulture);
}
