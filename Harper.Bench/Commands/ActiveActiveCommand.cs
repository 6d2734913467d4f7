using System.CommandLine;
using Harper.Bench.ActiveActive;
using Harper.Bench.Links;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;
using Harper.Bench.Transfers;

namespace Harper.Bench.Commands;

/// <summary>Measures two nodes whose SQL tables have local constraints.</summary>
internal static class ActiveActiveCommand
{
    private const string Checkout = "checkout", Throughput = "pgbench", CatchUp = "catch-up";
    private const int Checkouts = 40, Missed = 1_000_000;

    private static readonly Option<string[]> Scenarios = new Option<string[]>("--scenario")
    {
        Description = "What to measure",
        DefaultValueFactory = _ => [Checkout, Throughput, CatchUp],
        AllowMultipleArgumentsPerToken = true,
    }.AcceptOnlyFromAmong(Checkout, Throughput, CatchUp);

    private static readonly Option<string> Prefix = new("--prefix")
    {
        Description = "The first three numbers of the servers' loopback addresses",
        DefaultValueFactory = _ => "127.0.0",
    };

    public static Command Create() =>
        new("active-active", "Two sites with local constraints: a checkout over a slow link, pgbench beside pglogical, and catching up") { Scenarios, Prefix };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var (scenarios, prefix) = (parse.GetValue(Scenarios)!, parse.GetValue(Prefix)!);
        var pglogical = PglogicalPair.Beside(PostgresPair.Find());
        if (pglogical is null && scenarios.Contains(Throughput)) throw new BenchFailure("pglogical is missing: install the package postgresql-15-pglogical");
        var (build, folder) = (settings.Build(Console.WriteLine), Path.Combine(settings.Folder, "active-active"));
        try
        {
            foreach (var scenario in scenarios.Distinct())
            {
                using var sites = new HarperSites(build, Path.Combine(folder, scenario), prefix, hasRelays: scenario == Checkout);
                if (scenario == Checkout) PrintCheckouts(sites, Scaled(Checkouts));
                else if (scenario == CatchUp) SiteCatchUp.Print(sites, Scaled(Missed / 4), Scaled(Missed));
                else
                {
                    using var rival = new PglogicalSites(pglogical!, folder, prefix);
                    new SiteThroughput(new Pgbench(Path.GetDirectoryName(pglogical!.Program)!), settings.Trial).Print(sites, rival);
                }
            }

            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }

        int Scaled(int amount) => Math.Max(1, (int)(amount * settings.Trial));
    }

    private static void PrintCheckouts(HarperSites sites, int runs)
    {
        sites.Ask(0, RegionRun.CheckoutSchema);
        ReplicationBarrier.Await(sites);
        foreach (var node in sites.Nodes) Time(node, 2 * runs, pauseMs: 0);
        Console.WriteLine("\n| Round trip between the nodes | A checkout on the first node | On the second node |\n|---|---|---|");
        foreach (var delay in (int[])[0, 150])
        {
            sites.Delay(delay);
            var times = sites.Nodes.ConvertAll(node => Time(node, runs, pauseMs: 10));
            Console.WriteLine($"| {delay} ms | {times[0]:0.0} ms | {times[1]:0.0} ms |");
        }

        static double Time(BenchNode node, int runs, int pauseMs) => RegionRun.Time(node, 1, (client, _) => RegionRun.Checkout(client), runs, pauseMs);
    }
}
