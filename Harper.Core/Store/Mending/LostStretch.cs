using Harper.Core.Storage;

namespace Harper.Core.Mending;

/// <summary>A range of keys in a family whose entries could not be read.</summary>
/// <param name="After">The last readable key before the range; empty: there is none.</param>
/// <param name="Before">The first readable key after the range; null: there is none.</param>
/// <param name="Why">The damage that the store reported.</param>
internal sealed record LostStretch(Family Family, byte[] After, byte[]? Before, StoreDamage Why)
{
    public bool Holds(ReadOnlySpan<byte> key) => key.SequenceCompareTo(After) > 0 && (Before is null || key.SequenceCompareTo(Before) < 0);
}
