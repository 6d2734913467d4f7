using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Storage.Memory;

namespace Harper.Tests.Simulation;

/// <summary>Crashes, wrong clocks, and all that can happen to a node's files.</summary>
internal sealed class NodeFaults(SimulatedCluster cluster) : Workload(cluster)
{
    private const double RestartMs = 0.0137;

    private readonly Dictionary<SimulatedNode, (MemoryStore Files, double OwnVersion)> _backups = [];
    private readonly Dictionary<SimulatedNode, double> _usualSkews = [];

    /// <summary>Future versions that a node has lost, and may use again. The vectors of its peers cover such new writes without having them.</summary>
    private readonly List<(Stamp Last, double From)> _reusable = [];

    /// <summary>The writes of a node that lost its files which a peer did not have then: those after a version, up to the last.</summary>
    private readonly List<(SimulatedNode Peer, double After, Stamp Last)> _unsent = [];

    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.Crash, 4, Crash, Feature.Crashes),
        new(StepKind.JumpClock, 2, JumpClock, Feature.ClockJumps),
        new(StepKind.FillDisk, 2, FillDisk, Feature.FullDisk),
        new(StepKind.FailRead, 2, FailRead, Feature.ReadErrors),
        new(StepKind.Corrupt, 2, Corrupt, Feature.Corruption),
        new(StepKind.BackUp, 4, BackUp, Feature.Restore | Feature.DiskRollback),
        new(StepKind.Restore, 2, () => GoBack(isRestore: true), Feature.Restore),
        new(StepKind.RollBackDisk, 2, () => GoBack(isRestore: false), Feature.DiskRollback),
    ];

    public override void EndFaults()
    {
        foreach (var (node, skew) in _usualSkews) node.Skew = skew;
        foreach (var node in Nodes) (node.Disk.IsFull, node.Disk.ReadsUntilError) = (false, 0);
    }

    public override void Tick()
    {
        foreach (var node in Nodes)
        {
            if (node.Disk.IsFull && Chance.Next(3) == 0) node.Disk.IsFull = false;

            // A drain waits for a tick without commits.
            var mayHaveDueChanges = Setup.Has(Feature.ClockJumps) && node.Engine.Counts.QuarantinedTransactions > 0 && !node.IsDraining;
            if (node.RefusesWrites is not null || mayHaveDueChanges) node.Enqueue(new CommitRequest.ReleaseQuarantine(), _ => { });
        }
    }

    /// <summary>Whether an intact replica remains that has all of the node's Raft commits. No database survives the loss of all copies.</summary>
    public bool CanSpare(SimulatedNode node) => !Nodes.Exists(each => each.IsDraining) && Cluster.Cores.Exists(other =>
        other != node && other is { IsEstablished: true, HasLostFiles: false }
        && other.Commit(new CommitRequest.Sync()) is not CommitResult.Rejected
        && node.Engine.Positions.Through.All(origin => !AgreedOrigin.Is(origin.Key) || other.VersionOf(origin.Key) >= origin.Value));

    /// <summary>Tells the oracles that an eventually consistent write may be lost, unless an intact node has confirmed it.</summary>
    public void LoseFiles(SimulatedNode node)
    {
        Cluster.FileLosses.Add(node.Self);
        node.HasLostFiles = true;

        // A restart takes no simulated time, but a real clock would not repeat a lost version to the microsecond.
        node.Skew += RestartMs;
        if (_usualSkews.ContainsKey(node)) _usualSkews[node] += RestartMs;
        var intact = Nodes.FindAll(each => each is { HasLostFiles: false, IsDraining: false, Role: not NodeRole.Edge });
        var isOnlyReplica = Cluster.Find<ShardReplicas>()?.IsOnlyReplica(node) == true;
        Cluster.Workloads.ForEach(workload => workload.MayHaveLost((table, stamp) =>
            (stamp.Origin == node.Self && MayBeReused(stamp))
            || (isOnlyReplica && table == FullyShardedWorkload.Table && WasHandedOverByLeaf(stamp))
            || !intact.Exists(each => Has(each, table, stamp) && !MayHaveOnlySum(each, table, stamp) && !MayHaveGap(each, stamp))));
        var last = new Stamp(node.VersionOf(node.Self), node.Self);
        _reusable.Add((last, node.Now));
        _unsent.AddRange(intact.Select(peer => (peer, peer.VersionOf(node.Self), last)));

        // A leaf drops its row once all replicas have it.
        bool WasHandedOverByLeaf(Stamp stamp) =>
            stamp.Version <= node.VersionOf(stamp.Origin) && Nodes.Exists(each => each.Self == stamp.Origin && each.Role == NodeRole.Leaf);

        // A copy from a rolled-back origin, or its next write, takes a vector past its lost writes, which may still be on this node only.
        bool MayHaveGap(SimulatedNode other, Stamp stamp) => stamp.Origin != node.Self && stamp.Origin != other.Self
            && Cluster.FileLosses.Contains(stamp.Origin) && (HasCopied(other, stamp) || MayHaveSkipped(other, stamp));

        bool MayHaveSkipped(SimulatedNode other, Stamp stamp) => _unsent.Exists(gap => gap.Peer == other && gap.Last.Origin == stamp.Origin
            && gap.After < stamp.Version && stamp <= gap.Last && other.VersionOf(stamp.Origin) > gap.Last.Version);

        static bool HasCopied(SimulatedNode other, Stamp stamp) =>
            other.Engine.Positions.CopiedAt.ContainsKey(stamp.Origin) && stamp.Version <= other.Engine.Positions.Floor.GetValueOrDefault(stamp.Origin);

        // A copy brings only the ends of a run of increments, and only its origin can split it for a delayed write (known limits).
        bool MayHaveOnlySum(SimulatedNode other, TableName table, Stamp stamp) => stamp.Origin == node.Self
            && (other.WritesCounterRuns || other.Engine.Catalog.Find(table) is { HasLocalConstraints: true }) && HasCopied(other, stamp);

        static bool Has(SimulatedNode node, TableName table, Stamp stamp) => node.Self == stamp.Origin
            || (node.VersionOf(stamp.Origin) >= stamp.Version && node.Engine.Positions.CoveredOf(stamp.Origin).Allows(table)
                && node.Engine.Catalog.Find(table) is { Residency: null });
    }

    /// <summary>Whether the origin made this write below the version of one that it had lost.</summary>
    public bool MayBeReused(Stamp stamp) =>
        _reusable.Exists(lost => lost.Last.Origin == stamp.Origin && lost.From < stamp.Version && stamp.Version < lost.Last.Version);

    private string? Crash()
    {
        var member = Any(Cluster.All);
        var surviving = Chance.NextDouble();

        // The wait for a deferred sync is short, so the crash looks for one.
        if (Setup.Has(Feature.DeferredSync) && Cluster.MoveUntil(() => Nodes.Exists(OwesSync), events: 5)) member = Nodes.Find(OwesSync)!;
        if (!Cluster.All.Contains(member)) return null;
        if (member is not SimulatedNode { Unsynced: > 0 and var unsynced } node)
        {
            Cluster.Restart(member);
            return $"{member} crashes";
        }

        var kept = (int)(surviving * (unsynced + 1));
        if (!node.Syncs && kept < unsynced) LoseFiles(node);
        Cluster.Restart(node, () => node.Kill(kept));
        return $"{node} crashes, and keeps {kept} of {unsynced} unsynced batches";

        static bool OwesSync(SimulatedNode node) => ((IDatabaseEngine)node.Engine).Unsynced is not null;
    }

    private string JumpClock()
    {
        var (node, seconds) = (Any(Nodes), Any([-90, -5, 0, 0, 5, 90]));
        _usualSkews.TryAdd(node, node.Skew);
        node.Skew = _usualSkews[node] + (seconds * SimulatedCluster.Second);
        return $"the clock of {node} is off by {seconds} s";
    }

    private string FillDisk()
    {
        var node = Any(Nodes);
        node.Disk.IsFull = true;
        return $"the disk of {node} is full for a while";
    }

    private string FailRead()
    {
        var node = Any(Nodes);
        node.Disk.ReadsUntilError = Chance.Next(1, 20);
        return $"read number {node.Disk.ReadsUntilError} from now fails on {node}";
    }

    /// <summary>Two nodes can be all replicas of a sharded row, and one that is gone counts until it is removed.</summary>
    private bool MaySetBack(SimulatedNode node) =>
        (Cluster.Find<ShardReplicas>() is not { } shards || (!Cluster.HasLostFiles && shards.AreAllReplicasRunning)) && CanSpare(node);

    private string? Corrupt()
    {
        if (AnyNode(MaySetBack) is not { } node) return null;
        LoseFiles(node);
        var crashes = Setup.Has(Feature.Swarm) && Chance.Next(3) == 0;
        Cluster.Restart(node, () => node.Corrupt(crashes));
        Cluster.Find<ShardReplicas>()?.OnSetBack(node, isTold: true);
        return $"{node} loses a block of rows, and repairs its files{(crashes ? ", but crashes before it opens them" : "")}";
    }

    private string? BackUp()
    {
        var mayReplace = Setup.Vary("recent backups", false, true);
        if (AnyNode(each => (mayReplace || !_backups.ContainsKey(each)) && each.Replica.Allows(ReplicaUse.Copy)) is not { } node) return null;
        _backups[node] = (node.Backup(), node.VersionOf(node.Self));
        return $"{node} is backed up";
    }

    private string? GoBack(bool isRestore)
    {
        if (AnyNode(each => _backups.ContainsKey(each) && MaySetBack(each)) is not { } node) return null;
        _backups.Remove(node, out var backup);
        LoseFiles(node);

        // A clock that jumps back can give a new write any version after the backup.
        if (Setup.Has(Feature.ClockJumps)) _reusable[^1] = _reusable[^1] with { From = Math.Min(node.Now, backup.OwnVersion) };
        Cluster.Restart(node, isRestore ? () => node.Restore(backup.Files) : () => node.SetBack(backup.Files));
        Cluster.Find<ShardReplicas>()?.OnSetBack(node, isTold: isRestore);
        return isRestore ? $"{node} is restored from its backup" : $"the disk of {node} is rolled back to its backup";
    }
}
