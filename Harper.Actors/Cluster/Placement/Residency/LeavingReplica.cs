using Harper.Actors.Routing;
using Harper.Core.Residency;
using Harper.Core.Routing;

namespace Harper.Actors.Residency;

/// <summary>Says what the spread tables need of this node before it stops or leaves the cluster.</summary>
internal sealed class LeavingReplica(SpreadTables tables)
{
    /// <summary>Why no wait would let this node leave without a loss.</summary>
    public IEnumerable<string> Obstacles => Shared.Select(ObstacleOf).OfType<string>();

    /// <summary>What a leaving node still waits for.</summary>
    public IEnumerable<string> Awaited => Shared.Select(table => ObstacleOf(table) ?? AwaitedOf(table)).OfType<string>().Concat(Former);

    /// <summary>Why some records could not be read while this node is stopped.</summary>
    public IEnumerable<string> Needed =>
        Shared.Where(table => !HasOtherReplicas(table, soon: false)).Select(table => $"it may have the last reachable replica of records of {table}")
            .Concat(Former);

    /// <summary>A replica that has become a leaf or an edge shares the table with nobody, and may still have its rows.</summary>
    private IEnumerable<string> Former =>
        from table in tables.All
        where tables.Peers.RolesOf(table).IsAttached
            && table.Definition?.Routing is { IsRouted: true } routing && routing.Relied.Any(layout => layout.IndexOf(table.Self) >= 0)
        select $"it is still handing over its former share of {table}";

    private IEnumerable<SpreadTable> Shared => tables.All.Where(table => tables.Peers.PeersOf(table).Any());

    /// <summary>Lets the holders hear at once that this node gives up its share.</summary>
    public void Wake() => tables.Peers.Wake();

    /// <summary>A node of an earlier version would go on giving this one a share. A table that is whole on every node has nothing to move.</summary>
    public static bool CanMove(SpreadTable table, HolderPeers peers) => peers.PeersOf(table).ToList() is [_, ..] holders
        && holders.TrueForAll(peer => peers.KnowsDraining(peer.Peer) != false)
        && (table.Definition is { IsRouted: true } || RuleOf(table).IsOfApplication || table.Status.Wished > 0
            || !PlacementsOf(table).All(placement => placement.IsEverywhere));

    private static ResidencyRule RuleOf(SpreadTable table) => table.Definition?.Residency?.Rule ?? ResidencyRule.Unset;

    private static IEnumerable<Placement> PlacementsOf(SpreadTable table) => RuleOf(table).Places.Prepend(RuleOf(table).Otherwise ?? table.Configured);

    /// <param name="soon">Replicas that are catching up count too.</param>
    private static bool HasOtherReplicas(SpreadTable table, bool soon)
    {
        if (table.Definition is { IsRouted: true }) return RoutingSteps.CanDoWithout(table.Routed.Steering.Look().Situation, [table.Self], soon);
        var (map, status) = (table.Share().Map, table.Status);
        var fewest = PlacementsOf(table).Min(placement => map.Choose(placement, 0).Holders.Length);
        var missing = map.Counted.Count(node => node.Name == table.Self || (soon ? node.State != HolderState.Present : node.Trouble is not null));
        return !RuleOf(table).IsOfApplication && TableRouting.Fewest(fewest, status.Wished) > missing && (soon || status is { IsChecking: false });
    }

    private string? ObstacleOf(SpreadTable table)
    {
        var staying = table.Share().Map.Counted.RemoveAll(node => node.Name == table.Self);
        var own = PlacementsOf(table).Where(placement => placement.Admits(table.Self, tables.Membership.Settings.Shard));
        return own.Any(placement => !staying.Any(node => placement.Admits(node.Name, node.Shard)))
            ? $"no node that stays may hold its records of {table}: add one{(RuleOf(table).IsStrict ? " in their place" : "")}"
            : !CanMove(table, tables.Peers) && !HasOtherReplicas(table, soon: true)
            ? $"it may have the last copy of records of {table}: bring all holders back and upgrade them, or ask for more copies with 'set_residency'"
            : null;
    }

    private string? AwaitedOf(SpreadTable table)
    {
        if (!CanMove(table, tables.Peers)) return HasOtherReplicas(table, soon: false) ? null : $"the other replicas of {table} are catching up";
        var (map, status) = (table.Share().Map, table.Status);
        var away = map.Counted.FirstOrDefault(node => node.State != HolderState.Present) is { } node ? $"{node.Name} is away" : null;
        if (table.Definition is { IsRouted: true, Routing: { } routing })
        {
            var now = table.Routed.Steering.Look().Situation;
            return RoutingSteps.HasHandedOver(now) && status.Waiting == 0 ? null
                : $"{now.Own.Records} records of {table} are still here, and {status.Halted ?? away
                    ?? (table.Routed.IsProven ? "the other replicas take over" : new RoutedStatus(table.Routed, routing).Awaited)}";
        }

        var isDone = away is null && status is { IsChecking: false, IsBehind: false, Waiting: 0, Halted: null, Proven: { } proven }
            && map.CountsAllOf(proven) && proven.Counted.All(holder => holder.Name != table.Self);
        return isDone ? null : $"the records of {table} move to other nodes, and {status.Halted ?? away ?? $"{status.Checked} are checked"}";
    }
}
