using System.Collections.Frozen;
using System.Collections.Immutable;
using Harper.Actors.Membership;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Sessions;

namespace Harper.Actors.Residency;

/// <summary>What a peer knows of spread tables. Each level includes those before it.</summary>
internal enum PeerLevel { Nothing, PartialRows, Routing, Attaching }

/// <summary>With whom a spread table flows, and in which role. Every poll needs that several times, so it is kept until one of its sources changes.</summary>
internal sealed class TablePeers
{
    private readonly FrozenDictionary<NodeName, Flow> _flows;
    private readonly FrozenSet<NodeName> _sharing;
    private readonly Sources _sources;
    private readonly TableName _table;
    private readonly NodeName _self;

    public TablePeers(Sources sources, TableName table, Func<NodeName, PeerLevel> levelOf, Func<NodeName, bool> keepsAll)
    {
        var (known, local, definition) = (sources.Membership, LocalDatabase.Of(sources.Catalog), sources.Catalog.Find(table));
        (_sources, _table, _self) = (sources, table, known.Settings.Self);
        _flows = known.Plan.Peers.Keys.ToFrozenDictionary(peer => peer, peer => FlowOf(peer, local));
        var (gossips, relied) = (known.Settings.Databases.Gossips, definition?.Routing is { IsRouted: true } routing ? routing.Relied : []);
        var replicas = relied.SelectMany(NamesOf).ToHashSet();

        // An earlier version would end the routing beside attached nodes, so it is attached itself unless the table depends on one already.
        var isPlain = known.Plan.Peers.Values.All(peer => _flows[peer.Peer].IsWhole && !peer.IsLeaf && levelOf(peer.Peer) >= PeerLevel.Routing);
        var least = replicas.Count < 2 || definition!.IsStrict ? PeerLevel.PartialRows
            : isPlain || replicas.Any(node => levelOf(node) < PeerLevel.Attaching) ? PeerLevel.Routing : PeerLevel.Attaching;
        var able = known.Plan.Peers.Values.Where(peer => levelOf(peer.Peer) >= least).ToList();
        var listed = able.Where(peer => peer.Record is not null || !gossips).Select(peer => peer.Peer).ToImmutableArray();
        Own = new LinkState(
            _self, known.Settings.IsLeaf || _flows.Values.Any(flow => flow.IsToHub), listed.RemoveAll(peer => !_flows[peer].IsWhole),
            listed.RemoveAll(peer => !_flows[peer].IsFiltered), relied.IsEmpty ? [] : [.. NamesOf(relied[0])]);

        var (links, inPart) = (GraphOf(listed, inPart: false), GraphOf(listed, inPart: true));
        var rule = definition?.Residency?.Rule ?? ResidencyRule.Unset;
        var named = rule.Places.Append(rule.Otherwise).SelectMany(place => place?.Nodes ?? []).Where(links.IsOuter);
        List<NodeName> incumbents = [.. LinkState.Incumbents(sources.Links.Values.Append(Own), links.Around(_self).Nodes), .. named];
        Roles = new TableRoles(_self, links, inPart, incumbents, replicas, listed.RemoveAll(peer => !Supplies(peer)));

        // A hub of an earlier version takes all its neighbours for holders, and ends the routing when they disagree.
        if (Roles is { IsAttached: true, Central.IsEmpty: false } && Roles.Hubs.Any(hub => levelOf(hub) < PeerLevel.Attaching))
        {
            var all = new LinkGraph(Own.Whole.Add(_self), [], static (_, _) => true);
            Roles = new TableRoles(_self, all, all, [], [], []);
        }

        if (Roles.IsAttached) Own = Own with { Replicas = [] };
        var members = Roles.IsAttached ? [] : Roles.Central.Union(Roles.Former).Remove(_self);
        Holders = [.. members.Select(node => known.Plan.Find(node) ?? new PeerPlan(node, null, [], null, null, null, null))];
        Hash = $"{StableHash.Of(string.Join(',', Roles.Central)):x}";
        var attaching = Own.Whole.RemoveAll(peer => levelOf(peer) < PeerLevel.Attaching);
        Gossiped = !gossips ? attaching : Roles.HasChain ? attaching.RemoveAll(links.IsOuter) : [];

        // A peer whose record is still on its way is about to be a member.
        var joining = able.Select(peer => peer.Peer).Except(listed).Where(peer => _flows[peer].IsWhole);
        var asking = attaching.Where(peer => Roles.Neighbours.Contains(peer) && (rule.IsStrict || !keepsAll(peer)));
        _sharing = members.Concat(asking).Concat(Roles.Hubs).Concat(joining).ToFrozenSet();
        Obstacle = ObstacleOf(members, levelOf);

        // A node that is cut off with its share must not take the rows of a mere sender for the table.
        bool Supplies(NodeName peer) => _flows[peer] is { IsFiltered: true, IsToHub: true }
            || (_flows[peer].Receives && !rule.IsStrict && levelOf(peer) == PeerLevel.Attaching && (!replicas.Contains(_self) || replicas.Contains(peer)));
    }

    public TableRoles Roles { get; }

    public LinkState Own { get; }

    /// <summary>The other members: the central nodes and the former replicas. An attached node polls none of them.</summary>
    public ImmutableArray<PeerPlan> Holders { get; }

    /// <summary>The peers that are asked for their links.</summary>
    public ImmutableArray<NodeName> Gossiped { get; }

    /// <summary>See <see cref="SharedTable.Members"/>.</summary>
    public string Hash { get; }

    /// <summary>Why a member of an earlier version keeps the table from being routed; null: none does.</summary>
    public string? Obstacle { get; }

    public bool IsOf(Sources sources) => ReferenceEquals(sources.Membership, _sources.Membership) && ReferenceEquals(sources.Catalog, _sources.Catalog)
        && ReferenceEquals(sources.Links, _sources.Links) && (sources.Originals, sources.Meetings) == (_sources.Originals, _sources.Meetings);

    /// <summary>Whether the peer neither has a share nor asks for rows, so that it takes those which it gets for the table.</summary>
    public bool Keeps(NodeName peer) => !_sharing.Contains(peer);

    /// <summary>Whether questions pass although the link has a filter, because its edge is still handing its share over.</summary>
    public bool HandsOverWith(NodeName peer) => FlowOf(peer) is { IsFiltered: true } flow
        && (flow.IsToHub ? _sources.Catalog.Find(_table) is { IsRouted: true } : Roles.Former.Contains(peer));

    public Flow FlowOf(NodeName peer) => _flows.TryGetValue(peer, out var flow) ? flow : FlowOf(peer, LocalDatabase.Of(_sources.Catalog));

    private static IEnumerable<NodeName> NamesOf(Layout layout) => layout.Nodes.Concat(layout.Lost).Select(node => node.Name);

    private string? ObstacleOf(ImmutableSortedSet<NodeName> members, Func<NodeName, PeerLevel> levelOf)
    {
        if (members.Where(node => levelOf(node) < PeerLevel.Attaching).OrderBy(levelOf).ToList() is not [var earlier, ..]) return null;
        if (levelOf(earlier) < PeerLevel.Routing) return $"{earlier} runs an earlier version";
        var attached = _flows.Keys.Where(peer => _flows[peer].IsAny && !Roles.Central.Contains(peer) && (Keeps(peer) || Roles.Behind.Contains(peer)));
        return attached.Order().ToList() is [var first, ..] ? $"{earlier} runs an earlier version, which cannot route it beside {first}" : null;
    }

    /// <summary>This node knows its own links best. Of the others it has the records, or else what they say. A node that has said nothing allows all.</summary>
    private LinkGraph GraphOf(ImmutableArray<NodeName> peers, bool inPart)
    {
        var (known, own) = (_sources.Membership, PeersOf(Own));
        if (known.Settings.Databases.Gossips)
        {
            var records = peers.Select(peer => known.Plan.Peers[peer].Record!);
            var others = LinkGraph.Of(records, [(_sources.Catalog.Database, _table)], known.Settings.Databases.Sharded, inPart);
            return new LinkGraph(peers.Add(_self), peers.Where(node => others.IsOuter(node) || _flows[node].IsToEdge).Concat(Own.IsOuter ? [_self] : []),
                (node, peer) => node == _self ? own.Contains(peer) : peer == _self || others.NeighboursOf(node).Contains(peer));
        }

        var states = _sources.Links.SetItem(_self, Own);
        var said = states.ToDictionary(state => state.Key, state => PeersOf(state.Value));
        var nodes = said.Values.SelectMany(each => each).Append(_self).Except(known.Plan.Peers.Keys.Except(peers));
        var outer = states.Values.Where(state => state.IsOuter).Select(state => state.Node)
            .Concat(peers.Where(peer => known.Plan.Peers[peer].IsLeaf || _flows[peer].IsToEdge));
        return new LinkGraph(nodes, outer, (node, peer) => said.GetValueOrDefault(node)?.Contains(peer) != false);

        HashSet<NodeName> PeersOf(LinkState state) => [.. state.Whole, .. inPart ? state.InPart : []];
    }

    private Flow FlowOf(NodeName peer, LocalDatabase local)
    {
        var link = _sources.Membership.LinkWith(peer, local);
        var filter = link.Rows?.Filter;
        return new Flow(
            LocalTables.MayPass(_sources.Catalog, _table, link.Sends), link.Receives.Allows(_table), filter?.Tables.Contains(_table) == true,
            filter?.Edge == _self, filter?.Edge == peer);
    }

    /// <param name="IsFiltered">The link has a filter on the table's rows, so it counts as neither sending nor receiving it.</param>
    internal readonly record struct Flow(bool Sends, bool Receives, bool IsFiltered, bool IsToHub, bool IsToEdge)
    {
        public bool IsWhole => Sends && Receives;

        public bool IsAny => Sends || Receives || IsFiltered;
    }

    /// <param name="Originals">Into how many logs of originals this node has cursors.</param>
    /// <param name="Meetings">How often a peer has announced what it can do.</param>
    internal readonly record struct Sources(
        MembershipSnapshot Membership, DatabaseCatalog Catalog, ImmutableDictionary<NodeName, LinkState> Links, int Originals, long Meetings);
}
