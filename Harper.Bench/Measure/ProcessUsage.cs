using System.Globalization;

namespace Harper.Bench.Measure;

/// <summary>The CPU time and the memory of a process, as the kernel counts them.</summary>
/// <param name="CpuSeconds">User and system time of all its threads.</param>
/// <param name="ResidentBytes">Memory it holds now.</param>
internal readonly record struct ProcessUsage(double CpuSeconds, long ResidentBytes)
{
    private const double TicksPerSecond = 100;

    public static ProcessUsage Of(int process)
    {
        var fields = Fields($"/proc/{process}");
        var ticks = Number(fields[11]) + Number(fields[12]);
        var resident = File.ReadLines($"/proc/{process}/status").First(line => line.StartsWith("VmRSS:", StringComparison.Ordinal));
        return new ProcessUsage(ticks / TicksPerSecond, Number(resident.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]) * 1024);
    }

    /// <summary>CPU seconds of a process and of its children, those that have ended included.</summary>
    public static double CpuSecondsWithChildren(int process)
    {
        while (true)
        {
            var before = Fields($"/proc/{process}");
            var running = TicksOfRunningChildren(process);

            // A child that is reaped during the scan would be missing from both sums.
            if (Fields($"/proc/{process}").AsSpan(13, 2).SequenceEqual(before.AsSpan(13, 2)))
                return (before[11..15].Sum(Number) + running) / TicksPerSecond;
        }
    }

    private static long TicksOfRunningChildren(int process)
    {
        var ticks = 0L;
        foreach (var other in Directory.EnumerateDirectories("/proc").Where(folder => char.IsAsciiDigit(Path.GetFileName(folder)[0])))
        {
            try
            {
                if (Fields(other) is var fields && Number(fields[1]) == process) ticks += fields[11..13].Sum(Number);
            }
            catch (IOException)
            {
                // The process has just ended.
            }
        }

        return ticks;
    }

    /// <summary>CPU seconds of the programs that this process has run to their end.</summary>
    public static double CpuSecondsOfEndedChildren() => Fields("/proc/self")[13..15].Sum(Number) / TicksPerSecond;

    /// <summary>CPU seconds that the whole machine was busy.</summary>
    public static double MachineBusySeconds()
    {
        var fields = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1).Take(8).Select(Number).ToArray();
        return (fields.Sum() - fields[3] - fields[4]) / TicksPerSecond;
    }

    /// <summary>The fields of a process's state that follow its name.</summary>
    private static string[] Fields(string folder)
    {
        var stat = File.ReadAllText(Path.Combine(folder, "stat"));
        return stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
