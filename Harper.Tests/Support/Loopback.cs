namespace Harper.Tests.Support;

/// <summary>Hands out loopback addresses, so that clusters of specs that run at the same time never meet.</summary>
internal static class Loopback
{
    private static int _taken = Environment.ProcessId;

    /// <summary>
    /// The first three numbers of addresses that no other spec has, from 127.0.100 up. Fixed addresses in specs stay out of that range. An original dials from
    /// its own address only if that begins with 127.0.
    /// </summary>
    public static string TakePrefix() => $"127.0.{100 + (Interlocked.Increment(ref _taken) % 140)}";
}
