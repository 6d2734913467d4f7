using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Routing;

namespace Harper.Actors.Routing.Keeping;

/// <summary>
/// Ends this node's state of being behind for origins that are away, and so cannot say what they have delivered. It ends when each present peer has placed here
/// all that it had when it was first asked.
/// </summary>
internal sealed class AwayOrigins(RoutedTable routed)
{
    private readonly Dictionary<NodeName, double> _awaited = [];
    private ImmutableDictionary<NodeName, double> _versions = [];
    private ulong _layoutId;

    public async Task StepAsync(Layout layout, IReadOnlySet<NodeName> present, CancellationToken cancellation)
    {
        if (_versions.IsEmpty || _layoutId != layout.Id)
        {
            (_versions, _layoutId) = (routed.Deliveries.Unserved.Where(origin => !present.Contains(origin.Key)).ToImmutableDictionary(), layout.Id);
            _awaited.Clear();
        }

        // Right after a start no peer has answered yet.
        if (_versions.IsEmpty || present.Count == 0) return;
        var nodes = present.ToList();
        var answers = await Task.WhenAll(nodes.Select(node =>
            routed.AskAsync(node, HandOver.Placed, HandOver.Write(keys: []), SlowPath.Patience, cancellation, under: layout))).ConfigureAwait(false);
        var isServed = true;
        foreach (var (node, (answer, _)) in nodes.Zip(answers)) isServed &= answer is not null && HasPlaced(node, new StoredReader(answer.Body));
        if (!isServed) return;
        routed.Deliveries.Served(_versions.RemoveRange(present));
        _versions = [];
    }

    private bool HasPlaced(NodeName node, StoredReader answer)
    {
        _awaited.TryAdd(node, answer.Double());
        return answer.Double() >= _awaited[node];
    }
}
