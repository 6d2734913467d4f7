using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Sessions;

/// <summary>
/// Lets a copy count at a node of v5 that has rows already. v5 merges nothing of a copy: it takes a row whole if that is newer than its own, and drops it
/// otherwise. So the row from here must hold the patches of v5, and be newer than they are.
/// </summary>
internal static class V5Copies
{
    /// <summary>v5 does not say when it has nothing to send. After so many milliseconds without an older change, this node takes that to be so.</summary>
    private const double QuietMs = 3_000;

    /// <summary>How long a copy waits for members that this node cannot read from.</summary>
    private const double ApartMs = 30_000;

    /// <summary>Whether a copy to a peer that this node reads from still waits for what the peer and the other members wrote before it was asked for.</summary>
    public static bool AwaitsItsChanges(SendingSteps step)
    {
        var (state, positions) = (step.State, step.Moment!.Value.Positions);
        if (state.Kind != PeerKind.Original5 || !positions.Cursors.ContainsKey(state.Named)) return false;
        var since = state.WaitingSince ?? step.Now;
        var through = positions.Through.Where(origin => origin.Key != state.Context.Self).Sum(origin => Math.Min(origin.Value, since));
        if (state.Heard.At < since || state.Heard.Through != through || (state.IsApart && step.Now - since < ApartMs)) step.State = state with { Heard = (through, step.Now) };
        return step.Now - step.State.Heard.At < QuietMs;
    }

    /// <summary>
    /// A merged row that an original patched last, over changes of other nodes, goes as newer than that patch by the smallest step that a version has: a
    /// quarter of a microsecond. Every later change still wins against it.
    /// </summary>
    /// <param name="cursors">The positions of all originals that this node reads.</param>
    public static CopiedChange Raised(CopiedChange merged, Row row, ImmutableDictionary<NodeName, double> cursors) =>
        row.Base != merged.Stamp && cursors.ContainsKey(merged.Stamp.Origin) && HasOthers(row, merged.Stamp.Origin)
            ? merged with { Stamp = merged.Stamp with { Version = Math.BitIncrement(merged.Stamp.Version) } }
            : merged;

    private static bool HasOthers(Row row, NodeName origin) =>
        (row.Base != default && row.Base.Origin != origin) || row.Patched.Any(patch => patch.Stamp.Origin != origin) || row.Adds.Any(add => add.Stamp.Origin != origin);
}
