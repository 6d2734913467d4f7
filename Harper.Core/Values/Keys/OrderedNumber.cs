using System.Buffers.Binary;
using System.Numerics;

namespace Harper.Core.Keys;

/// <summary>
/// Writes and reads numbers in ordered-binary form: a type in four bits, then the 64 bits of the float64. The bits of negative numbers are inverted. Positive
/// numbers lose their trailing zeros, except in arrays. A big integer between two doubles is written as the lower double and the difference to it: first four
/// bits, then seven bits in each byte.
/// </summary>
internal static class OrderedNumber
{
    /// <summary>The bytes of a number that keeps its trailing zeros.</summary>
    public const int FullBytes = 9;

    private const ulong PositiveTag = 1UL << 60;
    private const ulong AllButSign = long.MaxValue;
    private const int ExponentOfLastFourBits = 1079;

    /// <summary>Writes 9 bytes, and returns how many of them are the key.</summary>
    public static int Write(Span<byte> into, double number, bool inArray)
    {
        var bits = BitConverter.DoubleToUInt64Bits(number + 0.0);
        if ((long)bits < 0)
        {
            bits ^= AllButSign;
            BinaryPrimitives.WriteUInt64BigEndian(into, bits >> 4);
            into[8] = (byte)(bits << 4);
            return FullBytes;
        }

        BinaryPrimitives.WriteUInt64BigEndian(into, PositiveTag | bits >> 4);
        into[8] = (byte)(bits << 4);
        if (inArray || (bits & 0xF) != 0) return FullBytes;
        if ((bits & 0xF_FFFF) != 0) return 8;
        return (bits & 0xF_FFFF_FFFF) != 0 ? 6 : 4;
    }

    /// <summary>Reads a number of up to 9 bytes. Missing bytes are zero.</summary>
    public static double Read(ReadOnlySpan<byte> bytes)
    {
        Span<byte> full = stackalloc byte[FullBytes];
        full.Clear();
        bytes[..Math.Min(bytes.Length, FullBytes)].CopyTo(full);
        var bits = BinaryPrimitives.ReadUInt64BigEndian(full) << 4 | (uint)full[8] >> 4;
        return BitConverter.UInt64BitsToDouble(full[0] < 0x10 ? bits ^ AllButSign : bits);
    }

    /// <summary>Writes a big integer that is not equal to any double. The span must have room for <see cref="BigBytes"/>.</summary>
    public static int WriteBig(Span<byte> into, BigInteger number, double floor)
    {
        Write(into, floor, inArray: true);
        var missing = number - new BigInteger(floor);
        var exponent = ExponentOf(floor);
        var bits = Shift(missing, -exponent);
        into[8] |= (byte)bits;
        missing -= Shift(bits, exponent);
        var length = FullBytes;
        do
        {
            exponent -= 7;
            bits = Shift(missing, -exponent);
            into[length++] = (byte)((byte)bits | 0x80);
            missing -= Shift(bits, exponent);
        }
        while (!missing.IsZero);
        return length;
    }

    public static int BigBytes(BigInteger number) => FullBytes + 2 + number.GetByteCount() * 8 / 7;

    /// <summary>Reads a big integer: the 9 bytes of the lower double, and the bytes of the difference.</summary>
    public static BigInteger ReadBig(ReadOnlySpan<byte> bytes)
    {
        var floor = Read(bytes);
        if (!double.IsFinite(floor)) throw new KeyFormatException("A big integer in a key has no value.");
        var exponent = ExponentOf(floor);
        var number = new BigInteger(floor) + Shift(bytes[8] & 0xF, exponent);
        foreach (var next in bytes[FullBytes..])
        {
            exponent -= 7;
            number += Shift(next & 0x7F, exponent);
        }

        return number;
    }

    /// <summary>The greatest double that is not above the number; null when the number is outside the range of doubles.</summary>
    public static double? Floor(BigInteger number)
    {
        var floor = Json.JsonNumber.Truncated(number);
        // Up to 2^53 every integer is a double. The loops below must not run there: they step from double to double, and very many lie between two small
        // integers.
        if (BigInteger.Abs(number) <= 1L << 53) return floor;
        if (!double.IsFinite(floor)) return null;
        while (new BigInteger(floor) > number) floor = Math.BitDecrement(floor);
        while (Math.BitIncrement(floor) is var next && double.IsFinite(next) && new BigInteger(next) <= number) floor = next;
        return floor;
    }

    private static int ExponentOf(double number) => (int)(BitConverter.DoubleToUInt64Bits(number) >> 52 & 0x7FF) - ExponentOfLastFourBits;

    private static BigInteger Shift(BigInteger number, int left) => left >= 0 ? number << left : number >> -left;
}
