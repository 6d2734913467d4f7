using Harper.Core.Time;

namespace Harper.Core.Agreement;

/// <summary>Finds the time by which the leader decides. Its own clock may be wrong, and all clocks follow the versions that it gives (rule 8).</summary>
internal static class ClockVote
{
    /// <summary>Whether a majority of so many nodes is known to have the time of this node, so that no further answer can change the outcome.</summary>
    /// <param name="aheadMs">For each other node that has answered, how far its clock is ahead of this one.</param>
    public static bool Confirms(IEnumerable<double> aheadMs, int nodes) => 2 * (1 + aheadMs.Count(IsSmall)) > nodes;

    /// <summary>What to add to this node's clock: the median. Of two in the middle the earlier one counts, because a late version harms nobody.</summary>
    public static double Correction(IEnumerable<double> aheadMs)
    {
        double[] all = [.. aheadMs.Append(0).Order()];
        return all[(all.Length - 1) / 2] is var median && !IsSmall(median) ? median : 0;
    }

    public static bool IsSmall(double differenceMs) => Math.Abs(differenceMs) <= ClockReading.WorthAWordMs;
}
