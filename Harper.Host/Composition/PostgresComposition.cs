using System.Net;
using Harper.Actors.Certificates;
using Harper.Actors.Data;
using Harper.Actors.Operations.Sql;
using Harper.Actors.Postgres;
using Harper.Core.Configuration;
using Harper.Core.Postgres;
using Harper.Host.Configuration;
using Harper.Host.Http;
using Harper.Host.Security;
using Harper.Host.Sql;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Composition;

/// <summary>Builds the listeners of PostgreSQL's protocol, and their server if there is one.</summary>
internal sealed class PostgresComposition(HarperConfig config)
{
    /// <summary>Early connections wait for it. Null: the start has failed.</summary>
    private readonly TaskCompletionSource<PgServer?> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PgServer? _server;

    public static bool IsLoopback(EndPoint? remote) =>
        remote is IPEndPoint { Address: var address } && IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    /// <summary>A client asks for TLS within the protocol, so no listener begins with it.</summary>
    public IEnumerable<HttpListenerOptions> Listeners(PeerTls tls, ILoggerFactory loggers)
    {
        if (config.Postgres.Port is { } plain)
            yield return Listener(ConfigCatalogue.PostgresPort, plain, connection => ServeAsync(connection, IsLoopback(connection.RemoteEndPoint), null));
        if (config.Postgres.SecurePort is not { } secure) yield break;
        var handshakes = new TlsListener(new TlsListenerOptions(tls, "postgres"), loggers.CreateLogger<TlsListener>());
        yield return Listener(ConfigCatalogue.PostgresSecurePort, secure, connection =>
            ServeAsync(connection, isPrivate: false, () => handshakes.HandleAsync(connection, secured => ServeAsync(secured, isPrivate: true, null))));
    }

    public void Start(NodeComposition node, DataAccess data, Authentication authentication, ILoggerFactory loggers)
    {
        if (config.Postgres is (null, null)) return;
        var idle = TimeSpan.FromMilliseconds(Math.Clamp(config.Get<TimeSpan>(ConfigCatalogue.PostgresIdle).TotalMilliseconds, 1000, int.MaxValue));
        _started.SetResult(node.Monitoring.Postgres = _server = new PgServer(new PgParts(
            data, new SqlSettings(data.Settings, RootFolder.SpoolOf(config), new PlaneShapes(), TimeProvider.System), new PgLimits { Idle = idle },
            (user, password) => new PasswordLogIn(authentication, user, password).CallerAsync, () => node.Cluster.Life.WhyNoClients,
            node.Running.AdoptAsync, loggers.CreateLogger<PgServer>())));
    }

    public Task MoveClientsAsync() => _server?.MoveClientsAsync(isStopping: false) ?? Task.CompletedTask;

    public ValueTask StopAsync()
    {
        _started.TrySetResult(null);
        return new(_server?.MoveClientsAsync(isStopping: true) ?? Task.CompletedTask);
    }

    private HttpListenerOptions Listener(ConfigKey key, ListenAddress address, ConnectionDelegate serve) =>
        new(key.Path,
            address)
        { Protocol = serve, MaxConnections = config.Get<long>(ConfigCatalogue.PostgresConnections), OwnThreads = 0, UnreadBytes = 64 << 10 };

    private async Task ServeAsync(ConnectionContext connection, bool isPrivate, Func<Task>? secure)
    {
        if (await _started.Task.ConfigureAwait(false) is { } server)
            await server.ServeAsync(new PgSocket(connection.Transport, isPrivate, secure, connection.ConnectionClosed)).ConfigureAwait(false);
    }
}
