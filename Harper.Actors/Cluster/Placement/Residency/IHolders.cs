using Harper.Actors.Node;
using Harper.Core.Identity;
using Harper.Core.Residency;
using Harper.Core.Routing;

namespace Harper.Actors.Residency;

/// <summary>The nodes that share a table, as this node sees them now.</summary>
/// <param name="Obstacle">Why this node must hold every record, whatever the rule says.</param>
internal sealed record Sharing(HolderMap Map, string? Obstacle = null)
{
    /// <summary>This node is attached or leaves the table out, and keeps every row that it gets.</summary>
    public bool KeepsAll { get; init; }
}

/// <summary>The other nodes, as spread tables need them. Safe for any thread.</summary>
internal interface IHolders
{
    NodeName Self { get; }

    /// <summary>Whether another node of the cluster, of any kind, has this name.</summary>
    bool IsPeer(NodeName node);

    Sharing SharingOf(SpreadTable table);

    /// <inheritdoc cref="SpreadTable.IsHandedOver"/>
    bool HandsOver(SpreadTable table) => false;

    /// <summary>False: the peer is known to be of a version that cannot route tables.</summary>
    bool MayRoute(NodeName peer) => true;

    /// <summary>Whether the node is this one, or has announced <see cref="Core.Wire.WireCapabilities.TypedPushdown"/>.</summary>
    bool EvaluatesTyped(NodeName node) => node == Self;

    /// <summary>Null: all nodes are central.</summary>
    TableRoles? RolesOf(SpreadTable table) => null;

    /// <inheritdoc cref="TablePeers.Keeps"/>
    bool Keeps(SpreadTable table, NodeName peer) => false;

    /// <summary>The neighbours from which this node takes changes of the table.</summary>
    IEnumerable<MemberPresence> WritersOf(SpreadTable table) => [];

    /// <inheritdoc cref="TablePeers.Obstacle"/>
    string? ObstacleOf(SpreadTable table) => null;

    /// <summary>Something has changed that should not wait for the next tick.</summary>
    void Wake()
    {
    }

    /// <summary>Gives the streams of the other nodes some time.</summary>
    Task PauseAsync(int milliseconds, CancellationToken cancellation) => Task.Delay(milliseconds, cancellation);

    /// <exception cref="Core.Operations.OperationError">The node did not answer in time, or refused.</exception>
    Task<ReadOnlyMemory<byte>> AskAsync(NodeName node, HolderQuestion question, TimeSpan patience, CancellationToken cancellation);
}
