using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Core.Edges;

/// <summary>Finds the peers that confirm the position of a write without getting it, because a direction or a filter keeps it back.</summary>
internal static class Bystanders
{
    /// <summary>For each change the peers that do not store it; equal sets come once. Holders confirm routed tables, and nobody a local one.</summary>
    public static List<HashSet<NodeName>> Of(LoggedTransaction entry, DatabaseCatalog catalog, List<(NodeName Peer, DatabaseLink Link)> links) =>
    [
        .. entry.Changes.Where(logged => logged.IsTaken && catalog.Find(logged.Change.Table) is { Replicate: not false } table && !HasHolders(table))
            .Select(logged => links.Where(each => !Gets(each.Peer, each.Link, logged)).Select(each => each.Peer).ToHashSet())
            .Distinct(HashSet<NodeName>.CreateSetComparer()),
    ];

    /// <summary>
    /// The peers whose confirmation shows that they have a row as it is here, and how many of them must confirm. A deleted row no longer says who had it. So
    /// peers without a filter count for it, or else all must confirm.
    /// </summary>
    public static (List<NodeName> Peers, int Needed) WitnessesOf(Row? row, List<NodeName> peers, Dictionary<NodeName, RowCondition> filters, int required)
    {
        var getting = peers.FindAll(peer => !filters.TryGetValue(peer, out var filter) || filter.Matches(row));
        return row is { Alive: true } || getting.Count >= required ? (getting, required) : (peers, peers.Count);
    }

    /// <summary>Only a routed table lacks this feature.</summary>
    private static bool HasHolders(TableDefinition table) => !table.Allows(TableFeature.ConflictList);

    private static bool Gets(NodeName peer, DatabaseLink link, in LoggedChange logged)
    {
        var (table, toEdge) = (logged.Change.Table, link.Rows?.Filter.Edge == peer);
        if (!link.SessionSends.Allows(table)) return false;
        if (link.Rows?.Filter.ConditionOf(table, toEdge) is not { } condition) return true;

        // A hub takes the change by which its edge gives a row away, while an edge only loses such a row.
        return logged.Note is { } note
            && (condition.IsAmong(note.After) || (condition.IsAmong(note.Before) && (!toEdge || logged.Change.Kind == ChangeKind.Delete)));
    }
}
