using System.Numerics;

namespace Harper.Core.Sql.Postgres;

/// <summary>Logarithms and exponentials on integers that stand for numbers with this many decimal places. The last few places are inexact.</summary>
internal sealed class FixedPointMath(int places)
{
    public BigInteger One { get; } = BigInteger.Pow(10, places);

    public BigInteger Ln(PgNumeric number)
    {
        var (top, bottom) = (number.Digits, BigInteger.Pow(10, number.Scale));
        var doublings = (int)(top.GetBitLength() - bottom.GetBitLength());
        var rest = doublings < 0 ? LnOfRatio(top << -doublings, bottom) : LnOfRatio(top, bottom << doublings);
        return rest + (doublings * LnOfRatio(2, 1));
    }

    public BigInteger Exp(BigInteger exponent)
    {
        var (doublings, rest) = BigInteger.DivRem(exponent, LnOfRatio(2, 1));
        var (sum, term) = (One, One);
        for (var count = 1; !term.IsZero; count++)
        {
            term = term * rest / (One * count);
            sum += term;
        }

        return sum << (int)doublings;
    }

    public PgNumeric Rounded(BigInteger value, int scale)
    {
        var unit = BigInteger.Pow(10, places - scale);

        // The slack rounds an exact tie away from zero, also if the series has ended just below it.
        var half = (unit / 2) + (unit >> 50);
        return new PgNumeric((value + (value.Sign * half)) / unit, scale);
    }

    /// <summary>The series of 2 artanh((x - 1) / (x + 1)), for a ratio between one half and two.</summary>
    private BigInteger LnOfRatio(BigInteger top, BigInteger bottom)
    {
        var (difference, total) = (top - bottom, top + bottom);
        var (factor, divisor) = (difference * difference, total * total);
        var (sum, power) = (BigInteger.Zero, One * difference / total);
        for (var odd = 1; !power.IsZero; odd += 2)
        {
            sum += power / odd;
            power = power * factor / divisor;
        }

        return 2 * sum;
    }
}
