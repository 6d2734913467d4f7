using System.Buffers.Binary;

namespace Harper.Core.Wire.Data;

/// <summary>
/// Decides which <see cref="ResumableParts"/> stay cached. Both ends note the same parts in the same order, so the sender knows what the receiver has.
/// </summary>
internal sealed class PartIndex
{
    /// <summary>A part stays for this many further batches with new bytes, because a resumed copy repeats the batches of its last row.</summary>
    private const int KeptBatches = 8;

    private const int EntryBytes = ResumableParts.HashBytes + 1, MaxListed = 65_536;

    private readonly Dictionary<UInt128, long> _usedIn = [];
    private long _batch;
    private bool _hasNewBytes;

    public IEnumerable<UInt128> Hashes => _usedIn.Keys;

    public static PartIndex Read(ReadOnlySpan<byte> list)
    {
        var index = new PartIndex();
        for (; list.Length >= EntryBytes && index._usedIn.Count < MaxListed; list = list[EntryBytes..])
            index._usedIn[BinaryPrimitives.ReadUInt128BigEndian(list)] = -list[ResumableParts.HashBytes];
        return index;
    }

    /// <summary>Lists each of the hashes with its age in batches.</summary>
    public byte[] Write(IReadOnlyCollection<UInt128> hashes)
    {
        var list = new byte[Math.Min(hashes.Count, MaxListed) * EntryBytes];
        foreach (var (place, hash) in hashes.Take(MaxListed).Index())
        {
            var entry = list.AsSpan(place * EntryBytes);
            BinaryPrimitives.WriteUInt128BigEndian(entry, hash);
            entry[ResumableParts.HashBytes] = (byte)(_batch - _usedIn[hash]);
        }

        return list;
    }

    /// <summary>Notes a part as it crosses the link, and returns the parts that leave the cache.</summary>
    public UInt128[] Note(ReadOnlySpan<byte> part, UInt128 hash)
    {
        if (ResumableParts.IsFirst(part)) _hasNewBytes = false;
        _hasNewBytes |= !ResumableParts.IsReference(part);
        _usedIn[hash] = _batch;
        if (!_hasNewBytes || !ResumableParts.IsLast(part)) return [];
        _batch++;
        return EvictOlderThan(KeptBatches);
    }

    public UInt128[] EvictOlderThan(int batches)
    {
        UInt128[] evicted = [.. _usedIn.Where(each => _batch - each.Value > batches).Select(each => each.Key)];
        foreach (var hash in evicted) _usedIn.Remove(hash);
        return evicted;
    }
}
