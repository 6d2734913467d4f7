using System.Buffers;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Harper.Bench.Links;

/// <summary>
/// Leads to the replication port of one node, delays all bytes by half a round trip each way, and counts what the node sends. It connects from the caller's
/// address, because nodes know each other by that.
/// </summary>
internal sealed class DelayingRelay : IDisposable
{
    public const int Port = 9934;
    private const int ReplicationPort = 9933, ChunkBytes = 128 * 1024, ChunksOnTheWay = 4096;

    private readonly CancellationTokenSource _stopping = new();
    private readonly TcpListener _listener;
    private readonly IPAddress _address;
    private long _sent;
    private volatile int _roundTripMs;

    public DelayingRelay(string address)
    {
        _address = IPAddress.Parse(address);
        _listener = new TcpListener(_address, Port);
        _listener.Start();
        _ = AcceptAsync(_stopping.Token);
    }

    public int RoundTripMs { get => _roundTripMs; set => _roundTripMs = value; }

    public long BytesFromNode => Interlocked.Read(ref _sent);

    public void Dispose()
    {
        _stopping.Cancel();
        _listener.Dispose();
        _stopping.Dispose();
    }

    private static bool IsEnd(Exception failure) => failure is OperationCanceledException or SocketException or ObjectDisposedException or IOException;

    private async Task AcceptAsync(CancellationToken stopping)
    {
        try
        {
            while (true) _ = ForwardAsync(await _listener.AcceptSocketAsync(stopping).ConfigureAwait(false), stopping);
        }
        catch (Exception failure) when (IsEnd(failure))
        {
            // The run is over.
        }
    }

    private async Task ForwardAsync(Socket caller, CancellationToken stopping)
    {
        using var from = caller;
        using var to = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            from.NoDelay = true;
            to.Bind(new IPEndPoint(((IPEndPoint)from.RemoteEndPoint!).Address, 0));
            await to.ConnectAsync(_address, ReplicationPort, stopping).ConfigureAwait(false);
            await Task.WhenAny(CarryAsync(from, to, counts: false, stopping), CarryAsync(to, from, counts: true, stopping)).ConfigureAwait(false);
        }
        catch (Exception failure) when (IsEnd(failure))
        {
            // One end is gone, and the other hears of it by its socket.
        }
    }

    private async Task CarryAsync(Socket from, Socket to, bool counts, CancellationToken stopping)
    {
        var way = Channel.CreateBounded<(byte[] Bytes, int Count, long At)>(ChunksOnTheWay);
        _ = ReadAsync();
        using var output = new NetworkStream(to);
        await foreach (var (bytes, count, at) in way.Reader.ReadAllAsync(stopping).ConfigureAwait(false))
        {
            var left = RoundTripMs / 2.0 - Stopwatch.GetElapsedTime(at).TotalMilliseconds;
            if (left > 0) await Task.Delay((int)Math.Ceiling(left), stopping).ConfigureAwait(false);
            await output.WriteAsync(bytes.AsMemory(0, count), stopping).ConfigureAwait(false);
            ArrayPool<byte>.Shared.Return(bytes);
        }

        async Task ReadAsync()
        {
            var buffer = new byte[ChunkBytes];
            try
            {
                while (await from.ReceiveAsync(buffer, stopping).ConfigureAwait(false) is var count and > 0)
                {
                    if (counts) Interlocked.Add(ref _sent, count);
                    var bytes = ArrayPool<byte>.Shared.Rent(count);
                    buffer.AsSpan(0, count).CopyTo(bytes);
                    await way.Writer.WriteAsync((bytes, count, Stopwatch.GetTimestamp()), stopping).ConfigureAwait(false);
                }
            }
            finally
            {
                way.Writer.Complete();
            }
        }
    }
}
