using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Sessions;

namespace Harper.Tests.Simulation;

/// <summary>Builds the topology of a setup, and lets nodes join, drain and fail for good.</summary>
internal sealed class MembershipSteps(SimulatedCluster cluster) : Workload(cluster)
{
    private const int MostJoins = 2;

    private static readonly Feature[] NodeKinds =
        [Feature.Leaves, Feature.Edges, Feature.Receivers, Feature.Chains, Feature.Harper4, Feature.Harper5];

    private int _joins;

    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.Join, 2, () => _joins++ < MostJoins ? Cluster.Get<OperatorSteps>().CauseCopy(Join) : null, Feature.Join),
        new(StepKind.Drain, 3, Drain, Feature.Drain),
        new(StepKind.LoseNode, 3, Lose, Feature.NodeLoss),
    ];

    public void Found()
    {
        for (var i = 0; i < Setup.CoreNodes; i++) Cluster.AddOurs();
        foreach (var kind in NodeKinds.Where(Setup.Has))
        {
            Add(kind);
            if (Cluster.All.Count < 4 || kind == Feature.Chains) Add(kind);
        }
    }

    public string Join()
    {
        var member = Add(Any([Feature.None, .. NodeKinds.Where(Setup.Has)]));

        // A joining node learns this through the system database.
        if (member is SimulatedNode node && Nodes.Exists(each => each.Engine.Counts.Rows.Values.Sum() > 0))
            node.Commit(new CommitRequest.Positions([new PositionUpdate.RowsElsewhere()]));
        return $"{Cluster.Describe(member)} joins";
    }

    public override void Move()
    {
        if (Setup.Has(Feature.Drain) && Chance.Next(20) == 0) RemoveDrained();
    }

    public override void Tick()
    {
        RemoveDrained();
        foreach (var node in Nodes.Where(node => node.Engine.Positions.Missing is not null)) ReturnToService(node);
    }

    public override string? FindDifference() => Nodes.Find(node => node.IsDraining) is { } node ? $"A drain does not end\n{node}" : null;

    private SimulatedMember Add(Feature kind)
    {
        // A second hub makes up for what the first fails to send.
        var hubCount = Setup.Vary("single hub", Setup.Pick("hubs", 1, 2, 2), 1);
        SimulatedMember[] hubs = [.. Cluster.Cores.Where(node => !node.IsDraining).Take(hubCount)];
        var isHarperAllowed = !Setup.Has(Feature.FullySharded) || Cluster.All.Count == Nodes.Count;
        return kind switch
        {
            Feature.Leaves => Cluster.AddOurs(NodeRole.Leaf, hubs),
            Feature.Edges => Cluster.AddOurs(NodeRole.Edge, hubs),
            Feature.Receivers => Cluster.AddOurs(NodeRole.Receiver, hubs[0]),
            Feature.Chains => Cluster.AddOurs(NodeRole.Chained, Nodes.Find(node => node.Role == NodeRole.Chained) ?? hubs[0]),
            Feature.Harper4 when isHarperAllowed => Cluster.AddOriginal(PeerKind.Original4),
            Feature.Harper5 => Cluster.AddOriginal(PeerKind.Original5, isEarly: Chance.Next(3) == 0),
            _ => Cluster.AddOurs(),
        };
    }

    private bool MayLeave(SimulatedNode node) =>
        node.Role == NodeRole.Core && node.Index >= Setup.Voters && Cluster.Cores.Count > 2 && !Cluster.HasLostFiles
        && !Nodes.Exists(other => other.IsDraining || other.Hubs.Contains(node));

    private string? Drain()
    {
        if (AnyNode(each => MayLeave(each) && Cluster.Get<NodeFaults>().CanSpare(each)) is not { } node) return null;
        node.IsDraining = true;
        return $"{node} drains";
    }

    private string? Lose()
    {
        var node = Nodes.Find(each => each == Cluster.Flows?.TakenInParts) ?? Any(Nodes);
        var faults = Cluster.Get<NodeFaults>();
        if (!MayLeave(node) || !(Setup.Has(Feature.ColdStart) || faults.CanSpare(node))) return null;

        // With a second lost replica, some rows may be on no other node. The layout then waits until an operator removes both.
        if (Cluster.Find<ShardReplicas>()?.AreAllReplicasRunning == false) return null;
        faults.LoseFiles(node);

        // An edge can get a copy of a sharded table only once the lost replica is removed.
        var blocksCopies = Setup.Has(Feature.FullySharded) && Setup.Has(Feature.Edges);
        var isRemoved = Chance.Next(2) == 0 || Setup.Has(Feature.Purge | Feature.Drain) || blocksCopies;
        if (isRemoved) Cluster.Remove(node);
        else Cluster.Stop(node);
        return isRemoved ? $"{node} fails for good, and is removed" : $"{node} fails for good";
    }

    private void RemoveDrained()
    {
        if (Nodes.Find(each => each is { IsDraining: true, HasCommits: false }) is not { } node) return;
        var peers = Cluster.Cores.Where(peer => peer != node).Select(peer => new LogReceiver(
            peer.Self, TableFilter.All, Cluster.Between(peer, node) is not null, ConfirmedBy(peer, node) >= node.VersionOf(node.Self)));
        if (LogHandOver.Awaited(node.Name, node.Engine.Catalog.Tables.Keys, [.. peers]) is not null) return;
        if (Cluster.Find<ShardReplicas>()?.HandOver(node) == false) return;
        Cluster.Reach(Branch.NodeDrained);
        Cluster.Remove(node);
    }

    /// <summary>As in <c>OwedLog</c>, a confirmation counts even if a full disk has kept it from being stored.</summary>
    private double ConfirmedBy(SimulatedNode peer, SimulatedNode node)
    {
        var received = (Cluster.Between(peer, node)?.Sending as OurSendingEnd)?.State?.Confirmations.Stored ?? 0;
        return Math.Max(received, node.Engine.Positions.Confirmed.GetValueOrDefault(peer.Self));
    }

    /// <summary>Stands for <c>ExhaustedSources</c>.</summary>
    private void ReturnToService(SimulatedNode node)
    {
        var positions = node.Engine.Positions;
        var sources = Cluster.Links.Where(link => link.Receiver == node && link.Sender.Role != NodeRole.Edge).Select(link => link.Sender.Self);
        var sessions = Cluster.Sessions.FindAll(session => session.Receiver == node);
        if (node.Replica.AwaitsBacklog && sessions.Count > 0 && sessions.TrueForAll(session => session.IsIdle))
            node.Enqueue(new CommitRequest.Positions([new PositionUpdate.BacklogApplied()]), _ => { });
        else if (ReplicaTransitions.HasExhaustedSources(positions, [.. sources], node.Role == NodeRole.Leaf))
            node.Enqueue(new CommitRequest.Positions([new PositionUpdate.AcceptRows(positions.Missing)]), _ => { });
    }
}
