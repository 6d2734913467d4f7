using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Links;

namespace Harper.Core.Membership;

/// <summary>A configured way to reach a peer. The directions that it states are this node's own side, and never gossip.</summary>
/// <param name="Peer">The peer's name, which is its host.</param>
/// <param name="Url">The address to dial.</param>
/// <param name="AsWritten">The entry as it stands in the configuration, for answers and for the file.</param>
public sealed record Route(NodeName Peer, Uri Url, JsonElement AsWritten)
{
    /// <summary>The entry names its port or URL, so it takes precedence over the peer's record.</summary>
    public bool ExplicitAddress { get; init; }

    /// <summary>What may flow, seen from this node.</summary>
    public FlowRule Replicates { get; init; } = FlowRule.Full;

    public ImmutableArray<ExplicitSubscription>? Subscriptions { get; init; }

    public ImmutableArray<string> RevokedCertificates { get; init; } = [];

    public int? Shard { get; init; }

    internal LinkOptions Options { get; init; } = LinkOptions.None;

    /// <summary>Epoch milliseconds. The first copy from this peer takes only data that changed after this time.</summary>
    public double? StartTime { get; init; }

    /// <summary>Both entries mean the same peer address (cluster_set_routes, cluster_delete_routes).</summary>
    public bool SameAddress(Route other) =>
        string.Equals(Url.Host, other.Url.Host, StringComparison.OrdinalIgnoreCase) && Url.Port == other.Url.Port;
}

/// <summary>An entry that is not a valid route. It is reported and skipped; the other routes go on working (R-CFG-15).</summary>
public sealed record RouteProblem(JsonElement AsWritten, string Problem);

/// <summary>The routes of a configuration.</summary>
/// <param name="Self">Entries that name this node itself. They are ignored without complaint, so that one list can serve all nodes.</param>
public sealed record RouteList(ImmutableArray<Route> Routes, ImmutableArray<RouteProblem> Problems, ImmutableArray<JsonElement> Self)
{
    public static readonly RouteList Empty = new([], [], []);

    public Route? Find(NodeName peer) => Routes.FirstOrDefault(route => route.Peer == peer);
}
