using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Residency;

/// <summary>Writes that one node can take as one transaction.</summary>
/// <param name="Writes">Their numbers in the request; empty in the only part of a plan: all.</param>
/// <param name="Nodes">The nodes to try, in this order.</param>
internal sealed record WritePart(List<int> Writes, ImmutableArray<NodeName> Nodes);

/// <summary>Which nodes take which writes of a request.</summary>
/// <param name="Whom">Completes "No ... takes the write".</param>
internal sealed record WritePlan(List<WritePart> Parts, string Whom)
{
    /// <summary>Rows of the write come to this node by replication, and the answer waits briefly for them.</summary>
    public bool ComesBack { get; init; }

    /// <summary>The node that gets a part must not pass it on.</summary>
    public bool IsFinal { get; init; }

    /// <summary>The whole request goes to the first of these nodes that is available.</summary>
    public static WritePlan To(ImmutableArray<NodeName> nodes, string whom) => new([new WritePart([], nodes)], whom);
}
