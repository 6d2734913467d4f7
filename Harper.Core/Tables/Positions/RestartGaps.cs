using System.Collections.Immutable;

namespace Harper.Core.Positions;

/// <summary>
/// The ranges of versions that the log has skipped at its latest starts. If a peer has a write of this node in such a range, the disk was rolled back before
/// that start. The log shows the same, but only until it is trimmed (rule 16).
/// </summary>
internal sealed record RestartGaps(ImmutableArray<(double After, double Before)> Ranges)
{
    private const int MaxRanges = 32;

    public static readonly RestartGaps None = new([]);

    /// <summary>The newest lost version that <see cref="Above"/> has found beyond the end of a gap, and so above later writes. 0: there is none.</summary>
    public double LostUpTo => Ranges.Where(gap => gap.After >= gap.Before).Select(gap => gap.After).DefaultIfEmpty().Max();

    public RestartGaps Add(double after, double before) => new([.. Ranges.TakeLast(MaxRanges - 1), (after, before)]);

    /// <summary>Whether a version lies in a gap whose end has been trimmed from the log.</summary>
    public bool ContainsTrimmed(double version, double floor) => Ranges.Any(gap => gap.After < version && version < gap.Before && gap.Before <= floor);

    /// <summary>Null: the version lies in no gap.</summary>
    public (double After, double Before)? GapWith(double version)
    {
        foreach (var gap in Ranges)
        {
            if (gap.After < version && version < gap.Before) return gap;
        }

        return null;
    }

    /// <summary>Removes the versions that are known to be lost, so that they start no second recovery.</summary>
    public RestartGaps Above(double version) => new([.. Ranges.Select(gap => (Math.Max(gap.After, version), gap.Before))]);

    /// <summary>Leaves out the ranges that a peer's confirmation has passed. A range of no length, which is no start, keeps <see cref="LostUpTo"/>.</summary>
    public RestartGaps Unconfirmed(double confirmed)
    {
        var (open, lost) = (Ranges.RemoveAll(gap => Math.Max(gap.After, gap.Before) <= confirmed), LostUpTo);
        return new(lost > 0 && lost <= confirmed ? open.Insert(0, (lost, lost)) : open);
    }

    /// <summary>The first position of the earliest start beyond this position. Infinity: there was none.</summary>
    public double FirstStartAfter(double position) =>
        Ranges.Where(gap => gap.Before > position && gap.Before != gap.After).Select(gap => gap.Before).DefaultIfEmpty(double.PositiveInfinity).Min();
}
