using System.CommandLine;
using Harper.Bench.Agreed;
using Harper.Bench.Measure;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Prints the rate of conditional writes on three nodes, here and in etcd.</summary>
internal static class AgreedCommand
{
    private const int Turns = 3;

    /// <summary>Our nodes optimize a method after a number of calls, so a time would warm them up only on a quick machine.</summary>
    private const int WarmingWrites = 9000;

    private static readonly int[] Clients = [1, 64];

    private static readonly Option<string> Etcd = new("--etcd") { Description = "The program of etcd", DefaultValueFactory = _ => "etcd" };
    private static readonly Option<int> Seconds = new("--seconds") { Description = "How long each row lasts", DefaultValueFactory = _ => 4 };

    public static Command Create() => new("agreed", "Strongly consistent conditional writes on three nodes, against etcd") { Etcd, Seconds };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var (folder, etcd) = (Path.Combine(settings.Folder, "agreed"), parse.GetValue(Etcd)!);
        var time = TimeSpan.FromSeconds(Math.Max(1, parse.GetValue(Seconds)) * settings.Trial);
        var version = Tool.Run(etcd, "--version")?.Split('\n')[0].Split(' ')[^1] ?? throw new BenchFailure("etcd is missing: install the package etcd-server");
        try
        {
            using var ours = new HarperTrio(settings.Build(Console.WriteLine), Path.Combine(folder, "ours"));
            using var theirs = new EtcdTrio(etcd, Path.Combine(folder, "etcd"));
            Console.WriteLine($"| Clients | Harper for .NET | etcd {version} |\n|---|---|---|");
            foreach (var clients in Clients)
            {
                for (var written = 0; written < WarmingWrites * settings.Trial;) written += Run(ours, clients, time).Answers.Count;
                Run(theirs, clients, time / Turns);

                // The speed of a shared machine changes within seconds, so the two take turns.
                var turns = Enumerable.Range(0, Turns)
                    .Select(_ => (Ours: Run(ours, clients, time / Turns), Theirs: Run(theirs, clients, time / Turns))).ToList();
                Console.WriteLine($"| {clients} | {Cell(Median(turns.Select(turn => turn.Ours)))} | {Cell(Median(turns.Select(turn => turn.Theirs)))} |");
            }

            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }

    private static string Cell(AgreedFigures figures) =>
        $"{figures.PerSecond:n0} per second, p50 {figures.Answers.P50:0.0} ms, p99 {figures.Answers.P99:0.0} ms, CPU {figures.CpuMicroseconds:n0} µs";

    private static AgreedFigures Median(IEnumerable<AgreedFigures> turns) => turns.OrderBy(turn => turn.PerSecond).ElementAt(Turns / 2);

    private static AgreedFigures Run(IDecidingTrio trio, int clients, TimeSpan time)
    {
        // What the run before has left to do must not count for this one.
        Thread.Sleep(300);
        return AgreedRun.RunAsync(trio, clients, time).GetAwaiter().GetResult();
    }
}
