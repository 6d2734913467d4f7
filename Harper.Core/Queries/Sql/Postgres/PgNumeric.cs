using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A decimal number with as many digits after the point as its scale says.</summary>
internal sealed partial class PgNumeric(BigInteger digits, int scale) : PgValue
{
    public const int MaxDigits = DecimalText.MaxDigits;

    /// <summary>A quotient or a root has at least so many digits.</summary>
    private const int LeastDigits = 16;

    public BigInteger Digits { get; } = scale <= MaxDigits && digits.GetBitLength() <= 7 * MaxDigits ? digits : throw TooLong();

    public int Scale => scale;

    protected override object?[] Parts => [Digits, (double)scale];

    public static PgNumeric Of(BigInteger whole) => new(whole, 0);

    public static PgNumeric Parse(string text)
    {
        PgError.RefuseEndless(text);
        if (Spelling().Match(text) is not { Success: true, Groups: var parts }) throw PgError.BadText(PgType.Numeric, text);
        var places = parts[2].Length - (parts[3].Success ? int.Parse(parts[3].ValueSpan) : 0);
        if (text.Length > 2 * MaxDigits || Math.Abs(places) > MaxDigits) throw TooLong();
        return Shifted(BigInteger.Parse(parts[1].Value + parts[2].Value), places);
    }

    /// <param name="places">Negative: zeros follow the digits.</param>
    public static PgNumeric Shifted(BigInteger digits, int places) => places >= 0 ? new(digits, places) : new(digits * DecimalText.Ten(-places), 0);

    public static OperationError TooLong() => PgError.NotServed($"a numeric of more than {MaxDigits} digits");

    public PgNumeric Plus(PgNumeric other) => Math.Max(scale, other.Scale) is var common ? new(At(common) + other.At(common), common) : this;

    public PgNumeric Negated() => new(-Digits, scale);

    public PgNumeric Times(PgNumeric other) => new(Digits * other.Digits, scale + other.Scale);

    public PgNumeric Over(PgNumeric other)
    {
        var (own, its) = (Leading(), other.Leading());
        var weight = own.Weight - its.Weight - (own.Group <= its.Group ? 1 : 0);
        return Over(other, Math.Min(MaxDigits, Math.Max(LeastDigits - (4 * weight), Math.Max(scale, other.Scale))));
    }

    public PgNumeric Over(PgNumeric other, int places, MidpointRounding way = MidpointRounding.AwayFromZero) =>
        new(Quotient(Digits * DecimalText.Ten(places + other.Scale), other.Digits * DecimalText.Ten(scale), way), places);

    public PgNumeric Remainder(PgNumeric other) => Plus(Over(other, 0, MidpointRounding.ToZero).Times(other).Negated());

    public PgNumeric Rounded(long places, MidpointRounding way = MidpointRounding.AwayFromZero) =>
        Math.Abs(places) > MaxDigits ? throw TooLong()
        : Shifted(places >= scale ? At((int)places) : Quotient(Digits, DecimalText.Ten(scale - (int)places), way), (int)places);

    public PgNumeric Power(PgNumeric exponent)
    {
        if (exponent.Trimmed() is not { Scale: 0, Digits: var times } || BigInteger.Abs(times) > MaxDigits)
            throw PgError.NotServed("this power of a numeric", "cast it to double precision");
        if (Digits.IsZero && times < 0) throw PgError.Of("2201F", "zero raised to a negative power is undefined");
        var (count, places) = (Math.Abs((int)times), Math.Max(LeastDigits, scale));
        if (Digits.GetBitLength() * count > 7 * MaxDigits) throw TooLong();
        var power = new PgNumeric(BigInteger.Pow(Digits, count), scale * count);
        return times < 0 ? Of(1).Over(power, places) : power.Rounded(places);
    }

    public PgNumeric Root(int? places = null)
    {
        if (Digits.Sign < 0) throw PgError.Of("2201F", "cannot take square root of a negative number");
        var wanted = places ?? Math.Max(scale, LeastDigits - ((2 * Leading().Weight) + 1));
        var square = At(2 * (wanted + 1));
        var root = BigInteger.One << (int)((square.GetBitLength() / 2) + 1);
        while (root * root > square) root = (root + (square / root)) / 2;
        return new PgNumeric(root, wanted + 1).Rounded(wanted);
    }

    /// <summary>Without zeros at the end of the fraction.</summary>
    public PgNumeric Trimmed()
    {
        var (rest, places) = (Digits, scale);
        while (places > 0 && (rest % 10).IsZero) (rest, places) = (rest / 10, places - 1);
        return new PgNumeric(rest, places);
    }

    /// <summary>The digits at a scale that is no less than its own.</summary>
    public BigInteger At(int places) => places == scale ? Digits : Digits * DecimalText.Ten(places - scale);

    public double ToDouble() => double.Parse(ToString(), CultureInfo.InvariantCulture);

    public override int CompareTo(PgValue other) =>
        other is PgNumeric its && Math.Max(scale, its.Scale) is var common ? At(common).CompareTo(its.At(common)) : -1;

    public override bool Equals(object? obj) => obj is PgNumeric other && CompareTo(other) == 0;

    public override int GetHashCode() => Trimmed().Digits.GetHashCode();

    public override string ToString() => new DecimalText(Digits, scale).ToString();

    private static BigInteger Quotient(BigInteger top, BigInteger bottom, MidpointRounding way)
    {
        var (whole, rest) = bottom.IsZero ? throw PgError.DivisionByZero() : BigInteger.DivRem(top, bottom);
        var sign = rest.Sign * bottom.Sign;
        return whole + way switch
        {
            MidpointRounding.ToZero => 0,
            MidpointRounding.ToPositiveInfinity => Math.Max(sign, 0),
            MidpointRounding.ToNegativeInfinity => Math.Min(sign, 0),
            _ => 2 * BigInteger.Abs(rest) >= BigInteger.Abs(bottom) ? sign : 0,
        };
    }

    [GeneratedRegex(@"\A\s*(?=[-+]?\.?[0-9])([-+]?[0-9]*)(?:\.([0-9]*))?(?:[eE]([-+]?[0-9]{1,8}))?\s*\z")]
    private static partial Regex Spelling();

    /// <summary>The first group of four digits, and its power of 10,000. PostgreSQL chooses the scale of a result by these.</summary>
    private (int Weight, int Group) Leading()
    {
        if (Digits.IsZero) return default;
        var text = BigInteger.Abs(Digits).ToString();
        var power = text.Length - scale - 1;
        return (power >> 2, int.Parse(text.PadRight(4, '0').AsSpan(0, (power & 3) + 1)));
    }
}
