using Harper.Core.Identity;

namespace Harper.Core.Components;

/// <summary>What a node does about rolling restarts.</summary>
internal enum RollRole { Idle, Claiming, Leading }

/// <summary>What a peer has answered to a node that claims the lead.</summary>
/// <param name="Absence">Why the peer gave no answer; null: it gave one.</param>
internal sealed record RollStance(NodeName Peer, RollRole Role, string? Absence = null);

/// <summary>What a node that claims the lead is to do.</summary>
/// <param name="Next">Claiming: it keeps its claim and asks again. Idle: it gives way.</param>
/// <param name="Objection">Why it may not lead now; null: it leads.</param>
internal sealed record RollVerdict(RollRole Next, string? Objection);

/// <summary>
/// Decides who leads a rolling restart. A node first claims the lead and then asks all others, and leads only if all are idle. So two never lead at once, and
/// no lock exists that a crash could leave behind. Of two that claim at once, the older member of Akka.Cluster keeps its claim and the other gives way.
/// </summary>
internal static class RollLeadership
{
    /// <param name="oldestFirst">The members of the control plane. If it lacks one of two that claim, both give way and try again later.</param>
    public static RollVerdict Decide(NodeName self, IReadOnlyList<RollStance> peers, IReadOnlyList<NodeName> oldestFirst)
    {
        var objecting = peers.Where(peer => peer.Role != RollRole.Idle || peer.Absence is not null).ToList();
        if (objecting.Count == 0) return new RollVerdict(RollRole.Leading, null);
        var younger = oldestFirst.SkipWhile(member => member != self).Skip(1).ToHashSet();
        var allGiveWay = objecting.TrueForAll(peer => peer is { Role: RollRole.Claiming, Absence: null } && younger.Contains(peer.Peer));
        return new RollVerdict(allGiveWay ? RollRole.Claiming : RollRole.Idle, string.Join("; ", objecting.Select(ObjectionOf)));
    }

    public static string LeadsAlready(NodeName node) => $"{node} leads a rolling restart already";

    private static string ObjectionOf(RollStance peer) => peer.Absence is null
        ? LeadsAlready(peer.Peer)
        : $"{peer.Peer} cannot take part ({peer.Absence}): bring it back or remove it, or restart each node by itself";
}
