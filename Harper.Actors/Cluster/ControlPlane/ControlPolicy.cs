using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Actors.ControlPlane;

/// <summary>A peer that runs this system, as the data connections know it.</summary>
/// <param name="UnseenForMs">How long the peer has been reachable without being a member of this control plane; 0 while it is a member or cannot be
/// reached.</param>
public readonly record struct ControlPeer(NodeName Name, bool Reachable, double UnseenForMs);

/// <summary>What <see cref="ControlPolicy"/> decides from.</summary>
/// <param name="Running">Whether there is an actor system.</param>
/// <param name="RunningForMs">How long it has been running.</param>
/// <param name="Members">Names of the members, this node included; empty before it joined.</param>
public sealed record ControlState(
    NodeName Self, ImmutableArray<ControlPeer> Peers, ImmutableHashSet<NodeName> Removed, bool Running, double RunningForMs, ImmutableArray<NodeName> Members)
{
    /// <summary>How often this node has begun to join since it was last a calm member.</summary>
    internal int Tries { get; init; }
}

/// <summary>What the control plane does next.</summary>
public abstract record ControlStep
{
    private ControlStep()
    {
    }

    public sealed record Nothing : ControlStep;

    /// <summary>Leave the present cluster, if there is one, and join through these nodes, in this order, with a new actor system.</summary>
    public sealed record Join(ImmutableArray<NodeName> Seeds) : ControlStep;

    /// <summary>Down members that were removed from the cluster.</summary>
    public sealed record Down(ImmutableArray<NodeName> Members) : ControlStep;
}

/// <summary>
/// Decides which nodes join which on the control plane. A node without a peer that runs this system needs no cluster. The seeds are ordered by name, and only
/// the first may form a cluster by itself, so that two nodes that meet do not form two clusters. Clusters that formed apart never merge by themselves: the
/// nodes of the cluster without the smallest name leave it and join the other. A member that is away is never taken out for it.
/// </summary>
public static class ControlPolicy
{
    private const int MostDoublings = 3;

    public static ControlStep Decide(ControlState state, double joinPatienceMs, double mergePatienceMs)
    {
        var reachable = state.Peers.Where(peer => peer.Reachable).Select(peer => peer.Name).ToList();
        if (!state.Running) return reachable.Count == 0 ? new ControlStep.Nothing() : Join(state, reachable);
        var removed = state.Members.Where(member => member != state.Self && state.Removed.Contains(member)).ToImmutableArray();
        if (!removed.IsEmpty) return new ControlStep.Down(removed);

        // Busy nodes admit each other slowly, and to begin anew makes them busier. So each further try gets twice the time.
        var patienceMs = joinPatienceMs * (1 << Math.Clamp(state.Tries - 1, 0, MostDoublings));
        if (state.Members.IsEmpty) return reachable.Count > 0 && state.RunningForMs > patienceMs ? Join(state, reachable) : new ControlStep.Nothing();
        var elsewhere = state.Peers.Where(peer => peer.Reachable && peer.UnseenForMs > mergePatienceMs).Select(peer => peer.Name).ToList();
        return elsewhere.Count > 0 && state.RunningForMs > mergePatienceMs && elsewhere.Min().CompareTo(state.Members.Min()) < 0
            ? new ControlStep.Join([.. elsewhere.Order()])
            : new ControlStep.Nothing();
    }

    private static ControlStep.Join Join(ControlState state, List<NodeName> reachable) => new([.. reachable.Append(state.Self).Distinct().Order()]);
}
