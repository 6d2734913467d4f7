using System.CommandLine;
using Harper.Bench.Links;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;
using Harper.Bench.Transfers;

namespace Harper.Bench.Commands;

/// <summary>Prints the stalls of leadership transfers and of a rolling restart, and how soon the leader follows the workload.</summary>
internal static class HandoverCommand
{
    private const int DistantMs = 100;

    public static Command Create() => new("handover", "The longest pgbench transaction during leadership transfers and a rolling restart");

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var postgres = PostgresPair.Find() ?? throw new BenchFailure("pgbench is missing: install the package postgresql");
        var folder = Path.Combine(settings.Folder, "handover");
        try
        {
            using var cluster = new RegionRun(settings.Build(Console.WriteLine), folder, "127.0.0");
            var run = new HandoverRun(cluster, new Pgbench(Path.GetDirectoryName(postgres.Program)!), folder);
            run.Prepare();
            Console.WriteLine("| Event | Longest transaction |\n|---|---|");
            Print("none", run.LongestMs(cluster.Nodes, seconds: 3, () => { }));
            foreach (var node in cluster.Nodes.Reverse())
                Print($"transfer to {node.Name}", run.LongestMs(cluster.Nodes, seconds: 4, () => HandoverRun.TransferTo(node)));
            foreach (var node in cluster.Nodes)
            {
                HandoverRun.TransferTo(node);
                var others = cluster.Nodes.Except([node]).ToList();
                Print($"the leader {node.Name} stops", run.LongestMs(others, seconds: 6, node.Stop));
                Print($"{node.Name} starts", run.LongestMs(others, seconds: 10, () => node.Start()));
            }

            cluster.Delay(DistantMs);
            var attracted = HandoverRun.Attract(cluster.Nodes[^1]);
            Console.WriteLine($"\nThe leader followed the workload over {DistantMs} ms after {attracted.TotalSeconds:0} s.");
            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }

    private static void Print(string cause, double longestMs) => Console.WriteLine($"| {cause} | {longestMs:n0} ms |");
}
