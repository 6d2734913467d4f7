using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Core.Edges;

/// <summary>A replication setting that refers to a table by name, so that a schema change could defeat it.</summary>
/// <param name="Node">The node that has the setting.</param>
/// <param name="Setting">Describes it without the table, so it is the same for tables that are treated alike.</param>
/// <param name="Column">Set only for a row filter.</param>
internal sealed record NamedFilter(string Node, string? Peer, string Table, string Setting, string? Column = null)
{
    /// <summary>The filters of this node, and of all members whose records it receives, whether or not they are running.</summary>
    public static List<NamedFilter> AllIn(DatabaseName database, MembershipSettings settings, NodeRecords records, RouteList routes)
    {
        List<NamedFilter> all = [];
        foreach (var route in routes.Routes) Add(settings.Self, route.Peer, route.Replicates, route.Subscriptions);
        var members = records.All.Select(record => record.Name).ToHashSet();
        foreach (var record in records.All.Where(record => settings.Databases.Gossips || record.Name == settings.Self))
        {
            Add(record.Name, null, record.Replicates, null);
            foreach (var terms in record.Terms.Where(terms => members.Contains(terms.Peer)))
                Add(record.Name, terms.Peer, terms.Flow, terms.Subscriptions);
        }

        all.RemoveAll(filter => filter.Peer is { } peer && records.IsRemoved(new NodeName(peer)));
        return records.IsRemoved(settings.Self) ? [] : all;

        void Add(NodeName node, NodeName? peer, FlowRule? rule, ImmutableArray<ExplicitSubscription>? subscriptions)
        {
            AddEntries(node, peer, "sendsTo", rule?.SendsTo ?? []);
            AddEntries(node, peer, "receivesFrom", rule?.ReceivesFrom ?? []);
            foreach (var item in (subscriptions ?? []).Where(item => item.Database == database))
            {
                if (item.Publish) all.Add(new(node.Value, peer?.Value, item.Table.Value, "publish in subscriptions"));
                if (item.Subscribe) all.Add(new(node.Value, peer?.Value, item.Table.Value, "subscribe in subscriptions"));
            }
        }

        void AddEntries(NodeName node, NodeName? peer, string direction, ImmutableArray<FlowEntry> entries)
        {
            foreach (var entry in entries.Where(entry => (entry.Database ?? database) == database))
            {
                var other = (peer ?? entry.Peer)?.Value;
                foreach (var table in entry.ExcludeTables) all.Add(new(node.Value, other, table.Value, $"excludeTables in {direction}"));
                foreach (var (table, condition) in entry.Rows?.Where ?? [])
                    all.Add(new(node.Value, other, table.Value, $"the row filter ({condition}) in {direction}", condition.Attribute));
            }
        }
    }

    /// <summary>A table may get a name that every filter treats like its old one.</summary>
    /// <returns>Why the rename is refused, or null.</returns>
    public static string? RefuseRename(List<NamedFilter> filters, string from, string to)
    {
        var ofNewName = filters.Where(filter => filter.Table == to).ToHashSet();
        var lost = filters.Find(filter => filter.Table == from && !ofNewName.Contains(filter with { Table = to }));
        return lost is null ? null
            : $"cannot rename table \"{from}\", because {lost.Owner()} names it: add \"{to}\" to that setting in the same way first";
    }

    /// <summary>Rows would enter or leave a filter without a write that tells the edge.</summary>
    /// <param name="columns">The names that would mean other values than before.</param>
    /// <returns>Why the change is refused, or null.</returns>
    public static string? RefuseChange(List<NamedFilter> filters, string table, IEnumerable<string> columns)
    {
        var broken = filters.Find(filter => filter.Table == table && filter.Column is { } column && columns.Contains(column));
        return broken is null ? null
            : $"cannot change column \"{broken.Column}\" of table \"{table}\", because {broken.Owner()} depends on it: "
                + "copy the values to a new column and filter by that, or remove the filter first";
    }

    private string Owner() => $"{Kind()} between {Node} and {Peer ?? "its peers"}";

    /// <summary>The values of a row filter are not for every user who may change a schema.</summary>
    private string Kind() => Column is null ? Setting : "the row filter";
}
