using System.CommandLine;
using Harper.Bench.Links;
using Harper.Bench.Systems;

namespace Harper.Bench.Commands;

/// <summary>Prints the rate of a copy and the bytes of a record, over a link without delay and over a far one.</summary>
internal static class LinkCommand
{
    private static readonly Option<int> RoundTrip = new("--round-trip") { Description = "The added latency, in milliseconds", DefaultValueFactory = _ => 150 };
    private static readonly Option<int> Rounds = new("--rounds") { Description = "How often each link is measured", DefaultValueFactory = _ => 3 };

    private static readonly Option<string> Prefix = new("--addresses")
    {
        Description = "The first three numbers of the nodes' loopback addresses",
        DefaultValueFactory = _ => "127.0.0",
    };

    public static Command Create() => new("link", "Replication with and without network latency") { RoundTrip, Rounds, Prefix };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var folder = Path.Combine(settings.Folder, "link");
        int[] delays = [0, parse.GetValue(RoundTrip)];
        try
        {
            using var run = new LinkRun(settings.Build(Console.WriteLine), folder, parse.GetValue(Prefix)!, settings.Scaled(400_000, unit: 1000));
            var rounds = Enumerable.Range(0, Math.Max(1, parse.GetValue(Rounds))).Select(_ => Array.ConvertAll(delays, run.Join)).ToList();
            Console.WriteLine($"| Round trip | copy | of the rate without delay | joined after | CPU of a record | bytes of {run.JsonBytes:0} B JSON |");
            Console.WriteLine("|---|---|---|---|---|---|");
            for (var link = 0; link < delays.Length; link++)
            {
                var rate = Median(link, each => each.CopyRate);
                Console.WriteLine($"| {delays[link]} ms | {rate:n0} per second | {rate / Median(0, each => each.CopyRate):p0} "
                    + $"| {Median(link, each => each.JoinSeconds):0.0} s | {Median(link, each => each.CopyCpu):0.0} µs "
                    + $"| {Median(link, each => each.CopiedBytes):0} copied, {Median(link, each => each.StreamedBytes):0} streamed |");
            }

            return 0;

            double Median(int link, Func<LinkFigures, double> figure) => rounds.Select(round => figure(round[link])).Order().ElementAt(rounds.Count / 2);
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }
}
