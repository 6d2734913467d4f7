using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;

namespace Harper.Core.Membership;

/// <summary>
/// Decides who exchanges with whom where some members are leaves. A leaf names its hubs on its record, and is a neighbour of those alone. All other
/// members are neighbours of each other. Members that are no neighbours are <em>far</em> from each other.
/// </summary>
internal static class Tree
{
    /// <summary>The attribute of a leaf's record.</summary>
    public const string Field = "hubs";

    public const int MaxHubs = 16;

    /// <summary>Empty: the node is no leaf.</summary>
    public static ImmutableArray<NodeName> HubsIn(JsonElement? list) =>
        list is { ValueKind: JsonValueKind.Array } names ? [.. TextList.Of(names).Take(MaxHubs).Select(name => new NodeName(name))] : [];

    public static NodeField ToField(ImmutableArray<NodeName> hubs) =>
        hubs.IsEmpty ? NodeField.Null(Field) : NodeField.Texts(Field, hubs.Select(hub => hub.Value));

    public static bool IsFar(MembershipSettings settings, NodeName peer, ImmutableArray<NodeName> itsHubs) =>
        settings.IsLeaf ? !itsHubs.IsEmpty || !settings.Hubs.Contains(peer) : !itsHubs.IsEmpty && !itsHubs.Contains(settings.Self);

    public static string WhyFar(ImmutableArray<NodeName> itsHubs) =>
        itsHubs.IsEmpty ? "this node is a leaf, and that one is none of its hubs" : $"it is a leaf of {string.Join(", ", itsHubs)}";

    /// <summary>Hub → its leaves that are far from this node, whose changes come through it.</summary>
    public static ImmutableDictionary<NodeName, ImmutableHashSet<NodeName>> Behind(DialPlan plan) =>
        (from leaf in plan.Peers.Values where leaf.IsFar from hub in leaf.Hubs group leaf.Peer by hub)
        .ToImmutableDictionary(leaves => leaves.Key, leaves => leaves.ToImmutableHashSet());

    public static bool IsFirstHub(DialPlan plan, NodeName node, DatabaseName database) => FirstHub(plan, node, database) == plan.Self;

    /// <summary>The hub that speaks for a leaf or an edge. Only one does, since an original may count an addition twice that it gets again.</summary>
    internal static NodeName? FirstHub(DialPlan plan, NodeName node, DatabaseName database)
    {
        if (plan.Find(node) is not { } peer || !peer.IsAttached(database)) return null;
        IEnumerable<NodeName> hubs = peer.IsLeaf ? peer.Hubs : Edges.EdgeLinks.HubsOf(peer.Record, database).OfType<NodeName>().Append(plan.Self).Order();
        return hubs.Where(hub => hub == plan.Self || plan.Find(hub) is not null).Select(NodeName? (hub) => hub).FirstOrDefault();
    }

    /// <summary>The neighbours that can pass something on towards a far member, the nearest first.</summary>
    public static IEnumerable<PeerPlan> Towards(MembershipSettings settings, DialPlan plan, PeerPlan far) =>
        (settings.IsLeaf ? settings.Hubs.OrderByDescending(far.Hubs.Contains).ToImmutableArray() : far.Hubs)
        .Select(plan.Find).OfType<PeerPlan>().Where(hub => hub is { IsFar: false, IsLeaf: false });
}
