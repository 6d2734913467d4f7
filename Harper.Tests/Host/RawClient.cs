using System.Globalization;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <param name="Head">The lines of the head in order of the alphabet, without the values that change with time.</param>
internal sealed record RawAnswer(int Status, string Head, string Body, bool IsPrepared);

/// <summary>One connection to an operations port, on which a spec decides every byte. A character stands for a byte.</summary>
internal sealed class RawClient(Stream stream) : IDisposable
{
    private readonly StreamReader _reader = new(stream, Encoding.Latin1);

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    /// <summary>The token of the last answer.</summary>
    public string? Session { get; private set; }

    public static async Task<RawClient> ConnectAsync(string address, int port = 9925, bool secure = false)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(address, port, Ended);
        var plain = new NetworkStream(socket, ownsSocket: true);
        if (!secure) return new RawClient(plain);
        var tls = new SslStream(plain, leaveInnerStreamOpen: false, (_, certificate, _, _) => certificate is not null);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = address }, Ended);
        return new RawClient(tls);
    }

    /// <param name="headers">Whole lines, after the length.</param>
    public static string Request(string body, string? authorization = null, string headers = "") =>
        $"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: {body.Length}\r\nAuthorization: {authorization ?? SecuredNode.Basic("admin")}\r\n{headers}\r\n{body}";

    public async Task SendAsync(string bytes) => await stream.WriteAsync(Encoding.Latin1.GetBytes(bytes), Ended);

    public async Task<RawAnswer> AskAsync(string request)
    {
        await SendAsync(request);
        return await ReadAsync();
    }

    /// <summary>Repeats a request until it takes the short way.</summary>
    public async Task<RawAnswer> PrepareAsync(string request)
    {
        for (var tries = 0; tries < 50; tries++)
            if (await AskAsync(request) is { IsPrepared: true } answer) return answer;
        throw new InvalidOperationException($"never prepared: {request}");
    }

    /// <exception cref="IOException">The connection has ended.</exception>
    public async Task<RawAnswer> ReadAsync()
    {
        List<string> lines = [];
        while (await LineAsync() is { Length: > 0 } line) lines.Add(line);
        var body = new StringBuilder();
        if (lines.Find(line => line.StartsWith("Content-Length", StringComparison.Ordinal)) is { } length) body.Append(await BytesAsync(int.Parse(length[16..], CultureInfo.InvariantCulture)));
        else if (lines.Contains("Transfer-Encoding: chunked"))
            for (var chunk = 1; chunk > 0; await LineAsync()) body.Append(await BytesAsync(chunk = Convert.ToInt32(await LineAsync(), 16)));
        Session = lines.Find(line => line.StartsWith("X-Harper-Session: ", StringComparison.Ordinal))?[18..];
        var isPrepared = lines.Remove("x-harper-prepared: 1");
        var head = lines.Select(line => line.Split(':')[0] is ("Date" or "server-timing" or "Content-Length" or "X-Harper-Session") and var name ? name : line)
            .Order(StringComparer.Ordinal);
        return new RawAnswer(int.Parse(lines[0][9..12], CultureInfo.InvariantCulture), string.Join('\n', head), body.ToString(), isPrepared);
    }

    public void Dispose() => _reader.Dispose();

    private async Task<string> LineAsync() => await _reader.ReadLineAsync(Ended).AsTask().WaitAsync(Wait.Deadline, Ended) ?? throw new EndOfStreamException();

    private async Task<char[]> BytesAsync(int count)
    {
        var bytes = new char[count];
        return count == 0 || await _reader.ReadBlockAsync(bytes, Ended).AsTask().WaitAsync(Wait.Deadline, Ended) == count ? bytes : throw new EndOfStreamException();
    }
}
