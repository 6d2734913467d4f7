using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;

namespace Harper.Core.Json;

/// <summary>Converts numbers between JSON text and float64, as JavaScript does.</summary>
internal static class JsonNumber
{
    /// <summary>Enough space for any printed number.</summary>
    public const int MaxChars = 32;

    /// <summary>2^53: from here on not every whole number is a float64.</summary>
    public const double FirstInexact = 9007199254740992;

    private const double MaxPlainInteger = 1e15;

    /// <summary>The most digits of a big integer: more would exceed the bytes that it may have.</summary>
    private const int MaxDigits = 9_800;

    public static double Read(ref Utf8JsonReader json)
    {
        if (!json.HasValueSequence) return Read(json.ValueSpan);
        return Read(json.ValueSequence.ToArray());
    }

    /// <summary>Reads a valid JSON number. As in JavaScript, a number that is too large becomes infinite. Minus zero becomes zero.</summary>
    public static double Read(ReadOnlySpan<byte> text)
    {
        // Most numbers are integers of a few digits, and adding these up is faster than any general parser.
        if (text.Length <= 15)
        {
            var negative = text[0] == '-';
            long integer = 0;
            var i = negative ? 1 : 0;
            for (; i < text.Length; i++)
            {
                var digit = (uint)(text[i] - '0');
                if (digit > 9) break;
                integer = integer * 10 + digit;
            }

            if (i == text.Length) return negative ? -integer : integer;
        }

        return double.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture) + 0.0;
    }

    /// <summary>
    /// Reads the whole number of a text if <see cref="Read(ReadOnlySpan{byte})"/> may have rounded it to a float64 that neighbouring numbers share. False:
    /// nothing was lost.
    /// </summary>
    public static bool TryReadLost(ReadOnlySpan<byte> text, double read, out BigInteger whole)
    {
        whole = default;
        if (!(Math.Abs(read) >= FirstInexact)) return false;
        var isWritten = text.IndexOfAny(".eE"u8) >= 0;
        if (double.IsFinite(read) && (isWritten || IsTold(text))) return false;
        if (text.Length > MaxDigits || !(isWritten ? TryReadHuge(text, out whole) : BigInteger.TryParse(Encoding.ASCII.GetString(text), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out whole)))
            throw new JsonException("A number is larger than can be stored.");
        return true;
    }

    /// <summary>Whether a whole number has so few digits before its trailing zeros that no other such number shares its float64.</summary>
    private static bool IsTold(ReadOnlySpan<byte> digits) => digits.TrimStart((byte)'-').TrimEnd((byte)'0').Length <= 15;

    /// <summary>Whether this holds for a float64 that is a whole number.</summary>
    public static bool IsTold(double number)
    {
        Span<byte> printed = stackalloc byte[MaxChars];
        var text = printed[..Write(printed, number)];
        return text.Contains((byte)'e') || IsTold(text);
    }

    /// <summary>Rounds like the numbers of clients.</summary>
    public static double Nearest(BigInteger whole) => (double)whole;

    /// <summary>
    /// Rounds toward zero, as a cast did before .NET 11. Stored values, index entries and the sums of counters depend on it, so every release must agree.
    /// </summary>
    internal static double Truncated(BigInteger whole)
    {
        if (whole.GetBitLength() <= 53) return (long)whole;
        var magnitude = BigInteger.Abs(whole);
        var droppedBits = (int)Math.Max(0, magnitude.GetBitLength() - 53);
        return whole.Sign * Math.ScaleB((double)(magnitude >> droppedBits), droppedBits);
    }

    /// <summary>The whole number beyond 2^53 that a float64 is shown as: 1e23 gives a 1 with 23 zeros.</summary>
    public static BigInteger ShownDigits(double number) =>
        BigInteger.Parse(number.ToString(CultureInfo.InvariantCulture), NumberStyles.Float, CultureInfo.InvariantCulture);

    /// <summary>The whole number that a float64 beyond 2^53 is as a key. From 1e21 on that is its exact value, and stored keys depend on it.</summary>
    public static BigInteger WholeOf(double number) => Math.Abs(number) < 1e21 ? ShownDigits(number) : new BigInteger(number);

    // For numbers that are too large for a float64, such as 1e400.
    private static bool TryReadHuge(ReadOnlySpan<byte> text, out BigInteger number)
    {
        number = default;
        var mark = text.IndexOfAny("eE"u8);
        if (mark >= 0 && (!int.TryParse(text[(mark + 1)..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var exponent) || exponent > MaxDigits)) return false;
        return BigInteger.TryParse(Encoding.ASCII.GetString(text), NumberStyles.Float, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>Prints a finite number as JavaScript would.</summary>
    public static int Write(Span<byte> into, double number)
    {
        int length;
        if (Math.Abs(number) < MaxPlainInteger && Math.Truncate(number) == number)
        {
            Utf8Formatter.TryFormat((long)number, into, out length);
            return length;
        }

        number.TryFormat(into, out length, default, CultureInfo.InvariantCulture);
        return into[..length].Contains((byte)'E') ? Relayout(into, length) : length;
    }

    // .NET and JavaScript print the same digits and differ only in the layout: JavaScript writes numbers with exponents from -6 to 20 without an exponent.
    private static int Relayout(Span<byte> text, int length)
    {
        Span<byte> digits = stackalloc byte[MaxChars];
        var count = 0;
        var negative = text[0] == '-';
        var mark = text[..length].IndexOf((byte)'E');
        foreach (var character in text[..mark])
            if (character is >= (byte)'0' and <= (byte)'9') digits[count++] = character;
        var exponent = int.Parse(text[(mark + 1)..length], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
        digits = digits[..count];

        var at = 0;
        if (negative) text[at++] = (byte)'-';
        if (exponent is >= 0 and < 21)
        {
            // 1.5E+16: the digits, and zeros up to the point. There are at most 17 digits, so from 1E+17 on there is no fraction.
            digits[..Math.Min(count, exponent + 1)].CopyTo(text[at..]);
            at += Math.Min(count, exponent + 1);
            for (var i = count; i <= exponent; i++) text[at++] = (byte)'0';
            if (count <= exponent + 1) return at;
            text[at++] = (byte)'.';
            digits[(exponent + 1)..].CopyTo(text[at..]);
            return at + count - exponent - 1;
        }

        if (exponent is < 0 and >= -6)
        {
            text[at++] = (byte)'0';
            text[at++] = (byte)'.';
            for (var i = -1; i > exponent; i--) text[at++] = (byte)'0';
            digits.CopyTo(text[at..]);
            return at + count;
        }

        text[at++] = digits[0];
        if (count > 1)
        {
            text[at++] = (byte)'.';
            digits[1..].CopyTo(text[at..]);
            at += count - 1;
        }

        text[at++] = (byte)'e';
        text[at++] = exponent < 0 ? (byte)'-' : (byte)'+';
        Utf8Formatter.TryFormat(Math.Abs(exponent), text[at..], out var written);
        return at + written;
    }
}
