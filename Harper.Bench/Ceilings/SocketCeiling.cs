using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;

namespace Harper.Bench.Ceilings;

/// <summary>Measures a WebSocket over loopback, with both ends in this process: what it carries if messages take no work to make or to read.</summary>
internal static class SocketCeiling
{
    private const int MessageBytes = 64 << 10;
    private const int Messages = 10_000;

    /// <summary>Megabytes per second.</summary>
    public static double Run() => RunAsync(StreamAsync).GetAwaiter().GetResult();

    /// <summary>Round trips of a small message per second.</summary>
    public static double Echo() => RunAsync(EchoAsync).GetAwaiter().GetResult();

    private static async Task<double> RunAsync(Func<WebSocket, WebSocket, Task<double>> measure)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        using var server = await listener.AcceptTcpClientAsync();
        using var sending = WebSocket.CreateFromStream(client.GetStream(), new WebSocketCreationOptions());
        using var receiving = WebSocket.CreateFromStream(server.GetStream(), new WebSocketCreationOptions { IsServer = true });
        return await measure(sending, receiving);
    }

    private static async Task<double> EchoAsync(WebSocket asking, WebSocket answering)
    {
        var watch = Stopwatch.StartNew();
        await Task.WhenAll(PlayAsync(answering, begins: false), PlayAsync(asking, begins: true));
        return Messages / watch.Elapsed.TotalSeconds;

        static async Task PlayAsync(WebSocket socket, bool begins)
        {
            var message = new byte[200].AsMemory();
            for (var turn = 0; turn < 2 * Messages; turn++)
            {
                if (turn % 2 == 0 == begins) await socket.SendAsync(message, WebSocketMessageType.Binary, true, default);
                else await socket.ReceiveAsync(message, default);
            }
        }
    }

    private static async Task<double> StreamAsync(WebSocket sending, WebSocket receiving)
    {
        var watch = Stopwatch.StartNew();
        var reading = Task.Run(async () =>
        {
            var buffer = new byte[MessageBytes];
            for (long left = (long)Messages * MessageBytes; left > 0;) left -= (await receiving.ReceiveAsync(buffer.AsMemory(), default)).Count;
        });
        var message = new byte[MessageBytes];
        for (var i = 0; i < Messages; i++) await sending.SendAsync(message, WebSocketMessageType.Binary, true, default);
        await reading;
        return Messages * (double)MessageBytes / 1e6 / watch.Elapsed.TotalSeconds;
    }
}
