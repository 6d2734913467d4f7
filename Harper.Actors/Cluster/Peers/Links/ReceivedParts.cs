using Harper.Core.Wire;
using Harper.Core.Wire.Data;

namespace Harper.Actors.Peers.Links;

/// <summary>Caches the <see cref="ResumableParts"/> of one peer and database across connections. Any thread may use it.</summary>
internal sealed class ReceivedParts(InboundBudget budget)
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    /// <summary>What an entry costs beside its bytes.</summary>
    private const int EntryBytes = 128;

    private readonly Lock _lock = new();
    private readonly Dictionary<UInt128, byte[]> _parts = [];
    private PartIndex _index = new();
    private Timer? _expiry;
    private bool _wasFull;

    /// <summary>Lists the cached parts for a new connection.</summary>
    public byte[] List()
    {
        lock (_lock)
        {
            // The interrupted batch needs the room more than the complete ones.
            if (_wasFull) Remove(_index.EvictOlderThan(0));
            _wasFull = false;
            _expiry?.Change(Lifetime, Timeout.InfiniteTimeSpan);
            return _index.Write(_parts.Keys);
        }
    }

    /// <summary>Caches a part, or returns the part that a reference stands for.</summary>
    /// <exception cref="FrameError">The part is not cached. The next connection begins with a new list.</exception>
    public ReadOnlyMemory<byte> Resolve(ReadOnlyMemory<byte> message)
    {
        var part = message.Span;
        var hash = ResumableParts.HashOf(part);
        lock (_lock)
        {
            _expiry ??= new Timer(_ => Clear());
            _expiry.Change(Lifetime, Timeout.InfiniteTimeSpan);
            if (!ResumableParts.IsReference(part)) Add(hash, part[ResumableParts.HeadLength..]);
            else if (_parts.TryGetValue(hash, out var bytes)) message = (byte[])[.. part[..ResumableParts.HeadLength], .. bytes];
            else throw FrameError.Malformed("a part of an interrupted message is no longer cached");
            Remove(_index.Note(part, hash));
            return message;
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            Remove(_parts.Keys);
            _parts.TrimExcess();
            _index = new PartIndex();
            _expiry?.Dispose();
            _expiry = null;
        }
    }

    private void Add(UInt128 hash, ReadOnlySpan<byte> bytes)
    {
        if (_parts.ContainsKey(hash)) return;
        if (budget.TryCache(bytes.Length + EntryBytes)) _parts[hash] = bytes.ToArray();
        else _wasFull = true;
    }

    private void Remove(IEnumerable<UInt128> hashes)
    {
        foreach (var hash in hashes)
            if (_parts.Remove(hash, out var bytes)) budget.Uncache(bytes.Length + EntryBytes);
    }
}
