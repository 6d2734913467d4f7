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

    [ModuleInitializer]
    public static void Install()
    {
        if (!int.TryParse(Environment.GetEnvironmentVariable("HARPER_SLOW_LINKS"), out var odds)) return;
        WebSocketPeerSocket.BeforeDelivery = () =>
            Random.Shared.Next(odds) == 0 ? Task.Delay(Random.Shared.Next(LongestMs)) : Task.CompletedTask;
    }
}
