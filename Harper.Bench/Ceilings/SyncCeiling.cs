using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Harper.Bench.Ceilings;

/// <summary>Measures how often this disk makes a small write durable.</summary>
internal static partial class SyncCeiling
{
    private const int Appends = 2000;

    public static double Run(string folder) => Run(folder, overwriting: false);

    /// <summary>Writes into a file that has its length already. That is the fastest way to a disk, because the file's own entry does not change.</summary>
    public static double Overwriting(string folder) => Run(folder, overwriting: true);

    [LibraryImport("libc", EntryPoint = "fdatasync")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SyncData(SafeFileHandle file);

    private static double Run(string folder, bool overwriting)
    {
        var path = Path.Combine(folder, "sync-" + Guid.NewGuid().ToString("N"));
        try
        {
            using var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write);
            var record = new byte[200];
            for (var i = 0; overwriting && i < Appends; i++) RandomAccess.Write(file, record, i * (long)record.Length);
            RandomAccess.FlushToDisk(file);
            var watch = Stopwatch.StartNew();
            for (var i = 0; i < Appends; i++)
            {
                RandomAccess.Write(file, record, i * (long)record.Length);
                if (SyncData(file) != 0) throw new BenchFailure($"{path} cannot be synced");
            }

            return Appends / watch.Elapsed.TotalSeconds;
        }
        finally
        {
            File.Delete(path);
        }
    }
}
