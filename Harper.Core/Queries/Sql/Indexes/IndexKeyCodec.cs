using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Indexes;

/// <summary>Encodes values so that their bytes have the order and the equality of <see cref="SqlOrder"/>. The bytes are stored.</summary>
internal static class IndexKeyCodec
{
    /// <summary>The longest value in a key, which is about PostgreSQL's limit.</summary>
    public const int MaxBytes = 3000;

    private const double FirstInexact = 1L << 53;
    private const ulong SignBit = 1UL << 63;

    private enum Tag : byte { NullElement = 0x10, False, True, Number, Text, List, Numeric, Interval, Ranked }

    /// <returns>False if the value has no key.</returns>
    public static bool TryWrite(object? value, ByteBuilder key)
    {
        switch (value)
        {
            case null:
                key.Byte((byte)Tag.NullElement);
                return true;
            case bool truth:
                key.Byte((byte)(truth ? Tag.True : Tag.False));
                return true;
            case string text:
                return TryWrite(Tag.Text, text, key);
            case PgNumeric number:
                return TryWrite(Tag.Numeric, number.Rank, key);
            case PgInterval interval:
                return TryWrite(Tag.Interval, new DecimalText(interval.Length, 0).Rank, key);
            case PgRankedText ranked:
                return TryWrite(Tag.Ranked, ranked.Rank, key);
            case object?[] items:
                return TryWriteList(items, key);
            default:
                return SqlOrder.IsNumber(value) && TryWriteNumber(value, key);
        }
    }

    /// <summary>The key of a value in an index of stored values. False if such an index may not have it exactly.</summary>
    public static bool TryWriteStored(object value, ByteBuilder key)
    {
        if (value is not (bool or string or BigInteger or double and > -FirstInexact and < FirstInexact)) return false;
        var encoded = SqlCodec.Encode(value);
        if (value is string && AttributeSurvey.KindOf(encoded) != ValueKinds.Texts) return false;
        return KeyCodec.FromValue(encoded, key) && key.Length < IndexKeys.MaxValueBytes;
    }

    /// <summary>Appends a value and its terminator, after which no value is a prefix of another.</summary>
    public static ByteBuilder Terminated(this ByteBuilder to, ReadOnlySpan<byte> value)
    {
        IndexKeys.Escape(to, value);
        return to.UInt16(0);
    }

    private static bool TryWrite(Tag tag, string text, ByteBuilder key)
    {
        if (text.Length > MaxBytes) return false;
        Encoding.UTF8.GetBytes(text, key.Byte((byte)tag));
        return key.Length <= MaxBytes;
    }

    private static bool TryWriteList(object?[] items, ByteBuilder key)
    {
        key.Byte((byte)Tag.List);
        var element = new ByteBuilder(32);
        return Array.TrueForAll(items, item => TryWrite(item, element.Clear()) && key.Terminated(element.Written).Length <= MaxBytes);
    }

    /// <summary>The nearest double, and then the exact value if several share that double.</summary>
    private static bool TryWriteNumber(object value, ByteBuilder key)
    {
        if (SqlValue.Number(value) is not { } number || double.IsNaN(number)) return false;
        var bits = BitConverter.DoubleToUInt64Bits(number == 0 ? 0 : number);
        Span<byte> bytes = stackalloc byte[sizeof(double)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, number < 0 ? ~bits : bits | SignBit);

        BigInteger? exact = value is PgFarTime time ? time.Micros
            : Math.Abs(number) < FirstInexact || double.IsInfinity(number) ? null
            : value as BigInteger? ?? new BigInteger(number);
        key.Byte((byte)Tag.Number).Bytes(exact is null ? bytes.TrimEnd((byte)0) : bytes);
        return exact is not { } whole || TryWrite(Tag.Numeric, new DecimalText(whole, 0).Rank, key);
    }
}
