using System.Buffers.Binary;
using System.Numerics;
using Microsoft.Win32.SafeHandles;

namespace Harper.Storage.Rocks;

/// <summary>
/// How far a store was written. This is kept outside of the store's own files, because a log that has lost its end looks like a log that was never longer.
/// </summary>
/// <param name="Written">Number of the last change that was acknowledged.</param>
/// <param name="Before">The same number before the last write.</param>
/// <param name="At">When the last change was acknowledged.</param>
internal readonly record struct WrittenUpTo(ulong Written, ulong Before, DateTime At);

/// <summary>
/// The file that holds <see cref="WrittenUpTo"/>. It has two places that are written in turn, and is never synced. After a kill it is exact. After a power loss
/// it may be older than the store, but never newer: then only synced writes count, and they were on the disk before the file was written.
/// </summary>
internal sealed class WrittenMark : IDisposable
{
    private const string FileName = "WRITTEN";
    private const int PlaceBytes = 64;

    /// <summary>Identifies the present run of the machine. Writes of the same run are there even if they were not synced, since no power was lost.</summary>
    private static readonly ulong Boot = ReadBoot();

    private readonly SafeFileHandle _file;
    private readonly byte[] _place = new byte[PlaceBytes];
    private ulong _written;
    private ulong _synced;
    private int _next;

    private WrittenMark(SafeFileHandle file, ulong last) => (_file, _written, _synced) = (file, last, last);

    /// <param name="last">The last change that the store holds.</param>
    public static WrittenMark Open(string folder, ulong last)
    {
        var mark = new WrittenMark(File.OpenHandle(Path.Combine(folder, FileName), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite), last);
        // Both places are written, so that neither speaks of an earlier store in this folder.
        mark.Set(last, synced: true);
        mark.Set(last, synced: true);
        return mark;
    }

    /// <summary>Reads the newest mark; null: there is none, or it cannot be read.</summary>
    public static WrittenUpTo? Read(string folder)
    {
        var file = Path.Combine(folder, FileName);
        if (!File.Exists(file)) return null;
        var bytes = File.ReadAllBytes(file);
        WrittenUpTo? newest = null;
        for (var at = 0; at + PlaceBytes <= bytes.Length; at += PlaceBytes)
        {
            var place = bytes.AsSpan(at, PlaceBytes);
            if (BinaryPrimitives.ReadUInt32LittleEndian(place[^4..]) != Checksum(place[..^4])) continue;
            var sameBoot = BinaryPrimitives.ReadUInt64LittleEndian(place) is var boot && boot == Boot && boot != 0;
            var written = BinaryPrimitives.ReadUInt64LittleEndian(place[(sameBoot ? 8 : 24)..]);
            if (newest is { } other && other.Written >= written) continue;
            newest = new WrittenUpTo(
                written, BinaryPrimitives.ReadUInt64LittleEndian(place[(sameBoot ? 16 : 32)..]), new DateTime(BinaryPrimitives.ReadInt64LittleEndian(place[40..]), DateTimeKind.Utc));
        }

        return newest;
    }

    /// <summary>Notes that the store has written all changes up to this one. Only one thread at a time may call this.</summary>
    public void Set(ulong last, bool synced)
    {
        var place = _place.AsSpan();
        BinaryPrimitives.WriteUInt64LittleEndian(place, Boot);
        BinaryPrimitives.WriteUInt64LittleEndian(place[8..], last);
        BinaryPrimitives.WriteUInt64LittleEndian(place[16..], _written);
        BinaryPrimitives.WriteUInt64LittleEndian(place[24..], synced ? last : _synced);
        BinaryPrimitives.WriteUInt64LittleEndian(place[32..], synced ? _written : _synced);
        BinaryPrimitives.WriteInt64LittleEndian(place[40..], DateTime.UtcNow.Ticks);
        BinaryPrimitives.WriteUInt32LittleEndian(place[^4..], Checksum(place[..^4]));
        RandomAccess.Write(_file, place, _next * PlaceBytes);
        _next ^= 1;
        _written = last;
        if (synced) _synced = last;
    }

    public void Dispose() => _file.Dispose();

    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        var sum = uint.MaxValue;
        for (; !bytes.IsEmpty; bytes = bytes[4..]) sum = BitOperations.Crc32C(sum, BinaryPrimitives.ReadUInt32LittleEndian(bytes));
        return ~sum;
    }

    private static ulong ReadBoot()
    {
        const string file = "/proc/sys/kernel/random/boot_id";
        return File.Exists(file) && Guid.TryParse(File.ReadAllText(file), out var boot) ? BinaryPrimitives.ReadUInt64LittleEndian(boot.ToByteArray()) : 0;
    }
}
