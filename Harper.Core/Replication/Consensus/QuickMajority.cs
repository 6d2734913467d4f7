namespace Harper.Core.Consensus;

/// <summary>What a leader has learnt from the answers of one follower.</summary>
/// <param name="Term">The term in which it has answered.</param>
/// <param name="Stored">Its disk has the leader's log up to this index.</param>
/// <param name="QuickestMs">Its quickest answer of late for which it had to sync.</param>
internal sealed record FollowerProgress(long Term, long Stored, double QuickestMs)
{
    public static readonly FollowerProgress Unknown = new(-1, 0, double.PositiveInfinity);

    /// <summary>One late answer is chance, so it raises <see cref="QuickestMs"/> by this factor at most.</summary>
    private const double Slowing = 1.1;

    /// <summary>An answer to a heartbeat or a repeat says nothing about the disk, so it changes nothing.</summary>
    public FollowerProgress After(long term, long stored, double tookMs) =>
        term < Term || (term == Term && stored <= Stored) ? this : new(term, stored, Math.Min(tookMs, QuickestMs * Slowing));

    public FollowerProgress Doubted() => this with { QuickestMs = double.PositiveInfinity };
}

/// <summary>Chooses the followers that get an entry at once. With the leader they are a majority, and the others get many entries at a time.</summary>
internal static class QuickMajority
{
    /// <summary>Beside a longer round trip, the work that is saved does not matter.</summary>
    public const double NearMs = 10;

    public const int MostEntries = 256;

    /// <param name="followers">All voters but the leader.</param>
    /// <returns>Places in <paramref name="followers"/>; null: too few are near and up to date, so all must be asked.</returns>
    public static int[]? Choose(ReadOnlySpan<FollowerProgress> followers, long term, long index)
    {
        var chosen = new int[(followers.Length + 1) / 2];
        for (var count = 0; count < chosen.Length; count++)
        {
            var least = double.PositiveInfinity;
            for (var place = 0; place < followers.Length; place++)
                if (CostOf(followers[place], term, index) is var cost && cost < least && !chosen.AsSpan(0, count).Contains(place))
                    (least, chosen[count]) = (cost, place);
            if (double.IsInfinity(least)) return null;
        }

        return chosen;
    }

    /// <summary>A follower that has the entry before stays chosen, unless another is far quicker.</summary>
    private static double CostOf(FollowerProgress follower, long term, long index) =>
        follower.Term != term || follower.QuickestMs > NearMs || index - follower.Stored > MostEntries ? double.PositiveInfinity
        : follower.Stored >= index - 1 ? follower.QuickestMs / 2
        : follower.QuickestMs;
}
