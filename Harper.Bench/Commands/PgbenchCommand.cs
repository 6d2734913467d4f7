using System.CommandLine;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;
using Harper.Bench.Transfers;

namespace Harper.Bench.Commands;

/// <summary>Prints the rate of pgbench on three nodes, and on PostgreSQL with a synchronous standby.</summary>
internal static class PgbenchCommand
{
    private const int Turns = 3, Clients = 16;

    /// <summary>Our nodes optimize a method after 4,096 calls, and each gets a third of the transactions.</summary>
    private const int WarmingTransactions = 15_000;

    private static readonly Option<int[]> Scales = new("--scale") { Description = "The number of branches, for each row", DefaultValueFactory = _ => [1, 10] };
    private static readonly Option<int> Seconds = new("--seconds") { Description = "How long each turn lasts", DefaultValueFactory = _ => 5 };

    public static Command Create() =>
        new("pgbench", "pgbench with 16 clients over three nodes, beside PostgreSQL with a synchronous standby") { Scales, Seconds };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var postgres = PostgresPair.Find() ?? throw new BenchFailure("PostgreSQL is missing: install the package postgresql");
        var (folder, pgbench) = (Path.Combine(settings.Folder, "pgbench"), new Pgbench(Path.GetDirectoryName(postgres.Program)!));
        var (seconds, warmed) = (Math.Max(1, (int)(parse.GetValue(Seconds) * settings.Trial)), 0d);
        try
        {
            using var ours = new HarperBank(settings.Build(Console.WriteLine), Path.Combine(folder, "ours"));
            using var theirs = new PostgresBank(postgres, Path.Combine(folder, "postgres"));
            Console.WriteLine($"| Scale | this system | PostgreSQL {postgres.Version} |\n|---|---|---|");
            foreach (var scale in parse.GetValue(Scales)!)
            {
                var (ourFill, theirFill) = (pgbench.Fill(ours, scale), pgbench.Fill(theirs, scale));
                while (warmed < WarmingTransactions * settings.Trial) warmed += pgbench.Transfer(ours, Clients, seconds).PerSecond * seconds;

                // The speed of a shared machine changes within seconds, so the two take turns.
                var turns = Enumerable.Range(0, Turns)
                    .Select(_ => (Ours: pgbench.Transfer(ours, Clients, seconds), Theirs: pgbench.Transfer(theirs, Clients, seconds))).ToList();
                Console.WriteLine($"| {scale} | {Cell(turns.Select(turn => turn.Ours), ourFill)} | {Cell(turns.Select(turn => turn.Theirs), theirFill)} |");
            }

            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }
    }

    private static string Cell(IEnumerable<TransferFigures> turns, TimeSpan fill)
    {
        var median = turns.OrderBy(turn => turn.PerSecond).ElementAt(Turns / 2);
        return $"{median.PerSecond:n0} a second, CPU {median.CpuMilliseconds:0.00} ms, filled in {fill.TotalSeconds:0.0} s";
    }
}
