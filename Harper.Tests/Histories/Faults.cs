using Harper.Tests.Support;

namespace Harper.Tests.Histories;

internal enum Fault { Cut, Pause, Kill, Members, OneLink, Stall, KillAll, Transfer }

/// <summary>Does something to a cluster while clients use it, and undoes it once the nodes that can go on have done so.</summary>
internal sealed class Faults(RecordedCluster cluster, Clients clients, Random random)
{
    /// <summary>For each fault that left a majority: the milliseconds until all of its nodes took writes again.</summary>
    public List<(Fault Fault, double Ms)> Outages { get; } = [];

    /// <param name="hitsLeader">False: any member may be hit.</param>
    public async Task RunAsync(Fault fault, bool hitsLeader)
    {
        var victim = (hitsLeader ? await cluster.LeaderAsync() : null) ?? cluster.Members[random.Next(cluster.Members.Count)];
        var others = cluster.Members.Remove(victim);
        async Task OthersGoOnAsync(IEnumerable<TestNode> nodes) =>
            Outages.Add((fault, await clients.UntilWrittenAsync(nodes, $"after {fault} of {victim.Address}")));
        switch (fault)
        {
            case Fault.Cut:
                cluster.Nodes.CutOff(victim);
                await OthersGoOnAsync(others);
                await ReadAcrossAsync(victim, cluster.Nodes.MendAll);
                break;
            case Fault.OneLink:
                cluster.Nodes.Links.Cut(victim.Address, others[0].Address);
                await OthersGoOnAsync(others.Skip(1));
                break;
            case Fault.Pause:
                victim.Signal("STOP");
                await OthersGoOnAsync(others);
                await ReadAcrossAsync(victim, () => victim.Signal("CONT"));
                break;
            case Fault.Kill:
                await victim.KillAsync();
                await OthersGoOnAsync(others);
                await victim.StartAgainAsync();
                break;
            case Fault.Stall:
                cluster.Nodes.Links.HoldAfter(random.Next(2000));
                await clients.UntilOneFailsAsync();
                cluster.Nodes.Links.Release();
                break;
            case Fault.Transfer:
                await Wait.UntilAsync(
                    async () => (await victim.RunAsync(new { operation = "transfer_leadership", node = others[0].Address })).Status == 200,
                    $"{others[0].Address} leads");
                break;
            case Fault.KillAll:
                await Task.WhenAll(cluster.Members.Select(node => node.KillAsync()));
                await Task.WhenAll(cluster.Members.Select(node => node.StartAgainAsync()));
                break;
            default:
                await (cluster.Members.Count == 3 ? AddAsync(victim) : RemoveAsync(victim));
                await cluster.UntilAllServeAsync();
                break;
        }

        cluster.Nodes.MendAll();
        await clients.UntilWrittenAsync(cluster.Members, $"when {fault} of {victim.Address} is over");
    }

    /// <summary>Reads wait at a node that has missed writes, and may still take itself for the leader, at the moment when it comes back.</summary>
    private async Task ReadAcrossAsync(TestNode behind, Action bringBack)
    {
        var reading = clients.ReadAllAsync(behind);
        await Wait.PassAsync(TimeSpan.FromMilliseconds(100), reading);
        bringBack();
        await reading;
    }

    private async Task AddAsync(HostProcess member)
    {
        var node = cluster.Nodes.Start();
        await node.WaitUntilAnsweringAsync();
        await node.CallAsync(LinkedNodes<HostProcess>.Introduction(member));
        await RecordedCluster.UntilServesAsync(node);
        cluster.Members = cluster.Members.Add(node);
    }

    /// <summary>Half of the removed nodes are dead before, as those are that an operator gives up.</summary>
    private async Task RemoveAsync(HostProcess node)
    {
        cluster.Members = cluster.Members.Remove(node);
        if (random.Next(2) == 0) await node.KillAsync();
        await cluster.Members[0].CallAsync(new { operation = "remove_node", name = node.Address });
        await clients.UntilWrittenAsync(cluster.Members, $"after the removal of {node.Address}");
        await node.KillAsync();
    }
}
