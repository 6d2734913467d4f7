using System.Net;
using System.Net.Sockets;
using System.Text;
using Harper.Client;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Moving;

public sealed class LearnedMemberSpecs
{
    private const string Members = """
        {"members": [{"name": "one", "urls": []}, {"name": "two", "urls": ["https://two:9924", "http://two:9925"]},
         {"name": "127.0.0.3", "urls": ["http://127.0.0.3:9925"]}, {"name": "localhost", "urls": ["http://localhost:9925"]}]}
        """;

    [Theory]
    [InlineData("one", "one two")]
    [InlineData("127.0.0.2", "127.0.0.2 127.0.0.3 localhost two")]
    public async Task A_client_should_learn_loopback_addresses_only_from_its_own_machine(string given, string dialled)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var (hosts, answered) = (new SortedSet<string>(StringComparer.Ordinal), 0);
        using var client = new HarperClient(new HarperClientOptions
        {
            Urls = [$"http://{given}:9925"],
            SilenceTimeout = Timeout.InfiniteTimeSpan,
            ConfigureHandler = handler => (handler.UseProxy, handler.ConnectCallback) = (false, (to, _) => ConnectAsync(to.DnsEndPoint.Host)),
        });
        await client.RunAsync(new { operation = "describe_all" });
        await Wait.UntilAsync(() => Volatile.Read(ref answered) == 2, "the client asks for the members");
        await Wait.UntilAsync(
            async () => (await Assert.ThrowsAsync<HarperException>(() => client.RunAsync(new { operation = "describe_all" }))).Message
                .Contains("http://two:9925", StringComparison.Ordinal),
            "the client turns to the members");
        lock (hosts) Assert.Equal(dialled.Split(' '), hosts);

        // The node answers the first operation and the question for its members, and then no node can be reached.
        async ValueTask<Stream> ConnectAsync(string host)
        {
            lock (hosts) hosts.Add(host);
            if (Volatile.Read(ref answered) == 2) throw new IOException("it is down");
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(listener.LocalEndpoint);
            _ = AnswerAsync(await listener.AcceptSocketAsync());
            return new NetworkStream(socket, ownsSocket: true);
        }

        async Task AnswerAsync(Socket socket)
        {
            using (socket)
            {
                var piece = new byte[4096];
                while (await socket.ReceiveAsync(piece) is > 0 and var length && piece[length - 1] != '}') continue;
                Interlocked.Increment(ref answered);
                await socket.SendAsync(Encoding.ASCII.GetBytes(
                    $"HTTP/1.1 200 OK\r\nConnection: close\r\nX-Harper-Session: AQAAAAAAAAAA\r\nContent-Length: {Members.Length}\r\n\r\n{Members}"));
            }
        }
    }
}
