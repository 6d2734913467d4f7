using System.Diagnostics;

namespace Harper.Bench.Ceilings;

/// <summary>Measures how often this disk makes a small write durable.</summary>
internal static class SyncCeiling
{
    private const int Appends = 2000;

    public static double Run(string folder) => Run(folder, overwriting: false);

    public static double Overwriting(string folder) => Run(folder, overwriting: true);

    private static double Run(string folder, bool overwriting)
    {
        using var file = new SyncedFile(folder, overwriting);
        var record = new byte[200];
        var watch = Stopwatch.StartNew();
        for (var i = 0; i < Appends; i++) file.Write(record);
        return Appends / watch.Elapsed.TotalSeconds;
    }
}
