using System.Numerics;
using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.TimeUnits;

namespace Harper.Core.Sql.Postgres;

/// <summary>A length of time. Months and days are kept apart, since their lengths depend on where they begin.</summary>
internal sealed class PgInterval(int months, int days, long micros) : PgValue
{
    public PgInterval(IntervalText stored) : this(stored.Months, stored.Days, stored.Micros) { }

    /// <summary>The same value as columns store and compare it.</summary>
    public IntervalText Stored => new(months, days, micros);

    public int Months => months;

    public int Days => days;

    public long Micros => micros;

    /// <summary>In microseconds, with months of 30 days.</summary>
    public Int128 Length => Stored.Length;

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

    public static PgInterval Parse(string text) => new IntervalParser(text).Parse();

    public PgInterval Plus(PgInterval other) => checked(new(months + other.Months, days + other.Days, micros + other.Micros));

    public PgInterval Negated() => checked(new(-months, -days, -micros));

    /// <summary>What is left of a month becomes days, and what is left of a day becomes time.</summary>
    public PgInterval Scaled(Func<double, double> scale)
    {
        var (allMonths, allDays) = (scale(months), scale(days));
        var moreDays = ToSixPlaces(allMonths % 1 * 30);
        var seconds = ToSixPlaces(((allDays % 1) + (moreDays % 1)) * 86_400);
        return checked(new(
            (int)allMonths, (int)allDays + (int)moreDays + (int)(seconds / 86_400), (long)Math.Round(scale(micros) + (seconds % 86_400 * Second))));

        // PostgreSQL rounds the scaled value, which differs from rounding the exact one.
        static double ToSixPlaces(double number) => Math.Round(number * 1e6) / 1e6;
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
}
