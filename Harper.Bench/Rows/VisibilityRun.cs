using System.Diagnostics;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Results;
using Harper.Bench.Systems;

namespace Harper.Bench.Rows;

/// <summary>Inserts one record after the other on one node, and asks the other node for each until it is there.</summary>
internal static class VisibilityRun
{
    private const int WarmUp = 100;

    public static void Run(BenchPair pair, int samples, RoundFigures figures)
    {
        var (table, keys) = (pair.MakeTable(), Keys(samples));
        var inserts = LoadClient.OverHttp(pair.A.Operations, ThroughputRun.Requests(table, 0, keys.Count, 1, BenchRecords.SequentialKey));
        (figures.Acknowledged, figures.Visible) = Measure(inserts, () => RowClient.OverHttp(pair.B.Operations, table, keys), keys.Count);
        pair.Verify(table, keys.Count);
    }

    /// <summary>The keys of so many samples, and of the inserts before them.</summary>
    public static List<string> Keys(int samples) => [.. Enumerable.Range(0, WarmUp + samples).Select(number => BenchRecords.SequentialKey(number))];

    public static (Percentiles Acknowledged, Percentiles Visible) Measure(Func<LoadClient> inserts, Func<RowClient> watch, int keys)
    {
        var writer = inserts();
        using var closing = writer.Connection;
        using var watcher = watch();
        var (acknowledged, visible) = (new List<double>(keys), new List<double>(keys));
        var random = new Random(11);
        for (var i = 0; i < keys; i++)
        {
            var started = Stopwatch.GetTimestamp();
            writer.Send(i);
            var answered = Stopwatch.GetElapsedTime(started);
            AskUntilFound(watcher, i);
            var seen = Stopwatch.GetElapsedTime(started);
            if (i < WarmUp) continue;
            acknowledged.Add(answered.TotalMilliseconds);
            visible.Add(seen.TotalMilliseconds);
            // The pause is random, so that the inserts do not fall into step with what the node does at fixed intervals.
            Thread.Sleep(random.Next(5));
        }

        return (Percentiles.Of(acknowledged), Percentiles.Of(visible));
    }

    public static void AskUntilFound(RowClient watcher, int number)
    {
        var started = Stopwatch.GetTimestamp();
        while (!watcher.Finds(number))
        {
            if (Stopwatch.GetElapsedTime(started) > TimeSpan.FromSeconds(30)) throw new BenchFailure("a record was not seen on the other node within 30 s");
            // Asking without a pause would take the cores that the nodes need.
            ShortSleep.For(0.1);
        }
    }

    /// <summary>Counts how often each node syncs per acknowledged single insert.</summary>
    public static void CountSyncs(BenchPair pair, RoundFigures figures)
    {
        const int Writes = 300;
        figures.SyncsPerWrite = Syncs(pair, pair.A, Writes);
        figures.SyncsPerAppliedWrite = Syncs(pair, pair.B, Writes);
    }

    private static double? Syncs(BenchPair pair, BenchNode counted, int writes)
    {
        var table = pair.MakeTable();
        var requests = ThroughputRun.Requests(table, 0, writes, 1, BenchRecords.SequentialKey);
        var syncs = SyncCounter.During(counted.ProcessId, () =>
        {
            var since = Stopwatch.GetTimestamp();
            LoadRun.Run(pair.A.Operations, requests, 1);
            pair.WaitForAll(table, writes, BenchRecords.SequentialKey, since, batch: 1);
        });
        return syncs / (double)writes;
    }
}
