using System.Runtime.InteropServices;
using Harper.Bench.Systems;

namespace Harper.Bench.Queries;

/// <summary>The CPU that a server takes for one query, in all its threads.</summary>
internal static partial class QueryCost
{
    private const int Rounds = 3;
    private const int MostRepeats = 200;
    private const double RoundMilliseconds = 60;

    /// <summary>The median of three rounds. A query that takes more than a second is asked once.</summary>
    public static double Milliseconds(int process, Action ask)
    {
        var first = Round(process, ask, 1);
        if (first > 1000) return first;
        var repeats = (int)Math.Clamp(RoundMilliseconds / first, 1, MostRepeats);
        return Enumerable.Range(0, Rounds).Select(_ => Round(process, ask, repeats)).Order().ElementAt(Rounds / 2);
    }

    /// <summary>The milliseconds of CPU that the process takes while <paramref name="work"/> runs.</summary>
    public static double Used(int process, Action work) => Round(process, work, 1);

    /// <summary>The same for several processes together.</summary>
    public static double Used(int[] processes, Action work)
    {
        var before = processes.Sum(Used);
        work();
        return processes.Sum(Used) - before;
    }

    /// <summary>Waits until a node has merged its files and compiled its code, which would count as the CPU of what is measured next.</summary>
    public static void AwaitRest(int process) => Wait.Until("the node rests", TimeSpan.FromMinutes(5), () => Used(process, () => Thread.Sleep(500)) < 10);

    /// <summary>The kernel's clock of the process, which is far finer than the ticks in /proc.</summary>
    private static double Used(int process)
    {
        Span<long> time = stackalloc long[2];
        if (clock_getcpuclockid(process, out var clock) != 0 || clock_gettime(clock, time) != 0) throw new BenchFailure($"process {process} has ended");
        return (time[0] * 1e3) + (time[1] / 1e6);
    }

    private static double Round(int process, Action ask, int repeats)
    {
        var before = Used(process);
        for (var left = repeats; left > 0; left--) ask();
        return (Used(process) - before) / repeats;
    }

    [LibraryImport("libc")]
    private static partial int clock_getcpuclockid(int process, out int clock);

    [LibraryImport("libc")]
    private static partial int clock_gettime(int clock, Span<long> time);
}
