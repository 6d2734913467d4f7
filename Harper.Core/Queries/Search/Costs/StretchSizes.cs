using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>
/// Estimates how many entries stretches have. It counts the first entries, which is exact for small stretches whatever was written or deleted lately, and asks
/// the store about the bytes of larger ones.
/// </summary>
internal sealed class StretchSizes(TableStore store) : IDisposable
{
    public const int FirstProbe = 16, LongestProbe = 1024;

    /// <summary>A source with more stretches is estimated from a sample, since each costs a seek.</summary>
    private const int MostStretches = 100, SampledStretches = 16;

    private readonly StoreCursors _cursors = new(store);
    private readonly Dictionary<Stretch, (double Size, int Probed)> _sizes = new(SameEntries.Instance);

    /// <summary>How many entries of a stretch are counted before the store is asked.</summary>
    public int Probe { get; set; } = FirstProbe;

    /// <summary>Some size is a guess, which a longer probe might correct.</summary>
    public bool HasGuessed { get; private set; }

    public double Of(KeySource source)
    {
        var (stretches, size, sampled) = (source.Stretches, 0d, 0);
        var step = stretches.Length <= MostStretches ? 1 : stretches.Length / SampledStretches;
        for (var at = 0; at < stretches.Length; at += step, sampled++) size += Of(stretches[at], Math.Max(FirstProbe, Probe / stretches.Length));
        return source.Keys.Length + (step == 1 ? size : Math.Max(size, 1) * stretches.Length / sampled);
    }

    public double Of(Stretch stretch) => Of(stretch, Probe);

    /// <summary>Whether the size of a source is known exactly by now.</summary>
    public bool HasCounted(KeySource source) => source.Stretches.All(stretch => _sizes.GetValueOrDefault(stretch).Probed == int.MaxValue);

    /// <summary>Counts ever more entries of each until one of them ends, so that a small stretch is found at about its own cost.</summary>
    public Stretch Smallest(List<Stretch> stretches)
    {
        for (var probe = FirstProbe; probe <= LongestProbe; probe *= 4)
            if (stretches.MinBy(stretch => Of(stretch, probe)) is { } least && _sizes[least].Probed == int.MaxValue) return least;
        return stretches.MinBy(stretch => _sizes[stretch].Size)!;
    }

    public bool IsEmpty(Stretch stretch) =>
        _sizes.TryGetValue(stretch, out var known) && known.Probed == int.MaxValue ? known.Size == 0 : SeekFindsNothing(stretch);

    /// <summary>Tests the range for an index's entries without a key. Every plan asks, and it is nearly always empty, so the store caches that.</summary>
    public bool HasUnkeyed(Stretch unkeyed)
    {
        if (!SeekFindsNothing(unkeyed)) return true;
        _cursors.Of(unkeyed).CacheEmptyBounds();
        return false;
    }

    public void Dispose() => _cursors.Dispose();

    private bool SeekFindsNothing(Stretch stretch)
    {
        var isEmpty = !new EntryWalk(_cursors.Of(stretch), stretch).MoveNext();
        if (isEmpty) _sizes[stretch] = (0, int.MaxValue);
        return isEmpty;
    }

    public double Of(Stretch stretch, int probe)
    {
        var isKnown = _sizes.TryGetValue(stretch, out var known);
        if (isKnown && known.Probed >= probe) return known.Size;
        var (walk, counted) = (new EntryWalk(_cursors.Of(stretch), stretch), 0);
        bool isGuess;
        while (!(isGuess = Threshold.CountedEntries.IsExceeded(counted, probe)) && walk.MoveNext()) counted++;
        HasGuessed |= isGuess;
        return (_sizes[stretch] = !isGuess ? (counted, int.MaxValue) : (Math.Max(counted, isKnown ? known.Size : store.Guess(stretch)), probe)).Item1;
    }

    private sealed class SameEntries : IEqualityComparer<Stretch>
    {
        public static readonly SameEntries Instance = new();

        public bool Equals(Stretch? x, Stretch? y) => x!.Family == y!.Family && x.From.AsSpan().SequenceEqual(y.From) && x.To.AsSpan().SequenceEqual(y.To);

        public int GetHashCode(Stretch obj)
        {
            var hash = new HashCode();
            hash.AddBytes(obj.From);
            return hash.ToHashCode();
        }
    }
}
