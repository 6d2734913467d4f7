using System.Net;
using System.Net.Sockets;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Conflicts;
using Harper.Actors.Operations.Status;
using Harper.Actors.Postgres;
using Harper.Core.Configuration;
using Harper.Core.Postgres;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Host.Http;
using Harper.Host.Modules;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Harper.Host.Postgres;

/// <summary>The ports of PostgreSQL's protocol, and the server behind them.</summary>
internal sealed class PostgresPorts(HarperConfig config)
{
    /// <summary>Early connections wait for it. Null: the start has failed.</summary>
    private readonly TaskCompletionSource<PgServer?> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private PgServer? _server;

    /// <summary>A client asks for TLS within the protocol, so no listener begins with it.</summary>
    public IEnumerable<HttpListenerOptions> Listeners(SecurityComposition security, ILoggerFactory loggers)
    {
        if (config.Postgres.Port is { } plain)
        {
            yield return Listener(ConfigCatalogue.PostgresPort, plain, (connection, exceeded) =>
                ServeAsync(connection, exceeded, PostgresModule.IsLoopback(connection.RemoteEndPoint), null));
        }

        if (config.Postgres.SecurePort is not { } secure) yield break;
        var handshakes = new TlsListener(new TlsListenerOptions(security.Certificates.Tls, "postgres"), loggers.CreateLogger<TlsListener>());
        yield return Listener(ConfigCatalogue.PostgresSecurePort, secure, (connection, exceeded) => ServeAsync(
            connection, exceeded, isPrivate: false, () => handshakes.HandleAsync(connection, secured => ServeAsync(secured, exceeded, isPrivate: true, null))));
    }

    public void Register(ModuleContext node)
    {
        node.Status.Add(() => [new PartStatus("postgres")]);
        node.Monitoring.AddMetrics(reading => _server?.AddTo(reading));
    }

    public void Serve(ModuleContext node, ClusterSessions sessions) => _started.SetResult(ServerOf(node, sessions));

    /// <summary>The <c>sql</c> operation uses the server too, also on a node without these ports.</summary>
    public PgServer ServerOf(ModuleContext node, ClusterSessions sessions)
    {
        lock (_lock) sessions.Local = _server ??= CreateServer(node, sessions);
        return _server;
    }

    public Task MoveClientsAsync() => _server?.MoveClientsAsync(isStopping: false) ?? Task.CompletedTask;

    public ValueTask DisconnectAsync()
    {
        _started.TrySetResult(null);
        return new(_server?.MoveClientsAsync(isStopping: true) ?? Task.CompletedTask);
    }

    private PgServer CreateServer(ModuleContext node, ClusterSessions sessions)
    {
        var idle = TimeSpan.FromMilliseconds(Math.Clamp(config.Get<TimeSpan>(ConfigCatalogue.PostgresIdle).TotalMilliseconds, 1000, int.MaxValue));
        var limits = new PgLimits
        {
            Idle = idle,
            Statement = config.Get<TimeSpan>(ConfigCatalogue.PostgresStatementTimeout),
            Connections = (int)config.Get<long>(ConfigCatalogue.PostgresConnections),
        };

        // On these ports only statement_timeout limits a read.
        var data = node.Data.With(node.Data.Settings with { ReadDeadline = TimeSpan.MaxValue });
        return new PgServer(new PgParts(
            data, node.Sql, limits, (user, password, remote) => new PasswordLogIn(node.Authentication, user, password, remote).CallerAsync,
            () => node.Cluster.Life.WhyNoClients, node.Running.AdoptAsync, node.Loggers.CreateLogger<PgServer>(), sessions, node.Authentication.Audit)
        {
            RightsOf = node.Authentication.RightsOf,
            FindUser = node.Authentication.Find,
            Conflicts = new ConflictLists(data.Databases, node.Cluster.View, node.Cluster.Others),
            Roles = () => node.Users.ListRoles().Select(role => (role.Name, role.Allows)),
        });
    }

    /// <param name="serve">Takes a connection, and the limit that it exceeds.</param>
    private HttpListenerOptions Listener(ConfigKey key, ListenAddress address, Func<ConnectionContext, string?, Task> serve)
    {
        var limit = new ConnectionLimit(config.Get<long>(ConfigCatalogue.PostgresConnections));
        return new(key.Path, address)
        {
            Protocol = connection => limit.RunAsync(RemoteOf(connection).Address, exceeded => serve(connection, exceeded)),
            MaxConnections = limit.Sockets,
            OwnThreads = 0,
            UnreadBytes = 64 << 10,
        };
    }

    private static IPEndPoint RemoteOf(ConnectionContext connection) => connection.RemoteEndPoint as IPEndPoint ?? new(IPAddress.None, 0);

    private async Task ServeAsync(ConnectionContext connection, string? exceeded, bool isPrivate, Func<Task>? secure)
    {
        // A connection that listens for notifications has no idle timeout.
        connection.Features.Get<IConnectionSocketFeature>()?.Socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        var socket = new PgSocket(connection.Transport, isPrivate, secure, connection.ConnectionClosed)
        {
            Remote = RemoteOf(connection),
            ExceededLimit = exceeded,
        };
        if (await _started.Task.ConfigureAwait(false) is { } server) await server.ServeAsync(socket).ConfigureAwait(false);
    }
}
