using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Harper.Client;

/// <summary>
/// Sends operations to the operations port of a node, and turns to the next node when that one fails. It does not spread requests over the nodes, because a
/// program would then not read what it has just written.
/// </summary>
internal sealed class HttpConnection(HarperClientOptions options) : IHarperConnection, IDisposable
{
    private const int LongestRefusal = 16 * 1024;

    /// <summary>A node tells a subscriber its place every 15 s, and searches for 30 s at most.</summary>
    private static readonly TimeSpan SilenceOfEvents = TimeSpan.FromSeconds(45);

    private readonly Uri[] _nodes = options.Urls.Count > 0
        ? [.. options.Urls.Select(NodeAt)]
        : throw new ArgumentException("Urls is empty: name the operations port of a node, such as http://localhost:9925", nameof(options));

    private readonly HttpClient _http = ClientOf(options);
    private int _current;

    public Task<Stream> RunAsync(ReadOnlyMemory<byte> operation, bool isRepeatable, CancellationToken cancellation) =>
        SendAsync(new Request(operation, isRepeatable, "application/json", options.Timeout), cancellation);

    /// <summary>Reads server-sent events by their lines. The framework's parser drops events without data, and those carry places.</summary>
    public async IAsyncEnumerable<RawEvent> SubscribeAsync(ReadOnlyMemory<byte> search, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var request = new Request(search, IsRepeatable: true, "text/event-stream", SilenceOfEvents, after);
        using var lines = new StreamReader(await SendAsync(request, cancellation).ConfigureAwait(false), Encoding.UTF8, bufferSize: 16 * 1024);
        RawEvent next = default;
        while (await lines.ReadLineAsync(cancellation).ConfigureAwait(false) is { } line)
        {
            // The event has no status, so the next request finds out whether the subscription can go on.
            if (line == "event: error")
                throw new HarperException(HarperException.NoAnswer, $"The node ended it with {await lines.ReadLineAsync(cancellation).ConfigureAwait(false)}");
            if (line.StartsWith("id: ", StringComparison.Ordinal)) next = next with { Place = line["id: ".Length..] };
            if (line.StartsWith("data: ", StringComparison.Ordinal)) next = next with { Json = Encoding.UTF8.GetBytes(line).AsMemory("data: ".Length) };
            if (line.Length > 0) continue;
            yield return next;
            next = default;
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<Stream> SendAsync(Request request, CancellationToken cancellation)
    {
        var first = Volatile.Read(ref _current);
        List<string> failures = [];
        var allRefused = true;
        for (var index = first; ; index = Next(index))
        {
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            silence.CancelAfter(request.Silence);
            try
            {
                return await SendAsync(_nodes[index], request, silence.Token).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or HarperException { IsTransient: true } or HarperException { Status: 401 })
            {
                cancellation.ThrowIfCancellationRequested();
                Interlocked.CompareExchange(ref _current, Next(index), index);
                var reason = silence.IsCancellationRequested ? $"no answer within {request.Silence.TotalSeconds:0} s" : failure.GetBaseException().Message;
                failures.Add($"{_nodes[index]}: {reason.TrimEnd('.')}");
                // Users belong to single nodes, so the next one may know a user that this one has refused before doing anything.
                var isRefusal = failure is HarperException { Status: 401 };
                allRefused &= isRefusal;
                var mayRepeat = request.IsRepeatable || isRefusal || WasNotSent(failure);
                if (mayRepeat && Next(index) != first) continue;
                if (failure is HarperException && (!isRefusal || allRefused)) throw;
                var outcome = mayRepeat ? "No node answered" : "The answer was lost, and the operation may have taken effect";
                throw new HarperException(HarperException.NoAnswer, $"{outcome}. {string.Join("; ", failures)}", failure);
            }
        }
    }

    private async Task<Stream> SendAsync(Uri node, Request request, CancellationToken cancellation)
    {
        using var message = new HttpRequestMessage(HttpMethod.Post, node) { Content = new ReadOnlyMemoryContent(request.Body) };
        message.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        message.Headers.TryAddWithoutValidation("Accept", request.Accept);
        if (request.After is { } after) message.Headers.Add("Last-Event-ID", after);
        var response = await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancellation).ConfigureAwait(false);
        var answer = new HttpAnswer(await response.Content.ReadAsStreamAsync(CancellationToken.None).ConfigureAwait(false), node, request.Silence);
        if (response.IsSuccessStatusCode) return answer;
        using (answer)
        {
            var refusal = new byte[LongestRefusal];
            var length = await answer.ReadAtLeastAsync(refusal, refusal.Length, throwOnEndOfStream: false, cancellation).ConfigureAwait(false);
            throw HarperException.Of((int)response.StatusCode, Encoding.UTF8.GetString(refusal, 0, length));
        }
    }

    private int Next(int index) => (index + 1) % _nodes.Length;

    /// <summary>The handler reports the end of its time to connect as a cancellation with a time-out inside.</summary>
    private static bool WasNotSent(Exception failure) => failure
        is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError }
        or OperationCanceledException { InnerException: TimeoutException };

    /// <summary>The message leaves the URL out, because it may hold a password.</summary>
    private static Uri NodeAt(string url) => Uri.TryCreate(url, UriKind.Absolute, out var node) && node is { Scheme: "http" or "https", UserInfo: "" }
        ? node
        : throw new ArgumentException("A node's URL has the form http://localhost:9925 or https://server-one:9925, without name and password", nameof(url));

    private static HttpClient ClientOf(HarperClientOptions options)
    {
        var handler = new SocketsHttpHandler
        {
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectTimeout = TimeSpan.FromSeconds(10),
            // A node closes a connection that was idle for 30 s, and a write must not set out on it at that moment.
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(20),
        };
        if (options.CertificateAuthority is { } file) handler.SslOptions.CertificateChainPolicy = Trusting(file);
        options.ConfigureHandler?.Invoke(handler);
        var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        if (options.Token is { } token) http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        else if (options.Username is { } name)
            http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{name}:{options.Password}")));
        return http;
    }

    private static X509ChainPolicy Trusting(string file)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(file);
        return policy.CustomTrustStore.Count > 0 ? policy : throw new ArgumentException($"{file} holds no certificate in PEM form", nameof(file));
    }

    private sealed record Request(ReadOnlyMemory<byte> Body, bool IsRepeatable, string Accept, TimeSpan Silence, string? After = null);
}
