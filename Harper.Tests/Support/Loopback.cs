namespace Harper.Tests.Support;

/// <summary>Hands out loopback addresses, so that clusters of specs that run at the same time never meet. Fixed addresses in specs stay out of both ranges.</summary>
internal static class Loopback
{
    private static int _taken = Environment.ProcessId * 1_000 % 25_000, _takenForOriginals = Environment.ProcessId;

    /// <summary>The first three numbers of addresses that no other spec has, from 127.100.0 up.</summary>
    public static string TakePrefix()
    {
        var number = Interlocked.Increment(ref _taken) % 25_000;
        return $"127.{100 + (number / 250)}.{number % 250}";
    }

    /// <summary>The same from 127.0.100 up, where there are few. An original dials from its own address only if that begins with 127.0.</summary>
    public static string TakePrefixForOriginals() => $"127.0.{100 + (Interlocked.Increment(ref _takenForOriginals) % 150)}";
}
