using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>The NODE_NAME of this node. It is sent before the peer's dialect is known, so it holds what each of them looks for.</summary>
internal static class Greeting
{
    public static ControlFrame.PeerName OfDialler(ReceivingContext context, in SessionMoment moment) => new(
        context.Self, context.Database, SchemaAnnouncement.Of(moment.Catalog, context.Filter, withOptions: false),
        new V5Capabilities(SubscriptionSetupAck: false, null) { SafeCopyAudit = true, TakesFloors = true },
        Announcement(context.NodeId, moment.Positions, context.Peer) with { Replaced = ReplacedTables.In(moment.Catalog, context.Filter) });

    /// <param name="moment">Null: the database is not here, and has no incarnation. The dialler then asks for nothing, and waits until it appears.</param>
    public static ControlFrame.PeerName OfAcceptor(SendingContext context, SessionMoment? moment, NodeName peer) => new(
        context.Self, context.Database, moment is { } here ? SchemaAnnouncement.Of(here.Catalog, context.Filter, withOptions: false) : [],
        // v5 waits until its request's id comes back, when that is promised. 4.7 ignores this element.
        new V5Capabilities(SubscriptionSetupAck: true, null) { SafeCopyAudit = true },
        moment is { } known
            ? Announcement(context.NodeId, known.Positions, peer)
            : new PeerAnnouncement(WireCapabilities.All, context.NodeId, Incarnations.Absent, 0));

    /// <summary>What a peer of ours says of itself; null for any other.</summary>
    public static PeerAnnouncement? AnnouncementIn(ControlFrame.PeerName name) =>
        name.Announcement is { } announced && announced.Capabilities.Contains(WireCapabilities.Vectors) ? announced : null;

    private static PeerAnnouncement Announcement(Guid node, ReplicationPositions positions, NodeName peer) =>
        new(WireCapabilities.All, node, positions.Incarnation, positions.Head, PeerMarks.ClaimAt(positions, peer))
        {
            ForkedAt = positions.ForkedAt.TryGetValue(peer, out var forkedAt) ? forkedAt : null,
            IsIncomplete = !new ReplicaState(positions).Allows(ReplicaUse.Copy),
        };
}
