using System.Globalization;
using System.Text.RegularExpressions;
using Harper.Core.Operations;
using static Harper.Core.Sql.Postgres.TimeUnits;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses an interval in PostgreSQL's format or in ISO 8601. Every character must belong to a field.</summary>
internal sealed partial class IntervalParser(string text)
{
    private const int MaxLength = 200;
    private const string Number = @"(?>[0-9]+\.?[0-9]*|\.[0-9]+)";
    private const string IsoNumber = "[-+]?" + Number + "(e[-+]?[0-9]+)?";

    private static readonly string[] DateUnits = ["year", "month", "day"], ClockUnits = ["hour", "minute", "second"];

    private readonly HashSet<string> _units = [];
    private PgInterval _sum = new(0, 0, 0);

    public PgInterval Parse()
    {
        if (text.Length > MaxLength) throw Invalid();
        var input = text.Replace('@', ' ').Trim().ToLowerInvariant();
        try
        {
            if (input is ['p', _, ..])
            {
                var halves = input[1..].Split('t', 2);
                AddIso(halves[0], isDate: true);
                if (halves is [_, var clock]) AddIso(clock, isDate: false);
            }
            else
            {
                AddFields(input);
            }
            return _sum.Micros != long.MinValue ? _sum : throw PgError.NotServed("an interval of -2^63 microseconds");
        }
        catch (OverflowException)
        {
            throw PgError.Of("22015", $"interval field value out of range: \"{text}\"");
        }
    }

    private static decimal Quantity(string digits) => decimal.Parse(digits, NumberStyles.Float, CultureInfo.InvariantCulture);

    /// <summary>PostgreSQL reads the numbers of ISO 8601 with double precision.</summary>
    private static decimal IsoQuantity(string digits)
    {
        var number = double.Parse(digits, CultureInfo.InvariantCulture);
        var fraction = (number % 1).ToString("G15", CultureInfo.InvariantCulture);
        return checked((long)number) + decimal.Parse(fraction, NumberStyles.Float, CultureInfo.InvariantCulture);
    }

    private static string[] Captures(Match match, string group) => [.. match.Groups[group].Captures.Select(capture => capture.Value)];

    private void AddFields(string input)
    {
        var fields = Field().Matches(input);
        var rest = input[fields.Sum(part => part.Length)..];
        if (fields.Count == 0 || rest is not ("" or "ago")) throw Invalid();
        var hasClock = false;
        for (var index = 0; index < fields.Count; index++)
        {
            var parts = fields[index].Groups;
            var sign = parts["sign"].Value == "-" ? -1 : 1;
            if (parts["clock"].Success)
            {
                AddClock(parts["clock"].Value, sign);
                Claim([.. ClockUnits, "millisecond", "microsecond"]);
                hasClock = true;
                continue;
            }
            var unit = parts["unit"].Success ? parts["unit"].Value : ImpliedUnit(fields.ElementAtOrDefault(index + 1), hasClock);
            var count = Quantity(parts["count"].Value);
            Claim(UnitOf(unit) == "second" && count % 1 != 0 ? ["second", "millisecond", "microsecond"] : [UnitOf(unit)]);
            Add(sign * count, unit);
        }
        if (rest == "ago") _sum = _sum.Negated();
    }

    /// <summary>Each unit may be given once.</summary>
    private void Claim(string[] units)
    {
        if (!Array.TrueForAll(units, _units.Add)) throw Invalid();
    }

    /// <summary>A bare number counts days before hours, and seconds at the end.</summary>
    private string ImpliedUnit(Match? next, bool followsClock)
    {
        if (followsClock) throw Invalid();
        if (next is null) return "second";
        if (next.Groups["clock"].Success || UnitOf(next.Groups["unit"].Value) == "hour") return "day";
        throw PgError.NotServed("an interval without units", "write it as in '1 year 2 months'");
    }

    private void AddClock(string clock, int sign)
    {
        var counts = Array.ConvertAll(clock.Split(':'), Quantity);

        // Only seconds can have a fraction, so 1:30.5 has no hours.
        if (counts.Length == 2) counts = clock.Contains('.', StringComparison.Ordinal) ? [0, .. counts] : [.. counts, 0];
        if (counts[1] >= 60 || counts[2] >= 61) throw new OverflowException();
        foreach (var (count, unit) in counts.Zip(ClockUnits)) Add(sign * count, unit);
    }

    private void AddIso(string half, bool isDate)
    {
        var match = (isDate ? IsoDate() : IsoClock()).Match(half);
        if (!match.Success) throw Invalid();
        var units = match.Groups["unit"].Success ? Captures(match, "unit") : isDate ? DateUnits : ClockUnits;
        foreach (var (count, unit) in Captures(match, "count").Zip(units))
            Add(IsoQuantity(count), isDate && unit == "m" ? "month" : unit);
    }

    /// <summary>A fraction of a year is rounded to months. That of a shorter unit carries over into days and microseconds.</summary>
    private void Add(decimal count, string unit)
    {
        var length = PgInterval.OfUnit(unit) ?? throw Invalid();
        var months = length.Months > 1 ? Math.Round(count * length.Months) : count * length.Months;
        var days = (count * length.Days) + (months % 1 * 30);
        var micros = (count * length.Micros) + (days % 1 * Day);
        _sum = _sum.Plus(new PgInterval((int)months, (int)days, (long)Math.Round(micros)));
    }

    private OperationError Invalid() => PgError.BadText(PgType.Interval, text);

    [GeneratedRegex(@"\G\s*(?<sign>[-+])?\s*((?<clock>[0-9]+(:[0-9]+){1,2}(\.[0-9]*)?)(?![0-9.:])"
        + "|(?<count>" + Number + @")(?![.:])\s*(?<unit>[a-z]+)?)[\s,]*")]
    private static partial Regex Field();

    /// <summary>1Y2M3D, 00010203 or 0001-02-03.</summary>
    [GeneratedRegex(@"\A(((?<count>" + IsoNumber + ")(?<unit>[ymwd]))*|(?<count>[0-9]{4})(?<count>[0-9]{2}){2}"
        + "|(?!-?[0-9]{8})(?<count>" + IsoNumber + ")(-(?<count>" + IsoNumber + @")){0,2})\z")]
    private static partial Regex IsoDate();

    /// <summary>4H5M6S, 040506 or 04:05:06.</summary>
    [GeneratedRegex(@"\A(((?<count>" + IsoNumber + ")(?<unit>[hms]))*|(?<count>[0-9]{2}){3}"
        + @"|(?!-?[0-9]{6}(\.|\z))(?<count>" + IsoNumber + ")(:(?<count>" + IsoNumber + @")){0,2})\z")]
    private static partial Regex IsoClock();
}
