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

    private static readonly Option<bool> Placement = new("--placement")
    {
        Description = "Measure instead how the leader follows the workload between regions",
    };

    public static Command Create() => new("handover", "The longest transaction during leadership transfers and a rolling restart") { Placement };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var folder = Path.Combine(settings.Folder, "handover");
        try
        {
            using var cluster = new RegionRun(settings.Build(Console.WriteLine), folder, "127.0.0");
            using (var client = new RegionRun.Client(cluster.Leader)) client.Http.Run("""{"operation":"set_preferred_leaders","nodes":[]}""");
            if (parse.GetValue(Placement)) PrintPlacement(cluster);
            else PrintStalls(cluster, folder);
            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }

    private static void PrintStalls(RegionRun cluster, string folder)
    {
        var postgres = PostgresPair.Find() ?? throw new BenchFailure("pgbench is missing: install the package postgresql");
        var run = new HandoverRun(cluster, new Pgbench(Path.GetDirectoryName(postgres.Program)!), folder);
        run.Prepare();
        Console.WriteLine("| Event | Longest pgbench transaction | Longest HTTP write |\n|---|---|---|");
        Print("none", run.Measure(cluster.Nodes, seconds: 3, () => { }));
        foreach (var node in cluster.Nodes.Reverse())
            Print($"transfer to {node.Name}", run.Measure(cluster.Nodes, seconds: 3, () => HandoverRun.TransferTo(node)));
        foreach (var node in cluster.Nodes)
        {
            HandoverRun.TransferTo(node);
            var others = cluster.Nodes.Except([node]).ToList();
            Print($"the leader {node.Name} stops", run.Measure(others, seconds: 4, node.Stop));
            Print($"{node.Name} starts", run.Measure(others, seconds: 3, () => node.Start()));

            // The first statements after a start are slow for other reasons than the next event.
            run.Measure([node], seconds: 2, () => { });
        }
    }

    private static void PrintPlacement(RegionRun cluster)
    {
        cluster.Delay(DistantMs);
        using var run = new PlacementRun(cluster);
        var duration = TimeSpan.FromSeconds(45);
        int[] shares = [0, 1, 1, 1, 2];
        Console.WriteLine($"| Writes, with {DistantMs} ms between the nodes | Outcome |\n|---|---|");
        var mixed = run.CountElections(duration, _ => shares[Random.Shared.Next(shares.Length)]);
        Console.WriteLine($"| 60% on one follower, 20% on each other node | {mixed} elections in {duration.TotalSeconds} s |");
        var alternating = run.CountElections(duration, elapsed => (int)elapsed.TotalSeconds / 8 % cluster.Nodes.Count);
        Console.WriteLine($"| all on one node, another every 8 s | {alternating} elections in {duration.TotalSeconds} s |");
        Console.WriteLine($"| 95% on one follower, in SQL | it leads after {run.Attract(1, overHttp: false).TotalSeconds:0} s |");
        Console.WriteLine($"| 95% on one follower, over HTTP | it leads after {run.Attract(2, overHttp: true).TotalSeconds:0} s |");
    }

    private static void Print(string cause, (double SqlMs, double HttpMs) longest) =>
        Console.WriteLine($"| {cause} | {longest.SqlMs:n0} ms | {longest.HttpMs:n0} ms |");
}
