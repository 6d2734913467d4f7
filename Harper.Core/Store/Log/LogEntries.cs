using System.Buffers.Binary;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.TransactionLog;

/// <summary>
/// How entries are stored in the log family. An entry begins with its whole length and is cut into parts of 1 MiB (rule 27). So the store only moves pieces of
/// a size that its buffers are made for, however large a transaction is.
/// </summary>
internal static class LogEntries
{
    public const int MaxPartBytes = 1 << 20;

    /// <summary>The bytes before the first part that hold the length of the whole entry.</summary>
    public const int HeaderBytes = 4;

    /// <summary>Empties the buffer and leaves room for the length, which is filled in when the entry is written.</summary>
    public static ByteBuilder Begin(ByteBuilder to) => to.Clear().UInt32(0);

    /// <summary>Stores an entry that fits into one part, and returns its length.</summary>
    public static int Put(IStoreBatch batch, double position, ByteBuilder begun, ByteBuilder key)
    {
        var length = begun.Length - HeaderBytes;
        begun.SetUInt32(0, (uint)length);
        PutPart(batch, position, 0, begun.Written, key);
        return length;
    }

    /// <summary>Stores the first part, with the length of the whole entry at its beginning.</summary>
    public static void PutFirst(IStoreBatch batch, double position, Span<byte> first, int length, ByteBuilder key)
    {
        BinaryPrimitives.WriteUInt32BigEndian(first, (uint)length);
        PutPart(batch, position, 0, first, key);
    }

    public static void PutPart(IStoreBatch batch, double position, int part, ReadOnlySpan<byte> bytes, ByteBuilder key)
    {
        StoreKeys.Log(key.Clear(), position, part);
        batch.Put(Family.Log, key.Written, bytes);
    }

    public static void Delete(IStoreBatch batch, double position, int length, ByteBuilder key)
    {
        for (var part = 0; part < Parts(length); part++)
        {
            StoreKeys.Log(key.Clear(), position, part);
            batch.Delete(Family.Log, key.Written);
        }
    }

    /// <summary>Reads the entry whose first part the cursor is on, into an array of its own. The cursor ends on the entry's last part.</summary>
    public static byte[] Read(IStoreCursor cursor)
    {
        var parser = new ByteParser(cursor.Value);
        var length = parser.UInt32();
        if (length > int.MaxValue) throw new StoreException(StoreFault.Corrupt, "a log entry has no length");
        var first = parser.Bytes(Math.Min(length, MaxPartBytes));
        var entry = new byte[length];
        first.CopyTo(entry);
        for (var part = 1; part < Parts(length); part++)
        {
            cursor.Next();
            if (!cursor.Valid || StoreKeys.IsFirstPart(cursor.Key)) throw new StoreException(StoreFault.Corrupt, "a log entry lacks a part");
            cursor.Value.CopyTo(entry.AsSpan(part * MaxPartBytes));
        }

        return entry;
    }

    /// <summary>The beginning of an entry, which is enough to read its stamp.</summary>
    public static ReadOnlySpan<byte> Beginning(ReadOnlySpan<byte> firstPart, out long length)
    {
        var parser = new ByteParser(firstPart);
        length = parser.UInt32();
        return firstPart[parser.Position..];
    }

    private static int Parts(long length) => (int)Math.Max(1, (length + MaxPartBytes - 1) / MaxPartBytes);
}
