using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Edges;

/// <summary>After a disk rollback, an edge whose clock went back writes below the versions of its lost writes, which its hubs have (rule 50).</summary>
internal static class ReusedVersions
{
    /// <summary>
    /// A hub that names a write of this edge also has the earlier ones in that row. That does not hold for a write that was lost in a rollback, if the
    /// edge has since written below its version.
    /// </summary>
    /// <returns>The version, or 0 if it says nothing about the row's writes.</returns>
    public static double ReceiptFor(CommitGroup group, Row row, double version)
    {
        var isLost = version <= group.Positions.RestartGaps.LostUpTo && !row.Has(new Stamp(version, group.State.Self));
        return isLost ? 0 : version;
    }

    /// <summary>The hub's vector passes over such a write, so the hub lacks it until it has confirmed this edge's copy after the recovery.</summary>
    public static bool HasWriteBelowLostOnes(CommitGroup group, NodeName hub, Row row, double receipt)
    {
        var (positions, self) = (group.Positions, group.State.Self);
        var floor = positions.Floor.GetValueOrDefault(self);
        var lostUpTo = floor > positions.TrimmedTo ? floor : positions.RestartGaps.LostUpTo;
        var confirmed = positions.Confirmed.GetValueOrDefault(hub);
        if (confirmed > lostUpTo) return false;

        // A lost write that has returned to the row did not take the newer writes below it to the hub.
        if (receipt > 0 && receipt <= lostUpTo && !PositionResolution.Wrote(group, receipt)) receipt = 0;

        // The rollback may have come before any start since the hub's last confirmation.
        var sinceStart = Math.Min(positions.Skipped?.Before ?? double.PositiveInfinity, positions.RestartGaps.FirstStartAfter(confirmed));
        return row.Stamps.Any(stamp => stamp.Origin == self && stamp.Version > receipt && stamp.Version >= sinceStart && stamp.Version <= lostUpTo
            && MayBeNew(stamp.Version));

        // Only the log tells a new write from a lost one that has returned.
        bool MayBeNew(double version) => version <= positions.TrimmedTo || PositionResolution.Wrote(group, version);
    }
}
