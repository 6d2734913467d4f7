using Harper.Actors.Operations.Status;
using Harper.Actors.Postgres;
using Harper.Core.Configuration;
using Harper.Core.Postgres;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Host.Http;
using Harper.Host.Modules;
using Microsoft.AspNetCore.Connections;

namespace Harper.Host.Postgres;

/// <summary>The ports of PostgreSQL's protocol, and the server behind them.</summary>
internal sealed class PostgresPorts(HarperConfig config)
{
    /// <summary>Early connections wait for it. Null: the start has failed.</summary>
    private readonly TaskCompletionSource<PgServer?> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private PgServer? _server;

    /// <summary>A client asks for TLS within the protocol, so no listener begins with it.</summary>
    public IEnumerable<HttpListenerOptions> Listeners(SecurityComposition security, ILoggerFactory loggers)
    {
        if (config.Postgres.Port is { } plain)
        {
            yield return Listener(ConfigCatalogue.PostgresPort, plain, connection =>
                ServeAsync(connection, PostgresModule.IsLoopback(connection.RemoteEndPoint), null));
        }

        if (config.Postgres.SecurePort is not { } secure) yield break;
        var handshakes = new TlsListener(new TlsListenerOptions(security.Certificates.Tls, "postgres"), loggers.CreateLogger<TlsListener>());
        yield return Listener(ConfigCatalogue.PostgresSecurePort, secure, connection =>
            ServeAsync(connection, isPrivate: false, () => handshakes.HandleAsync(connection, secured => ServeAsync(secured, isPrivate: true, null))));
    }

    public void Register(ModuleContext node)
    {
        node.Status.Add(() => [new PartStatus("postgres")]);
        node.Monitoring.AddMetrics(reading => _server?.AddTo(reading));
    }

    public void Serve(ModuleContext node)
    {
        var idle = TimeSpan.FromMilliseconds(Math.Clamp(config.Get<TimeSpan>(ConfigCatalogue.PostgresIdle).TotalMilliseconds, 1000, int.MaxValue));
        _started.SetResult(_server = new PgServer(new PgParts(
            node.Data, node.Sql, new PgLimits { Idle = idle },
            (user, password) => new PasswordLogIn(node.Authentication, user, password).CallerAsync, () => node.Cluster.Life.WhyNoClients,
            node.Running.AdoptAsync, node.Loggers.CreateLogger<PgServer>())));
    }

    public Task MoveClientsAsync() => _server?.MoveClientsAsync(isStopping: false) ?? Task.CompletedTask;

    public ValueTask DisconnectAsync()
    {
        _started.TrySetResult(null);
        return new(_server?.MoveClientsAsync(isStopping: true) ?? Task.CompletedTask);
    }

    private HttpListenerOptions Listener(ConfigKey key, ListenAddress address, ConnectionDelegate serve) =>
        new(key.Path, address)
        {
            Protocol = serve,
            MaxConnections = config.Get<long>(ConfigCatalogue.PostgresConnections),
            OwnThreads = 0,
            UnreadBytes = 64 << 10,
        };

    private async Task ServeAsync(ConnectionContext connection, bool isPrivate, Func<Task>? secure)
    {
        if (await _started.Task.ConfigureAwait(false) is { } server)
            await server.ServeAsync(new PgSocket(connection.Transport, isPrivate, secure, connection.ConnectionClosed)).ConfigureAwait(false);
    }
}
