using Harper.Core.Keys;

namespace Harper.Core.Commit;

/// <summary>
/// A Bloom filter of the keys at the upper end of a table. Clients that insert ascending keys side by side overtake each other, so many new keys lie just below
/// the greatest one. The filter spares their look-ups. It has two generations, and forgets the older one when the newer one is full.
/// </summary>
/// <param name="greatest">No stored key is greater. The filter must be given every key that is stored from now on.</param>
internal sealed class RecentKeys(ReadOnlySpan<byte> greatest)
{
    public const int GenerationKeys = 8192;

    /// <summary>Sixteen bits for each key, so that two of a hundred new keys are looked up all the same.</summary>
    private const int Words = GenerationKeys / 4;

    /// <summary>The words of the two generations alternate, so that a key has one line of the processor's cache.</summary>
    private readonly ulong[] _words = new ulong[2 * Words];

    // The greatest keys when the two generations began. Each stored key above the first is in the filter.
    private byte[] _olderFrom = greatest.ToArray();
    private byte[] _newerFrom = greatest.ToArray();
    private int _count;

    /// <summary>True: the key is not stored. False: it may be.</summary>
    public bool Excludes(RecordKey key)
    {
        if (!Covers(key)) return false;
        var (at, bits) = Place(key);
        return (_words[at] & bits) != bits && (_words[at + 1] & bits) != bits;
    }

    /// <param name="greatest">The greatest key of the table, this one included.</param>
    public void Add(RecordKey key, ReadOnlySpan<byte> greatest)
    {
        if (!Covers(key)) return;
        var (at, bits) = Place(key);
        _words[at] |= bits;
        if (!Threshold.RecentKeys.IsReached(++_count, GenerationKeys)) return;
        (_olderFrom, _newerFrom, _count) = (_newerFrom, greatest.ToArray(), 0);
        for (var i = 0; i < _words.Length; i += 2) (_words[i], _words[i + 1]) = (0, _words[i]);
    }

    private bool Covers(RecordKey key) => key.Span.SequenceCompareTo(_olderFrom) > 0;

    private static (int At, ulong Bits) Place(RecordKey key)
    {
        var hash = key.GetHashCode();
        return (2 * ((hash >>> 18) % Words), (1UL << hash) | (1UL << (hash >> 6)) | (1UL << (hash >> 12)));
    }
}
