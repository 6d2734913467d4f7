using System.Net;
using System.Net.Sockets;
using Harper.Actors.Dispatch;
using Harper.Actors.Transport;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Transport;

/// <summary>Proves that a socket with a thread of its own does all that the others do, and that its thread ends with it.</summary>
[Slow]
public sealed class ThreadStreamSpecs : WebSocketTransportSpecs
{
    protected override bool BringsData => true;

    [Theory]
    [InlineData("unread")]
    [InlineData("disposed")]
    [InlineData("cancelled")]
    [InlineData("refused")]
    public async Task The_thread_should_be_given_back_however_the_connection_ends(string end)
    {
        using var threads = new SemaphoreSlim(0);
        using var listener = new TcpListener(IPAddress.Parse("127.0.2.1"), 0);
        listener.Start();
        var target = new DnsEndPoint("127.0.2.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        if (end == "refused") listener.Stop();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var connecting = ThreadStream.ConnectAsync(socket, target, threads, Cancellation);

        if (end == "refused") Assert.Equal("Connection refused", (await Assert.ThrowsAsync<SocketException>(() => connecting)).Message);
        else
        {
            var stream = await connecting;
            using var stop = new CancellationTokenSource();
            var reading = end == "unread" ? Task.CompletedTask : stream.ReadAsync(new byte[1], stop.Token).AsTask();
            Assert.Equal(0, threads.CurrentCount);
            if (end == "cancelled") await stop.CancelAsync();
            else await stream.DisposeAsync();
            await Wait.UntilAsync(() => reading.IsCompleted, "the read ends");
            Assert.Equal(end == "cancelled", reading.IsCanceled);
        }

        Assert.True(await threads.WaitAsync(Wait.Deadline, Cancellation));
    }

    [Fact]
    public async Task A_commit_that_hangs_should_not_be_taken_for_a_silent_peer()
    {
        var settings = new PeerSocketSettings { PingTimeout = TimeSpan.FromMilliseconds(300) };
        var (stream, silent) = await SilentPeerAsync();
        using (silent)
        {
            var disk = new TaskCompletionSource();
            var hanging = stream.ReadAsync(new byte[1], Cancellation).AsTask().ContinueWith(
                _ => Errands.OfThread!.TryAdd(_ => disk.Task.Wait(Cancellation)), Cancellation, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            await silent.SendAsync(new byte[1], Cancellation);
            await Wait.UntilAsync(() => hanging.IsCompletedSuccessfully && stream.IsOnErrand, "the thread hangs");
            await using var heldUp = WebSocketPeerSocket.Over(stream, dialled: true, "held up", settings, stream);
            var receiving = heldUp.ReceiveAsync(Cancellation).AsTask();

            var (listening, unanswering) = await ConnectAsync(settings with { PingTimeout = 2 * settings.PingTimeout });
            await using (unanswering) Assert.Null(await listening.ReceiveAsync(Cancellation));
            Assert.False(heldUp.Ended.IsCompleted);
            disk.SetResult();
            Assert.Null(await receiving.WaitAsync(Wait.Deadline, Cancellation));
        }
    }

    [Fact]
    public async Task Sockets_beyond_the_number_of_threads_should_be_read_too()
    {
        var url = await ListenAsync(new PeerSocketSettings(), async accepted =>
        {
            accepted.Identified();
            await accepted.SendAsync(new byte[] { 7 }, CancellationToken.None);
            await accepted.ReceiveAsync(CancellationToken.None);
        });
        var sockets = await Task.WhenAll(Enumerable.Range(0, WebSocketTransport.OwnThreads + 2).Select(_ => Transport.DialAsync(Dial(url), Cancellation)));
        foreach (var socket in sockets)
        {
            Assert.Equal([7], (await NextAsync(socket)).ToArray());
            await socket.DisposeAsync();
        }
    }

    private static async Task<(ThreadStream Stream, Socket Peer)> SilentPeerAsync()
    {
        using var listener = new TcpListener(IPAddress.Parse("127.0.2.1"), 0);
        listener.Start();
        var target = new DnsEndPoint("127.0.2.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        var stream = await ThreadStream.ConnectAsync(new Socket(SocketType.Stream, ProtocolType.Tcp), target, new SemaphoreSlim(0), Cancellation);
        return ((ThreadStream)stream, await listener.AcceptSocketAsync(Cancellation));
    }
}
