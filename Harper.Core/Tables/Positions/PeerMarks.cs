using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Positions;

/// <summary>Compares how far nodes have each other's changes. This shows a node which of its own changes it has lost (rule 16).</summary>
public static class PeerMarks
{
    /// <summary>The newest change of a peer that is here, including changes that came with copied rows; null when there are none.</summary>
    public static double? Of(ReplicationPositions positions, NodeName peer)
    {
        var through = positions.Through.GetValueOrDefault(peer);
        var copied = positions.Copy?.Vector.GetValueOrDefault(peer) ?? 0;

        // If the source of a copy has lost what this node still waits for, only its recovery ends that wait.
        if (positions.Rest is { } rest && rest.Source == peer) copied = Math.Max(copied, rest.Vector.GetValueOrDefault(peer));
        return Math.Max(Math.Max(through, copied), positions.Seen.GetValueOrDefault(peer)) is var mark && mark > 0 ? mark : null;
    }

    /// <summary>
    /// The write that a handshake names, so that the peer notices if it has lost it. It may be a copied change that still waits for its time, unless a
    /// Harper node may have sent that under a wrong origin.
    /// </summary>
    internal static double? ClaimAt(ReplicationPositions positions, NodeName peer)
    {
        var applied = Of(positions, peer);
        return positions.Cursors.IsEmpty && positions.DeferredCopies.TryGetValue(peer, out var deferred) ? Math.Max(applied ?? 0, deferred) : applied;
    }

    /// <summary>
    /// The newest own change that is here or known to be lost. A peer that has a newer one has a change that this node does not know to be lost.
    /// </summary>
    public static double Known(ReplicationPositions positions, NodeName self) =>
        Math.Max(positions.Through.GetValueOrDefault(self), positions.Floor.GetValueOrDefault(self));

    /// <summary>
    /// The lowest version for writes after a start. While the clock is behind the log, versions follow each other without gaps, so new writes would
    /// repeat those of lost ones, and peers would drop them as duplicates. The distance varies with the time, because a disk can be rolled back twice.
    /// </summary>
    internal static double FirstSafeVersion(double head, double now) => head > now + 1 ? head + 1 + (now % 997 / 100) : 0;

    /// <summary>
    /// The versions that the next handshakes name after a copy. A copy from a third node does not show whether an origin's newer writes follow the last
    /// one that is here, or whether the origin has lost that one in a rollback.
    /// </summary>
    internal static ImmutableDictionary<NodeName, double> ForksAfter(ReplicationPositions positions, CopyCursor copy)
    {
        var passed = positions.Through.Where(origin => origin.Value < copy.Vector.GetValueOrDefault(origin.Key)
            && positions.PeerIncarnations.ContainsKey(origin.Key) && !positions.ForkedAt.ContainsKey(origin.Key));
        return positions.ForkedAt.SetItems(passed).Remove(copy.Source);
    }

    /// <summary>Whether a position that a peer has of this log belongs to a lost end of it, of which this node has not heard yet.</summary>
    internal static bool IsOfLostLog(ReplicationPositions positions, NodeName self, double position) => position > positions.Head
        || (positions.Skipped is var (after, before) && position > after && position < before && position > positions.Floor.GetValueOrDefault(self));

    /// <summary>
    /// Whether a write of this node is missing here although a newer one has taken the vector past it, and a peer may still return it. The log never had a
    /// version within a restart gap, and a peer that has confirmed the end of the gap has made its claim.
    /// </summary>
    internal static bool AwaitsOwnWrite(ReplicationPositions positions, NodeName self, double version)
    {
        var presentTo = positions.RowFilters.Keys.Any(positions.MayLackDeletesOf) ? 0 : positions.SetBackAt ?? 0;
        if (version > presentTo && version <= positions.Floor.GetValueOrDefault(self) && MissesOwn(positions, self)) return true;
        return positions.RestartGaps.GapWith(version) is { Before: var end } && positions.Confirmed.Values.Any(confirmed => confirmed < end);
    }

    /// <summary>The peer has changes of this node that were lost here, and this node has not copied from the peer since.</summary>
    public static bool HasLostOf(ReplicationPositions positions, NodeName peer) =>
        positions.PeerIncarnations.TryGetValue(peer, out var incarnation) && incarnation == Incarnations.Void;

    /// <summary>Whether this node has stored another incarnation for the peer. False for a peer that it does not know.</summary>
    internal static bool HasNewIncarnation(ReplicationPositions positions, NodeName peer, Guid incarnation) =>
        positions.PeerIncarnations.GetValueOrDefault(peer, incarnation) != incarnation;

    /// <summary>Peers have changes of this node that are not here.</summary>
    public static bool MissesOwn(ReplicationPositions positions, NodeName self) =>
        RecoversOwn(positions, self) || positions.PeerIncarnations.ContainsValue(Incarnations.Void);

    /// <summary>Changes of this node were lost here and are not back yet. Until a copy is complete, the floor stays above the newest that is here.</summary>
    public static bool RecoversOwn(ReplicationPositions positions, NodeName self) =>
        positions.Floor.GetValueOrDefault(self) > positions.Through.GetValueOrDefault(self);
}
