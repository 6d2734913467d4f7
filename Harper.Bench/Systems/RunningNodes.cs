using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Harper.Bench.Systems;

/// <summary>Knows every node process that this program started. So an interrupt, or a row that takes too long, leaves no node behind.</summary>
internal static class RunningNodes
{
    private static readonly ConcurrentDictionary<int, Process> Running = new();
    private static readonly PosixSignalRegistration[] Signals =
        [.. new[] { PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGHUP }.Select(signal => PosixSignalRegistration.Create(signal, _ => KillAll()))];

    public static void Add(Process process)
    {
        GC.KeepAlive(Signals);
        Running[process.Id] = process;
    }

    /// <summary>Starts a server in a folder. All that it prints is added to the log.</summary>
    public static Process Start(string log, string folder, IEnumerable<string> command)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\" >>\"$0\" 2>&1 </dev/null", log, .. command]) { WorkingDirectory = folder };
        var server = Process.Start(start)!;
        Add(server);
        return server;
    }

    /// <summary>Ends a process with a signal, and with SIGKILL if it is still there after 30 s.</summary>
    public static void Stop(Process process, string signal)
    {
        if (process.HasExited) return;
        Measure.Tool.Run("kill", $"-{signal}", $"{process.Id}");
        if (!process.WaitForExit(TimeSpan.FromSeconds(30))) process.Kill();
        process.WaitForExit();
        Running.TryRemove(process.Id, out _);
    }

    public static void KillAll()
    {
        foreach (var (id, process) in Running)
        {
            try
            {
                process.Kill(entireProcessTree: true);
            }
            catch (Exception gone) when (gone is InvalidOperationException or System.ComponentModel.Win32Exception)
            {
                // The process has ended by itself.
            }

            Running.TryRemove(id, out _);
        }
    }
}
