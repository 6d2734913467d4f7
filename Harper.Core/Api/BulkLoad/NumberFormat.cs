using System.Globalization;
using System.Text.RegularExpressions;

namespace Harper.Core.BulkLoad;

/// <summary>What a number of a workbook stands for. A <see cref="Code"/> is shown with leading zeros.</summary>
internal enum NumberKind : byte { Number, Code, Date, Time, Duration }

/// <summary>The format of a cell of a workbook (ECMA-376, 18.8.30 and 31), as far as it changes what its number means.</summary>
/// <param name="Digits">The format of a code, for <see cref="double.ToString(string)"/>.</param>
internal sealed partial record NumberFormat(NumberKind Kind, string? Digits = null)
{
    private const int MaxLength = 255;

    public static readonly NumberFormat General = new(NumberKind.Number);

    private static readonly NumberFormat Date = new(NumberKind.Date), Time = new(NumberKind.Time), Duration = new(NumberKind.Duration);

    /// <summary>The formats from 27 on are those of East Asia and Thailand.</summary>
    public static NumberFormat BuiltIn(int id) => id switch
    {
        (>= 18 and <= 21) or (>= 32 and <= 35) or 45 or 47 or 75 or 76 or 78 or 80 => Time,
        (>= 14 and <= 22) or (>= 27 and <= 36) or (>= 50 and <= 58) or (>= 71 and <= 77) or 81 => Date,
        46 or 79 => Duration,
        _ => General,
    };

    public static NumberFormat Of(string code)
    {
        if (code.Length > MaxLength) return General;
        var signs = Literals().Replace(code, "").Split(';')[0].ToUpperInvariant();
        if (signs.Contains('[', StringComparison.Ordinal)) return Duration;
        // Beside a placeholder for digits, letters are a unit.
        if (!signs.AsSpan().ContainsAny('0', '#', '?'))
        {
            if (signs.AsSpan().ContainsAny('Y', 'D')) return Date;
            return signs.AsSpan().ContainsAny('H', 'S') ? Time : signs.Contains('M', StringComparison.Ordinal) ? Date : General;
        }
        var first = Conditions().Replace(code, "").Split(';')[0];
        return Code().IsMatch(first) ? new NumberFormat(NumberKind.Code, first) : General;
    }

    /// <summary>The text that the number stands for; null: it stays a number.</summary>
    public string? TextOf(double number, bool countsFrom1904) => Kind switch
    {
        NumberKind.Number => null,
        NumberKind.Code => number is >= 0 and < 1e15 && double.IsInteger(number) ? number.ToString(Digits, CultureInfo.InvariantCulture) : null,
        _ => SheetTimes.Of(number, Kind, countsFrom1904),
    };

    /// <summary>Texts in quotes, single letters, colours, conditions, languages and fractions of seconds. Elapsed time, as in <c>[h]</c>, stays.</summary>
    [GeneratedRegex("""
        "[^"]*"|[\\_*].|\[(?!(h+|m+|s+)\])[^\]]*\]|General|(?<=s)[.,]0+
        """, RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Literals();

    [GeneratedRegex(@"\[\$-[^\]]*\]|\[[A-Za-z][^\]]*\]")]
    private static partial Regex Conditions();

    /// <summary>A zero and further digits, also in groups or behind fixed letters: <c>00000</c>, <c>00000\-0000</c>, <c>"A-"000</c>.</summary>
    [GeneratedRegex("""^("[^"]*"|\\.)*0([0#]|([- ]|\\[-. /]|"[-. /]")[0#])+$""")]
    private static partial Regex Code();
}
