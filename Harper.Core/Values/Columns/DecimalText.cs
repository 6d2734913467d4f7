using System.Globalization;
using System.Numerics;

namespace Harper.Core.Schema;

/// <summary>An exact decimal: its digits, and how many of them follow the point. Columns and SQL parse, round and print it alike.</summary>
internal readonly record struct DecimalText(BigInteger Digits, int Scale)
{
    /// <summary>On either side of the point.</summary>
    public const int MaxDigits = 1000;

    /// <summary>Makes every exponent a positive number of four digits.</summary>
    private const int ExponentBias = 5000;

    private static readonly BigInteger[] PowersOfTen = [.. Enumerable.Range(0, 64).Select(power => BigInteger.Pow(10, power))];

    /// <summary>Equal for equal numbers, and in their order as a text: the sign, the exponent, and the digits.</summary>
    public string Rank
    {
        get
        {
            if (Digits.IsZero) return "1";
            var all = Unsigned;
            var (exponent, digits) = (all.Length - Scale, all.TrimEnd('0'));
            if (Digits.Sign > 0) return string.Create(CultureInfo.InvariantCulture, $"2{ExponentBias + exponent}{digits}");

            // The last character is greater than any digit, so that -1.2 comes after -1.25.
            var inverted = string.Concat(digits.Select(digit => (char)('0' + '9' - digit)));
            return string.Create(CultureInfo.InvariantCulture, $"0{ExponentBias - exponent}{inverted}~");
        }
    }

    private string Unsigned => BigInteger.Abs(Digits).ToString(CultureInfo.InvariantCulture);

    /// <summary>Reads such as <c>-19.90</c> or <c>1.5e3</c>; null: the text is no number, or has too many digits.</summary>
    public static DecimalText? Parse(ReadOnlySpan<char> text, int maxWholeDigits = MaxDigits)
    {
        var exponent = 0;
        if (text.IndexOfAny('e', 'E') is >= 0 and var mark)
        {
            if (!short.TryParse(text[(mark + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var given)) return null;
            exponent = given;
            text = text[..mark];
        }

        var point = text.IndexOf('.');
        var whole = point < 0 ? text : text[..point];
        var fraction = point < 0 ? [] : text[(point + 1)..];
        var scale = fraction.Length - exponent;
        if (scale > MaxDigits || whole.TrimStart("+-").Length + exponent > maxWholeDigits || text.Length > 3 * MaxDigits) return null;
        if (fraction.ContainsAnyExceptInRange('0', '9')) return null;
        if (!BigInteger.TryParse(string.Concat(whole, fraction), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var digits)) return null;
        return Shifted(digits, scale);
    }

    /// <param name="places">Negative: zeros follow the digits.</param>
    public static DecimalText Shifted(BigInteger digits, int places) => places >= 0 ? new(digits, places) : new(digits * Ten(-places), 0);

    public static BigInteger Quotient(BigInteger top, BigInteger bottom, MidpointRounding way)
    {
        var (whole, rest) = BigInteger.DivRem(top, bottom);
        var sign = rest.Sign * bottom.Sign;
        return whole + way switch
        {
            MidpointRounding.ToZero => 0,
            MidpointRounding.ToPositiveInfinity => Math.Max(sign, 0),
            MidpointRounding.ToNegativeInfinity => Math.Min(sign, 0),
            _ => 2 * BigInteger.Abs(rest) >= BigInteger.Abs(bottom) ? sign : 0,
        };
    }

    public DecimalText Rounded(int places, MidpointRounding way = MidpointRounding.AwayFromZero) =>
        Shifted(places >= Scale ? Digits * Ten(places - Scale) : Quotient(Digits, Ten(Scale - places), way), places);

    /// <summary>Rounds half away from zero; null: it then has more digits than the precision.</summary>
    public DecimalText? Fitted(int precision, int scale)
    {
        var rounded = Rounded(scale);
        return BigInteger.Abs(rounded.Digits) < Ten(precision - Math.Min(0, scale)) ? rounded : null;
    }

    public override string ToString()
    {
        var text = Unsigned.PadLeft(Scale + 1, '0');
        return (Digits.Sign < 0 ? "-" : "") + (Scale == 0 ? text : text.Insert(text.Length - Scale, "."));
    }

    public static BigInteger Ten(int power) => (uint)power < PowersOfTen.Length ? PowersOfTen[power] : BigInteger.Pow(10, power);
}
