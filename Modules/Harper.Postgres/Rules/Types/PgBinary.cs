using System.Numerics;
using System.Text;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Harper.Core.Sql.Postgres;

/// <summary>The values of each type as they travel: as texts in UTF-8, or in their binary forms.</summary>
internal static class PgBinary
{
    /// <summary>Binary times count from the year 2000.</summary>
    private const long Epoch = 10_957 * TimeUnits.Day;

    private const int Negative = 0x4000, Group = 10_000;
    private const byte Version4 = 2, Version6 = 3;

    /// <summary>Writes the length and the value.</summary>
    public static void Write(object? value, PgType type, bool isBinary, PgContext context, ByteBuilder to)
    {
        var start = to.UInt32(uint.MaxValue).Length;
        if (value is null) return;
        if (isBinary) Write(value, type, context, to);
        else Encoding.UTF8.GetBytes(PgText.Of(value, type, context), to);
        to.SetUInt32(start - 4, (uint)(to.Length - start));
    }

    public static string Utf8(ReadOnlySpan<byte> bytes) => System.Text.Unicode.Utf8.IsValid(bytes) && !bytes.Contains((byte)0)
        ? Encoding.UTF8.GetString(bytes) : throw PgError.Of("22021", "invalid byte sequence for encoding \"UTF8\"");

    public static object Read(ReadOnlySpan<byte> bytes, PgType type, PgContext context) => type.Form switch
    {
        not (PgForm.Text or PgForm.Ranked) when type.Length > 0 && bytes.Length != type.Length => throw Malformed(type),
        PgForm.Truth => bytes[0] != 0,
        PgForm.Whole => PgValue.Whole((long)new BigInteger(bytes, type.IsOid, isBigEndian: true), type),
        PgForm.Float => (type == PgType.Float4 ? ReadSingleBigEndian(bytes) : ReadDoubleBigEndian(bytes)) is var number && double.IsFinite(number)
            ? number : throw PgError.Endless(),
        PgForm.Numeric => ReadNumeric(bytes),
        PgForm.Bytes => Convert.ToHexStringLower(bytes),
        PgForm.Uuid => new Guid(bytes, bigEndian: true).ToString(),
        PgForm.Time when type == PgType.Time =>
            ReadInt64BigEndian(bytes) is >= 0 and <= TimeUnits.Day and var clock ? PgTime.Value(clock) : throw Malformed(type),
        PgForm.Time when bytes is [0x7F, .. var ones] && !ones.ContainsAnyExcept(byte.MaxValue) => PgTime.Infinity,
        PgForm.Time when bytes is [0x80, .. var zeros] && !zeros.ContainsAnyExcept((byte)0) => -PgTime.Infinity,
        PgForm.Ranked when type == PgType.Inet => bytes is [_, var prefix, _, (4 or 16) and var length, .. var address] && address.Length == length
            ? PgText.Ranked(new InetText(address.ToArray(), prefix).WithPrefix, type) : throw Malformed(type),
        PgForm.Time =>
            PgTime.Value(long.CreateSaturating(Epoch + (type == PgType.Date ? (Int128)ReadInt32BigEndian(bytes) * TimeUnits.Day : ReadInt64BigEndian(bytes)))),
        PgForm.Interval => new PgInterval(ReadInt32BigEndian(bytes[12..]), ReadInt32BigEndian(bytes[8..]), ReadInt64BigEndian(bytes)),
        PgForm.List => ReadList(bytes, type, context),
        _ => PgText.Parse(Utf8(type != PgType.Jsonb ? bytes : bytes is [1, .. var text] ? text : throw Malformed(type)), type, context),
    };

    private static ByteBuilder Write(object value, PgType type, PgContext context, ByteBuilder to) => type.Form switch
    {
        PgForm.Truth => to.Byte(PgText.Of(value, type, context) == "t" ? (byte)1 : (byte)0),
        PgForm.Whole => Whole(PgText.Fitting(value, type), type.Length, to),
        PgForm.Float => type == PgType.Float4 ? to.UInt32(BitConverter.SingleToUInt32Bits((float)PgValue.Float(value))) : to.Double(PgValue.Float(value)),
        PgForm.Numeric => WriteNumeric((PgNumeric)value, to),
        PgForm.Bytes or PgForm.Uuid => to.Bytes(Convert.FromHexString(((string)value).Replace("-", ""))),
        PgForm.Time when value is PgTime.Infinity => Whole(type == PgType.Date ? int.MaxValue : long.MaxValue, type.Length, to),
        PgForm.Time when value is -PgTime.Infinity => Whole(type == PgType.Date ? int.MinValue : long.MinValue, type.Length, to),
        PgForm.Ranked when type == PgType.Inet && InetText.Parse(PgValue.Text(value)) is var (address, prefix) =>
            to.Byte(address.Length == 4 ? Version4 : Version6).Byte((byte)prefix).Byte(0).Byte((byte)address.Length).Bytes(address),
        PgForm.Time => Whole((PgTime.Of(value) - (type == PgType.Time ? 0 : Epoch)) / (type == PgType.Date ? TimeUnits.Day : 1), type.Length, to),
        PgForm.Interval when value is PgInterval span => Whole(span.Micros, 8, to).UInt32((uint)span.Days).UInt32((uint)span.Months),
        PgForm.List or PgForm.Record => WriteList((object?[])value, type, context, to),
        _ when type == PgType.Letter && value is "" => to.Byte(0),
        _ => (type == PgType.Jsonb ? to.Byte(1) : to).Bytes(Encoding.UTF8.GetBytes(PgValue.Text(value))),
    };

    private static ByteBuilder Whole(long number, int length, ByteBuilder to) =>
        length == 2 ? to.UInt16((ushort)number) : (length == 8 ? to.UInt32((uint)(number >> 32)) : to).UInt32((uint)number);

    private static ByteBuilder WriteList(object?[] items, PgType type, PgContext context, ByteBuilder to)
    {
        if (type.Element is not { } element) to.UInt32((uint)items.Length);
        else if (items.Length == 0) to.UInt32(0).UInt32(0).UInt32((uint)element.Oid);
        else to.UInt32(1).UInt32(Array.IndexOf(items, null) < 0 ? 0u : 1).UInt32((uint)element.Oid).UInt32((uint)items.Length).UInt32((uint)type.First);
        foreach (var (place, item) in items.Index())
            Write(item, type.Element ?? type.Fields[place].Type, isBinary: true, context, type.Element is null ? to.UInt32((uint)type.Fields[place].Type.Oid)
                : to);
        return to;
    }

    private static object?[] ReadList(ReadOnlySpan<byte> bytes, PgType type, PgContext context)
    {
        if (bytes.Length == 12 && ReadInt32BigEndian(bytes) == 0) return [];
        if (bytes.Length < 20 || ReadInt32BigEndian(bytes[8..]) != type.Element!.Oid) throw Malformed(type);
        if (ReadInt32BigEndian(bytes) != 1 || ReadInt32BigEndian(bytes[16..]) != type.First)
            throw PgError.NotServed("an array with bounds or several dimensions");
        List<object?> items = [];
        for (var rest = bytes[20..]; !rest.IsEmpty;)
        {
            if (!TryReadInt32BigEndian(rest, out var length) || length > rest.Length - 4) throw Malformed(type);
            items.Add(length < 0 ? null : Read(rest.Slice(4, length), type.Element, context));
            rest = rest[(4 + Math.Max(0, length))..];
        }

        return items.Count == ReadInt32BigEndian(bytes[12..]) ? [.. items] : throw Malformed(type);
    }

    private static ByteBuilder WriteNumeric(PgNumeric number, ByteBuilder to)
    {
        var (groups, afterPoint, count) = (new Stack<ushort>(), (number.Scale + 3) / 4, 0);
        for (var rest = BigInteger.Abs(number.At(4 * afterPoint)); !rest.IsZero; rest /= Group, count++)
            if ((ushort)(rest % Group) is var group && (group != 0 || groups.Count > 0)) groups.Push(group);
        to.UInt16((ushort)groups.Count).UInt16((ushort)(count == 0 ? 0 : count - afterPoint - 1)).UInt16((ushort)(number.Digits.Sign < 0 ? Negative : 0));
        return groups.Aggregate(to.UInt16((ushort)number.Scale), (bytes, group) => bytes.UInt16(group));
    }

    private static PgNumeric ReadNumeric(ReadOnlySpan<byte> bytes)
    {
        if (!TryReadUInt16BigEndian(bytes, out var count) || bytes.Length != 8 + (2 * count)) throw Malformed(PgType.Numeric);
        var (weight, sign, digits) = ((int)ReadInt16BigEndian(bytes[2..]), ReadUInt16BigEndian(bytes[4..]), BigInteger.Zero);
        if (sign is not (0 or Negative)) throw PgError.Endless();
        if (count + Math.Abs(weight) > PgNumeric.MaxDigits) throw PgNumeric.TooLong();
        for (var at = 8; at < bytes.Length; at += 2) digits = (digits * Group) + ReadUInt16BigEndian(bytes[at..]);
        return PgNumeric.Shifted(sign == 0 ? digits : -digits, 4 * (count - weight - 1)).Rounded(ReadUInt16BigEndian(bytes[6..]), MidpointRounding.ToZero);
    }

    private static OperationError Malformed(PgType type) => PgError.Of("22P03", $"incorrect binary data format for type {type}");
}
