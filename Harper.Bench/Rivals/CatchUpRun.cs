using System.Diagnostics;
using Harper.Bench.Load;
using Harper.Bench.Measure;
using Harper.Bench.Results;

namespace Harper.Bench.Rivals;

/// <summary>Stops the second node, loads the first, and measures from the start of the second's process until it has all records.</summary>
internal static class CatchUpRun
{
    public static RivalFigures Run(IContender contender, IContenderTable table, int requests, int batch, int connections)
    {
        var records = requests * batch;
        contender.StopSecond();
        using var run = new LoadRun(table.Inserts(records, batch), connections);
        var load = run.Send(requests);
        var (cpu, own, started) = (contender.CpuSeconds, OwnCpu(), Stopwatch.GetTimestamp());
        contender.StartSecond();

        // Connections overtake each other, so the last request of each must have arrived.
        for (var request = requests; request > requests - connections; request--) table.WaitFor(BenchRecords.SequentialKey((request * batch) - 1));
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        var figures = new RivalFigures(records / seconds, (contender.CpuSeconds - cpu) / records * 1e6, (OwnCpu() - own) / records * 1e6, load.Answers);
        table.Verify(records);
        return figures;

        static double OwnCpu() => ProcessUsage.Of(Environment.ProcessId).CpuSeconds;
    }
}
