using System.Globalization;

namespace Harper.Core.Schema;

/// <summary>
/// Days and times as columns store them: texts of ISO 8601, which have the order of their times. A stored date could not hold microseconds.
/// The times here are microseconds since 1970, or since midnight.
/// </summary>
internal static class TimeText
{
    /// <summary>As texts too, these come after and before all times.</summary>
    public const string Infinity = "infinity", MinusInfinity = "-infinity";

    public const long Second = 1_000_000, Minute = 60 * Second, Hour = 60 * Minute, Day = 24 * Hour;

    /// <summary>The years 1 to 9999.</summary>
    public const long Least = -719_162 * Day, Most = (2_932_897 * Day) - 1;

    private const int DaysBefore1970 = 719_162;

    /// <summary>
    /// Such as <c>2024-01-31</c>, <c>10:00:00.5</c> and <c>2024-01-31T10:00:00.5</c>. A moment has all six digits, because its Z would come after a fraction:
    /// <c>2024-01-31T10:00:00.500000Z</c>. A date that is no midnight keeps its time, so that it lies between two stored days.
    /// </summary>
    public static string Of(long micros, TypeFamily family)
    {
        if (family == TypeFamily.Time) return Clock(micros);
        var (days, clock) = Math.DivRem(micros - Least, Day);
        var day = DateOnly.FromDayNumber((int)days).ToString("O", CultureInfo.InvariantCulture);
        if (family == TypeFamily.TimestampTz)
            return string.Create(CultureInfo.InvariantCulture, $"{day}T{Clock(clock - (clock % Second))}.{clock % Second:D6}Z");
        return family == TypeFamily.Date && clock == 0 ? day : $"{day}T{Clock(clock)}";
    }

    public static string Clock(long micros)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{micros / Hour:D2}:{micros / Minute % 60:D2}:{micros / Second % 60:D2}.{micros % Second:D6}");
        return micros % Second == 0 ? text[..^7] : text.TrimEnd('0');
    }

    /// <summary>Only a moment heeds an offset, as in PostgreSQL, and without one it is in UTC. Null: the text is no time of ISO 8601.</summary>
    public static long? Parse(ReadOnlySpan<char> text, TypeFamily family)
    {
        if (family == TypeFamily.Time) return TakeClock(ref text) is { } alone && text.IsEmpty ? alone : null;
        if (TakeDay(ref text) is not { } day) return null;
        if (text.IsEmpty) return day;
        if (!(Take(ref text, 'T') || Take(ref text, ' ')) || TakeClock(ref text) is not { } clock || OffsetOf(text) is not { } offset) return null;
        return day + clock - (family == TypeFamily.TimestampTz ? offset : 0) is >= Least and <= Most and var time ? time : null;
    }

    /// <summary>To so many digits after the seconds. PostgreSQL rounds a half away from the year 2000, and a time of the day or a length away from 0.</summary>
    public static long Rounded(long micros, int digits, TypeFamily family)
    {
        var unit = (long)Math.Pow(10, 6 - digits);
        var origin = family is TypeFamily.Timestamp or TypeFamily.TimestampTz ? 10_957 * Day : 0;
        return origin + ((micros - origin + (Math.Sign(micros - origin) * (unit / 2))) / unit * unit);
    }

    private static long? TakeDay(ref ReadOnlySpan<char> text) =>
        TakeDigits(ref text, 4) is > 0 and var year && Take(ref text, '-') && TakeDigits(ref text, 2) is >= 1 and <= 12 and var month
        && Take(ref text, '-') && TakeDigits(ref text, 2) is >= 1 and var day && day <= DateTime.DaysInMonth(year, month)
            ? (new DateOnly(year, month, day).DayNumber - DaysBefore1970) * Day : null;

    private static long? TakeClock(ref ReadOnlySpan<char> text)
    {
        if (TakeDigits(ref text, 2) is not (>= 0 and var hour) || !Take(ref text, ':') || TakeDigits(ref text, 2) is not (>= 0 and < 60 and var minute))
            return null;
        var second = Take(ref text, ':') ? TakeDigits(ref text, 2) : 0;
        var tenthsOfMicros = 0L;
        if (Take(ref text, '.'))
            for (var unit = Second; TakeDigits(ref text, 1) is >= 0 and var digit; unit /= 10) tenthsOfMicros += digit * unit;
        var clock = (hour * Hour) + (minute * Minute) + (second * Second) + ((tenthsOfMicros + 5) / 10);
        return second is >= 0 and < 60 && clock <= Day ? clock : null;
    }

    private static long? OffsetOf(ReadOnlySpan<char> text)
    {
        if (text is "" or "Z") return 0;

        // The plus of a URL arrives as a blank.
        var sign = Take(ref text, '-') ? -1 : Take(ref text, '+') || Take(ref text, ' ') ? 1 : 0;
        var hours = TakeDigits(ref text, 2);
        var minutes = Take(ref text, ':') || !text.IsEmpty ? TakeDigits(ref text, 2) : 0;
        return sign != 0 && hours is >= 0 and < 16 && minutes is >= 0 and < 60 && text.IsEmpty ? sign * ((hours * Hour) + (minutes * Minute)) : null;
    }

    private static bool Take(ref ReadOnlySpan<char> text, char sign)
    {
        if (!text.StartsWith(sign)) return false;
        text = text[1..];
        return true;
    }

    /// <summary>-1: so many digits do not come next.</summary>
    private static int TakeDigits(ref ReadOnlySpan<char> text, int count)
    {
        if (text.Length < count || text[..count].ContainsAnyExceptInRange('0', '9')) return -1;
        var number = 0;
        foreach (var digit in text[..count]) number = (number * 10) + (digit - '0');
        text = text[count..];
        return number;
    }
}
