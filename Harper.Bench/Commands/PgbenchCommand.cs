using System.CommandLine;
using Harper.Bench.Rivals;
using Harper.Bench.Systems;
using Harper.Bench.Tpcc;
using Harper.Bench.Transfers;

namespace Harper.Bench.Commands;

/// <summary>Prints the rate of pgbench on one node and on three, beside PostgreSQL with as many servers.</summary>
internal static class PgbenchCommand
{
    private const int Turns = 3, Clients = 12;

    private const int TpccWarmUp = 10;

    /// <summary>
    /// The minimum per node. The JIT optimizes a method after 400 calls, and each of TPC-C's two main transactions is under half of the mix.
    /// </summary>
    private const int WarmUpTransactions = 1200;

    /// <summary>Each turn reconnects, and a TPC-C client prepares over a hundred statements, so its turns are longer.</summary>
    private const int TpccTurnFactor = 2;

    /// <summary>Each has its warm-up in seconds per node. The JIT needs less time for a workload that shares code with the one before.</summary>
    private static readonly (PgbenchWorkload Workload, int WarmUp)[] Workloads =
    [
        (new(IsSelectOnly: true, "prepared"), 5),
        (new(IsSelectOnly: true, "simple"), 2),
        (new(IsSelectOnly: false, "prepared"), 10),
        (new(IsSelectOnly: false, "simple"), 2),
    ];

    private static readonly Option<int> Scale = new("--scale") { Description = "Branches, with 100,000 accounts each", DefaultValueFactory = _ => 4 };
    private static readonly Option<int> Warehouses = new("--warehouses") { Description = "For TPC-C; 0 skips it", DefaultValueFactory = _ => 4 };
    private static readonly Option<int> Seconds = new("--seconds") { Description = "How long each turn lasts", DefaultValueFactory = _ => 4 };
    private static readonly Option<int[]> Nodes = new("--nodes") { Description = "The size of the cluster: 1 or 3", DefaultValueFactory = _ => [1, 3] };

    private static readonly Option<string> InitSteps = new("--init-steps")
    {
        Description = "Passed to pgbench -i; dtpgv creates the primary keys before it loads the rows",
        DefaultValueFactory = _ => Pgbench.DefaultSteps,
    };

    public static Command Create() =>
        new("pgbench", "pgbench with 12 clients on one node and on three, against PostgreSQL alone and with two standbys")
        {
            Nodes, Scale, Warehouses, Seconds, InitSteps,
        };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var postgres = PostgresPair.Find() ?? throw new BenchFailure("PostgreSQL is missing: install the package postgresql");
        var sizes = parse.GetValue(Nodes)!.Distinct().ToList();
        if (sizes.Exists(nodes => nodes is not (1 or 3))) throw new BenchFailure("--nodes is 1 or 3");
        var (build, folder) = (settings.Build(Console.WriteLine), Path.Combine(settings.Folder, "pgbench"));
        var pgbench = new Pgbench(Path.GetDirectoryName(postgres.Program)!);
        var (steps, turnSeconds) = (parse.GetValue(InitSteps)!, Scaled(parse.GetValue(Seconds)));
        try
        {
            Console.WriteLine($"| Workload | Nodes | Harper for .NET | PostgreSQL {postgres.Version} | Throughput ratio |\n|---|---|---|---|---|");
            foreach (var nodes in sizes)
            {
                using var ours = new HarperBank(build, Path.Combine(folder, $"ours-{nodes}"), nodes);
                using var theirs = new PostgresBank(postgres, Path.Combine(folder, $"postgres-{nodes}"), nodes);
                Console.WriteLine($"| `pgbench -i -I {steps} -s {parse.GetValue(Scale)}` | {nodes} | {Filled(ours)} | {Filled(theirs)} | |");
                foreach (var (workload, warmUp) in Workloads)
                {
                    var line = Row($"{workload}", warmUp, turnSeconds, ours, theirs, (bank, seconds) => pgbench.Measure(bank, workload, Clients, seconds));
                    if (!workload.IsSelectOnly) Array.ForEach<IBank>([ours, theirs], pgbench.CheckBalances);
                    Console.WriteLine(line);
                }

                if (parse.GetValue(Warehouses) is not (> 0 and var warehouses)) continue;
                var tpcc = new TpccRun(pgbench, folder, warehouses);
                foreach (var bank in (IBank[])[ours, theirs]) tpcc.Load(bank);
                var title = $"derived from TPC-C, {warehouses} warehouses";
                var row = Row(title, TpccWarmUp, TpccTurnFactor * turnSeconds, ours, theirs, (bank, seconds) => tpcc.Measure(bank, Clients, seconds));
                foreach (var bank in (IBank[])[ours, theirs]) tpcc.CheckConsistency(bank);
                Console.WriteLine(row);
            }

            return 0;
        }
        finally
        {
            RunningNodes.KillAll();
            if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        }

        int Scaled(int seconds) => Math.Max(1, (int)(seconds * settings.Trial));

        string Filled(IBank bank) => $"{pgbench.Fill(bank, parse.GetValue(Scale), steps).TotalSeconds:0.0} s";

        string Row(string name, int warmUp, int seconds, IBank ours, IBank theirs, Func<IBank, int, TransferFigures> measure)
        {
            var nodes = ours.Connections.Count;
            var warmUpSeconds = Scaled(warmUp * nodes);
            var transactions = measure(ours, warmUpSeconds).PerSecond * warmUpSeconds;
            while (transactions < WarmUpTransactions * nodes * settings.Trial) transactions += measure(ours, seconds).PerSecond * seconds;
            measure(theirs, 1);

            // The speed of a shared machine changes within seconds, so the two systems take turns.
            var turns = Enumerable.Range(0, Turns).Select(_ => (Ours: measure(ours, seconds), Theirs: measure(theirs, seconds))).ToList();
            var (own, other) = (Median(turns.Select(turn => turn.Ours)), Median(turns.Select(turn => turn.Theirs)));
            return $"| {name} | {nodes} | {Cell(own)} | {Cell(other)} | {own.PerSecond / other.PerSecond:0.00} |";
        }
    }

    private static TransferFigures Median(IEnumerable<TransferFigures> turns) => turns.OrderBy(turn => turn.PerSecond).ElementAt(Turns / 2);

    private static string Cell(TransferFigures figures) => $"{figures.PerSecond:n0} per second, CPU {figures.CpuMilliseconds:0.000} ms";
}
