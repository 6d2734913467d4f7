using Harper.Core.Identity;
using Harper.Core.Residency;

namespace Harper.Actors.Residency;

/// <summary>The nodes that share a table, as this node sees them now.</summary>
/// <param name="Obstacle">Why this node must hold every record, whatever the rule says.</param>
internal sealed record Sharing(HolderMap Map, string? Obstacle = null);

/// <summary>The other nodes, as spread tables need them. Safe for any thread.</summary>
internal interface IHolders
{
    NodeName Self { get; }

    /// <summary>Whether another node of the cluster, of any kind, has this name.</summary>
    bool IsPeer(NodeName node);

    Sharing SharingOf(SpreadTable table);

    /// <exception cref="Core.Operations.OperationError">The node did not answer in time, or refused.</exception>
    Task<ReadOnlyMemory<byte>> AskAsync(NodeName node, HolderQuestion question, TimeSpan patience, CancellationToken cancellation);
}
