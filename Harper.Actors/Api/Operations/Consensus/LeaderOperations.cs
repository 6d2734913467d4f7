using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Consensus;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Consensus;

/// <summary>The operations that choose the Raft leader.</summary>
internal sealed class LeaderOperations(ConsensusFeature consensus) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        new("transfer_leadership", OperationAccess.SuperUser, TransferAsync),
        new("set_preferred_leaders", OperationAccess.SuperUser, PreferAsync),
    ];

    private LeaderPlacement Placement => consensus.Placement
        ?? throw new OperationError(409, "The cluster has no leader yet. It elects one for its first strongly consistent table or lock");

    private static ImmutableArray<NodeName> NodesOf(OperationFields fields)
    {
        if (fields.Element("nodes") is not { ValueKind: JsonValueKind.Array } list
            || list.EnumerateArray().Any(node => node.ValueKind != JsonValueKind.String || node.GetString() is ""))
            throw OperationError.Bad("'nodes' must be a list of node names. An empty list removes the preference");
        return [.. list.EnumerateArray().Select(node => new NodeName(node.GetString()!)).Distinct()];
    }

    private async ValueTask<OperationAnswer> TransferAsync(OperationCall call, CancellationToken stop)
    {
        if (call.Fields.Text("node") is not { Length: > 0 } node) throw OperationError.Bad("'node' must name the voter that is to lead");
        await Placement.RequestAsync(new NodeName(node), stop).ConfigureAwait(false);
        return OperationAnswer.Message($"{node} is the leader");
    }

    private async ValueTask<OperationAnswer> PreferAsync(OperationCall call, CancellationToken stop)
    {
        var nodes = NodesOf(call.Fields);
        await Placement.PreferAsync(nodes).ConfigureAwait(false);
        return OperationAnswer.Message(
            nodes.IsEmpty ? "The leader follows the workload" : $"The preferred leaders are {string.Join(", ", nodes)}");
    }
}
