using Harper.Core.Membership;

namespace Harper.Core.Links;

/// <summary>Which peers may take part in a tunnel (ADR 63).</summary>
internal static class TunnelRules
{
    /// <summary>Leaves accept no connections, and an edge needs none with nodes other than its hubs.</summary>
    public static bool MayBeTarget(PeerPlan peer) =>
        peer is { Url: not null, IsLeaf: false, IsFar: false } && !peer.Links.Any(link => link.Value.IsApart);

    public static bool MayRelay(PeerPlan peer) =>
        MayBeTarget(peer) && !peer.Options.IsPaused && !peer.Links.Any(link => link.Value.Rows?.Filter.Edge == peer.Peer);

    /// <summary>Without TLS, a relay could pose as the source. So it must already have access to all that the source has.</summary>
    public static bool MayForwardFor(PeerPlan relay, PeerPlan source) =>
        MayRelay(relay) && source.Links.Values.All(link => Covers(relay.Links.GetValueOrDefault(link.Database), link));

    private static bool Covers(DatabaseLink? relay, DatabaseLink source)
    {
        if (relay is null) return false;
        var bothAreFiltered = relay.Rows is not null && Equals(relay.Rows.Filter, source.Rows?.Filter);
        var sends = bothAreFiltered ? relay.SessionSends : relay.Sends;
        var receives = bothAreFiltered ? relay.SessionReceives : relay.Receives;
        return sends.Includes(source.SessionSends) && receives.Includes(source.SessionReceives);
    }
}
