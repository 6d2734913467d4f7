using System.Net;
using System.Net.Sockets;
using System.Text;
using Harper.Bench.Systems;

namespace Harper.Bench.Load;

/// <summary>
/// One keep-alive connection to a node. It sends prepared requests and waits for each answer, which is the least work that a client can have: the
/// load shares the CPU with the nodes and should take little of it. Used by one thread.
/// </summary>
internal sealed class RawConnection : IDisposable
{
    public static readonly string Credentials = Convert.ToBase64String(Encoding.ASCII.GetBytes($"{BenchNode.User}:{BenchNode.Password}"));

    private static readonly byte[] HeadEnd = "\r\n\r\n"u8.ToArray();
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private byte[] _buffer = new byte[64 << 10];
    private int _filled;

    /// <param name="patience">How long an answer may take; null: two minutes.</param>
    public RawConnection(IPEndPoint server, TimeSpan? patience = null)
    {
        _socket.ReceiveTimeout = _socket.SendTimeout = (int)(patience ?? TimeSpan.FromMinutes(2)).TotalMilliseconds;
        _socket.Connect(server);
    }

    /// <summary>A whole operation: head and body.</summary>
    public static byte[] Request(string body) => Request("POST", "/", body);

    /// <summary>A whole request. Without a body it says nothing of one.</summary>
    public static byte[] Request(string method, string path, string? body = null)
    {
        var bytes = Encoding.UTF8.GetBytes(body ?? "");
        var content = body is null ? "" : $"Content-Type: application/json\r\nContent-Length: {bytes.Length}\r\n";
        return [.. Encoding.ASCII.GetBytes($"{method} {path} HTTP/1.1\r\nHost: bench\r\nAuthorization: Basic {Credentials}\r\n{content}\r\n"), .. bytes];
    }

    /// <summary>Sends a request and returns the answer's body, which is valid until the next call.</summary>
    /// <exception cref="BenchFailure">Any status but 200 and 204.</exception>
    public ReadOnlySpan<byte> Send(byte[] request)
    {
        for (var sent = 0; sent < request.Length;) sent += _socket.Send(request.AsSpan(sent));
        var answer = Read(out var status);
        return status is 200 or 204 ? answer : throw new BenchFailure($"the node responded {status}: {Encoding.UTF8.GetString(answer)}");
    }

    public void Dispose() => _socket.Dispose();

    private ReadOnlySpan<byte> Read(out int status)
    {
        _filled = 0;
        int end;
        while ((end = _buffer.AsSpan(0, _filled).IndexOf(HeadEnd)) < 0) Fill();
        var body = end + HeadEnd.Length;
        var head = _buffer.AsSpan(0, end);
        status = int.Parse(head.Slice(9, 3), System.Globalization.CultureInfo.InvariantCulture);
        if (status == 204) return default;
        if (ContentLength(head) is { } length)
        {
            var wanted = body + length;
            while (_filled < wanted) Fill();
            return _buffer.AsSpan(body, wanted - body);
        }

        // Searches are answered in chunks. A small answer is a single chunk, so waiting for the last chunk is enough here.
        while (!_buffer.AsSpan(0, _filled).EndsWith("0\r\n\r\n"u8)) Fill();
        return _buffer.AsSpan(body, _filled - body);
    }

    private static int? ContentLength(ReadOnlySpan<byte> head)
    {
        var name = "content-length:"u8;
        foreach (var range in head.Split((byte)'\n'))
            if (head[range] is var line && line.Length > name.Length && Ascii.EqualsIgnoreCase(line[..name.Length], name))
                return int.Parse(line[name.Length..], System.Globalization.CultureInfo.InvariantCulture);
        return null;
    }

    private void Fill()
    {
        if (_filled == _buffer.Length) Array.Resize(ref _buffer, _buffer.Length * 2);
        var count = _socket.Receive(_buffer.AsSpan(_filled));
        if (count == 0) throw new BenchFailure("the node closed the connection");
        _filled += count;
    }
}
