using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>What all readers of routed tables judge alike.</summary>
internal static class RoutedReads
{
    private const int LatePauseMs = 100;

    /// <summary>How long a reader waits for nodes without which it has no answer. They may only be busy.</summary>
    public static readonly TimeSpan LongPatience = TimeSpan.FromSeconds(6);

    /// <summary>The node has its whole share under this layout, with all that the asker needs.</summary>
    public static bool IsCalm(RoutedHeader header, Layout layout) =>
        header is { IsProven: true, IsBehind: false, IsReturning: false, HasReached: true } && header.LayoutId == layout.Id;

    public static RoutedHeader OwnHeader(RoutedTable routed, ImmutableDictionary<NodeName, double>? atLeast)
    {
        var hasReached = Shows(routed, atLeast);
        return routed.Header() with { HasReached = hasReached };
    }

    /// <summary>Whether this node's rows show these versions. A change that it defers has been received, but does not show yet (rule 8).</summary>
    public static bool Shows(RoutedTable routed, ImmutableDictionary<NodeName, double>? versions)
    {
        if (versions is not { Count: > 0 }) return true;
        var visible = routed.Table.Database.Engine.Positions.VisibleVector;
        return versions.All(each => visible.GetValueOrDefault(each.Key) >= each.Value);
    }

    /// <summary>Whether those of the nodes that have all that a session has seen are complete by themselves.</summary>
    public static bool AreFresh(List<RoutedHeader> headers, Func<List<RoutedHeader>, bool> isComplete) =>
        headers.FindAll(header => header is { HasReached: true, IsBehind: false }) is { Count: > 0 } fresh && isComplete(fresh);

    /// <summary>
    /// Pauses for holders that are behind, or lack what a session has seen. After a node has gone they need seconds to get its last changes from other peers.
    /// </summary>
    /// <returns>False: the reader has waited long enough.</returns>
    public static async Task<bool> AwaitsHoldersAsync(RoutedTable routed, double since, CancellationToken cancellation)
    {
        if (routed.Table.Now - since > LongPatience.TotalMilliseconds) return false;
        await routed.Table.Holders.PauseAsync(LatePauseMs, cancellation).ConfigureAwait(false);
        return true;
    }

    /// <summary>Begins with the original's words (R-SHD-12).</summary>
    public static OperationError Incomplete(RoutedTable routed, Dictionary<NodeName, string> failures)
    {
        if (routed.Table.IsAttached && routed.Table.Attachment.Trouble is { } trouble)
            return new(502, $"This node asks a hub for the records of {routed.Table}, and {trouble}");
        var silent = routed.Members.Where(node => failures.ContainsKey(node) || !routed.IsPresent(node)).Order()
            .Select(node => $"{node} ({failures.GetValueOrDefault(node, "it is away")})").ToList();
        return new(502, silent.Count == 0
            ? $"The nodes that answer are not known to have every record of {routed.Table}: 'residency_status' says more"
            : $"No connection to any other nodes are available: {string.Join(", ", silent)}");
    }

    public static OperationError Late(IEnumerable<RoutedHeader> headers)
    {
        var late = headers.Where(header => header.IsBehind || !header.HasReached).OrderBy(header => header.Node)
            .Select(header => $"{header.Node} {(header.IsBehind ? "is catching up" : "has not got them")}");
        return new(503, $"The holders that answer lack changes that the session has written or seen ({string.Join(", ", late)}): try again, "
            + "or send the request without X-Harper-Session to use what they have")
        {
            RetryAfterSeconds = 1,
        };
    }

    public static OperationError Dropped(SpreadTable table) => OperationError.NotFound($"Table '{table}' does not exist");
}
