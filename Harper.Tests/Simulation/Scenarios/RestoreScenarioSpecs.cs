using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Restores that need an exact order of events (rule 16).</summary>
[Slow]
public sealed class RestoreScenarioSpecs
{
    [Fact]
    public void A_restored_node_should_get_back_a_write_that_its_peers_still_defer() => Scenario.Run(Feature.Eventual | Feature.ClockJumps, 2, (_, cluster) =>
    {
        var node = cluster.Nodes[0];
        var backup = node.Backup();
        node.Skew += 90 * SimulatedCluster.Second;
        cluster.Get<EventualWorkload>().Put(node);
        cluster.Until("the peers defer the write", () => cluster.Nodes.Skip(1).All(peer => peer.Engine.Counts.QuarantinedTransactions > 0));
        cluster.Restart(node, () => node.Restore(backup));
        cluster.Pass(SimulatedCluster.Minute);
        Assert.Single(RowText.Scan(node, new("queue")));
    });
}
