using System.Collections.Immutable;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Tests.Core.Convergence;

namespace Harper.Tests.Core.Replication;

/// <summary>The kinds of attached node. The number is the node's index.</summary>
internal enum Attaching
{
    /// <summary>Asks the first two nodes.</summary>
    Leaf = 10,

    /// <summary>Gets the rows with some values of <c>x</c> from the first two nodes, and gives them all its writes.</summary>
    Edge,

    /// <summary>Only receives, from the first node.</summary>
    Receiver,

    /// <summary>Exchanges with the first node and with <see cref="ChainEnd"/>.</summary>
    Chain,

    ChainEnd,

    /// <summary>A scripted 4.7, which exchanges with every central node.</summary>
    Original,
}

/// <summary>Who exchanges with whom in a <see cref="RoutedWorld"/> that has attached nodes, and which rows these must have in the end.</summary>
internal sealed class SimulatedAttachments(List<SimulatedNode> nodes, bool guards)
{
    public static readonly RowCondition Own = new("x", Enumerable.Range(0, 500).Select(half => $"{(2 * half) + 1}"));

    private static readonly ImmutableDictionary<TableName, RowCondition> Where = [new(ModelWorld.Table, Own)];

    private readonly Dictionary<(NodeName Node, int Nodes), TableRoles> _roles = [];
    private RowFilter? _filter;

    public static bool Is(SimulatedMember node, Attaching kind) => node.Index == (int)kind;

    public static bool Keeps(SimulatedMember node) => Is(node, Attaching.Edge) || Is(node, Attaching.Receiver);

    public static bool AreLinked(SimulatedMember one, SimulatedMember other) => (Math.Min(one.Index, other.Index), (Attaching)Math.Max(one.Index, other.Index))
        is (_, < Attaching.Leaf or Attaching.Original) or (0 or 1, Attaching.Leaf or Attaching.Edge) or (0, Attaching.Receiver or Attaching.Chain)
        or ((int)Attaching.Chain, Attaching.ChainEnd);

    public static bool ShouldHave(SimulatedMember node, Row row) => Is(node, Attaching.Receiver) || (Is(node, Attaching.Edge) && Own.Matches(row));

    public bool Keeps(NodeName name) => !nodes.Exists(node => node.Self == name && !Keeps(node));

    public RowFilter? RowsBetween(SimulatedMember one, SimulatedMember other) => (one.Index > other.Index ? one : other) is var edge && Is(edge, Attaching.Edge)
        ? _filter ??= new RowFilter(edge.Self, Where, guards ? Where : []) : null;

    public TableRoles RolesOf(SimulatedNode node)
    {
        if (_roles.TryGetValue((node.Self, nodes.Count), out var known)) return known;
        var (named, outer) = (nodes.ToDictionary(each => each.Self), nodes.Where(each => Is(each, Attaching.Leaf)).Select(each => each.Self));
        var links = new LinkGraph(named.Keys, outer, (one, other) => !Keeps(one) && AreLinked(named[one], named[other]));
        return _roles[(node.Self, nodes.Count)] = new TableRoles(node.Self, links, links, [.. nodes.Take(3).Select(each => each.Self)], [], [nodes[0].Self]);
    }
}
