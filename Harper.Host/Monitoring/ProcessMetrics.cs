using System.Diagnostics;
using System.Runtime.InteropServices;
using Harper.Core.Metrics;
using static Harper.Core.Metrics.MetricCatalogue;

namespace Harper.Host.Monitoring;

/// <summary>Reads the metrics of the process and of the runtime.</summary>
internal static partial class ProcessMetrics
{
    /// <summary>Places in <c>struct rusage</c>, counted in words.</summary>
    private const int MinorFaults = 8, MajorFaults = 9, BlocksIn = 11, BlocksOut = 12, Voluntary = 16, Involuntary = 17, UsageWords = 18;

    private const int BlockBytes = 512;

    /// <summary>In seconds since 1970. A restart keeps the process, and with it this time and the time that it has computed.</summary>
    public static long StartedAt { get; } = ReadStart();

    /// <summary>Processor, memory and disk: what analytics keep of each period.</summary>
    public static void AddUsage(MetricReading reading, long startedAt)
    {
        var (cpu, heap) = (Environment.CpuUsage, GC.GetGCMemoryInfo());
        reading.Add(Cpu, cpu.UserTime.TotalSeconds, "user");
        reading.Add(Cpu, cpu.PrivilegedTime.TotalSeconds, "system");
        reading.Add(Started, startedAt);
        reading.Add(Processors, Environment.ProcessorCount);
        reading.Add(ResidentMemory, Environment.WorkingSet);
        reading.Add(HeapUsed, GC.GetTotalMemory(forceFullCollection: false));
        reading.Add(HeapCommitted, heap.TotalCommittedBytes);
        reading.Add(HeapLimit, heap.TotalAvailableMemoryBytes);

        Span<long> usage = stackalloc long[2 * UsageWords];
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || GetUsage(0, ref usage[0]) != 0) return;
        reading.Add(PageFaults, usage[MinorFaults], "minor");
        reading.Add(PageFaults, usage[MajorFaults], "major");
        reading.Add(DiskIo, usage[BlocksIn] * BlockBytes, "read");
        reading.Add(DiskIo, usage[BlocksOut] * BlockBytes, "write");
        reading.Add(ContextSwitches, usage[Voluntary], "voluntary");
        reading.Add(ContextSwitches, usage[Involuntary], "involuntary");
    }

    public static void AddRuntime(MetricReading reading)
    {
        using var process = Process.GetCurrentProcess();
        if (OperatingSystem.IsLinux()) reading.Add(OpenFiles, process.HandleCount);
        reading.Add(MaxFiles, Composition.OpenFiles.Limit());
        reading.Add(Allocated, GC.GetTotalAllocatedBytes());
        reading.Add(GcPause, GC.GetTotalPauseDuration().TotalSeconds);
        reading.Add(PoolThreads, ThreadPool.ThreadCount);
        reading.Add(PoolQueue, ThreadPool.PendingWorkItemCount);
        // The runtime counts a collection for each generation that it includes.
        for (int generation = GC.MaxGeneration, older = 0; generation >= 0; generation--)
        {
            var count = GC.CollectionCount(generation);
            reading.Add(Collections, count - older, $"gen{generation}");
            older = count;
        }
    }

    private static long ReadStart()
    {
        using var process = Process.GetCurrentProcess();
        return new DateTimeOffset(process.StartTime).ToUnixTimeSeconds();
    }

    /// <param name="usage">Some C libraries reserve as many words again behind those that are filled.</param>
    [LibraryImport("libc", EntryPoint = "getrusage")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetUsage(int who, ref long usage);
}
