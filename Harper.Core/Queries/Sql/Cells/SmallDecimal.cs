namespace Harper.Core.Sql.Cells;

/// <summary>A numeric whose digits fit 64 bits. An operation returns null if its result does not.</summary>
internal readonly record struct SmallDecimal(long Digits, int Scale)
{
    public const int MaxScale = 18;

    /// <summary>A double holds every integer below this.</summary>
    public const long ExactInDouble = 1L << 53;

    private static ReadOnlySpan<long> PowersOfTen =>
    [
        1, 10, 100, 1_000, 10_000, 100_000, 1_000_000, 10_000_000, 100_000_000, 1_000_000_000, 10_000_000_000, 100_000_000_000,
        1_000_000_000_000, 10_000_000_000_000, 100_000_000_000_000, 1_000_000_000_000_000, 10_000_000_000_000_000,
        100_000_000_000_000_000, 1_000_000_000_000_000_000,
    ];

    /// <summary>The decimal of this scale whose nearest double is the number.</summary>
    public static SmallDecimal? Of(double number, int scale)
    {
        if (scale is < 0 or > MaxScale) return null;
        var digits = Math.Round(number * PowersOfTen[scale]);
        return Math.Abs(digits) < 1e15 && digits / PowersOfTen[scale] == number ? new SmallDecimal((long)digits, scale) : null;
    }

    /// <summary>Reads the form that columns store, such as <c>-19.90</c>.</summary>
    public static SmallDecimal? Parse(ReadOnlySpan<byte> text)
    {
        var isNegative = text is [(byte)'-', ..];
        if (isNegative) text = text[1..];
        if (text.Length is 0 or > MaxScale) return null;
        var (digits, point) = (0L, 0);
        for (var at = 0; at < text.Length; at++)
        {
            if (char.IsAsciiDigit((char)text[at])) digits = (digits * 10) + (text[at] - '0');
            else if (text[at] == '.' && at > 0 && point == 0) point = at;
            else return null;
        }

        return new SmallDecimal(isNegative ? -digits : digits, point == 0 ? 0 : text.Length - point - 1);
    }

    public SmallDecimal? Plus(SmallDecimal other) => Fit(Beside(other) + other.Beside(this), Math.Max(Scale, other.Scale));

    public SmallDecimal? Minus(SmallDecimal other) => Fit(Beside(other) - other.Beside(this), Math.Max(Scale, other.Scale));

    public SmallDecimal? Times(SmallDecimal other) => Fit(Math.BigMul(Digits, other.Digits), Scale + other.Scale);

    public int CompareTo(SmallDecimal other) =>
        Scale == other.Scale ? Digits.CompareTo(other.Digits) : Beside(other).CompareTo(other.Beside(this));

    /// <summary>The nearest double, if one division gives it.</summary>
    public double? ToDouble() => Digits is > -ExactInDouble and < ExactInDouble ? (double)Digits / PowersOfTen[Scale] : null;

    /// <summary>The same for equal numbers, such as 1.5 and 1.50.</summary>
    public int ValueHash()
    {
        var (digits, scale) = (Digits, Scale);
        while (scale > 0 && digits % 10 == 0) (digits, scale) = (digits / 10, scale - 1);
        return HashCode.Combine((int)digits, (int)(digits >> 32), scale);
    }

    private static SmallDecimal? Fit(Int128 digits, int scale) =>
        digits == (long)digits && scale <= MaxScale ? new SmallDecimal((long)digits, scale) : null;

    /// <summary>The digits at the greater of the two scales.</summary>
    private Int128 Beside(SmallDecimal other) => other.Scale <= Scale ? Digits : Math.BigMul(Digits, PowersOfTen[other.Scale - Scale]);
}
