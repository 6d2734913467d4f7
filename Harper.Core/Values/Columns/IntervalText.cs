using System.Globalization;
using System.Text.RegularExpressions;
using static Harper.Core.Schema.TimeText;

namespace Harper.Core.Schema;

/// <summary>A length of time as a column stores it, in ISO 8601 with a sign at each field: <c>P1Y2M-3DT4H5M6.5S</c>.</summary>
internal readonly partial record struct IntervalText(int Months, int Days, long Micros)
{
    /// <summary>In microseconds, with months of 30 days. Intervals are compared by it.</summary>
    public Int128 Length => ((Int128)((30L * Months) + Days) * Day) + Micros;

    /// <summary>Years, months, days, hours, minutes and seconds, each with its own sign.</summary>
    public decimal[] Fields => [Months / 12, Months % 12, Days, Micros / Hour, Micros / Minute % 60, (decimal)(Micros % Minute) / Second];

    /// <summary>Null: the text is none, or too long a time.</summary>
    public static IntervalText? Parse(string text)
    {
        if (Iso().Match(text) is not { Success: true, Groups: var parts }) return null;
        var (months, days) = ((12 * Count("y")) + Count("m"), (7 * Count("w")) + Count("d"));
        var micros = Math.Round((Count("h") * Hour) + (Count("n") * Minute) + (Count("s") * Second));
        return months is >= int.MinValue and <= int.MaxValue && days is >= int.MinValue and <= int.MaxValue && Math.Abs(micros) <= long.MaxValue
            ? new IntervalText((int)months, (int)days, (long)micros) : null;

        decimal Count(string unit) => parts[unit].Success ? decimal.Parse(parts[unit].ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    public override string ToString()
    {
        var parts = Fields.Zip("YMDHMS", (count, unit) => count == 0 ? "" : count.ToString("0.######", CultureInfo.InvariantCulture) + unit).ToArray();
        var (date, clock) = (string.Concat(parts[..3]), string.Concat(parts[3..]));
        return clock.Length > 0 ? $"P{date}T{clock}" : date.Length > 0 ? $"P{date}" : "PT0S";
    }

    [GeneratedRegex(@"\AP(?=.)((?<y>-?[0-9]{1,10})Y)?((?<m>-?[0-9]{1,10})M)?((?<w>-?[0-9]{1,10})W)?((?<d>-?[0-9]{1,10})D)?"
        + @"(T(?=.)((?<h>-?[0-9]{1,13})H)?((?<n>-?[0-9]{1,13})M)?((?<s>-?[0-9]{1,13}(\.[0-9]{1,9})?)S)?)?\z")]
    private static partial Regex Iso();
}
