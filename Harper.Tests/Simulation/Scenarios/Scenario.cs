using System.Text;
using Harper.Core.Mending;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Steers histories towards a case that random steps seldom reach. The usual oracles check them.</summary>
internal static class Scenario
{
    public static void Run(Feature features, int seeds, Action<History, SimulatedCluster> script)
    {
        foreach (var seed in LongRun.Rounds(seeds, 1000))
        {
            var setup = new Setup(seed, features);
            var history = History.Of(setup, running => script(running, running.Cluster));
            if (history.Failure is null) continue;

            var trace = new StringBuilder();
            History.Of(setup, running => script(running, running.Cluster), trace);
            var file = Path.Combine(Campaign.Folder, $"scenario-{seed}-{features:D}.trace");
            File.WriteAllText(file, trace.ToString());
            Assert.Fail($"{history}\nTrace: {file}\n{history.Cluster.LastNotes}");
        }
    }

    public static void RepairWithoutLoss(SimulatedNode node)
    {
        DatabaseMending.Mend(node.Disk.Files, node.Name, node.Self, Guid.NewGuid, [], [], []);
        node.SetBack(node.Backup());
    }

    /// <summary>Lets enough time and rounds pass for these nodes to purge all that was deleted so far.</summary>
    public static void Purge(SimulatedCluster cluster, List<SimulatedNode> nodes)
    {
        for (var round = 0; round < 4; round++)
        {
            cluster.Pass(100 * SimulatedCluster.Second);
            nodes.ForEach(node => OperatorSteps.Purge(cluster, node));
        }
    }
}
