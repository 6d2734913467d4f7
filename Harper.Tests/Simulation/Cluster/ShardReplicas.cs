using Harper.Actors.Routing;
using Harper.Actors.Routing.Keeping;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Routing;

namespace Harper.Tests.Simulation;

/// <summary>Runs the real layout agreement and rebalancer of a fully sharded table on every node.</summary>
internal sealed class ShardReplicas(SimulatedCluster cluster) : Workload(cluster)
{
    private readonly Dictionary<SimulatedNode, SimulatedHolder> _holders = [];
    private readonly Dictionary<SimulatedNode, TableRoles> _roles = [];
    private readonly List<SimulatedNode> _cores = [];
    private (SimulatedNode Node, string? Life)? _rolledBack;

    /// <summary>The core nodes, including one that is gone but not yet removed.</summary>
    public List<SimulatedNode> Known => Cluster.Removed.IsEmpty ? _cores : _cores.FindAll(node => !Cluster.Removed.Contains(node.Self));

    /// <summary>The nodes whose peers have all their writes, and which hand their rows over or have left.</summary>
    public HashSet<NodeName> Drained { get; } = [];

    /// <summary>The nodes whose disks were rolled back.</summary>
    public HashSet<NodeName> SetBackNodes { get; } = [];

    /// <summary>No poll tells how far a replica has come, so confirmations and handovers must.</summary>
    public bool ArePollsLate { get; set; }

    public bool MayReportLoss { get; set; } = cluster.Setup.Has(Feature.NodeLoss);

    public bool ReportsLoss => _holders.Values.Any(holder => holder.Table.Routed.Routing?.Loss is not null);

    /// <summary>A node that has failed for good is a replica until the others have rebalanced without it.</summary>
    public bool AreAllReplicasRunning => Known.TrueForAll(Nodes.Contains) && Cluster.Cores.TrueForAll(node =>
        (HolderOf(node)?.Table.Routed.Relied ?? []).All(layout => layout.Nodes.All(replica => Nodes.Exists(each => each.Self == replica.Name))));

    public bool HasLostOnlyReplica => Nodes.Exists(node => Cluster.FileLosses.Contains(node.Self) && IsOnlyReplica(node));

    /// <summary>A node whose disk was rolled back has not begun a new incarnation yet. It serves deleted rows (known limits).</summary>
    public bool HasUnnoticedRollback => _rolledBack is var (node, life) && Nodes.Contains(node) && HolderOf(node)?.Table.Life == life;

    private bool HasAttachedNodes => Setup.Has(Combinations.Attached | Feature.Harper4);

    public static Task<ReadOnlyMemory<byte>> NoTable() => Task.FromException<ReadOnlyMemory<byte>>(new OperationError(502, "no such table"));

    /// <summary>Whether it stores rows without being one of their replicas.</summary>
    public static bool KeepsRows(SimulatedMember member) => member is SimulatedOriginal or { Role: NodeRole.Edge or NodeRole.Receiver };

    public bool KeepsRows(NodeName name) => Cluster.All.Exists(member => member.Self == name && KeepsRows(member));

    /// <summary>A node that is cut off for long makes itself the only replica.</summary>
    public bool IsOnlyReplica(SimulatedNode node) => HolderOf(node)?.Table.Routed.Relied.Any(layout => layout.Nodes.Length == 1) == true;

    public SimulatedHolder? HolderOf(SimulatedNode node)
    {
        if (_holders.TryGetValue(node, out var known)) return known;
        var table = node.Engine.Catalog.Find(FullyShardedWorkload.Table);
        return table?.Residency is null ? null : _holders[node] = new SimulatedHolder(this, node, table);
    }

    public RoutedTable TableOn(SimulatedNode node) => HolderOf(node)!.Table.Routed;

    public SuppliedTables? SuppliedTo(SimulatedMember receiver, SimulatedNode sender) =>
        receiver is SimulatedNode { Role: NodeRole.Core } && sender.Role == NodeRole.Core ? null : new(receiver.Self, _ => HolderOf(sender)!.Table);

    public TableRoles? RolesOf(SimulatedNode node)
    {
        if (!HasAttachedNodes) return null;
        if (_roles.TryGetValue(node, out var known)) return known;
        var named = Nodes.Union(Known).ToDictionary(each => each.Self);
        var leaves = Nodes.Where(each => each.Role == NodeRole.Leaf).Select(each => each.Self);
        var links = new LinkGraph(
            named.Keys, leaves, (one, other) => !KeepsRows(named[one]) && SimulatedCluster.AreNeighbours(named[one], named[other]));
        return _roles[node] = new TableRoles(node.Self, links, links, [.. Known.Take(3).Select(each => each.Self)], [], [Known[0].Self]);
    }

    /// <summary>With <see cref="Feature.OldRelease"/>, every other node reports no runs, and so is no witness.</summary>
    public RoutingReport ReportOf(SimulatedHolder holder)
    {
        var report = holder.Table.Routed.Steering.Report();
        if (Setup.Has(Feature.OldRelease) && holder.Node.Index % 2 == 1) return report with { Runs = null };
        return ArePollsLate ? report with { Runs = report.Runs!.Remove(holder.Self) } : report;
    }

    public Task<ReadOnlyMemory<byte>> CallAsync(SimulatedHolder from, NodeName to, Func<SimulatedHolder, Task<ReadOnlyMemory<byte>>> handle) =>
        Cluster.Calls.CallAsync(from.Node, to, node => HolderOf(node) is { } holder ? handle(holder) : NoTable());

    /// <summary>Called when a node has started on older files.</summary>
    public void OnSetBack(SimulatedNode node, bool isTold)
    {
        SetBackNodes.Add(node.Self);
        _rolledBack = isTold ? null : (node, HolderOf(node)?.Table.Life);
    }

    public override void Recovered() => _rolledBack = null;

    /// <summary>Begins or continues the handover of a draining node. True when it is complete.</summary>
    public bool HandOver(SimulatedNode node)
    {
        Drained.Add(node.Self);
        if (HolderOf(node)?.Table is not { Status.Waiting: 0 } table) return false;
        var now = table.Routed.Steering.Look().Situation;
        if (!RoutingSteps.HasHandedOver(now)) return false;

        // A node that misses the drains of all replicas of a row cannot tell them from forced removals, and is documented to raise the alarm.
        var absent = now.Peers.Where(peer => now.ReportOfPresent(peer) is null).Select(peer => peer.Name).ToList();
        MayReportLoss |= Nodes.Where(other => absent.Contains(other.Self))
            .SelectMany(other => HolderOf(other)?.Table.Routed.Routing?.Relied ?? [])
            .Any(layout => !layout.IsCoveredBy(replica => !Drained.Contains(replica.Name)));

        // So does a node that is about to store its first layout with a new member, which has drained since its last report.
        MayReportLoss |= !node.IsEstablished && Nodes.Exists(other => other.HasCommits);
        return true;
    }

    public override void Joining(SimulatedMember member)
    {
        _roles.Clear();
        if (member is SimulatedNode { Role: NodeRole.Core } node) _cores.Add(node);
    }

    public override void Stopped(SimulatedNode node)
    {
        _roles.Clear();
        _holders.Remove(node);
    }

    public override void Move()
    {
        if (Chance.Next(12) == 0 && HolderOf(Any(Nodes)) is { } holder) holder.Work(Chance.Next(holder.Jobs));
    }

    /// <summary>
    /// A replica that has lost writes of its own starts a new incarnation, and cannot know whether it has lost rows too. Three such nodes can be all
    /// replicas of a row.
    /// </summary>
    public override void MayHaveLost(Func<TableName, Stamp, bool> isAtRisk) =>
        MayReportLoss |= Setup.Has(Feature.SingleReplica) || Cluster.FileLosses.Distinct().Count() >= 3 || HasLostOnlyReplica;

    public override void Tick()
    {
        foreach (var holder in Nodes.Select(HolderOf))
            for (var job = 0; job < holder?.Jobs; job++) holder.Work(job);
        MayReportLoss |= HasLostOnlyReplica;
    }

    public override string? FindDifference()
    {
        if (Nodes.Find(node => HolderOf(node) is null) is { } empty) return $"A node lacks the sharded table\n{empty}";
        if (_holders.Values.Any(holder => holder.Table.Status.Handed > 0)) Cluster.Reach(Branch.RowsMoved);
        var tables = Nodes.Where(node => !KeepsRows(node)).Select(TableOn).ToList();
        var isCalm = tables.TrueForAll(table =>
            table is { IsProven: true, IsBehind: false, Routing.Filters: true } && table.Layout.Id == tables[0].Layout.Id);
        if (!isCalm) return $"The nodes do not agree on a layout\n{string.Join('\n', tables.Select(Describe))}";

        // The other replicas in the layout of a backup may have been drained or restored since.
        return ReportsLoss && !MayReportLoss && SetBackNodes.Count == 0 ? "A loss of sharded rows is reported falsely" : null;
    }

    private static string Describe(RoutedTable table) =>
        $"{table.Self} {table.Routing?.Mode} {table.Layout.Id % 1000} {table.Layout.Rule.Json} of {table.Layout.Nodes.Length}, "
        + $"walked {table.Walked % 1000}, proven {table.IsProven}, behind {table.IsBehind}, "
        + $"waiting {table.Table.Status.Waiting} {table.Table.Status.Halted} {string.Concat(table.Table.Waits.Alarms)}";
}
