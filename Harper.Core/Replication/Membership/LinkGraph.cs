using System.Collections.Immutable;
using Harper.Core.Edges;
using Harper.Core.Identity;

namespace Harper.Core.Membership;

/// <summary>Between which nodes some tables flow directly and both ways.</summary>
internal sealed class LinkGraph
{
    private readonly Dictionary<NodeName, HashSet<NodeName>> _neighbours;
    private readonly HashSet<NodeName> _outer;

    /// <param name="outer">The leaves and the edges. No two of them are linked.</param>
    /// <param name="allows">Whether the first node lets the tables flow both ways with the second. A link needs the word of both.</param>
    public LinkGraph(IEnumerable<NodeName> nodes, IEnumerable<NodeName> outer, Func<NodeName, NodeName, bool> allows)
    {
        (_neighbours, _outer) = (nodes.Distinct().ToDictionary(node => node, _ => new HashSet<NodeName>()), [.. outer]);
        foreach (var node in Nodes.Where(node => !IsOuter(node)))
        {
            foreach (var other in Nodes.Where(other => (IsOuter(other) || other.CompareTo(node) > 0) && allows(other, node) && allows(node, other)))
            {
                _neighbours[node].Add(other);
                _neighbours[other].Add(node);
            }
        }
    }

    public IReadOnlyCollection<NodeName> Nodes => _neighbours.Keys;

    /// <summary>The links that node records state, which are the same on every node that has these records.</summary>
    /// <param name="sharded">The databases that flow only within a shard.</param>
    /// <param name="inPart">A link counts although a filter lets only some rows pass.</param>
    public static LinkGraph Of(
        IEnumerable<NodeRecord> records, IReadOnlyCollection<(DatabaseName Database, TableName Table)> tables, ImmutableHashSet<DatabaseName> sharded,
        bool inPart = false)
    {
        var sides = records.ToDictionary(record => record.Name, record => new Side(record));
        var outer = sides.Where(side => !side.Value.Hubs.IsEmpty || tables.Any(each => side.Value.IsEdgeIn(each.Database))).Select(side => side.Key);
        return new LinkGraph(sides.Keys, outer, (node, peer) => sides[node] is var side && (side.Hubs.IsEmpty || side.Hubs.Contains(peer))
            && tables.All(each => side.Allows(peer, each.Database, each.Table, inPart)
                && (!sharded.Contains(each.Database) || side.Shard == sides[peer].Shard)));
    }

    public bool IsOuter(NodeName node) => _outer.Contains(node);

    public IReadOnlySet<NodeName> NeighboursOf(NodeName node) => _neighbours.GetValueOrDefault(node) ?? [];

    /// <summary>The part that a node reaches over any number of links.</summary>
    public LinkGraph Around(NodeName node) => new(DistancesTo([node]).Keys, _outer, (one, other) => NeighboursOf(one).Contains(other));

    /// <summary>The neighbours of a node that are nearer to one of the targets than it is.</summary>
    public ImmutableArray<NodeName> Towards(NodeName from, IEnumerable<NodeName> targets) =>
        DistancesTo(targets) is var distances && distances.TryGetValue(from, out var own)
            ? [.. NeighboursOf(from).Where(node => distances[node] < own).Order()]
            : [];

    private Dictionary<NodeName, int> DistancesTo(IEnumerable<NodeName> targets)
    {
        var distances = targets.ToDictionary(node => node, _ => 0);
        for (var open = new Queue<NodeName>(distances.Keys); open.TryDequeue(out var node);)
            foreach (var next in NeighboursOf(node))
                if (distances.TryAdd(next, distances[node] + 1)) open.Enqueue(next);
        return distances;
    }

    /// <summary>What one record says, parsed once.</summary>
    private sealed class Side(NodeRecord record)
    {
        private readonly FlowRule _rule = record.Replicates ?? FlowRule.Nothing;
        private readonly Dictionary<NodeName, PeerTerms> _terms = record.Terms.DistinctBy(terms => terms.Peer).ToDictionary(terms => terms.Peer);

        public ImmutableArray<NodeName> Hubs { get; } = record.Hubs;

        public int? Shard { get; } = record.Shard;

        private List<DatabaseName?> AsEdge => field ??=
        [
            .. _terms.Values.Select(terms => terms.Flow).Append(_rule).SelectMany(EdgeLinks.EntriesOf)
                .Where(entry => entry.Rows!.Edge == record.Name).Select(entry => entry.Database),
        ];

        public bool IsEdgeIn(DatabaseName database) => AsEdge.Exists(named => (named ?? database) == database);

        public bool Allows(NodeName peer, DatabaseName database, TableName table, bool inPart)
        {
            var terms = _terms.GetValueOrDefault(peer);
            if (!_rule.SendsFor(peer, database).Allows(table) || !_rule.ReceivesFor(peer, database).Allows(table)) return false;
            if (terms is not null && !(terms.Sends(database).Allows(table) && terms.Receives(database).Allows(table))) return false;
            var (filter, problem) = EdgeLinks.Between(record.Name, peer, database, _rule, terms?.Flow);
            return problem is null && (filter is null ? !IsEdgeIn(database) : inPart || !filter.Tables.Contains(table));
        }
    }
}
