namespace Harper.Core.Constraints;

/// <summary>Consecutive values of a sequence. The default has none.</summary>
internal readonly record struct SequenceRange(long First, long Count, long Increment)
{
    public long Last => this[Count - 1];

    public long this[long index] => (long)(First + ((Int128)index * Increment));

    /// <summary>The values from the first one that do not pass a bound.</summary>
    public static SequenceRange Between(long first, long bound, long increment) => IsBeyond(first, bound, increment) ? default
        : new(first, long.CreateSaturating((((Int128)bound - first) / increment) + 1), increment);

    public static bool IsBeyond(long value, long bound, long increment) => increment > 0 ? value > bound : value < bound;

    public SequenceRange Take(long count) => this with { Count = Math.Min(Count, count) };

    public SequenceRange Skip(long count) => count >= Count ? default : new(this[count], Count - count, Increment);

    public SequenceRange UpTo(long bound) => Count == 0 ? default : Between(First, bound, Increment).Take(Count);

    public SequenceRange After(long bound) => Skip(UpTo(bound).Count);
}
