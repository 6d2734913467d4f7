using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.Outside;
using Harper.Host.Components.Packages;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript.Calls;

/// <summary>Single exchanges of <c>fetch</c>. <c>fetch.js</c> follows redirects, so that each one is judged here like the first URL.</summary>
internal sealed class FetchCalls(HttpClient client, ScriptSettings settings) : IHostCalls, IDisposable
{
    private const int MaxAtOnce = 1000;

    private readonly Dictionary<long, Exchange> _running = [];
    private readonly Lock _lock = new();
    private long _heldBytes;

    public static SocketsHttpHandler Tune(SocketsHttpHandler handler)
    {
        handler.PooledConnectionLifetime = TimeSpan.FromMinutes(2);
        handler.MaxConnectionsPerServer = 256;
        return handler;
    }

    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["fetch"] = (in a) => FetchAsync(
            a.GetInt64(0), a.GetString(1), a.GetString(2), a.GetString(3), a.GetBoolean(5) ? _running[a.GetInt64(0)].Body : a.IsAbsent(4) ? null : a.Bytes(4));
        host["endFetch"] = (in a) => End(a.GetInt64(0));
    }

    public void Dispose()
    {
        foreach (var id in _running.Keys.ToList()) End(id);
    }

    private bool End(long id)
    {
        if (!_running.Remove(id, out var running)) return false;
        using (running) running.Cancel();
        lock (_lock) _heldBytes -= running.Bytes;
        return true;
    }

    /// <summary>Bodies lie outside the isolate until its code takes them, so they have a bound of their own.</summary>
    private void Hold(Exchange exchange, int bytes)
    {
        lock (_lock)
        {
            if (exchange.IsCancellationRequested) throw new OperationCanceledException();
            if (_heldBytes + bytes > settings.MaxMemory / 2) throw new IOException("the fetches under way hold more than half of javascript.maxMemory together");
            _heldBytes += bytes;
            exchange.Bytes += bytes;
        }
    }

    /// <summary>Returns a line of JSON with status and headers, followed by the body. After a redirect the same id comes again.</summary>
    private async Task<object?> FetchAsync(long id, string method, string url, string headers, byte[]? body)
    {
        End(id);
        if (settings.Hosts.ProblemOf(url) is { } problem) throw Failed(url, problem);
        if (_running.Count >= MaxAtOnce) throw Failed(url, $"{MaxAtOnce} fetches are under way already");
        using var message = new HttpRequestMessage(new HttpMethod(method), Unchanged(url)) { Content = body is null ? null : new ByteArrayContent(body) };
        foreach (var header in JsonSerializer.Deserialize<string[][]>(headers)!)
        {
            if (!message.Headers.TryAddWithoutValidation(header[0], header[1]))
                (message.Content ??= new ByteArrayContent([])).Headers.TryAddWithoutValidation(header[0], header[1]);
        }
        if (!message.Headers.NonValidated.Contains("Accept-Encoding")) message.Headers.TryAddWithoutValidation("Accept-Encoding", "gzip, deflate, br");
        var exchange = _running[id] = new Exchange(settings.Timeout) { Body = body };
        var cancellation = exchange.Token;
        try
        {
            Hold(exchange, body?.Length ?? 0);
            using var answer = await client.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancellation).ConfigureAwait(false);
            using var received = new MemoryStream();
            var (content, piece) = (await answer.Content.ReadAsStreamAsync(cancellation).ConfigureAwait(false), new byte[16 * 1024]);
            while (await content.ReadAsync(piece, cancellation).ConfigureAwait(false) is var read and > 0)
            {
                if (received.Length + read > settings.MaxBodyBytes) throw TooLong();
                Hold(exchange, read);
                received.Write(piece, 0, read);
            }
            var plain = Unpack(received.ToArray(), answer.Content.Headers, exchange);
            var named = answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated).SelectMany(header => header.Value.Select(value => new[] { header.Key, value }));
            var head = JsonSerializer.SerializeToUtf8Bytes(new { status = (int)answer.StatusCode, statusText = answer.ReasonPhrase, headers = named });
            return (byte[])[.. head, (byte)'\n', .. plain];
        }
        catch (Exception failure) when (failure is HttpRequestException or SocketException or IOException or InvalidDataException or OperationCanceledException)
        {
            throw Failed(url, failure is OperationCanceledException ? "no answer within javascript.timeout" : (failure.InnerException ?? failure).Message);
        }
    }

    /// <summary>A signature may cover the spelling of a URL. One with a character that could break the request's line is still escaped.</summary>
    private static Uri Unchanged(string url) =>
        new(url, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = !url.AsSpan().ContainsAnyExceptInRange('!', '~') });

    /// <summary>Undoes the content codings, and takes them out of the headers. The unpacking of HttpClient would take content that was cut for whole.</summary>
    private byte[] Unpack(byte[] content, HttpContentHeaders headers, Exchange exchange)
    {
        var codings = headers.ContentEncoding.ToList();
        while (codings is [.., var last] && PackingOf(last, content) is { } packing)
        {
            if (content.Length > 0) content = PackedBytes.Unpack(packing, content, settings.MaxBodyBytes) ?? throw TooLong();
            Hold(exchange, content.Length);
            codings.RemoveAt(codings.Count - 1);
            headers.ContentLength = null;
            headers.Remove("Content-Encoding");
            if (codings.Count > 0) headers.TryAddWithoutValidation("Content-Encoding", codings);
        }
        return content;
    }

    /// <summary>Some servers send <c>deflate</c> without the frame of zlib, whose first byte ends with 8.</summary>
    private static Packing? PackingOf(string coding, byte[] content) => coding.ToUpperInvariant() switch
    {
        "GZIP" or "X-GZIP" => Packing.Gzip,
        "DEFLATE" => content is [var first, ..] && (first & 0xf) != 8 ? Packing.Deflate : Packing.Zlib,
        "BR" => Packing.Brotli,
        _ => null,
    };

    private IOException TooLong() => new($"the answer has more than {settings.MaxBodyBytes} bytes, an eighth of javascript.maxMemory");

    private static OperationError Failed(string url, string reason) => new(500, $"fetch failed: {OutsideUrl.Shown(url)}: {reason}") { Kind = "TypeError" };

    private sealed class Exchange(TimeSpan timeout) : CancellationTokenSource(timeout)
    {
        public long Bytes { get; set; }

        public byte[]? Body { get; init; }
    }
}
