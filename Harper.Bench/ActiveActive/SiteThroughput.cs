using System.Diagnostics;
using Harper.Bench.Measure;
using Harper.Bench.Transfers;

namespace Harper.Bench.ActiveActive;

/// <summary>Runs pgbench on both servers of each pair. A turn ends when each server has applied the other's transactions.</summary>
internal sealed class SiteThroughput(Pgbench pgbench, double trial)
{
    private const int Scale = 4, Clients = 12, Turns = 5, TurnSeconds = 4, WarmUpSeconds = 60;

    private static readonly PgbenchWorkload Workload = new(IsSelectOnly: false, "prepared");

    public void Print(HarperSites ours, PglogicalSites theirs)
    {
        var scale = Scaled(Scale);
        pgbench.Fill(ours, scale, "dtpg");
        ReplicationBarrier.Await(ours);
        theirs.Fill(pgbench, scale);
        Measure(ours, Scaled(WarmUpSeconds));

        // The speed of a shared machine changes within seconds, so the systems take turns.
        var turns = Enumerable.Range(0, Turns).Select(_ => (Ours: TakeTurn(ours), Theirs: TakeTurn(theirs))).ToList();
        Console.WriteLine($"\n| {Workload} on both servers | Transactions per second | CPU time per transaction | The four sums agree |\n|---|---|---|---|");
        PrintRow("Harper for .NET", ours, turns.Select(turn => turn.Ours));
        PrintRow("PostgreSQL with pglogical", theirs, turns.Select(turn => turn.Theirs));
        if (!SumsAgree(ours)) throw new BenchFailure("the account, teller and branch balances differ from the history");
    }

    private static bool SumsAgree(ISitePair pair) => pair.Ask(0, Pgbench.SumsAgree) is 1L && pair.Ask(1, Pgbench.SumsAgree) is 1L;

    private static void PrintRow(string name, ISitePair pair, IEnumerable<TransferFigures> turns)
    {
        var median = turns.OrderBy(turn => turn.PerSecond).ElementAt(Turns / 2);
        Console.WriteLine($"| {name} | {median.PerSecond:n0} | {median.CpuMilliseconds:0.00} ms | {(SumsAgree(pair) ? "yes" : "no")} |");
    }

    private int Scaled(int amount) => Math.Max(1, (int)(amount * trial));

    /// <summary>While it waits for its turn, an idle node gives back its heap and most of its caches.</summary>
    private TransferFigures TakeTurn(ISitePair pair)
    {
        Measure(pair, 1);
        return Measure(pair, Scaled(TurnSeconds));
    }

    private TransferFigures Measure(ISitePair pair, int seconds)
    {
        var run = pgbench.Measure(pair, Workload, Clients, seconds);
        var (transactions, cpu, watch) = (run.PerSecond * seconds, CpuSeconds(), Stopwatch.StartNew());
        ReplicationBarrier.Await(pair);
        return new TransferFigures(transactions / (seconds + watch.Elapsed.TotalSeconds), run.CpuMilliseconds + ((CpuSeconds() - cpu) * 1000 / transactions));

        double CpuSeconds() => pair.ProcessIds.Sum(ProcessUsage.CpuSecondsWithChildren);
    }
}
