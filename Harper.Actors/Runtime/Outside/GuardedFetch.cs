using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Harper.Core.Outside;

namespace Harper.Actors.Outside;

/// <summary>
/// Fetches a URL that came from outside, for example from a caller or a certificate. The host is resolved once, and the connection goes to an address that the
/// policy allows. Redirects are few and checked again, only what the request holds is sent, and the answer is bounded in bytes and in time. This node fetches
/// such URLs in no other way.
/// </summary>
public sealed class GuardedFetch : IDisposable
{
    private const int MaxRedirects = 3;
    private static readonly HttpRequestOptionsKey<OutboundPolicy> PolicyKey = new("policy");
    private readonly HttpClient _client;

    public GuardedFetch() => _client = new HttpClient(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        // A proxy would resolve the name itself.
        UseProxy = false,
        // Compressed answers are neither asked for nor unpacked: a small one could swell to any size.
        AutomaticDecompression = DecompressionMethods.None,
        MaxConnectionsPerServer = 4,
        MaxResponseHeadersLength = 16,
        // A kept connection would serve later requests under another policy.
        PooledConnectionLifetime = TimeSpan.Zero,
        ConnectCallback = ConnectAsync,
    })
    { Timeout = Timeout.InfiniteTimeSpan };

    public void Dispose() => _client.Dispose();

    /// <summary>Writes the whole answer to <paramref name="body"/> and returns null; else returns the URL, as it may be shown, and the reason.</summary>
    public async Task<string?> GetAsync(FetchRequest request, Stream body, CancellationToken cancellation)
    {
        var url = request.Url;
        using var deadlines = new Deadlines(request, cancellation);
        try
        {
            var policy = request.Policy;
            for (var hops = 0; hops <= MaxRedirects; hops++)
            {
                if (OutboundPolicy.ProblemOf(url) is { } problem) return $"{OutsideUrl.Shown(url)}: {problem}";
                using var message = Message(request, url, policy);
                deadlines.Renew();
                using var answer = await _client.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, deadlines.Token).ConfigureAwait(false);
                if (request.Redirects is { } redirects && (int)answer.StatusCode is 301 or 302 or 303 or 307 or 308 && answer.Headers.Location is { } next)
                {
                    var from = new Uri(url);
                    var to = new Uri(from, next);
                    if (from.Scheme == "https" && to.Scheme == "http") return $"{OutsideUrl.Shown(url)} leads from https: to http:, where anybody can answer";
                    (url, policy) = (to.AbsoluteUri, redirects);
                    continue;
                }
                if ((request.ProblemOf(answer) ?? await TakeAsync(answer, body, request, deadlines).ConfigureAwait(false)) is { } refused) return OutsideUrl.Shown(url) + refused;
                return null;
            }
            return $"{OutsideUrl.Shown(url)}: more than {MaxRedirects} redirects";
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"{OutsideUrl.Shown(url)} {deadlines.Problem}";
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or SocketException or UriFormatException or InvalidOperationException)
        {
            return $"{OutsideUrl.Shown(url)} cannot be reached: {(failure.InnerException ?? failure).Message}";
        }
    }

    private static HttpRequestMessage Message(FetchRequest request, string url, OutboundPolicy policy)
    {
        var message = new HttpRequestMessage(request.Post is null ? HttpMethod.Get : HttpMethod.Post, url);
        if (request.Post is { } sent) message.Content = new ByteArrayContent(sent.Body) { Headers = { ContentType = new MediaTypeHeaderValue(sent.Type) } };
        foreach (var (name, value) in request.Headers) message.Headers.TryAddWithoutValidation(name, value);
        message.Options.Set(PolicyKey, policy);
        return message;
    }

    private static async Task<string?> TakeAsync(HttpResponseMessage answer, Stream body, FetchRequest request, Deadlines deadlines)
    {
        if (answer.Content.Headers.ContentLength > request.MaxBytes) return TooLarge();
        var stream = await answer.Content.ReadAsStreamAsync(deadlines.Token).ConfigureAwait(false);
        var buffer = new byte[64 * 1024];
        var taken = 0L;
        while (await stream.ReadAsync(buffer, deadlines.Token).ConfigureAwait(false) is var read and > 0)
        {
            if ((taken += read) > request.MaxBytes) return TooLarge();
            try
            {
                await body.WriteAsync(buffer.AsMemory(0, read), deadlines.Token).ConfigureAwait(false);
            }
            catch (IOException failure)
            {
                return $" cannot be kept: {failure.Message}";
            }
            deadlines.Renew();
        }
        return null;

        string TooLarge() => $" answers with more than {request.MaxBytes} bytes";
    }

    /// <summary>For a library that speaks HTTP itself: its connections go only where the policy allows.</summary>
    public static SocketsHttpHandler HandlerFor(OutboundPolicy policy) => new()
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
        AutomaticDecompression = DecompressionMethods.None,
        ConnectCallback = (context, cancellation) => ConnectAsync(policy, context, cancellation),
    };

    private static ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        context.InitialRequestMessage.Options.TryGetValue(PolicyKey, out var policy);
        return ConnectAsync(policy!, context, cancellation);
    }

    private static async ValueTask<Stream> ConnectAsync(OutboundPolicy policy, SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var host = context.DnsEndPoint.Host;
        var addresses = IPAddress.TryParse(host, out var literal) ? [literal] : await Dns.GetHostAddressesAsync(host, cancellation).ConfigureAwait(false);
        var allowed = Array.FindAll(addresses, policy.Allows);
        if (allowed.Length == 0) throw new HttpRequestException(policy.RefusalOf(host, addresses));
        foreach (var address in allowed[..^1])
        {
            try
            {
                return await ConnectAsync(address, context.DnsEndPoint.Port, cancellation).ConfigureAwait(false);
            }
            catch (SocketException)
            {
                // The host may have addresses of both IPv4 and IPv6, and this machine may reach only one kind: try the next.
            }
        }
        return await ConnectAsync(allowed[^1], context.DnsEndPoint.Port, cancellation).ConfigureAwait(false);
    }

    private static async ValueTask<Stream> ConnectAsync(IPAddress address, int port, CancellationToken cancellation)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address, port, cancellation).ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>How long the answer may still take: as a whole, and until its next piece.</summary>
    private sealed class Deadlines(FetchRequest request, CancellationToken cancellation) : IDisposable
    {
        private readonly CancellationTokenSource _over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        private readonly Stopwatch _watch = Stopwatch.StartNew();
        private bool _isSilence;

        public CancellationToken Token => _over.Token;

        public string Problem => _isSilence
            ? $"says nothing for {request.Silence!.Value.TotalSeconds:0.#} s"
            : $"does not answer within {request.Timeout.TotalSeconds:0.#} s";

        public void Renew()
        {
            var left = request.Timeout - _watch.Elapsed;
            _isSilence = request.Silence < left;
            if (_isSilence) left = request.Silence!.Value;
            _over.CancelAfter(left > TimeSpan.Zero ? left : TimeSpan.Zero);
        }

        public void Dispose() => _over.Dispose();
    }
}
