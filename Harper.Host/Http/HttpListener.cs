using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Harper.Actors.Platforms;
using Harper.Host.Configuration;
using Harper.Host.Http.ShortWay;
using Harper.Host.Http.Sockets;
using Harper.Host.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Harper.Host.Http;

/// <summary>The address of one interface, and its limits.</summary>
/// <param name="Key">The configuration key, for messages.</param>
internal sealed record HttpListenerOptions(string Key, ListenAddress? Address)
{
    public string? DomainSocket { get; init; }

    /// <summary>Null for a plain listener. The domain socket never uses TLS, because only users of this machine can reach it.</summary>
    public TlsListenerOptions? Tls { get; init; }

    public TimeSpan HeadersTimeout { get; init; } = TimeSpan.FromSeconds(60);

    public TimeSpan KeepAliveTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public int MaxHeaderBytes { get; init; } = 32 * 1024;

    /// <summary>Tells clients when to give up an idle connection, so that they send no request into one that the node is closing.</summary>
    public string KeepAliveHeader => $"timeout={(long)KeepAliveTimeout.TotalSeconds}";

    public long? MaxBodyBytes { get; init; }

    public long MaxConnections { get; init; } = 10_000;

    public PortPriority Priority { get; init; }

    /// <summary>How many connections have a thread each. With more threads than this for each core, the pool is faster.</summary>
    public int OwnThreads { get; init; } = Math.Min(4 * Environment.ProcessorCount, 64);

    /// <summary>Whether connections get a <see cref="RepeatedRequests"/>.</summary>
    public bool HasShortWay { get; init; }

    /// <summary>How much a connection of the pool reads ahead of its protocol.</summary>
    public long UnreadBytes { get; init; } = 1 << 20;

    /// <summary>Serves each connection in the place of HTTP; null: HTTP does.</summary>
    public ConnectionDelegate? Protocol { get; init; }

    /// <summary>Null: no answer is compressed.</summary>
    public Packing? Packing { get; init; }

    /// <summary>Half of all connections, so that a single address cannot take all of them.</summary>
    public long MaxConnectionsPerAddress => Math.Max(1, MaxConnections / 2);
}

/// <summary>
/// One Kestrel server per interface: operations, REST, replication. So each has its own limits, can be stopped by itself and in order, and no address is opened
/// that the configuration does not name (R-CFG-53). There is no generic host and no service container, only Kestrel and one delegate.
/// </summary>
internal sealed class HttpListener : IAsyncDisposable
{
    private const int MaxHeaders = 1000;

    private readonly KestrelServer _server;
    private readonly ConcurrentDictionary<ConnectionContext, IConnectionLifetimeNotificationFeature> _clients;

    private HttpListener(KestrelServer server, ConcurrentDictionary<ConnectionContext, IConnectionLifetimeNotificationFeature> clients) =>
        (_server, _clients) = (server, clients);

    /// <exception cref="HostStartException">The address is in use, or does not belong to this machine.</exception>
    public static async Task<HttpListener> StartAsync(HttpListenerOptions options, RequestDelegate handle, ILoggerFactory loggers, CancellationToken cancellation)
    {
        var kestrel = new KestrelServerOptions { AddServerHeader = false, ApplicationServices = NoServices.Instance };
        kestrel.Limits.RequestHeadersTimeout = options.HeadersTimeout;
        // Kestrel counts from the last request that it has seen.
        kestrel.Limits.KeepAliveTimeout = options.KeepAliveTimeout + (options.HasShortWay ? RecentLogIn.LongestLife : TimeSpan.Zero);
        kestrel.Limits.MaxRequestHeadersTotalSize = options.MaxHeaderBytes;
        kestrel.Limits.MaxRequestHeaderCount = MaxHeaders;
        kestrel.RequestHeaderEncodingSelector = static _ => HeaderEncoding.Instance;
        // The first line holds the query, which may be long.
        kestrel.Limits.MaxRequestLineSize = Math.Max(8192, options.MaxHeaderBytes);
        kestrel.Limits.MaxRequestBodySize = options.MaxBodyBytes;
        kestrel.Limits.MaxConcurrentConnections = options.MaxConnections;
        kestrel.Limits.MaxConcurrentUpgradedConnections = options.MaxConnections;
        if (options.Tls is { OffersHttp2: true })
        {
            kestrel.Limits.Http2.MaxRequestHeaderFieldSize = kestrel.Limits.MaxRequestLineSize;
            // In HTTP/2 no single request can be freed from the least rate, which would end the connection of a client that pauses.
            kestrel.Limits.MinResponseDataRate = new MinDataRate(kestrel.Limits.MinResponseDataRate!.BytesPerSecond, AnswerWriter.Patience);
        }
        var clients = new ConcurrentDictionary<ConnectionContext, IConnectionLifetimeNotificationFeature>();
        if (options.Address is { } address)
            Listen(kestrel, address, options, new AddressCount(options.MaxConnectionsPerAddress), clients,
                options.Tls is { } secure ? new TlsListener(secure, loggers.CreateLogger<TlsListener>()) : null);
        if (options.DomainSocket is { } path)
        {
            // This process holds the lock on the root folder, so an existing socket belongs to a dead process.
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            Platform.Current.DeleteFile(path);
            kestrel.Listen(Platform.Current.LocalEndPoint(path), listen => listen.Protocols = HttpProtocols.Http1);
        }

        var ownThreads = Platform.Current.ShutdownWakesReaders ? options.OwnThreads : 0;
        var transport = new ClientSockets(ownThreads, loggers.CreateLogger("Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets"))
        {
            UnreadBytes = options.UnreadBytes,
            Priority = options.Priority,
        };
        var server = new KestrelServer(Options.Create(kestrel), transport, loggers);
        try
        {
            await server.StartAsync(new Application(handle, options.KeepAliveHeader), cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or AddressInUseException or System.Net.Sockets.SocketException or InvalidOperationException)
        {
            server.Dispose();
            throw new HostStartException(Explain(options, failure), HostStartException.CannotListen);
        }
        if (options.DomainSocket is { } socket) Platform.Current.SetMode(socket, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return new HttpListener(server, clients);
    }

    /// <summary>Accepts no new requests, lets running ones end until cancelled, then cuts them off.</summary>
    public Task StopAsync(CancellationToken cancellation) => _server.StopAsync(cancellation);

    /// <summary>Ends the connections that clients of HTTP have now, each after its running requests. New ones are still accepted.</summary>
    public void EndClientConnections()
    {
        foreach (var (_, connection) in _clients) connection.RequestClose();
    }

    public ValueTask DisposeAsync()
    {
        _server.Dispose();
        return ValueTask.CompletedTask;
    }

    private static void Listen(
        KestrelServerOptions kestrel, ListenAddress address, HttpListenerOptions options, AddressCount connections,
        ConcurrentDictionary<ConnectionContext, IConnectionLifetimeNotificationFeature> clients, TlsListener? tls)
    {
        async Task CountedAsync(ConnectionDelegate next, ConnectionContext connection)
        {
            var remote = (connection.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
            if (!connections.TryEnter(remote))
            {
                connection.Abort();
                return;
            }
            try
            {
                connection.Features.Set(options.Packing);
                if (options.HasShortWay && connection.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime) clients[connection] = lifetime;
                await next(connection).ConfigureAwait(false);
            }
            finally
            {
                clients.TryRemove(connection, out _);
                connections.Leave(remote);
            }
        }

        void Serve(ListenOptions listen)
        {
            // Kestrel's default has both versions. Naming them makes it warn that it sees no TLS of its own.
            if (options.Tls is not { OffersHttp2: true }) listen.Protocols = HttpProtocols.Http1;
            listen.Use(next => connection => CountedAsync(next, connection));
            if (tls is not null) listen.Use(next => connection => tls.HandleAsync(connection, next));
            if (options.Protocol is { } protocol) listen.Use(_ => protocol);
            var keepAlive = Encoding.ASCII.GetBytes($"\r\nKeep-Alive: {options.KeepAliveHeader}");
            if (options.HasShortWay)
                listen.Use(next => connection => TlsListener.IsHttp2(connection) ? next(connection) : RepeatedRequests.ServeAsync(connection, next, keepAlive));
        }

        if (address.Host is null) kestrel.ListenAnyIP(address.Port, Serve);
        else kestrel.Listen(address.TryResolve() ?? new IPEndPoint(IPAddress.None, address.Port), Serve);
    }

    private static string Explain(HttpListenerOptions options, Exception failure)
    {
        var isTaken = failure.InnerException is AddressInUseException || failure is AddressInUseException || failure.Message.Contains("address already in use", StringComparison.OrdinalIgnoreCase);
        return Explain(options.Address, options.Key, isTaken, (failure.InnerException ?? failure).Message);
    }

    /// <summary>Explains why the node cannot listen on an address, and what to do about it.</summary>
    public static string Explain(ListenAddress? address, string key, bool isTaken, string reason) =>
        $"cannot listen on {address} ({key}): {(isTaken ? "another process uses it already" : reason)}. Stop the other process or set {key} to a free 'host:port'.";

    private sealed class Application(RequestDelegate handle, string keepAlive) : IHttpApplication<HttpContext>
    {
        /// <summary>All requests of a connection use one context, one after the other.</summary>
        public HttpContext CreateContext(IFeatureCollection features)
        {
            var connection = (IHostContextContainer<HttpContext>)features;
            if (connection.HostContext is not DefaultHttpContext context) return connection.HostContext = new DefaultHttpContext(features);
            context.Initialize(features);
            return context;
        }

        public Task ProcessRequestAsync(HttpContext context)
        {
            if (!HttpProtocol.IsHttp2(context.Request.Protocol)) context.Response.Headers.KeepAlive = keepAlive;
            return handle(context);
        }

        public void DisposeContext(HttpContext context, Exception? exception)
        {
        }
    }

    private sealed class NoServices : IServiceProvider
    {
        public static readonly NoServices Instance = new();

        public object? GetService(Type serviceType) => null;
    }
}
