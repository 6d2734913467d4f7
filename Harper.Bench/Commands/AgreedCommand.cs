using System.CommandLine;
using Harper.Bench.Agreed;
using Harper.Bench.Measure;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Prints the rate of conditional writes on three nodes, here and in etcd.</summary>
internal static class AgreedCommand
{
    private static readonly int[] Clients = [1, 64];

    private static readonly Option<string> Etcd = new("--etcd") { Description = "The program of etcd", DefaultValueFactory = _ => "etcd" };
    private static readonly Option<int> Seconds = new("--seconds") { Description = "How long each row lasts", DefaultValueFactory = _ => 4 };

    public static Command Create() => new("agreed", "Conditional writes to an agreed table on three nodes, beside three nodes of etcd") { Etcd, Seconds };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var (folder, etcd) = (Path.Combine(settings.Folder, "agreed"), parse.GetValue(Etcd)!);
        var time = TimeSpan.FromSeconds(Math.Max(1, parse.GetValue(Seconds)) * settings.Trial);
        var version = Tool.Run(etcd, "--version")?.Split('\n')[0].Split(' ')[^1] ?? throw new BenchFailure("etcd is missing: install the package etcd-server");
        try
        {
            // Our nodes compile their code anew while they run, which etcd does not.
            var ours = Measure(new HarperTrio(settings.Build(Console.WriteLine), Path.Combine(folder, "ours")), time, warmUp: time * 4);
            var theirs = Measure(new EtcdTrio(etcd, Path.Combine(folder, "etcd")), time, warmUp: time);
            Console.WriteLine($"| Clients | this system | etcd {version} |\n|---|---|---|");
            for (var row = 0; row < Clients.Length; row++) Console.WriteLine($"| {Clients[row]} | {Cell(ours[row])} | {Cell(theirs[row])} |");
            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }

    private static string Cell(AgreedFigures figures) =>
        $"{figures.PerSecond:n0} a second, p50 {figures.Answers.P50:0.0} ms, p99 {figures.Answers.P99:0.0} ms, CPU {figures.CpuMicroseconds:n0} µs";

    private static AgreedFigures[] Measure(IDecidingTrio trio, TimeSpan time, TimeSpan warmUp)
    {
        using (trio)
        {
            Run(8, warmUp);
            return [.. Clients.Select(clients => Run(clients, time))];
        }

        AgreedFigures Run(int clients, TimeSpan length) => AgreedRun.RunAsync(trio, clients, length).GetAwaiter().GetResult();
    }
}
