using System.Buffers;
using System.Globalization;

namespace Harper.Core.Time;

/// <summary>Spans of time as people write them: a number, or a number with a unit (<c>45s</c>, <c>12 hours</c>, <c>3d</c>, <c>1M</c>, <c>1y</c>).</summary>
public static class DurationText
{
    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789.");

    private static readonly (string Name, double Seconds)[] Parts = [("day", 86_400), ("hour", 3600), ("minute", 60), ("second", 1), ("millisecond", 0.001)];

    /// <param name="unit">The unit of a number that has none.</param>
    /// <param name="monthIsCapital">True: a capital <c>M</c> is a month of 30 days. False: it is a minute, like a small one.</param>
    /// <returns>Null when the text is not a time span, or when the span is longer than some three hundred years.</returns>
    public static TimeSpan? Parse(ReadOnlySpan<char> text, TimeSpan unit, bool monthIsCapital)
    {
        text = text.Trim();
        var digits = text.IndexOfAnyExcept(Digits);
        var name = digits < 0 ? "" : text[digits..].Trim().ToString();
        if (!double.TryParse(digits < 0 ? text : text[..digits], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)) return null;
        double? seconds = name == "M" && monthIsCapital ? 30 * 86_400 : name.ToLowerInvariant() switch
        {
            "" => unit.TotalSeconds,
            "ms" or "msec" or "msecs" or "millisecond" or "milliseconds" => 0.001,
            "s" or "sec" or "secs" or "second" or "seconds" => 1,
            "m" or "min" or "mins" or "minute" or "minutes" => 60,
            "h" or "hr" or "hrs" or "hour" or "hours" => 3600,
            "d" or "day" or "days" => 86_400,
            "w" or "week" or "weeks" => 604_800,
            "month" or "months" => 30 * 86_400,
            "y" or "yr" or "yrs" or "year" or "years" => 365.25 * 86_400,
            _ => null,
        };
        return seconds * number is { } all and <= 1e10 ? TimeSpan.FromSeconds(all) : null;
    }

    /// <summary>In words: <c>30 days</c>, <c>1 hour 30 minutes</c>.</summary>
    public static string Write(TimeSpan span)
    {
        var words = new List<string>();
        var left = Math.Round(span.TotalMilliseconds) / 1000;
        foreach (var (name, seconds) in Parts)
        {
            var count = Math.Floor((left / seconds) + 1e-6);
            if (count < 1) continue;
            words.Add(string.Create(CultureInfo.InvariantCulture, $"{count:#,0} {name}{(count == 1 ? "" : "s")}"));
            left -= count * seconds;
        }
        return words.Count == 0 ? "0 seconds" : string.Join(' ', words);
    }
}
