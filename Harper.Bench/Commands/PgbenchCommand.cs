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

    /// <summary>Each turn reconnects, and a TPC-C client prepares over a hundred statements, so its turns are longer.</summary>
    private const int TpccTurnFactor = 2;

    /// <summary>Each has its warm-up in seconds per node. The JIT needs less time for a workload that shares code with the one before.</summary>
    private static readonly (PgbenchWorkload Workload, int WarmUp)[] Workloads =
    [
        (new(IsSelectOnly: true, "prepared"), 5),
        (new(IsSelectOnly: true, "simple"), 2),
        (new(IsSelectOnly: false, "prepared"), 12),
        (new(IsSelectOnly: false, "simple"), 2),
    ];

    private static readonly Option<int> Scale = new("--scale") { Description = "Branches of 100,000 accounts; 0 skips pgbench", DefaultValueFactory = _ => 4 };
    private static readonly Option<int> Warehouses = new("--warehouses") { Description = "For TPC-C; 0 skips it", DefaultValueFactory = _ => 4 };
    private static readonly Option<int> Seconds = new("--seconds") { Description = "How long each turn lasts", DefaultValueFactory = _ => 4 };
    private static readonly Option<int[]> Nodes = new("--nodes") { Description = "The size of the cluster: 1 or 3", DefaultValueFactory = _ => [1, 3] };
    private static readonly Option<string> Baseline = new("--baseline") { Description = "A revision, or the folder of a build, to measure as well" };
    private static readonly Option<bool> PreparedOnly = new("--prepared-only") { Description = "Skips the runs with the simple query protocol" };
    private static readonly Option<bool> WritesOnly = new("--writes-only") { Description = "Skips the runs of pgbench -S" };
    private static readonly Option<bool> FirstMinute = new("--first-minute") { Description = "Also measures the first minute, without a warm-up" };

    private static readonly Option<string> InitSteps = new("--init-steps")
    {
        Description = "Passed to pgbench -i; dtpgv creates the primary keys before it loads the rows",
        DefaultValueFactory = _ => Pgbench.DefaultSteps,
    };

    /// <summary>
    /// The JIT instruments a method after 400 calls, and optimizes it after 400 more. The default is enough for TPC-C's two main transactions.
    /// The three rare ones keep the JIT busy for about three times as long.
    /// </summary>
    private static readonly Option<int> WarmUp = new("--warm-up")
    {
        Description = "The fewest transactions per node before a workload is measured",
        DefaultValueFactory = _ => 2000,
    };

    public static Command Create() =>
        new("pgbench", "pgbench with 12 clients on one node and on three, against PostgreSQL alone and with two standbys")
        {
            Nodes, Scale, Warehouses, Seconds, WarmUp, InitSteps, Baseline, PreparedOnly, WritesOnly, FirstMinute,
        };

    public static int Execute(BenchSettings settings, ParseResult parse)
    {
        var postgres = PostgresPair.Find() ?? throw new BenchFailure("PostgreSQL is missing: install the package postgresql");
        var sizes = parse.GetValue(Nodes)!.Distinct().ToList();
        if (sizes.Exists(nodes => nodes is not (1 or 3))) throw new BenchFailure("--nodes is 1 or 3");
        var (build, folder) = (settings.Build(Console.WriteLine), Path.Combine(settings.Folder, "pgbench"));
        var pgbench = new Pgbench(Path.GetDirectoryName(postgres.Program)!);
        var (steps, turnSeconds) = (parse.GetValue(InitSteps)!, Scaled(parse.GetValue(Seconds)));
        var baseline = parse.GetValue(Baseline) is { } revision ? Revision.Build("baseline", revision, settings.Folder, Console.WriteLine) : null;
        try
        {
            List<string> headings = ["Workload", "Nodes", "Harper for .NET", $"PostgreSQL {postgres.Version}", "Throughput ratio"];
            if (baseline is not null) headings.AddRange($"Baseline {baseline.Version}", "CPU ratio to the baseline");
            Console.WriteLine($"| {string.Join(" | ", headings)} |\n|{string.Concat(headings.Select(_ => "---|"))}");
            foreach (var nodes in sizes)
            {
                using var ours = new HarperBank(build, Path.Combine(folder, $"ours-{nodes}"), nodes);
                using var theirs = new PostgresBank(postgres, Path.Combine(folder, $"postgres-{nodes}"), nodes);
                using var earlier = baseline is null ? null : new HarperBank(baseline, Path.Combine(folder, $"baseline-{nodes}"), nodes, first: 12);
                List<IBank> banks = earlier is null ? [ours, theirs] : [ours, theirs, earlier];
                var hasAccounts = parse.GetValue(Scale) > 0;
                if (hasAccounts)
                {
                    var loaded = $"| `pgbench -i -I {steps} -s {parse.GetValue(Scale)}` | {nodes} | {Filled(ours)} | {Filled(theirs)} | |";
                    Console.WriteLine(earlier is null ? loaded : $"{loaded} {Filled(earlier)} | |");
                }

                if (hasAccounts && parse.GetValue(FirstMinute))
                {
                    var workload = new PgbenchWorkload(IsSelectOnly: false, "prepared");
                    var figures = banks.ConvertAll(bank => pgbench.Measure(bank, workload, Clients, Scaled(60)));
                    Console.WriteLine(Format($"{workload}, first minute after a start", nodes, figures));
                }

                foreach (var (workload, warmUp) in hasAccounts ? Workloads : [])
                {
                    if (parse.GetValue(PreparedOnly) && workload.Protocol != "prepared") continue;
                    if (parse.GetValue(WritesOnly) && workload.IsSelectOnly) continue;
                    var line = Row($"{workload}", warmUp, turnSeconds, banks, (bank, seconds) => pgbench.Measure(bank, workload, Clients, seconds));
                    if (!workload.IsSelectOnly) banks.ForEach(pgbench.CheckBalances);
                    Console.WriteLine(line);
                }

                if (parse.GetValue(Warehouses) is not (> 0 and var warehouses)) continue;
                var tpcc = new TpccRun(pgbench, folder, warehouses);
                banks.ForEach(tpcc.Load);
                var title = $"derived from TPC-C, {warehouses} warehouses";
                var row = Row(title, TpccWarmUp, TpccTurnFactor * turnSeconds, banks, (bank, seconds) => tpcc.Measure(bank, Clients, seconds));
                banks.ForEach(tpcc.CheckConsistency);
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

        // The banks are this build, PostgreSQL and optionally the baseline.
        string Row(string name, int warmUp, int seconds, List<IBank> banks, Func<IBank, int, TransferFigures> measure)
        {
            var nodes = banks[0].Connections.Count;
            var warmUpSeconds = Scaled(warmUp * nodes);
            foreach (var bank in banks.OfType<HarperBank>())
            {
                var transactions = measure(bank, warmUpSeconds).PerSecond * warmUpSeconds;
                var wanted = parse.GetValue(WarmUp) * nodes * settings.Trial;
                while (transactions < wanted) transactions += measure(bank, seconds).PerSecond * seconds;
            }

            measure(banks[1], 1);

            // The speed of a shared machine changes within seconds, so the systems take turns.
            var turns = Enumerable.Range(0, Turns).Select(_ => banks.ConvertAll(TakeTurn)).ToList();
            var medians = banks.Select((_, index) => Median(turns.Select(turn => turn[index]))).ToList();
            return Format(name, nodes, medians);

            // While it waits for its turn, an idle node gives back its heap and most of its caches.
            TransferFigures TakeTurn(IBank bank)
            {
                if (settings.Trial >= 1) measure(bank, 1);
                return measure(bank, seconds);
            }
        }
    }

    private static string Format(string name, int nodes, List<TransferFigures> figures)
    {
        var (own, other) = (figures[0], figures[1]);
        var row = $"| {name} | {nodes} | {Cell(own)} | {Cell(other)} | {own.PerSecond / other.PerSecond:0.00} |";
        return figures is [_, _, var earlier] ? $"{row} {Cell(earlier)} | {own.CpuMilliseconds / earlier.CpuMilliseconds:0.00} |" : row;
    }

    private static TransferFigures Median(IEnumerable<TransferFigures> turns) => turns.OrderBy(turn => turn.PerSecond).ElementAt(Turns / 2);

    private static string Cell(TransferFigures figures) => $"{figures.PerSecond:n0} per second, CPU {figures.CpuMilliseconds:0.000} ms";
}
