using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Residency;

namespace Harper.Core.Routing;

/// <summary>All that a node knows when it decides how a table is routed.</summary>
/// <param name="Own">What the node would report now.</param>
/// <param name="Members">The nodes that can route the table and exchange it with this one, itself included.</param>
/// <param name="Reports">The last word of each peer since this node started.</param>
internal sealed record RoutingSituation(
    NodeName Self, RoutingReport Own, ResidencyRule Rule, int ConfiguredCopies, ImmutableArray<HolderNode> Members,
    ImmutableDictionary<NodeName, RoutingReport> Reports)
{
    /// <summary>The fewest copies that a wish in the rows of this node asks for; 0: none was seen.</summary>
    public int Wished { get; init; }

    /// <summary>The members under which the partial rows of this node are in place; null: they are not.</summary>
    public HolderMap? InPlace { get; init; }

    public IEnumerable<HolderNode> Peers => Members.Where(node => node.Name != Self);

    /// <summary>The reports of the peers that answer.</summary>
    public IEnumerable<RoutingReport> Heard => Peers.Select(ReportOfPresent).OfType<RoutingReport>();

    /// <summary>Why the table must not be routed, as this node or a peer that answers sees it.</summary>
    public string? Refusal =>
        Rule.IsStrict ? null : Own.Refusal ?? Heard.Select(report => report.Refusal).FirstOrDefault(why => why is not null);

    /// <summary>The attributes of which a peer may store values of a former type. Only a peer that has the same types can end a doubt.</summary>
    public ImmutableSortedSet<string> FormerOnPeers(ImmutableSortedSet<string> before)
    {
        var reports = Peers.Select(peer => Reports.GetValueOrDefault(peer.Name)).ToList();
        return (reports.TrueForAll(report => report?.Types == Own.Types) ? before.Clear() : before).Union(reports.SelectMany(report => report?.Former ?? []));
    }

    /// <summary>Null: the node does not answer now.</summary>
    public RoutingReport? ReportOfPresent(HolderNode node) =>
        node.Name == Self ? Own : node.State == HolderState.Present ? Reports.GetValueOrDefault(node.Name) : null;
}
