using Harper.Core.Commit;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Ends all faults, and requires that the cluster comes to rest with the rows that the oracles expect.</summary>
internal static class Recovery
{
    private const double DeadlineMs = 400_000, BeforeVerifyMs = 100_000;

    public static void Run(SimulatedCluster cluster)
    {
        EndFaults(cluster);
        var began = cluster.Time;

        // Harper nodes get their copies after fixed delays, during which nothing shows that they will.
        if (cluster.Find<MixedWorkload>() is not null) cluster.Pass(3 * SimulatedCluster.Minute);

        // No position shows a write that its origin has lost, so only then may it take anti-entropy repair (rule 28).
        var mayVerify = cluster.HasLostFiles;
        while (FindProblem(cluster) is { } problem)
        {
            var waited = cluster.Time - began;
            if (waited > DeadlineMs) Fail(cluster, problem);
            if (mayVerify && waited > BeforeVerifyMs && !MustReplicateFirst(cluster))
            {
                mayVerify = false;
                cluster.Reach(Branch.NeededVerify);
                foreach (var (one, other) in cluster.Links.Concat(Enumerable.Reverse(cluster.Links)))
                    OperatorSteps.Verify(cluster, (SimulatedNode)one, (SimulatedNode)other);
            }

            cluster.Tick(Math.Clamp(waited / 50, 500, 2000));
        }

        foreach (var node in cluster.Nodes)
        {
            node.Commit(new CommitRequest.Sync());
            (node.HasLostFiles, node.IsEstablished) = (false, true);
        }

        cluster.FileLosses.Clear();
        cluster.Workloads.ForEach(workload => workload.Recovered());
        cluster.Calls.AreLossy = cluster.Setup.Has(Feature.Partitions);
    }

    public static void EndFaults(SimulatedCluster cluster)
    {
        cluster.Heal();
        cluster.Calls.AreLossy = false;
        cluster.Flows?.OpenAll();
        cluster.Workloads.ForEach(workload => workload.EndFaults());
    }

    /// <summary>Null if every link streams, and no node has anything left to do.</summary>
    public static string? FindUnrest(SimulatedCluster cluster)
    {
        if (cluster.Advance() || cluster.Flows?.IsTold == false) return "The nodes never stop sending";
        foreach (var (receiver, sender) in cluster.Links)
        {
            if (!cluster.Hears(receiver, sender) || (receiver, sender) is (SimulatedOriginal, SimulatedOriginal)) continue;
            if (cluster.Between(receiver, sender) is not { IsIdle: true }) return $"A link does not recover\n{receiver}<-{sender}";
        }

        return cluster.Nodes.Find(node => !node.Replica.ServesAllReads) is { } incomplete
            ? $"A replica stays incomplete\n{incomplete}"
            : null;
    }

    /// <summary>After a single loss, replication alone must spread what an intact node had (rule 16). A repair would hide that it does not.</summary>
    private static bool MustReplicateFirst(SimulatedCluster cluster) =>
        cluster.Setup.Has(Feature.Swarm) && cluster.FileLosses.Count == 1 && cluster.Find<EventualWorkload>()?.FindWrongRow() is not null;

    private static string? FindProblem(SimulatedCluster cluster)
    {
        cluster.Deliver();
        return FindUnrest(cluster)
            ?? cluster.Workloads.Select(workload => workload.FindDifference()).FirstOrDefault(found => found is not null);
    }

    private static void Fail(SimulatedCluster cluster, string problem)
    {
        cluster.Note($"{string.Join('\n', cluster.Sessions)}\n{string.Join('\n', cluster.Nodes.Select(ReplicationTrace.Text))}");
        Assert.Fail(problem);
    }
}
