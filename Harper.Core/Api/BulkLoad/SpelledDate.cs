using System.Globalization;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>Reads dates as people write them, in figures with the day or the month first, for attributes that are declared as dates.</summary>
internal static class SpelledDate
{
    private static readonly string[] Times = ["", " H:mm", " H:mm:ss", " H:mm:ss.FFF", "'T'H:mm:ss"];

    /// <summary>The order that a date certainly has; <see cref="DateOrder.Unknown"/>: both are possible, or the cell is no such date.</summary>
    public static DateOrder OrderOf(string cell)
    {
        if (!TrySplit(cell, out var first, out var second, out _)) return DateOrder.Unknown;
        return first > 12 ? DateOrder.DayFirst : second > 12 ? DateOrder.MonthFirst : DateOrder.Unknown;
    }

    public static bool HasPoints(string cell) => TrySplit(cell, out _, out _, out var mark) && mark == '.';

    /// <summary>Whether the date can be read in both orders and is another day in each.</summary>
    public static bool IsUnclear(string cell) => TrySplit(cell, out var first, out var second, out var mark) && mark != '.' && first != second && first <= 12 && second <= 12;

    /// <summary>Whether the date exists only in the other order.</summary>
    public static bool Contradicts(string cell, DateOrder order) => order != DateOrder.Unknown && OrderOf(cell) is not DateOrder.Unknown and var own && own != order;

    /// <summary>Whether the cell is a date in ISO 8601, or in figures with the day or the month first.</summary>
    public static bool IsDate(string cell) => (ToIso(cell, OrderOf(cell)) ?? cell) is [_, _, _, _, '-', ..] iso && TypedValue.TryDate(iso, out _);

    /// <summary>The date in ISO 8601; null: the cell is no such date.</summary>
    public static string? ToIso(string cell, DateOrder order)
    {
        var text = cell.Trim();
        if (text.Length == 8 && Parse(text, "yyyyMMdd", "") is { } packed) return packed;
        if (!TrySplit(cell, out _, out _, out var mark)) return null;
        var (day, month) = order == DateOrder.MonthFirst ? ("M", "d") : ("d", "M");
        foreach (var year in (string[])["yyyy", "yy"])
            foreach (var time in Times)
                if (Parse(text, $"{day}'{mark}'{month}'{mark}'{year}", time) is { } iso) return iso;

        // Any other time is left to the reader of ISO dates, which would take the month first if it got the cell as it is.
        var end = text.IndexOfAny([' ', 'T', ',']);
        return end > 0 && ToIso(text[..end], order) is { } date ? date + text[end..] : null;
    }

    private static string? Parse(string text, string date, string time) =>
        DateTime.TryParseExact(text, date + time, CultureInfo.InvariantCulture, DateTimeStyles.None, out var parsed)
            ? parsed.ToString(time.Length == 0 ? "yyyy-MM-dd" : "yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)
            : null;

    private static bool TrySplit(string cell, out int first, out int second, out char mark)
    {
        (first, second, mark) = (0, 0, '\0');
        var text = cell.AsSpan().Trim();
        var one = text.IndexOfAny('.', '/', '-');
        if (one is not (1 or 2)) return false;
        mark = text[one];
        var rest = text[(one + 1)..];
        var two = rest.IndexOf(mark);
        return two is 1 or 2 && rest.Length > two + 2 && char.IsAsciiDigit(rest[two + 1])
            && int.TryParse(text[..one], NumberStyles.None, CultureInfo.InvariantCulture, out first)
            && int.TryParse(rest[..two], NumberStyles.None, CultureInfo.InvariantCulture, out second);
    }
}
