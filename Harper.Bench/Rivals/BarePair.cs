using System.Net;
using System.Net.Sockets;
using Harper.Bench.Ceilings;
using Harper.Bench.Load;
using Harper.Bench.Systems;

namespace Harper.Bench.Rivals;

/// <summary>
/// The least that a durable pair must do, to show the machine's own part of a delay. The first node syncs the bytes of a request, passes them on and answers. The second
/// syncs what has come, and counts it. Nothing is parsed or kept, and both are threads of this process.
/// </summary>
internal sealed class BarePair : IReplicatedTable, IDisposable
{
    public static readonly SystemUnderTest System = new("bare", "sockets and fsync", []);

    private const int RecordBytes = 200;

    private readonly SyncedFile _first;
    private readonly SyncedFile _second;
    private readonly Socket _link;
    private readonly List<Thread> _threads = [];
    private long _replicated;

    public BarePair(string folder)
    {
        (_first, _second) = (new SyncedFile(folder), new SyncedFile(folder));
        _link = Connect((_, bytes) =>
        {
            _second.Write(bytes);
            Interlocked.Add(ref _replicated, bytes.Length);
        });
    }

    private long Records => Interlocked.Read(ref _replicated) / RecordBytes;

    public IReplicatedTable MakeTable()
    {
        Interlocked.Exchange(ref _replicated, 0);
        return this;
    }

    public Func<LoadClient> Inserts(int records, int batch) => () =>
    {
        var socket = Connect((client, bytes) =>
        {
            _first.Write(bytes);
            _link.Send(bytes);
            Answer(client);
        });
        return new LoadClient(socket, _ => Ask(socket));
    };

    public RowClient Watch(IReadOnlyList<string> keys)
    {
        var socket = Connect((client, _) => Answer(client));
        return new RowClient(socket, number => Ask(socket) > number);
    }

    public void Verify(int records) => Wait.Until($"the second node has {records} records", TimeSpan.FromMinutes(1), () => Records == records);

    public void Dispose()
    {
        _link.Dispose();
        _threads.ForEach(thread => thread.Join());
        _first.Dispose();
        _second.Dispose();
    }

    private void Answer(Socket client) => client.Send(BitConverter.GetBytes(Records));

    private static long Ask(Socket socket)
    {
        Span<byte> bytes = stackalloc byte[RecordBytes];
        socket.Send(bytes);
        return socket.Receive(bytes) == sizeof(long) ? BitConverter.ToInt64(bytes) : throw new BenchFailure("the bare pair did not respond");
    }

    /// <summary>Opens a connection whose other end a thread serves, until the returned end is closed.</summary>
    private Socket Connect(Action<Socket, ReadOnlySpan<byte>> serve)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(listener.LocalEndpoint);
        var served = listener.AcceptSocket();
        var thread = new Thread(() =>
        {
            using var closing = served;
            var buffer = new byte[64 << 10];
            try
            {
                while (served.Receive(buffer) is > 0 and var count) serve(served, buffer.AsSpan(0, count));
            }
            catch (Exception failure) when (failure is BenchFailure or IOException or SocketException or ObjectDisposedException)
            {
                // The row fails too, because this socket is closed.
                Console.Error.WriteLine($"the bare pair failed: {failure.Message}");
            }
        }) { IsBackground = true };
        thread.Start();
        _threads.Add(thread);
        return socket;
    }
}
