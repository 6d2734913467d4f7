namespace Harper.Tests.Simulation;

/// <summary>Breaks and heals links, and lets time pass.</summary>
internal sealed class NetworkFaults(SimulatedCluster cluster) : Workload(cluster)
{
    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.Deliver, 6, Deliver),
        new(StepKind.Sleep, 3, Sleep),
        new(StepKind.Recover, 1, Recover),
        new(StepKind.Disconnect, 5, Disconnect, Feature.Partitions),
        new(StepKind.Partition, 3, () => Partition(isOneWay: false), Feature.Partitions),
        new(StepKind.PartitionOneWay, 2, () => Partition(isOneWay: true), Feature.Partitions),
        new(StepKind.Isolate, 1, Isolate, Feature.Partitions),
        new(StepKind.Heal, 6, Heal, Feature.Partitions),
        new(StepKind.Stall, 3, Stall, Feature.Stalls),
        new(StepKind.IsolateOneWay, Setup.Has(Feature.Swarm) ? 2 : 0, IsolateOneWay, Feature.Partitions),
    ];

    /// <summary>A real copy outlasts many writes, schema changes and faults.</summary>
    public override void Recovered() => Cluster.CopyPauseMs = Setup.Vary("copy pause", 0, 100, 400);

    public override void EndFaults()
    {
        Cluster.CopyPauseMs = 0;
        if (!Setup.Has(Feature.Line)) return;
        foreach (var (index, node) in Nodes.Index())
            foreach (var distant in Nodes.Skip(index + 2)) Cluster.Part(node, distant);
    }

    private string Deliver()
    {
        Cluster.Pass(500);
        return "all messages arrive";
    }

    private string Sleep()
    {
        var seconds = Chance.Next(4) == 0 ? Chance.Next(20, 130) : Chance.Next(1, 8);
        Cluster.Pass(seconds * SimulatedCluster.Second);
        return $"{seconds} s pass";
    }

    private string Recover()
    {
        Recovery.Run(Cluster);
        return "all faults end, and the cluster recovers";
    }

    /// <summary>Copies of a few rows are short, so chance alone would hardly ever interrupt one.</summary>
    private string? Disconnect()
    {
        var (receiver, sender) = Any(Cluster.Links);
        var session = Cluster.Sessions.Find(each => each.Receiving.IsWithinCopy) ?? Cluster.Between(receiver, sender);
        session?.Close("cut");
        return session is null ? null : $"{session.Receiver} loses its connection to {session.Sender}";
    }

    private string Partition(bool isOneWay)
    {
        var (receiver, sender) = Any(Cluster.Links);
        Cluster.Deafen(receiver, sender);
        if (!isOneWay) Cluster.Deafen(sender, receiver);
        return isOneWay ? $"{receiver} cannot connect to {sender}" : $"{receiver} and {sender} are partitioned";
    }

    private string Isolate()
    {
        var member = Any(Cluster.All);
        Cluster.Isolate(member);
        return $"{member} is isolated";
    }

    /// <summary>No third node can make up for this, as it does for one failed link.</summary>
    private string IsolateOneWay()
    {
        var (member, isDeaf) = (Any(Cluster.All), Chance.Next(2) == 0);
        foreach (var other in Cluster.All)
        {
            if (isDeaf) Cluster.Deafen(member, other);
            else Cluster.Deafen(other, member);
        }

        return isDeaf ? $"{member} can connect to no node" : $"no node can connect to {member}";
    }

    private string Heal()
    {
        Cluster.Heal();
        return "all links are up";
    }

    private string? Stall()
    {
        var (receiver, sender) = Any(Cluster.Links);
        var (ms, isForward) = (Chance.Next(20_000), Chance.Next(3) > 0);
        if (Cluster.Between(receiver, sender) is not { } session) return null;
        if (isForward) session.StalledUntil = Cluster.Time + ms;
        else session.MutedUntil = Cluster.Time + ms;
        return $"the {(isForward ? "data" : "acknowledgements")} of {receiver}<-{sender} stall for {ms} ms";
    }
}
