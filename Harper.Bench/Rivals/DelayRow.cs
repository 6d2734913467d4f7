using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Results;
using Harper.Bench.Rows;

namespace Harper.Bench.Rivals;

/// <summary>A delay that is measured of every contender, and of the <see cref="BarePair"/>.</summary>
/// <param name="Run">Gets a maker of empty tables, and the share of the row's records.</param>
internal sealed record DelayRow(string Name, string Title, Func<Func<IReplicatedTable>, double, DelayFigures> Run)
{
    private const int Samples = 2000;
    private const int WarmUpSamples = 5000;
    private const int Connections = 4;
    private const int RecordsForHighest = 10_000;
    private const double ShareOfHighest = 0.6;
    private const int Seconds = 15;

    public static readonly DelayRow[] All =
    [
        new("visible", "a lone insert, until the other node shows it", Visible),
        new("steady", "answers at 60 % of a system's own highest rate, 4 connections", Steady),
    ];

    /// <summary>
    /// Lone inserts, each of which is a message between the nodes. Under load those are few, and the code for them would be compiled in the middle of a measured
    /// row: this system does that after 4,096 calls.
    /// </summary>
    public static void WarmUp(Func<IReplicatedTable> makeTable, double scale) => Visible(makeTable, scale * WarmUpSamples / Samples);

    private static DelayFigures Visible(Func<IReplicatedTable> makeTable, double scale)
    {
        var (table, keys) = (makeTable(), VisibilityRun.Keys(Math.Max(1, (int)(Samples * scale))));
        return new DelayFigures(VisibilityRun.Measure(table.Inserts(keys.Count, 1), () => table.Watch(keys), keys.Count).Visible, null);
    }

    private static DelayFigures Steady(Func<IReplicatedTable> makeTable, double scale)
    {
        var perSecond = ShareOfHighest * Highest(makeTable(), Math.Max(Connections, (int)(RecordsForHighest * scale)));
        var (table, records) = (makeTable(), Math.Max(Connections, (int)(perSecond * Seconds * scale)));
        var answers = PacedRun.Run(table.Inserts(records, 1), records, Connections, perSecond);
        table.Verify(records);
        return new DelayFigures(Percentiles.Of(answers), perSecond);
    }

    private static double Highest(IReplicatedTable table, int records)
    {
        using var run = new LoadRun(table.Inserts(records, 1), Connections);
        var seconds = run.Send(records).Elapsed.TotalSeconds;
        table.Verify(records);
        return records / seconds;
    }
}
