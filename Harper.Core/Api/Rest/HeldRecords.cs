using Harper.Core.Keys;
using Harper.Core.Residency;

namespace Harper.Core.Rest;

/// <summary>What a node remembers of the records that a subscriber holds: their keys, when they expire, and a hash of what was sent of each.</summary>
/// <param name="listsAll">False: only records that expire are listed.</param>
internal sealed class HeldRecords(bool listsAll)
{
    /// <summary>Each candidate costs one of the 52 bits by which a digest proves anything.</summary>
    public const int MostCandidates = 16;

    private const int EntryBytes = 120, DueBytes = 64;

    private readonly Dictionary<RecordKey, (ulong Hash, double? Due, int Round)> _records = [];
    private readonly SortedSet<(double Due, RecordKey Key)> _due = [];
    private bool _listsAll = listsAll;
    private ulong _digest;
    private long _keyBytes;
    private int _round;

    /// <summary>The subscriber may hold records that are not listed.</summary>
    public bool MayHoldMore { get; set; } = !listsAll;

    /// <summary>About how much memory the list takes.</summary>
    public long Bytes => _keyBytes + ((long)_records.Count * EntryBytes) + ((long)_due.Count * DueBytes);

    /// <summary>Equal for equal records on every node, in whatever order they were sent.</summary>
    public double Digest => EventMarks.Of(_digest);

    /// <summary>The record that expires first; null: none does.</summary>
    public (double Due, RecordKey Key)? Next => _due.Count == 0 ? null : _due.Min;

    /// <param name="key">Its memory must stay valid.</param>
    /// <returns>False: the subscriber has this value already.</returns>
    public bool Put(RecordKey key, ulong hash, double? due)
    {
        var isKnown = Take(key) == hash;
        if (due is null && !_listsAll) return true;
        _records[key] = (hash, due, _round);
        if (due is { } time) _due.Add((time, key));
        (_digest, _keyBytes) = (_digest ^ DigestOf(key, hash), _keyBytes + key.Length);
        return !isKnown;
    }

    /// <returns>False: the subscriber never had the record.</returns>
    public bool Remove(RecordKey key) => Take(key) is not null || MayHoldMore;

    public IEnumerable<RecordKey> Keys => _records.Keys;

    public bool Has(RecordKey key) => _records.ContainsKey(key);

    /// <summary>Takes out those of the candidates without which the records have the digest. False: no choice of them gives it.</summary>
    /// <param name="candidates">At most <see cref="MostCandidates"/> of the listed keys.</param>
    public bool TryReduceTo(double digest, IReadOnlyList<RecordKey> candidates)
    {
        // A digest is the XOR of its records' hashes, so Gaussian elimination finds the choice.
        List<(ulong Hash, int Choice)> basis = [];
        foreach (var (at, key) in candidates.Index()) basis.Add(Reduced((ulong)EventMarks.Of(DigestOf(key, _records[key].Hash)), 1 << at));
        if (Reduced((ulong)Digest ^ (ulong)digest, 0) is not (0, var chosen)) return false;
        foreach (var key in candidates.Where((_, at) => ((chosen >> at) & 1) != 0)) Take(key);
        return true;

        (ulong Hash, int Choice) Reduced(ulong hash, int choice) => basis.Aggregate(
            (Hash: hash, Choice: choice), (left, row) => (left.Hash ^ row.Hash) < left.Hash ? (left.Hash ^ row.Hash, left.Choice ^ row.Choice) : left);
    }

    /// <summary>Begins a pass through the whole result. <see cref="Passed"/> then names the records that it has not put.</summary>
    public void BeginPass() => _round++;

    public List<RecordKey> Passed() => [.. _records.Where(record => record.Value.Round != _round).Select(record => record.Key)];

    /// <summary>Saves memory: from now on only records that expire are listed. False: that was so already.</summary>
    public bool ForgetLasting()
    {
        if (!_listsAll) return false;
        (_listsAll, MayHoldMore) = (false, true);
        foreach (var key in _records.Where(record => record.Value.Due is null).Select(record => record.Key).ToList()) Take(key);
        _records.TrimExcess();
        return true;
    }

    private static ulong DigestOf(RecordKey key, ulong hash) => hash == 0 ? 0 : StableHash.Mix(StableHash.Of(key.Span) + hash);

    private ulong? Take(RecordKey key)
    {
        if (_records.Count == 0 || !_records.Remove(key, out var held)) return null;
        if (held.Due is { } time) _due.Remove((time, key));
        (_digest, _keyBytes) = (_digest ^ DigestOf(key, held.Hash), _keyBytes - key.Length);
        return held.Hash;
    }
}
