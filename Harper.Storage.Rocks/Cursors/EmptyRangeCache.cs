using Harper.Core.Records;
using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>
/// The ranges of one family in which scans have found only deleted keys (ADR 42). <see cref="Current"/> is always true
/// of the latest state of the store: a write removes its keys from the ranges before it becomes visible.
/// </summary>
internal sealed class EmptyRangeCache(RocksStore store, Family family)
{
    /// <summary>Verifying a range stops when it has found this many keys that were written since the reader's snapshot.</summary>
    private const int MaxNewKeys = 1024;

    private readonly Lock _lock = new();
    private readonly List<RocksBatch> _writing = [];
    private volatile KeyRangeSet _current = KeyRangeSet.Empty;

    /// <summary>The range that a reader is verifying, less the keys that were written meanwhile.</summary>
    private KeyRangeSet? _candidate;

    public KeyRangeSet Current => _current;

    /// <summary>A logical clock for eviction.</summary>
    public long Now { get; private set; } = 1;

    public void BeginWrite(RocksBatch batch)
    {
        lock (_lock)
        {
            Now++;
            _writing.Add(batch);
            _current = WithoutPuts(_current, batch);
            if (_candidate is not null) _candidate = WithoutPuts(_candidate, batch);
        }
    }

    public void EndWrite(RocksBatch batch)
    {
        lock (_lock) _writing.Remove(batch);
    }

    /// <summary>A store that is reopened may have lost deletes that were not synced.</summary>
    public void Clear()
    {
        lock (_lock) _current = KeyRangeSet.Empty;
    }

    /// <summary>
    /// Adds what is still empty of a range that was empty in some snapshot. Each write since then is either visible to
    /// the new snapshot taken here, or was applied to the candidate.
    /// </summary>
    public void Add(byte[] from, byte[] to)
    {
        lock (_lock)
        {
            if (_candidate is not null || _current.Covers(from, to)) return;
            _candidate = _writing.Aggregate(KeyRangeSet.Empty.With(from, to, Now), WithoutPuts);
        }

        try
        {
            var keys = ReadLatestKeys(from, to);
            var verifiedTo = keys.Count < MaxNewKeys ? to : keys[^1];
            lock (_lock)
            {
                foreach (var range in _candidate.Without(keys).Ranges)
                {
                    if (range.To.AsSpan().SequenceCompareTo(verifiedTo) <= 0)
                        _current = _current.With(range.From, range.To, range.LastUsed);
                }
            }
        }
        finally
        {
            lock (_lock) _candidate = null;
        }
    }

    private List<byte[]> ReadLatestKeys(byte[] from, byte[] to)
    {
        var keys = new List<byte[]>();
        using var snapshot = store.NestedSnapshot();
        using var cursor = new RocksCursor(snapshot, family) { HidesTombstones = family == Family.Rows, FillsCache = false };
        cursor.SetBounds(from, to);
        for (cursor.Seek(from); cursor.Valid && keys.Count < MaxNewKeys; cursor.Next()) keys.Add(cursor.Key.ToArray());
        return keys;
    }

    private KeyRangeSet WithoutPuts(KeyRangeSet ranges, RocksBatch batch)
    {
        if (ranges.IsEmpty) return ranges;
        if (batch.LoggedBytes > int.MaxValue) return KeyRangeSet.Empty;
        List<byte[]>? keys = null;
        for (var puts = batch.Puts(family); puts.MoveNext();)
        {
            if (family == Family.Rows && RowCodec.IsTombstone(puts.Value)) continue;
            if (ranges.Containing(puts.Key) is not null) (keys ??= []).Add(puts.Key.ToArray());
        }

        return keys is null ? ranges : ranges.Without(keys);
    }
}
