using System.Buffers;
using System.Collections.Immutable;

namespace Harper.Core.Storage.Memory;

/// <summary>
/// A store in memory, for specs and simulation. It behaves like a disk: a batch is applied as a whole, and <see cref="LosePower"/> may lose the newest batches
/// that were written without sync. Safe for one writer and any number of readers.
/// </summary>
public sealed class MemoryStore : IOrderedStore
{
    private readonly List<MemoryState> _unsynced = [];
    private volatile MemoryState _state = MemoryState.Empty;
    private MemoryState _durable = MemoryState.Empty;
    private volatile bool _broken;

    /// <summary>Batches written since the last one that was synced.</summary>
    public int Unsynced => _unsynced.Count;

    /// <summary>From now on every write fails, as on a disk that is full or gone.</summary>
    public void Break() => _broken = true;

    public void Mend() => _broken = false;

    /// <inheritdoc cref="IOrderedStore.Folders"/>
    internal IStoreFolders? Folders { get; set; }

    IStoreFolders? IOrderedStore.Folders => Folders;

    /// <summary>Simulates a power loss. All synced batches remain, and of the later ones the oldest <paramref name="surviving"/>.</summary>
    public void LosePower(int surviving = 0)
    {
        _state = surviving == 0 ? _durable : _unsynced[Math.Min(surviving, _unsynced.Count) - 1];
        _durable = _state;
        _unsynced.Clear();
    }

    /// <summary>An independent store with the same content, like an image of a disk.</summary>
    public MemoryStore Copy() => new() { _state = _state, _durable = _state };

    public bool TryGet(Family family, ReadOnlySpan<byte> key, IBufferWriter<byte> value)
    {
        if (_state.Find(family, key) is not { } entry) return false;
        value.Write(entry.Value);
        return true;
    }

    public IStoreSnapshot Snapshot() => new MemorySnapshot(_state);

    public IStoreBatch CreateBatch() => new MemoryBatch();

    public void Write(IStoreBatch batch, bool sync)
    {
        if (_broken) throw new StoreException(StoreFault.Failed, "the store in memory was told to fail");
        var state = _state;
        var families = new ImmutableSortedSet<MemoryEntry>.Builder?[state.Families.Length];
        var sizes = state.Sizes.ToArray();
        foreach (var write in ((MemoryBatch)batch).Writes)
        {
            var entries = families[(int)write.Family] ??= state[write.Family].ToBuilder();
            if (write.RangeEnd is { } end) RemoveRange(entries, write.Key, end, ref sizes[(int)write.Family]);
            else Replace(entries, write.Key, write.Value, ref sizes[(int)write.Family]);
        }

        var next = new MemoryState([.. state.Families.Select((entries, i) => families[i]?.ToImmutable() ?? entries)], [.. sizes]);
        _state = next;
        if (sync)
        {
            _durable = next;
            _unsynced.Clear();
        }
        else _unsynced.Add(next);
    }

    public IStoreCursor Cursor(Family family) => new MemoryCursor(_state[family]);

    public long ApproximateBytes(Family family) => _state.Sizes[(int)family];

    long IOrderedStore.ApproximateBytes(Family family, ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        const int entryBytes = 16;
        var entries = _state[family];
        var (first, end) = (entries.IndexOf(new MemoryEntry(from.ToArray(), [])), entries.IndexOf(new MemoryEntry(to.ToArray(), [])));
        return Math.Max(0, (end < 0 ? ~end : end) - (first < 0 ? ~first : first)) * (long)entryBytes;
    }

    /// <summary>Keeps the content, so that the next engine can open the same instance like a folder on a disk.</summary>
    public void Dispose()
    {
        _durable = _state;
        _unsynced.Clear();
    }

    private static void Replace(ImmutableSortedSet<MemoryEntry>.Builder entries, byte[] key, byte[]? value, ref long size)
    {
        var entry = new MemoryEntry(key, value ?? []);
        if (entries.TryGetValue(entry, out var old))
        {
            entries.Remove(old);
            size -= old.Size;
        }

        if (value is null) return;
        entries.Add(entry);
        size += entry.Size;
    }

    private static void RemoveRange(ImmutableSortedSet<MemoryEntry>.Builder entries, byte[] from, byte[] to, ref long size)
    {
        var index = entries.IndexOf(new MemoryEntry(from, []));
        if (index < 0) index = ~index;
        while (index < entries.Count && entries[index].Key.AsSpan().SequenceCompareTo(to) < 0)
        {
            size -= entries[index].Size;
            entries.Remove(entries[index]);
        }
    }
}
