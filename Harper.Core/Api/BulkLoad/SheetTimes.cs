using System.Globalization;
using System.Xml;

namespace Harper.Core.BulkLoad;

/// <summary>Writes the days, times and durations of a workbook as texts, to the millisecond. A workbook counts each in days.</summary>
internal static class SheetTimes
{
    private const long Day = 86_400_000;

    /// <summary>The first number that is beyond the year 9999.</summary>
    private const int End = 2_958_466;

    private const int From1900To1904 = 1462;

    /// <summary>Excel takes 1900 for a leap year, and has this number for its 29 February.</summary>
    private const int FalseLeapDay = 60;

    private static readonly DateTime Epoch = new(1899, 12, 30);

    /// <summary>Null: the number is no such value.</summary>
    public static string? Of(double days, NumberKind kind, bool countsFrom1904)
    {
        if (Math.Abs(days) >= End) return null;
        var milliseconds = (long)Math.Round(days * Day);

        // A sum of times may pass midnight, and is no day of 1900 for that.
        if (kind == NumberKind.Duration || (kind == NumberKind.Time && milliseconds < FalseLeapDay * Day)) return Elapsed(milliseconds);
        // Day 0 of the system of 1900 is no day, so a number below 1 is only a time.
        if (milliseconds is >= 0 and < Day && !countsFrom1904) return Elapsed(milliseconds);
        if (countsFrom1904) milliseconds += From1900To1904 * Day;
        else if (milliseconds / Day == FalseLeapDay) return null;
        else if (milliseconds is > 0 and < FalseLeapDay * Day) milliseconds += Day;
        return milliseconds >= End * Day || milliseconds < (DateTime.MinValue - Epoch).TotalMilliseconds
            ? null
            : Moment(Epoch.AddTicks(milliseconds * TimeSpan.TicksPerMillisecond));
    }

    /// <summary>The strict form of the standard keeps dates and times in ISO 8601. They get the form that numbers get.</summary>
    public static string OfIso(string text, NumberKind kind)
    {
        if (text is ['P', ..] or ['-', 'P', ..]) return Elapsed((long)Math.Round(XmlConvert.ToTimeSpan(text).TotalMilliseconds));
        var isTime = text.TrimStart('T') is [_, _, ':', ..];
        var whole = isTime ? "1899-12-30T" + text.TrimStart('T') : text;
        if (!DateTimeOffset.TryParse(whole, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var read) || read.Offset != default) return text;
        var milliseconds = (long)Math.Round((read.DateTime - Epoch).TotalMilliseconds);
        if (isTime || (kind == NumberKind.Time && milliseconds is >= 0 and < 2 * Day)) return Elapsed(milliseconds % Day);
        if (kind == NumberKind.Duration) return Elapsed(milliseconds);
        return milliseconds >= End * Day ? text : Moment(Epoch.AddTicks(milliseconds * TimeSpan.TicksPerMillisecond));
    }

    private static string Moment(DateTime time) =>
        time.ToString(time.TimeOfDay == default ? "yyyy-MM-dd" : "yyyy-MM-dd'T'HH:mm:ss.FFF", CultureInfo.InvariantCulture);

    /// <summary>Hours go on beyond 24.</summary>
    private static string Elapsed(long milliseconds)
    {
        var (hours, rest) = Math.DivRem(Math.Abs(milliseconds), TimeSpan.MillisecondsPerHour);
        var minutes = new DateTime(rest * TimeSpan.TicksPerMillisecond);
        return string.Create(CultureInfo.InvariantCulture, $"{(milliseconds < 0 ? "-" : "")}{hours:00}:{minutes:mm:ss.FFF}");
    }
}
