using System.CommandLine;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;
using Harper.Bench.Transfers;

namespace Harper.Bench.Commands;

/// <summary>Prints the rate of pgbench on three nodes, and on PostgreSQL with a synchronous standby.</summary>
internal static class PgbenchCommand
{
    private const int Turns = 3, Clients = 16;

    /// <summary>Our nodes optimize a method after a number of calls, and each gets a third of the transactions. A slow machine stops at the time.</summary>
    private const int WarmingTransactions = 20_000, WarmingSeconds = 60;

    private static readonly Option<int[]> Scales = new("--scale") { Description = "The number of branches, for each row", DefaultValueFactory = _ => [1, 10] };
    private static readonly Option<int> Seconds = new("--seconds") { Description = "How long each turn lasts", DefaultValueFactory = _ => 4 };
    private static readonly Option<bool> Whole = new("--whole") { Description = "100,000 accounts for each branch, and not for all together" };

    public static Command Create() =>
        new("pgbench", "pgbench with 16 clients over three nodes, beside PostgreSQL with a synchronous standby") { Scales, Seconds, Whole };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var postgres = PostgresPair.Find() ?? throw new BenchFailure("PostgreSQL is missing: install the package postgresql");
        var folder = Path.Combine(settings.Folder, "pgbench");
        var pgbench = new Pgbench(Path.GetDirectoryName(postgres.Program)!, folder);
        var (seconds, filled, isWarm) = (Math.Max(1, (int)(parse.GetValue(Seconds) * settings.Trial)), 0, false);
        try
        {
            using var ours = new HarperBank(settings.Build(Console.WriteLine), Path.Combine(folder, "ours"));
            using var theirs = new PostgresBank(postgres, Path.Combine(folder, "postgres"));
            Console.WriteLine($"| Branches, accounts | this system | PostgreSQL {postgres.Version} |\n|---|---|---|");
            foreach (var scale in parse.GetValue(Scales)!)
            {
                var size = new BankSize(scale, parse.GetValue(Whole) ? scale : 1);
                if (size.Scale != filled)
                    Console.WriteLine($"| filling {size.Accounts:n0} accounts | {Filled(ours, size.Scale)} | {Filled(theirs, filled = size.Scale)} |");
                foreach (var bank in (IBank[])[ours, theirs]) pgbench.Open(bank, size);
                if (!isWarm) Warm(pgbench, ours, theirs, size, settings.Trial);
                isWarm = true;

                // The speed of a shared machine changes within seconds, so the two take turns.
                var turns = Enumerable.Range(0, Turns)
                    .Select(_ => (Ours: pgbench.Transfer(ours, size, Clients, seconds), Theirs: pgbench.Transfer(theirs, size, Clients, seconds))).ToList();
                Console.WriteLine($"| {scale}, {size.Accounts:n0} | {Cell(turns.Select(turn => turn.Ours))} | {Cell(turns.Select(turn => turn.Theirs))} |");
            }

            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }

        string Filled(IBank bank, int scale) => $"{pgbench.Fill(bank, scale).TotalSeconds:0.0} s";
    }

    /// <summary>PostgreSQL has only caches to fill.</summary>
    private static void Warm(Pgbench pgbench, IBank ours, IBank theirs, BankSize size, double trial)
    {
        const int Step = 5;
        pgbench.Transfer(theirs, size, Clients, seconds: 1);
        for (var (done, seconds) = (0d, 0); done < WarmingTransactions * trial && seconds < WarmingSeconds * trial; seconds += Step)
            done += pgbench.Transfer(ours, size, Clients, Step).PerSecond * Step;
    }

    private static string Cell(IEnumerable<TransferFigures> turns)
    {
        var median = turns.OrderBy(turn => turn.PerSecond).ElementAt(Turns / 2);
        return $"{median.PerSecond:n0} a second, CPU {median.CpuMilliseconds:0.00} ms";
    }
}
