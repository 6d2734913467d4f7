using System.Diagnostics;
using Harper.Bench.Measure;
using Harper.Bench.Report;
using Harper.Bench.Results;

namespace Harper.Bench.Scale;

/// <summary>Measures operations on one server, and prints a row for each. The CPU includes that of the bystander's writes.</summary>
internal sealed class ScaleMeter
{
    public const string Header =
        "| Operation | System | CPU for each | Elapsed | Peak memory | Longest stall of a bystander, ms | Disk |\n|---|---|---|---|---|---|---|";

    private const int BystanderPauseMs = 50, MemoryPauseMs = 250;

    public ScaleMeter(IScaleTarget target, ScaleConnection sql)
    {
        Target = target;
        Bystander.CreateTable(sql);
    }

    public IScaleTarget Target { get; }

    public Action<ScaleFigures>? Record { get; init; }

    /// <summary>Multiplies the pauses between probes, whose own CPU would distort a long measurement.</summary>
    public int PauseFactor { get; init; } = 1;

    /// <summary>Measures a short operation, after as many runs again to warm up. It gets the number of its run.</summary>
    public void Repeat(string name, int times, Action<int> operation)
    {
        for (var run = 0; run < times; run++) operation(run);
        Measure(name, times, () =>
        {
            for (var run = times; run < 2 * times; run++) operation(run);
        });
    }

    public void Measure(string name, long operations, Action work, Func<string>? disk = null)
    {
        using var bystander = new Bystander(Target);
        var process = Target.ProcessId;
        var peak = 0L;
        var cpuBefore = ProcessUsage.CpuSecondsWithChildren(process);
        var running = Task.Factory.StartNew(Timed, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var sampling = Task.Run(() => Poll(running, MemoryPauseMs, () => peak = Math.Max(peak, ProcessTree.MemoryBytes(process))));
        Poll(running, BystanderPauseMs, bystander.Write);
        Task.WhenAll(running, sampling).GetAwaiter().GetResult();

        // A PostgreSQL backend that is just exiting would be counted neither as a child nor in its parent.
        Thread.Sleep(BystanderPauseMs);
        var cpuMs = 1000 * (ProcessUsage.CpuSecondsWithChildren(process) - cpuBefore) / operations;
        var (elapsedMs, stallMs) = (running.Result.TotalMilliseconds / operations, Math.Round(bystander.LongestWait.TotalMilliseconds));
        var figures = new ScaleFigures(name, Math.Round(cpuMs, 3), Math.Round(elapsedMs, 3), peak, stallMs, bystander.Failures, disk?.Invoke());
        Record?.Invoke(figures);
        Console.WriteLine($"| {name} | {Target.Name} | {cpuMs:n3} ms | {elapsedMs:n3} ms | {peak >> 20:n0} MiB "
            + $"| {ScalePart.StallOf(figures)} | {figures.Disk} |");

        TimeSpan Timed()
        {
            var watch = Stopwatch.StartNew();
            work();
            return watch.Elapsed;
        }
    }

    private void Poll(Task running, int pauseMs, Action probe)
    {
        probe();
        while (Task.WaitAny([running], PauseFactor * pauseMs) < 0) probe();
    }
}
