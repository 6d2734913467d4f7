using Harper.Core.Identity;

namespace Harper.Core.Membership;

/// <summary>A peer to which a database flows, as the node that wants to go sees it.</summary>
/// <param name="Tables">The tables of which the peer gets every row.</param>
/// <param name="HasAll">It has confirmed the log as far as the node needs it.</param>
internal sealed record LogReceiver(NodeName Name, TableFilter Tables, bool IsConnected, bool HasAll)
{
    /// <summary>With the tables of which it gets only some rows.</summary>
    public TableFilter SomeRows { get; init; } = Tables;

    /// <summary>The tables that also flow back from it. A peer that only receives a table may pass it on to nobody.</summary>
    public TableFilter Returns { get; init; } = Tables;

    public bool IsLeaving { get; init; }

    public bool IsPaused { get; init; }
}

/// <summary>Decides when the log of a node is safe with its peers (ADR 21).</summary>
internal static class LogHandOver
{
    /// <summary>
    /// Every connected peer must have the log, and each table must be with one that stays. A peer that is away is not waited for, because that one relays it.
    /// </summary>
    /// <param name="tables">The tables that replicate.</param>
    /// <returns>What is waited for; null: nothing.</returns>
    public static string? Awaited(DatabaseName database, IEnumerable<TableName> tables, IReadOnlyList<LogReceiver> receivers) =>
        receivers.Where(peer => peer is { IsConnected: true, HasAll: false }).Select(peer => peer.Name).ToList() is [_, ..] behind
            ? $"its writes to '{database}' are on their way to {string.Join(", ", behind)}"
            : OnlyHere(database, tables, receivers);

    /// <summary>Why some writes may be on no node that stays; null: all are on one.</summary>
    public static string? OnlyHere(DatabaseName database, IEnumerable<TableName> tables, IReadOnlyList<LogReceiver> receivers)
    {
        foreach (var table in tables)
        {
            var takers = receivers.Where(peer => peer.Tables.Allows(table)).ToList();
            if (takers.Count == 0) takers = [.. receivers.Where(peer => peer.SomeRows.Allows(table))];
            if (takers.FindAll(peer => peer.Returns.Allows(table)) is [_, ..] relays) takers = relays;
            if (takers.Count > 0 && !takers.Exists(peer => peer is { IsConnected: true, HasAll: true, IsLeaving: false }))
                return $"no node that stays has confirmed its writes to '{database}' ({string.Join(", ", takers.Select(Describe))})";
        }

        return null;
    }

    /// <summary>The peers whose writes reach the rest of the cluster only through this node, as far as their records tell.</summary>
    public static IEnumerable<NodeName> Stranded(MembershipSettings settings, NodeRecords records, IReadOnlyList<PeerPlan> staying, LocalDatabase database)
    {
        return staying.Where(peer => peer.Record is not null && peer.Links.GetValueOrDefault(database.Name) is { IsDialled: true }
            && staying.Any(other => other.Peer != peer.Peer && !other.SendsFor(database.Name).IsNone)
            && !staying.Any(other => other.Peer != peer.Peer && Sends(peer, other))).Select(peer => peer.Peer);

        bool Sends(PeerPlan from, PeerPlan to) => !DialPlanner
            .Link(settings with { Self = from.Peer, Hubs = from.Hubs, Shard = from.Record!.Shard }, records, RouteList.Empty, to.Peer, database)
            .SessionSends.IsNone;
    }

    private static string Describe(LogReceiver peer) => peer switch
    {
        { IsLeaving: true } => $"{peer.Name} leaves too",
        { IsPaused: true } => $"the link with {peer.Name} is paused until resume_link",
        { IsConnected: false } => $"{peer.Name} is not connected for it",
        _ => $"{peer.Name} is behind",
    };
}
