using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;
using static Harper.Core.Sql.Postgres.TimeUnits;

namespace Harper.Core.Sql.Postgres;

/// <summary>A length of time. Months and days are kept apart, since their lengths depend on where they begin.</summary>
internal sealed partial class PgInterval(int months, int days, long micros) : PgValue
{
    public int Months => months;

    public int Days => days;

    public long Micros => micros;

    /// <summary>In microseconds, with months of 30 days.</summary>
    public Int128 Length => ((Int128)((30L * months) + days) * Day) + micros;

    protected override object?[] Parts => [(double)months, (double)days, new BigInteger(micros)];

    public static PgInterval Between(long later, long earlier) => new(0, (int)((later - earlier) / Day), (later - earlier) % Day);

    /// <summary>Null: the unit has no length.</summary>
    public static PgInterval? OfUnit(string unit) => UnitOf(unit) switch
    {
        "microsecond" => new(0, 0, 1),
        "millisecond" => new(0, 0, 1000),
        "second" => new(0, 0, Second),
        "minute" => new(0, 0, Minute),
        "hour" => new(0, 0, Hour),
        "day" => new(0, 1, 0),
        "week" => new(0, 7, 0),
        "month" => new(1, 0, 0),
        "year" => new(12, 0, 0),
        "decade" => new(120, 0, 0),
        "century" => new(1200, 0, 0),
        "millennium" => new(12_000, 0, 0),
        _ => null,
    };

    public static PgInterval Parse(string text)
    {
        var rest = text.Length > 200 ? "" : text.Trim().TrimStart('@').ToLowerInvariant();
        if (rest is ['p', .. var iso] && iso.Split('t', 2) is var halves)
            rest = halves[0].Replace("m", "mon", StringComparison.Ordinal) + halves.ElementAtOrDefault(1);
        var (sum, end) = (new PgInterval(0, 0, 0), 0);
        foreach (Match part in Part().Matches(rest))
        {
            end = part.Index + part.Length;
            var length = OfPart(part, rest[end..]) ?? throw PgError.BadText(PgType.Interval, text);
            sum = sum.Plus(part.Groups["sign"].Value == "-" ? length.Negated() : length);
        }

        return end == 0 || rest[end..] is not ("" or "ago") ? throw PgError.BadText(PgType.Interval, text) : end < rest.Length ? sum.Negated() : sum;
    }

    public PgInterval Plus(PgInterval other) => checked(new(months + other.Months, days + other.Days, micros + other.Micros));

    public PgInterval Negated() => checked(new(-months, -days, -micros));

    /// <summary>What is left of a month becomes days, and what is left of a day becomes time.</summary>
    public PgInterval Scaled(Func<double, double> scale)
    {
        var (allMonths, allDays) = (scale(months), scale(days));
        var moreDays = Math.Round(allMonths % 1 * 30, 6);
        var seconds = Math.Round(((allDays % 1) + (moreDays % 1)) * 86_400, 6);
        return checked(new(
            (int)allMonths, (int)allDays + (int)moreDays + (int)(seconds / 86_400), (long)Math.Round(scale(micros) + (seconds % 86_400 * Second))));
    }

    public override int CompareTo(PgValue other) => other is PgInterval its ? Length.CompareTo(its.Length) : 1;

    public override bool Equals(object? obj) => obj is PgInterval other && Length == other.Length;

    public override int GetHashCode() => Length.GetHashCode();

    public override string ToString()
    {
        var (parts, followsMinus) = (new List<string>(), false);
        foreach (var (count, unit) in new[] { (months / 12, "year"), (months % 12, "mon"), (days, "day") })
        {
            if (count == 0) continue;
            parts.Add($"{(followsMinus && count > 0 ? "+" : "")}{count} {unit}{(count == 1 ? "" : "s")}");
            followsMinus = count < 0;
        }

        if (micros != 0 || parts.Count == 0) parts.Add((micros < 0 ? "-" : followsMinus ? "+" : "") + Clock(Math.Abs(micros)));
        return string.Join(' ', parts);
    }

    private static PgInterval? OfPart(Match part, string following)
    {
        var count = Number("count");
        if (part.Groups["minutes"].Success)
            return new PgInterval(0, 0, checked((long)Math.Round((count * Hour) + (Number("minutes") * Minute) + (Number("seconds") * Second))));
        var word = part.Groups["unit"].Success ? part.Groups["unit"].Value : following.Length == 0 ? "second" : following.Contains(':') ? "day"
            : throw PgError.NotServed("an interval without units", "write it as in '1 year 2 months'");
        if (OfUnit(word) is not { } unit) return null;
        return unit.Months > 1 ? new PgInterval(checked((int)Math.Round(unit.Months * count)), 0, 0) : unit.Scaled(one => one * count);

        double Number(string name) => part.Groups[name] is { Success: true } group ? double.Parse(group.ValueSpan, CultureInfo.InvariantCulture) : 0;
    }

    [GeneratedRegex(@"\G\s*(?<sign>[-+])?\s*(?<count>[0-9]+\.?[0-9]*|\.[0-9]+)(:(?<minutes>[0-5]?[0-9])(:(?<seconds>[0-9.]+))?|\s*(?<unit>[a-z]+))?[\s,]*")]
    private static partial Regex Part();
}
