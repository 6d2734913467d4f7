using System.Collections.Immutable;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Links;

namespace Harper.Core.Membership;

/// <summary>What may flow between this node and a peer in one database.</summary>
/// <param name="Receives">The tables that this node asks for. None: this node does not dial the peer for this database.</param>
/// <param name="Sends">The tables that this node serves. None: this node refuses a subscription.</param>
public sealed record DatabaseLink(DatabaseName Database, TableFilter Receives, TableFilter Sends)
{
    /// <summary>
    /// Null: no filter on rows. A table that has one is missing from <see cref="Receives"/> and <see cref="Sends"/>, so that only sessions ever carry it.
    /// </summary>
    internal FilteredLink? Rows { get; init; }

    /// <summary>Why a filter on rows keeps more from flowing than it says.</summary>
    internal string? Problem { get; init; }

    /// <summary>One of the two is an edge, and the other is not its hub. They hear of each other through a hub, and do not wait for each other.</summary>
    internal bool IsApart { get; init; }

    internal TableFilter SessionReceives => Rows?.Receives ?? Receives;

    internal TableFilter SessionSends => Rows?.Sends ?? Sends;

    public bool IsDialled => !SessionReceives.IsNone;

    /// <summary>The tables that this node receives from a hub through a row filter, but does not send to it. Its writes to them stay local.</summary>
    internal TableFilter WithheldFrom(NodeName peer) =>
        Rows is { } rows && rows.Filter.Edge != peer ? rows.Filter.Limited(toEdge: true).Without(rows.Sends) : TableFilter.None;

    /// <summary>The tables that this node sends to an edge through a row filter, but does not accept from it. The edge's writes to them stay local.</summary>
    internal TableFilter DeclinedFrom(NodeName peer) =>
        Rows is { } rows && rows.Filter.Edge == peer ? rows.Filter.Limited(toEdge: true).Without(rows.Receives) : TableFilter.None;
}

/// <summary>One peer of the plan. It is known by a node record, a route, or both.</summary>
/// <param name="Url">The address to dial; null when the peer cannot or must not be dialled.</param>
/// <param name="Links">Every database that exists here and may flow in at least one direction.</param>
/// <param name="NotDialled">Why the peer is not dialled, in words for status and log; null when it is dialled.</param>
/// <param name="StartTime">The first copy from this peer takes only data that changed after this time (epoch milliseconds).</param>
public sealed record PeerPlan(
    NodeName Peer, string? Url, ImmutableDictionary<DatabaseName, DatabaseLink> Links, string? NotDialled, NodeRecord? Record, Route? Route,
    double? StartTime)
{
    /// <summary>
    /// The same for a database that is still empty: the first copy takes only data that changed after this time, whichever member it comes from (R-SYN-05).
    /// </summary>
    public double? FirstStartTime { get; init; }

    internal LinkOptions Options { get; init; } = LinkOptions.None;

    /// <summary>The address that is tried before <see cref="Url"/>; null: the two nodes share no private network.</summary>
    internal string? PrivateUrl { get; init; }

    /// <summary>A pause never stops <c>system</c>, so that removals and revocations still reach the peer.</summary>
    internal bool Pauses(DatabaseName database) => Options.IsPaused && !database.IsSystem;

    /// <summary>The hubs of the peer; empty when it is no leaf.</summary>
    internal ImmutableArray<NodeName> Hubs { get; init; } = [];

    internal bool IsLeaf => !Hubs.IsEmpty;

    /// <summary>The peer is a leaf, or an edge of this node.</summary>
    internal bool IsAttached(DatabaseName database) => IsLeaf || Links.GetValueOrDefault(database)?.Rows?.Filter.Edge == Peer;

    /// <summary>The peer is a member, but no neighbour: it has no links, and is heard and called through hubs (<see cref="Tree"/>).</summary>
    internal bool IsFar { get; init; }

    internal bool ExchangesNodeRecords => Links.GetValueOrDefault(DatabaseName.System) is { } link
        && link.Sends.Allows(SystemTables.Nodes) && link.Receives.Allows(SystemTables.Nodes);

    /// <summary>The tables that this node serves of a database. None when the database is not replicated or the direction is closed.</summary>
    public TableFilter SendsFor(DatabaseName database) => Links.TryGetValue(database, out var link) ? link.Sends : TableFilter.None;

    /// <summary>The databases to hold a connection for.</summary>
    public IEnumerable<DatabaseLink> Dialled => Url is null || NotDialled is not null ? [] : Links.Values.Where(link => link.IsDialled);

    /// <summary>
    /// Databases of which the peer may get more tables than under the plan before. This node must tell the peer about them, since the peer may not have them
    /// yet.
    /// </summary>
    public IEnumerable<DatabaseName> OpenedSince(PeerPlan before) =>
        Links.Values.Where(link => !(before.Links.GetValueOrDefault(link.Database)?.SessionSends ?? TableFilter.None).Includes(link.SessionSends))
            .Select(link => link.Database).OrderBy(name => name.Value, StringComparer.Ordinal);

    /// <summary>Both plans ask for the same connections with the same permissions.</summary>
    public bool SameLinks(PeerPlan other) =>
        Options == other.Options &&
        Url == other.Url && NotDialled == other.NotDialled && StartTime == other.StartTime && FirstStartTime == other.FirstStartTime && Links.Count == other.Links.Count
        && Links.All(link => other.Links.TryGetValue(link.Key, out var there) && there == link.Value);
}

/// <summary>
/// Which peers this node dials for which databases, and what it serves to each peer. The plan is computed anew whenever the node records, the routes or the
/// databases change.
/// </summary>
/// <param name="Enabled">This node takes part in replication: it has a record of its own and was not removed.</param>
/// <param name="Peers">Every known peer, including those that are not dialled.</param>
public sealed record DialPlan(NodeName Self, bool Enabled, ImmutableSortedDictionary<NodeName, PeerPlan> Peers)
{
    /// <summary>How many node records are left out because there are more than <see cref="DialPlanner.MaxPeers"/>.</summary>
    public int Omitted { get; init; }

    public static DialPlan Nobody(NodeName self) => new(self, false, ImmutableSortedDictionary<NodeName, PeerPlan>.Empty);

    public PeerPlan? Find(NodeName peer) => Peers.GetValueOrDefault(peer);
}
