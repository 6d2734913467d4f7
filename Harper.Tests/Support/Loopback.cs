namespace Harper.Tests.Support;

/// <summary>Hands out loopback addresses, so that clusters of specs that run at the same time never meet.</summary>
internal static class Loopback
{
    private static int _taken;

    /// <summary>The first three numbers of addresses that no other spec of this run has. Fixed addresses in specs stay below 127.100.0.0.</summary>
    public static string TakePrefix()
    {
        var (block, subnet) = Math.DivRem(Interlocked.Increment(ref _taken), 256);
        return $"127.{100 + ((Environment.ProcessId + block) % 150)}.{subnet}";
    }
}
