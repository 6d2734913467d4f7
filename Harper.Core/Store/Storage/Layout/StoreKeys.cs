using System.Buffers.Binary;

namespace Harper.Core.Storage.Layout;

/// <summary>
/// Builds the keys of the store. Rows: table id and key. Index: table id, attribute id, escaped value, key. Log: position, and a part number if the entry is
/// too long for one part. Ids are big-endian, so that each table and each attribute is one unbroken range.
/// </summary>
internal static class StoreKeys
{
    public const int TablePrefix = 4;
    public const int IndexPrefix = 6;

    /// <summary>Index entries under this attribute id hold the version from which on a row with a tombstone or counters can be settled (rule 25).</summary>
    public const ushort SettleAttribute = 0;

    /// <summary>Index entries under this attribute id hold the time at which a row expires (rule 10).</summary>
    public const ushort ExpiryAttribute = 0xFFFF;

    /// <summary>The highest id that a real attribute may have.</summary>
    public const int MaxAttributeId = 0xFFFE;

    public static void Row(ByteBuilder to, int table, ReadOnlySpan<byte> key) => to.UInt32((uint)table).Bytes(key);

    public static void IndexStart(ByteBuilder to, int table, int attribute) => to.UInt32((uint)table).UInt16((ushort)attribute);

    /// <summary>The key of an entry in the settle or expiry index: a number of milliseconds, then the row's key.</summary>
    public static void Timed(ByteBuilder to, int table, ushort attribute, double time, ReadOnlySpan<byte> key)
    {
        IndexStart(to, table, attribute);
        to.Double(time).Bytes(key);
    }

    public static double TimeOf(ReadOnlySpan<byte> timedKey) => BinaryPrimitives.ReadDoubleBigEndian(timedKey[IndexPrefix..]);

    public static ReadOnlySpan<byte> KeyOfTimed(ReadOnlySpan<byte> timedKey) => timedKey[(IndexPrefix + 8)..];

    public static byte[] Table(int table)
    {
        var prefix = new byte[TablePrefix];
        BinaryPrimitives.WriteUInt32BigEndian(prefix, (uint)table);
        return prefix;
    }

    public static byte[] Attribute(int table, int attribute)
    {
        var prefix = new byte[IndexPrefix];
        BinaryPrimitives.WriteUInt32BigEndian(prefix, (uint)table);
        BinaryPrimitives.WriteUInt16BigEndian(prefix.AsSpan(4), (ushort)attribute);
        return prefix;
    }

    /// <summary>The first key after all keys with this prefix: the prefix plus one.</summary>
    public static byte[] After(ReadOnlySpan<byte> prefix)
    {
        var end = prefix.ToArray();
        for (var i = end.Length - 1; i >= 0; i--)
            if (++end[i] != 0)
                return end;
        throw new ArgumentException("no key follows a prefix of nothing but 0xFF", nameof(prefix));
    }

    /// <summary>The key of a log entry. Positions are positive, so the order of their bits is their order.</summary>
    public static void Log(ByteBuilder to, double position, int part)
    {
        to.Double(position);
        if (part > 0) to.UInt16((ushort)part);
    }

    public static double PositionOf(ReadOnlySpan<byte> logKey) => BinaryPrimitives.ReadDoubleBigEndian(logKey);

    public static bool IsFirstPart(ReadOnlySpan<byte> logKey) => logKey.Length == 8;
}
