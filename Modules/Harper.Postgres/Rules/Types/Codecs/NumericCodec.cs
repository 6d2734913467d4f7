using System.Numerics;
using Harper.Core.Schema;
using Harper.Core.Sql.Cells;
using Harper.Core.Storage.Layout;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Harper.Core.Sql.Postgres;

internal sealed class NumericCodec : PgCodec
{
    private const int Negative = 0x4000, Group = 10_000;
    private const ushort NaN = 0xC000, Infinity = 0xD000, MinusInfinity = 0xF000;

    public override string Format(object value, PgType type, PgContext context) => value.ToString()!;

    public override object Parse(string text, PgType type, PgContext context) => PgNumeric.Parse(text);

    public override void Send(object value, PgType type, PgContext context, ByteBuilder to)
    {
        var number = (PgNumeric)value;
        if (number.NonFinite is { } special)
        {
            to.UInt32(0).UInt16(special > 0 ? Infinity : special < 0 ? MinusInfinity : NaN).UInt16(0);
            return;
        }

        var (groups, afterPoint, count) = (new Stack<ushort>(), (number.Scale + 3) / 4, 0);
        for (var rest = BigInteger.Abs(number.At(4 * afterPoint)); !rest.IsZero; rest /= Group, count++)
            if ((ushort)(rest % Group) is var group && (group != 0 || groups.Count > 0)) groups.Push(group);
        to.UInt16((ushort)groups.Count).UInt16((ushort)(count == 0 ? 0 : count - afterPoint - 1)).UInt16((ushort)(number.Digits.Sign < 0 ? Negative : 0));
        to.UInt16((ushort)number.Scale);
        foreach (var group in groups) to.UInt16(group);
    }

    public override object Receive(ReadOnlySpan<byte> bytes, PgType type, PgContext context)
    {
        if (!TryReadUInt16BigEndian(bytes, out var count) || bytes.Length != 8 + (2 * count)) throw Malformed(PgType.Numeric);
        var (weight, sign, digits) = ((int)ReadInt16BigEndian(bytes[2..]), ReadUInt16BigEndian(bytes[4..]), BigInteger.Zero);
        if (sign is NaN or Infinity or MinusInfinity)
            return PgNumeric.OfNonFinite(sign == NaN ? double.NaN : sign == Infinity ? double.PositiveInfinity : double.NegativeInfinity);
        if (sign is not (0 or Negative)) throw Malformed(type);
        if (count + Math.Abs(weight) > PgNumeric.MaxDigits) throw PgNumeric.TooLong();
        for (var at = 8; at < bytes.Length; at += 2) digits = (digits * Group) + ReadUInt16BigEndian(bytes[at..]);
        return PgNumeric.Shifted(sign == 0 ? digits : -digits, 4 * (count - weight - 1)).Rounded(ReadUInt16BigEndian(bytes[6..]), MidpointRounding.ToZero);
    }

    public override object? FromStored(object stored, ColumnType column, PgType type)
    {
        if (stored is double near && column.PlainType == "Float" && SmallDecimal.Of(near, column.Scale) is { } small) return new PgNumeric(small);
        if (stored is not (double or BigInteger or string) || DecimalText.Parse(PgValue.Text(stored)) is not { } exact) return null;

        // A value from before the column had its scale gets the zeros, and loses no digit.
        return new PgNumeric(exact.Scale < column.Scale ? exact.Rounded(column.Scale) : exact);
    }

    public override object? ToStored(object value, ColumnType column)
    {
        var number = (PgNumeric)value;
        if (number.NonFinite is not null && !column.IsRanked) throw PgNonFinite.NotStored();
        if (column.PlainType == "Float") return number.ToDouble();
        if (column.PlainType == "BigInt") return SqlValue.Whole(number.Digits);
        return (column.Size is not null && number.Rounded(column.Scale) is var scaled && scaled.Equals(number) ? scaled : number).ToString();
    }

    public override bool ComparesAsStored(ColumnType column) => !column.IsRanked;
}
