using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Harper.Actors.Platforms;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Harper.Actors.Transport;

/// <summary>
/// Sockets between nodes over WebSocket, sub-protocol <c>harperdb-replication-v1</c>, never compressed. This class does the upgrade on both sides itself, so
/// that it can see what happens below the frames: pings, latency, silence.
/// </summary>
/// <param name="tls">Opens TLS for <c>wss</c>; null: this node cannot dial such addresses.</param>
public sealed class WebSocketTransport(IPeerTls? tls = null) : IPeerTransport, IDisposable
{
    public const string SubProtocol = "harperdb-replication-v1";
    /// <summary>How many sockets may be a <see cref="ThreadStream"/>. Further ones share the pool.</summary>
    internal const int OwnThreads = 16;

    /// <summary>Names the source of a relayed connection without TLS. The target repeats it, to show that it has understood.</summary>
    internal const string ForwardedFor = "Harper-Forwarded-For";

    private readonly SemaphoreSlim _threads = new(Platform.Current.ShutdownWakesReaders ? OwnThreads : 0);

    public async Task<IPeerSocket> DialAsync(PeerDial dial, CancellationToken cancellation)
    {
        if (dial.Url.Scheme == "wss" && tls is null)
            throw new PeerTransportException(PeerTransportFailure.Unsupported, $"{dial.Url} asks for TLS, and this node has no certificates");
        if (dial.Url.Scheme is not ("ws" or "wss")) throw new PeerTransportException(PeerTransportFailure.Unsupported, $"{dial.Url} is no ws:// or wss:// address");
        return await WithDeadlineAsync(dial, ConnectAndOpenAsync, cancellation);

        async Task<IPeerSocket> ConnectAndOpenAsync(CancellationToken deadline)
        {
            var plain = await ConnectAsync(dial, deadline);
            return await (dial.Url.Scheme == "ws" ? OpenAsync(plain, plain, dial, deadline) : OpenSecureAsync(tls!, plain, dial, deadline));
        }
    }

    /// <summary>
    /// A relay's connection to the target of a tunnel. The source opens TLS over it. Without TLS the target would identify the relay
    /// by its address, so the relay does the upgrade itself and names the source.
    /// </summary>
    internal Task<Stream> ConnectForAsync(NodeName source, PeerDial dial, CancellationToken cancellation) => WithDeadlineAsync(dial, async deadline =>
    {
        var connection = await ConnectAsync(dial, deadline);
        if (dial.Url.Scheme == "wss") return connection;
        try
        {
            using var http = CreateClient(connection);
            return await UpgradeAsync(http, dial, deadline, source.Value);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }, cancellation);

    /// <summary>The source's socket over what a relay has opened with <see cref="ConnectForAsync"/>.</summary>
    internal Task<IPeerSocket> OpenTunneledAsync(Stream tunnel, PeerDial dial, CancellationToken cancellation) => dial.Url.Scheme == "wss"
        ? OpenSecureAsync(tls ?? throw new NotSupportedException("this node has no certificates"), tunnel, dial, cancellation)
        : Task.FromResult(WebSocketPeerSocket.Over(tunnel, dialled: true, $"a tunnel to {dial.Url.Authority}", dial.Settings));

    /// <summary>Runs the steps of a dial within its deadline, and reports their failure as a <see cref="PeerTransportException"/>.</summary>
    internal static async Task<T> WithDeadlineAsync<T>(PeerDial dial, Func<CancellationToken, Task<T>> open, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(dial.Deadline);
        try
        {
            return await open(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new PeerTransportException(PeerTransportFailure.TimedOut, $"{dial.Address} did not answer within {dial.Deadline.TotalSeconds:0.#} s");
        }
        catch (Exception fault) when (fault is HttpRequestException or SocketException or IOException or ArgumentException or NotSupportedException)
        {
            throw new PeerTransportException(
                PeerTransportFailure.Unreachable, $"{dial.Address} cannot be reached: {Reason(Innermost(fault), dial.Address.Host)}", fault);
        }
    }

    /// <summary>
    /// Says why a host cannot be reached. For an unknown name the system's own words ("resource temporarily unavailable") would help no operator.
    /// </summary>
    private static string Reason(Exception fault, string host) =>
        fault is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData or SocketError.NoRecovery }
            ? $"the host name '{host}' cannot be resolved" : fault.Message;

    /// <summary>True when the request asks for a WebSocket of our sub-protocol.</summary>
    public static bool IsPeerRequest(HttpContext context) =>
        context.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true } &&
        string.Equals(context.Request.Headers.Upgrade, "websocket", StringComparison.OrdinalIgnoreCase) &&
        context.Request.Headers.SecWebSocketVersion == "13" && WebSocketUpgrade.IsKey(context.Request.Headers.SecWebSocketKey) &&
        context.Request.Headers.SecWebSocketProtocol.SelectMany(value => (value ?? "").Split(',')).Any(one => one.Trim() == SubProtocol);

    /// <summary>The accepting side. The request must be kept open until <see cref="IPeerSocket.Ended"/>.</summary>
    /// <exception cref="PeerTransportException">The request does not ask for this protocol (see <see cref="IsPeerRequest"/>).</exception>
    public static async Task<IPeerSocket> AcceptAsync(HttpContext context, PeerSocketSettings settings)
    {
        if (!IsPeerRequest(context)) throw new PeerTransportException(PeerTransportFailure.Refused, "no WebSocket request of the replication protocol");
        var headers = context.Response.Headers;
        headers.Connection = "Upgrade";
        headers.Upgrade = "websocket";
        headers.SecWebSocketAccept = WebSocketUpgrade.AcceptOf(context.Request.Headers.SecWebSocketKey!);
        headers.SecWebSocketProtocol = SubProtocol;
        var stream = await context.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
        var connection = context.Connection;
        return WebSocketPeerSocket.Over(
            stream, dialled: false, $"{connection.LocalIpAddress}:{connection.LocalPort} from {connection.RemoteIpAddress}", settings);
    }

    /// <summary>Does nothing, since each socket owns what it needs. Programs that call it go on compiling.</summary>
    public void Dispose()
    {
    }

    private static async Task<IPeerSocket> OpenSecureAsync(IPeerTls tls, Stream plain, PeerDial dial, CancellationToken cancellation)
    {
        try
        {
            var secured = await tls.SecureAsync(plain, dial, cancellation);
            var socket = await OpenAsync(secured.Stream, plain, dial, cancellation);
            tls.Watch(socket, dial, secured.Shown);
            return socket;
        }
        catch
        {
            await plain.DisposeAsync();
            throw;
        }
    }

    /// <summary>
    /// Upgrades with an HTTP client of its own. A shared client may use a connection that was opened for one request for another, and a connection whose other
    /// end was not verified must never serve a dial that asks for verification.
    /// </summary>
    private static async Task<IPeerSocket> OpenAsync(Stream connection, Stream plain, PeerDial dial, CancellationToken cancellation)
    {
        var http = CreateClient(connection);
        try
        {
            var description = $"{dial.LocalAddress?.ToString() ?? "any"} to {dial.Address.Authority}";
            var socket = WebSocketPeerSocket.Over(await UpgradeAsync(http, dial, cancellation), dialled: true, description, dial.Settings, plain as ThreadStream);
            _ = socket.Ended.ContinueWith(_ => http.Dispose(), TaskScheduler.Default);
            return socket;
        }
        catch
        {
            http.Dispose();
            await connection.DisposeAsync();
            throw;
        }
    }

    private static async Task<Stream> UpgradeAsync(HttpMessageInvoker http, PeerDial dial, CancellationToken cancellation, string? source = null)
    {
        var key = WebSocketUpgrade.NewKey();
        using var request = new HttpRequestMessage(HttpMethod.Get, new UriBuilder(dial.Url) { Scheme = "http", Port = dial.Url.Port }.Uri)
        {
            Version = HttpVersion.Version11, VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.Add(new ProductHeaderValue("websocket"));
        request.Headers.TryAddWithoutValidation("Sec-WebSocket-Version", "13");
        request.Headers.TryAddWithoutValidation("Sec-WebSocket-Key", key);
        request.Headers.TryAddWithoutValidation("Sec-WebSocket-Protocol", SubProtocol);
        foreach (var (name, value) in dial.Headers) request.Headers.TryAddWithoutValidation(name, value);
        if (source is not null) request.Headers.TryAddWithoutValidation(ForwardedFor, source);
        var response = await http.SendAsync(request, cancellation);
        if (response.StatusCode == HttpStatusCode.SwitchingProtocols && Has(response, "Sec-WebSocket-Accept", WebSocketUpgrade.AcceptOf(key)) &&
            Has(response, "Sec-WebSocket-Protocol", SubProtocol) && (source is null || Has(response, ForwardedFor, source)))
            return await response.Content.ReadAsStreamAsync(cancellation);
        using (response)
        {
            throw new PeerTransportException(
                PeerTransportFailure.Refused,
                response.StatusCode == HttpStatusCode.SwitchingProtocols
                    ? $"{dial.Address} opens WebSockets, but does not speak {SubProtocol}"
                    : $"{dial.Address} answered {(int)response.StatusCode} instead of opening a WebSocket: is this its replication.port?");
        }
    }

    private static bool Has(HttpResponseMessage response, string header, string value) =>
        response.Headers.TryGetValues(header, out var values) && values.Contains(value);

    private static HttpMessageInvoker CreateClient(Stream connection)
    {
        var taken = 0;
        return new(new SocketsHttpHandler
        {
            UseProxy = false, UseCookies = false, AllowAutoRedirect = false, PooledConnectionLifetime = TimeSpan.Zero,
            ConnectCallback = (_, _) => Interlocked.Exchange(ref taken, 1) == 0
                ? new ValueTask<Stream>(connection)
                : throw new IOException("the other end closed the connection instead of answering"),
        });
    }

    private async Task<Stream> ConnectAsync(PeerDial dial, CancellationToken cancellation)
    {
        var (target, local) = (new DnsEndPoint(NumberedNodes.Resolve(dial.Address.IdnHost.Trim('[', ']')), dial.Address.Port), dial.LocalAddress);
        var socket = local is null
            ? new Socket(SocketType.Stream, ProtocolType.Tcp)
            : new Socket(local.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            if (local is not null) socket.Bind(new IPEndPoint(local, 0));
            if (dial.BringsData && await _threads.WaitAsync(0, cancellation)) return await ThreadStream.ConnectAsync(socket, target, _threads, cancellation);
            await socket.ConnectAsync(target, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static Exception Innermost(Exception fault) => fault.InnerException is null ? fault : Innermost(fault.InnerException);
}
