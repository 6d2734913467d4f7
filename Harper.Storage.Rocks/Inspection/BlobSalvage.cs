using System.Buffers;
using System.Buffers.Binary;
using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>
/// Restores the values that a damaged store cannot reach in its blob files. RocksDB's repair leaves all blob files out of
/// the manifest that it builds, and RocksDB reads nothing of a file whose header or footer is damaged.
/// </summary>
internal static class BlobSalvage
{
    private const int FileHeaderBytes = 30;

    /// <summary>The lengths of key and value, an expiry time, the checksum of these three, and that of key and value.</summary>
    private const int RecordHeaderBytes = 32;

    private const int ValueLengthAt = 8, HeaderChecksumAt = 24, ChecksumAt = 28;

    /// <summary>A piece of a blob is written once under its key, so any intact copy of it is the right one.</summary>
    public static void Restore(string damagedFolder, RocksStore store)
    {
        var buffer = new ArrayBufferWriter<byte>();
        foreach (var path in StoreFiles.Blobs(damagedFolder))
        {
            using var file = new MappedFile(path);
            using var batch = store.CreateBatch();
            var rest = file.Bytes[Math.Min(FileHeaderBytes, file.Bytes.Length)..];
            while (rest.Length > RecordHeaderBytes)
            {
                var isIntact = TryRead(rest, out var key, out var value);
                if (isIntact && IsUnreadable(store, key, buffer)) batch.Put(Family.Blobs, key, value);
                rest = rest[(isIntact ? RecordHeaderBytes + key.Length + value.Length : 1)..];
            }

            if (batch.Bytes > 0) store.Write(batch, sync: false);
        }
    }

    private static bool TryRead(ReadOnlySpan<byte> record, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        key = value = default;
        var body = record[RecordHeaderBytes..];
        var keyLength = BinaryPrimitives.ReadInt64LittleEndian(record);
        var valueLength = BinaryPrimitives.ReadInt64LittleEndian(record[ValueLengthAt..]);
        if (keyLength <= 0 || valueLength < 0 || valueLength > body.Length - keyLength) return false;
        body = body[..(int)(keyLength + valueLength)];
        key = body[..(int)keyLength];
        value = body[(int)keyLength..];
        return HasChecksum(record[..HeaderChecksumAt], record[HeaderChecksumAt..]) && HasChecksum(body, record[ChecksumAt..]);
    }

    private static bool HasChecksum(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> checksum) =>
        RecordLog.Checksum(bytes[0], bytes[1..]) == BinaryPrimitives.ReadUInt32LittleEndian(checksum);

    /// <summary>False for a deleted key too, which must stay deleted.</summary>
    private static bool IsUnreadable(RocksStore store, ReadOnlySpan<byte> key, ArrayBufferWriter<byte> buffer)
    {
        try
        {
            buffer.ResetWrittenCount();
            _ = store.TryGet(Family.Blobs, key, buffer);
            return false;
        }
        catch (StoreException failure) when (failure.Fault == StoreFault.Corrupt)
        {
            return true;
        }
    }
}
