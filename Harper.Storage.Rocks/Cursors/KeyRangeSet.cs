namespace Harper.Storage.Rocks;

/// <summary>The keys from <see cref="From"/> (inclusive) to <see cref="To"/> (exclusive).</summary>
internal sealed class CachedRange(byte[] from, byte[] to)
{
    public byte[] From { get; } = from;

    public byte[] To { get; } = to;

    /// <summary>Orders ranges for eviction. Readers set it without a lock.</summary>
    public long LastUsed { get; set; }

    /// <summary>The bound was set by a write into a larger range, and not by a scan.</summary>
    public bool StartsAtWrite { get; init; }

    /// <inheritdoc cref="StartsAtWrite"/>
    public bool EndsAtWrite { get; init; }
}

/// <summary>
/// An immutable set of disjoint key ranges. Its size is bounded, so any operation may drop ranges. None ever adds a key
/// that it was not given.
/// </summary>
internal sealed class KeyRangeSet
{
    public static readonly KeyRangeSet Empty = new([]);

    private const int MaxRanges = 1024;

    /// <summary>How many of the ranges between the keys of one batch are kept, so that a bulk load cannot flood the set.</summary>
    private const int MaxInnerRanges = 16;

    private readonly CachedRange[] _ranges;

    private KeyRangeSet(CachedRange[] sorted)
    {
        _ranges = sorted;
        if (sorted.Length <= MaxRanges) return;
        var kept = sorted.OrderByDescending(range => range.LastUsed).Take(MaxRanges * 3 / 4).ToHashSet();
        _ranges = Array.FindAll(sorted, kept.Contains);
    }

    public bool IsEmpty => _ranges.Length == 0;

    public ReadOnlySpan<CachedRange> Ranges => _ranges;

    /// <summary>The first range with a key at or after the given one.</summary>
    public CachedRange? AtOrAfter(ReadOnlySpan<byte> key)
    {
        var index = FirstEndingAfter(key);
        return index < _ranges.Length ? _ranges[index] : null;
    }

    /// <summary>The last range with a key before the given one.</summary>
    public CachedRange? Before(ReadOnlySpan<byte> key)
    {
        var index = FirstEndingAfter(key);
        if (index < _ranges.Length && key.SequenceCompareTo(_ranges[index].From) > 0) return _ranges[index];
        return index > 0 ? _ranges[index - 1] : null;
    }

    public CachedRange? Containing(ReadOnlySpan<byte> key) =>
        AtOrAfter(key) is { } range && key.SequenceCompareTo(range.From) >= 0 ? range : null;

    public bool Covers(byte[] from, byte[] to) => Containing(from) is { } range && Compare(range.To, to) >= 0;

    /// <summary>Adds a range, and merges it with those that it overlaps or touches.</summary>
    public KeyRangeSet With(byte[] from, byte[] to, long now)
    {
        if (Compare(from, to) >= 0) return this;
        var first = FirstEndingAfter(from);
        if (first > 0 && Compare(_ranges[first - 1].To, from) == 0) first--;
        var end = first;
        for (; end < _ranges.Length && Compare(_ranges[end].From, to) <= 0; end++)
        {
            if (Compare(_ranges[end].From, from) < 0) from = _ranges[end].From;
            if (Compare(_ranges[end].To, to) > 0) to = _ranges[end].To;
        }

        var merged = new CachedRange(from, to) { LastUsed = now };
        return new KeyRangeSet([.. Ranges[..first], merged, .. Ranges[end..]]);
    }

    /// <summary>Splits the ranges at the keys. Sorts the list.</summary>
    public KeyRangeSet Without(List<byte[]> keys)
    {
        keys.Sort(Compare);
        var result = new List<CachedRange>(_ranges.Length + 1);
        var copied = 0;
        for (var next = 0; next < keys.Count;)
        {
            var first = next++;
            if (Containing(keys[first]) is not { } range) continue;
            while (next < keys.Count && Compare(keys[next], range.To) < 0) next++;
            var index = FirstEndingAfter(keys[first]);
            result.AddRange(Ranges[copied..index]);
            result.AddRange(Split(range, keys[first..next]).Where(part => Compare(part.From, part.To) < 0));
            copied = index + 1;
        }

        return new KeyRangeSet([.. result, .. Ranges[copied..]]);
    }

    /// <summary>A part between two written keys seldom has deleted ones, so it is evicted first unless a reader uses it.</summary>
    private static IEnumerable<CachedRange> Split(CachedRange range, List<byte[]> keys)
    {
        yield return Part(range.From, keys[0], range.StartsAtWrite, endsAtWrite: true);
        var widest = Enumerable.Range(1, keys.Count - 1)
            .OrderBy(index => keys[index].AsSpan().CommonPrefixLength(keys[index - 1]))
            .Take(MaxInnerRanges);
        foreach (var index in widest.Order())
            yield return Part([.. keys[index - 1], 0], keys[index], startsAtWrite: true, endsAtWrite: true);
        yield return Part([.. keys[^1], 0], range.To, startsAtWrite: true, range.EndsAtWrite);

        CachedRange Part(byte[] from, byte[] to, bool startsAtWrite, bool endsAtWrite) => new(from, to)
        {
            StartsAtWrite = startsAtWrite,
            EndsAtWrite = endsAtWrite,
            LastUsed = startsAtWrite && endsAtWrite ? 0 : range.LastUsed,
        };
    }

    private static int Compare(byte[] left, byte[] right) => left.AsSpan().SequenceCompareTo(right);

    private int FirstEndingAfter(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _ranges.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (key.SequenceCompareTo(_ranges[middle].To) < 0) high = middle;
            else low = middle + 1;
        }

        return low;
    }
}
