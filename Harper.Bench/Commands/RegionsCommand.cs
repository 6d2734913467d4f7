using System.CommandLine;
using Harper.Bench.Links;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Prints how long reads and transactions take on three distant nodes, in units of the round trip between them.</summary>
internal static class RegionsCommand
{
    private const int Runs = 5, WarmingRuns = 40;

    private static readonly Option<int[]> Delays = new("--delay")
    {
        Description = "Round trips between the nodes, in milliseconds",
        DefaultValueFactory = _ => [20, 150],
        AllowMultipleArgumentsPerToken = true,
    };

    private static readonly Option<string> Prefix = new("--prefix")
    {
        Description = "The first three numbers of the nodes' loopback addresses",
        DefaultValueFactory = _ => "127.0.0",
    };

    public static Command Create() => new("regions", "Round trips of strongly consistent reads and transactions between regions") { Delays, Prefix };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var folder = Path.Combine(settings.Folder, "regions");
        var delays = parse.GetValue(Delays)!;
        if (delays.Any(delay => delay < 1)) throw new BenchFailure("--delay must be at least 1");
        try
        {
            using var run = new RegionRun(settings.Build(Console.WriteLine), folder, parse.GetValue(Prefix)!);
            BenchNode[] nodes = [run.Leader, run.Follower];
            foreach (var (_, _, work) in RegionRun.Rows)
                foreach (var node in nodes) RegionRun.Time(node, 1, work, 1 + (int)(WarmingRuns * settings.Trial), pauseMs: 0);
            foreach (var delay in delays)
            {
                run.Delay(delay);
                Console.WriteLine($"\n| Round trips of {delay} ms, including the work | On the leader | On a follower |\n|---|---|---|");
                foreach (var (title, clients, work) in RegionRun.Rows)
                {
                    var trips = Array.ConvertAll(nodes, node => RegionRun.Time(node, clients, work, Runs, pauseMs: 2 * delay) / delay);
                    Console.WriteLine($"| {title} | {trips[0]:0.0} | {trips[1]:0.0} |");
                }
            }

            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }
}
