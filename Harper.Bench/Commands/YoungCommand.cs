using System.CommandLine;
using System.Diagnostics;
using Harper.Bench.Agreed;
using Harper.Bench.Measure;
using Harper.Bench.Systems;
using Harper.Bench.Warming;

namespace Harper.Bench.Commands;

/// <summary>Prints what a request costs three nodes that have just started, and what it costs them once they have compiled all that it runs.</summary>
internal static class YoungCommand
{
    /// <summary>The seconds of load at which the columns end. The third is not shown.</summary>
    private static readonly int[] Marks = [10, 15, 40, 45];

    private static readonly Argument<string[]> Names =
        new Argument<string[]>("loads") { Description = "All by default", Arity = ArgumentArity.ZeroOrMore }
            .AcceptOnlyFromAmong(Array.ConvertAll(WarmingLoad.All, load => load.Name));

    public static Command Create() => new("young", "The CPU of a request on three nodes after ten seconds of load, against that of warm ones") { Names };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var (ours, names) = (settings.Build(Console.WriteLine), parse.GetValue(Names) ?? []);
        Console.WriteLine("| µs of CPU for a request | seconds 0 to 10 | 10 to 15 | 40 to 45 | ratio |\n|---|---|---|---|---|");
        foreach (var load in WarmingLoad.All.Where(load => names.Length == 0 || names.Contains(load.Name)))
        {
            var folder = Path.Combine(settings.Folder, $"young-{load.Name}");
            try
            {
                using var trio = new HarperTrio(ours, folder);
                var (work, watch) = (load.Prepare(trio), Stopwatch.StartNew());
                var costs = Array.ConvertAll(Marks, mark => Cost(trio, work, () => watch.Elapsed.TotalSeconds >= mark * settings.Trial));
                Console.WriteLine($"| {load.Name} | {costs[0]:n0} | {costs[1]:n0} | {costs[3]:n0} | {costs[1] / costs[3]:0.00} |");
            }
            finally
            {
                RunningNodes.KillAll();
                if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
            }
        }

        return 0;
    }

    private static double Cost(HarperTrio trio, Func<int> work, Func<bool> ended)
    {
        var (before, requests) = (CpuSeconds(), 0);
        do requests += work();
        while (!ended());
        return (CpuSeconds() - before) * 1e6 / requests;

        double CpuSeconds() => trio.ProcessIds.Sum(process => ProcessUsage.Of(process).CpuSeconds);
    }
}
