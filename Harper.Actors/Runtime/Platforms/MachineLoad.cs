using System.Globalization;

namespace Harper.Actors.Platforms;

/// <summary>Whether all programs together have lately left the machine's cores no idle time. Only Linux tells that; elsewhere the answer is no.</summary>
internal static class MachineLoad
{
    /// <summary>The kernel counts in hundredths of a second, so a shorter time says little.</summary>
    private const int SpanMs = 200;

    private const double LeastIdleShare = 0.05;

    private static readonly Lock Gate = new();
    private static (long At, long Idle, long All, bool IsFull) _last;

    public static bool IsFull
    {
        get
        {
            using var scope = Gate.EnterScope();
            var now = Environment.TickCount64;
            if (now - _last.At < SpanMs) return _last.IsFull;
            var (idle, all) = Ticks();
            _last = (now, idle, all, all > _last.All && idle - _last.Idle < LeastIdleShare * (all - _last.All));
            return _last.IsFull;
        }
    }

    private static (long Idle, long All) Ticks()
    {
        try
        {
            var sums = Platform.Current.ReadMachineFile("/proc/stat").FirstOrDefault("");
            var columns = sums.Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1).Take(8);
            long[] ticks = [.. columns.Select(column => long.TryParse(column, CultureInfo.InvariantCulture, out var count) ? count : 0)];
            return ticks is [_, _, _, var idle, var waitingForDisk, ..] ? (idle + waitingForDisk, ticks.Sum()) : default;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A sandbox may hide the file. The node's own use of the cores still counts.
            return default;
        }
    }
}
