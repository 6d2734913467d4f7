using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Results;
using Harper.Bench.Rows;

namespace Harper.Bench.Rivals;

/// <summary>A delay that is measured of every contender, and of the <see cref="BarePair"/>.</summary>
/// <param name="Run">Gets a maker of empty tables, the share of the row's records, and the rate that is common to all contenders. Null: left out.</param>
internal sealed record DelayRow(string Name, string Title, Func<Func<IReplicatedTable>, double, CommonRate, DelayFigures?> Run)
{
    private const int Samples = 2000;
    private const int WarmUpSamples = 5000, WarmUpPerSecond = 1500;
    private const double LeastOfWarmTrial = 0.2;
    private const int Connections = 4;
    private const int RecordsForHighest = 10_000;
    private const double ShareOfHighest = 0.6;
    private const int Seconds = 15, SecondsOfVisible = 6;

    public static readonly DelayRow[] All =
    [
        new("visible", "replication lag of an isolated insert", (makeTable, scale, _) => Visible(makeTable, scale)),
        VisibleAt(10), VisibleAt(30), VisibleAt(60),
        new("steady", "inserts at 60% of each system's peak throughput, 4 connections", (makeTable, scale, _) => Steady(makeTable, scale)),
    ];

    /// <summary>
    /// Inserts that are each a message between the nodes. Under load those are few, and the code for them would be compiled in the middle of a measured row:
    /// this system does that after hundreds of calls. So only a small trial shortens this.
    /// </summary>
    public static void WarmUp(Func<IReplicatedTable> makeTable, double scale)
    {
        var records = (int)(WarmUpSamples * Math.Min(1, scale / LeastOfWarmTrial));
        var (table, keys) = (makeTable(), VisibilityRun.Keys(records));
        var writer = table.Inserts(keys.Count, 1)();
        using var closing = writer.Connection;
        using var watcher = table.Watch(keys);
        for (var number = 0; number < keys.Count; number++)
        {
            writer.Send(number);
            VisibilityRun.AskUntilFound(watcher, number);
        }

        LoadedVisibility.Measure(makeTable(), Math.Max(Connections, records), Connections, WarmUpPerSecond);
    }

    /// <summary>The most single inserts that a system answers in a second.</summary>
    public static double Highest(Func<IReplicatedTable> makeTable, double scale)
    {
        var (table, records) = (makeTable(), Math.Max(Connections, (int)(RecordsForHighest * scale)));
        using var run = new LoadRun(table.Inserts(records, 1), Connections);
        var seconds = run.Send(records).Elapsed.TotalSeconds;
        table.Verify(records);
        return records / seconds;
    }

    /// <summary>A system that cannot take the rate is left out, since its figure would only say how long the row lasted.</summary>
    private static DelayRow VisibleAt(int percent) =>
        new($"visible-{percent}", $"lag at {percent}% of PostgreSQL's throughput", (makeTable, scale, rate) => VisibleAt(percent, makeTable, scale, rate));

    private static DelayFigures? VisibleAt(int percent, Func<IReplicatedTable> makeTable, double scale, CommonRate rate)
    {
        var perSecond = rate.PerSecond * percent / 100;
        var records = Math.Max(Connections, (int)(perSecond * SecondsOfVisible * scale));
        return perSecond > rate.OwnHighest ? null : new DelayFigures(LoadedVisibility.Measure(makeTable(), records, Connections, perSecond), perSecond);
    }

    private static DelayFigures Visible(Func<IReplicatedTable> makeTable, double scale)
    {
        var (table, keys) = (makeTable(), VisibilityRun.Keys(Math.Max(1, (int)(Samples * scale))));
        return new DelayFigures(VisibilityRun.Measure(table.Inserts(keys.Count, 1), () => table.Watch(keys), keys.Count).Visible, null);
    }

    private static DelayFigures Steady(Func<IReplicatedTable> makeTable, double scale)
    {
        var perSecond = ShareOfHighest * Highest(makeTable, scale);
        var (table, records) = (makeTable(), Math.Max(Connections, (int)(perSecond * Seconds * scale)));
        var answers = PacedRun.Run(table.Inserts(records, 1), records, Connections, perSecond);
        table.Verify(records);
        return new DelayFigures(Percentiles.Of(answers), perSecond);
    }
}
