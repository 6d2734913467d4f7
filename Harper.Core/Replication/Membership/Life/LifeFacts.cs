using Harper.Core.Identity;

namespace Harper.Core.Membership;

internal enum NodeState
{
    /// <summary>The node starts, waits to be let in, or catches up.</summary>
    Joining,
    Copying,
    Serving,

    /// <summary>The node sends its clients away, because it stops or leaves the cluster.</summary>
    Draining,
    Removed,
}

/// <summary>All that decides the state of a node (ADR 21).</summary>
internal sealed record LifeFacts(NodeName Self)
{
    /// <summary>The node's own record is deleted here.</summary>
    public bool IsDeleted { get; init; }

    /// <summary>The members refuse the node because they have deleted its record.</summary>
    public bool IsDisowned { get; init; }

    /// <summary>An operator has said that the removed node shall serve on its own.</summary>
    public bool RunsAlone { get; init; }

    /// <inheritdoc cref="NodeRecord.IsLeaving"/>
    public bool IsLeaving { get; init; }

    /// <summary>The clients of the leaving node have had their time to move.</summary>
    public bool HasMovedClients { get; init; }

    /// <summary>The node looks for the cluster that it shall join, and may never find one.</summary>
    public bool SeeksCluster { get; init; }

    public bool IsStopping { get; init; }

    public bool HasCaughtUp { get; init; }

    public bool IsCopying { get; init; }

    public NodeState State => (IsDeleted ? !RunsAlone : IsDisowned) ? NodeState.Removed
        : IsLeaving || IsStopping ? NodeState.Draining
        : HasCaughtUp ? NodeState.Serving
        : IsCopying ? NodeState.Copying : NodeState.Joining;

    public string StateName => State.ToString().ToLowerInvariant();

    public bool SendsClientsAway => State is NodeState.Draining or NodeState.Removed;

    /// <summary>Why writes are refused; null: they are taken. A node that only stops takes them to the end, since it keeps its disk.</summary>
    public string? Refusal => State == NodeState.Removed
        ? $"{Self} was removed from its cluster, so nothing was written: turn to a member. On this node, hand_in_writes comes before add_node or run_alone"
        : IsLeaving && HasMovedClients ? $"{Self} is draining to leave its cluster, so nothing was written: turn to another node"
        : SeeksCluster ? $"{Self} is joining its cluster, so nothing was written: turn to another node"
        : null;
}
