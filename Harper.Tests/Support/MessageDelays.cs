using System.Diagnostics;
using System.Runtime.CompilerServices;
using Harper.Actors.Transport;

namespace Harper.Tests.Support;

/// <summary>
/// Delays messages between the nodes of this process, to expose specs and code that rely on a fast network.
/// <c>HARPER_SLOW_LINKS=4</c> delays one message in four. Each socket still delivers its messages in order.
/// </summary>
internal static class MessageDelays
{
    private const int LongestMs = 80;

    /// <summary>After a delay a socket catches up for this long. Otherwise the delays would add up, and limit its throughput.</summary>
    private const int CatchUpMs = 20;

    private static readonly ConditionalWeakTable<IPeerSocket, Stopwatch> SinceLastDelay = [];

    [ModuleInitializer]
    public static void Install()
    {
        if (!int.TryParse(Environment.GetEnvironmentVariable("HARPER_SLOW_LINKS"), out var odds)) return;
        WebSocketPeerSocket.BeforeDelivery = socket => Random.Shared.Next(odds) == 0 ? DelayAsync(socket) : Task.CompletedTask;
    }

    private static async Task DelayAsync(IPeerSocket socket)
    {
        var watch = SinceLastDelay.GetOrCreateValue(socket);
        if (watch.IsRunning && watch.ElapsedMilliseconds < CatchUpMs) return;
        await Task.Delay(Random.Shared.Next(LongestMs));
        watch.Restart();
    }
}
