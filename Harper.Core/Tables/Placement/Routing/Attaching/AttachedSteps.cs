using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Residency;

namespace Harper.Core.Routing;

/// <summary>Decides how an attached node routes a table. It chooses no layout, and only follows its hub.</summary>
internal static class AttachedSteps
{
    /// <summary>What the node should store now; null: it keeps its rows itself.</summary>
    /// <param name="hasItsRows">Before the hub was asked, no copy of the table was due.</param>
    public static TableRouting? Next(NodeName self, TableRouting? own, CentreReport centre, bool hasItsRows) =>
        centre.Routing is { } routing ? routing with
        {
            Since = own?.Since ?? 0,
            Joined = own?.Joined ?? 0,
            Wished = TableRouting.Fewest(routing.Wished, own?.Wished ?? 0),
        }
        : own is not { IsRouted: true } ? null
        : !AwaitsCopy(own, self) ? own with { Mode = RoutingMode.Returning, Layout = Alone(self), Relied = [], Loss = null }
        : hasItsRows ? null : own;

    /// <summary>The node has stopped asking. It relies on no layout, so its reads fail until a copy has brought the rows.</summary>
    public static bool AwaitsCopy(TableRouting? routing, NodeName self) => routing is { Relied.IsEmpty: true } && routing.Layout.Equals(Alone(self));

    /// <summary>An edge asks for a filtered table only once it does not route it, and its copy then is like that of any table.</summary>
    public static bool HasItsRows(ReplicationPositions positions, TableName table, ImmutableArray<NodeName> hubs) =>
        hubs.Any(hub => positions.RowFilters.GetValueOrDefault(hub)?.Tables.Contains(table) == true)
        || (positions.Copy is null && (positions.Covers.Values.All(covered => covered.Allows(table))
            || hubs.Any(hub => positions.PeerIncarnations.ContainsKey(hub) && positions.Taken.GetValueOrDefault(hub)?.Allows(table) != false)));

    private static Layout Alone(NodeName self) => new(ResidencyRule.Unset, 0, [new LayoutNode(self, null, "")], isEverywhere: true);
}
