using System.Diagnostics;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Rows;

namespace Harper.Bench.Rivals;

/// <summary>
/// Inserts at a fixed rate, and asks the other node for some of these records until each is there. A record's time runs from when its insert was due, so a
/// stall counts for every record that it holds up.
/// </summary>
internal sealed class LoadedVisibility
{
    /// <summary>Asking for more records would be a load of its own.</summary>
    private const int SamplesPerSecond = 200;

    /// <summary>The inserts that are answered, and not yet looked for. Its lock wakes the watcher without spinning.</summary>
    private readonly Queue<(int Number, long AnsweredAt)> _answered = new();
    private bool _hasEnded;

    public static Percentiles Measure(IReplicatedTable table, int records, int connections, double perSecond)
    {
        // By chance, so that the samples do not fall into step with a connection or with a node's pauses.
        var random = new Random(11);
        var isSample = Enumerable.Range(0, records).Select(number => number == 0 || random.NextDouble() * perSecond < SamplesPerSecond).ToArray();
        var (run, inserts) = (new LoadedVisibility(), table.Inserts(records, 1));
        using var watcher = table.Watch([.. Enumerable.Range(0, records).Select(number => BenchRecords.SequentialKey(number))]);
        var watching = Task.Factory.StartNew(() => run.Watch(watcher), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        double[] answers;
        try
        {
            answers = PacedRun.Run(() => run.Noting(inserts(), isSample), records, connections, perSecond);
        }
        finally
        {
            run.End();
        }

        var seen = watching.GetAwaiter().GetResult();
        table.Verify(records);
        return Percentiles.Of(seen.Select(sample => answers[sample.Number] + sample.AfterAnswerMs));
    }

    private LoadClient Noting(LoadClient client, bool[] isSample) => new(client.Connection, number =>
    {
        client.Send(number);
        if (!isSample[number]) return;
        lock (_answered)
        {
            _answered.Enqueue((number, Stopwatch.GetTimestamp()));
            Monitor.Pulse(_answered);
        }
    });

    private void End()
    {
        lock (_answered)
        {
            _hasEnded = true;
            Monitor.Pulse(_answered);
        }
    }

    private List<(int Number, double AfterAnswerMs)> Watch(RowClient watcher)
    {
        List<(int, double)> seen = [];
        while (Next() is var (number, answeredAt))
        {
            VisibilityRun.AskUntilFound(watcher, number);
            seen.Add((number, Stopwatch.GetElapsedTime(answeredAt).TotalMilliseconds));
        }

        return seen;
    }

    private (int Number, long AnsweredAt)? Next()
    {
        lock (_answered)
        {
            while (_answered.Count == 0 && !_hasEnded) Monitor.Wait(_answered);
            return _answered.TryDequeue(out var next) ? next : null;
        }
    }
}
