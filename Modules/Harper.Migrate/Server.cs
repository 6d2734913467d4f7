using Npgsql;
using Npgsql.Replication;

namespace Harper.Migrate;

/// <summary>Opens connections to the source or the target, with settings under which both print a value in the same way.</summary>
internal sealed record Server(ServerUrl Url, bool IsSource)
{
    private static readonly string[] CommonSettings =
    [
        "DateStyle=ISO", "IntervalStyle=postgres", "TimeZone=UTC", "extra_float_digits=3", "bytea_output=hex", "standard_conforming_strings=on",
        "statement_timeout=0", "idle_in_transaction_session_timeout=0", "row_security=off", "default_transaction_read_only=off",
    ];

    // The keepalives release the locks of a command whose machine has failed.
    private static readonly string[] SourceSettings =
    [
        "search_path=pg_catalog", "synchronous_commit=local", "lock_timeout=0", "idle_session_timeout=0", "jit=off",
        "tcp_keepalives_idle=30", "tcp_keepalives_interval=10", "tcp_keepalives_count=3",
    ];

    public string ApplicationName { get; init; } = "harper migrate";

    /// <summary>How long a statement may go without a response. Zero is for connections whose server is monitored through another.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>Whether sessions get the server's own settings.</summary>
    public bool KeepsDefaults { get; init; }

    public string Role => IsSource ? "the source" : "the target";

    public async Task<Session> OpenAsync(CancellationToken cancellation)
    {
        var connection = new NpgsqlConnection(ConnectionString());
        await ConnectAsync(connection, connection.OpenAsync(cancellation));
        return new Session(connection, Role, cancellation);
    }

    public async Task<LogicalReplicationConnection> OpenReplicationAsync(CancellationToken cancellation)
    {
        var connection = new LogicalReplicationConnection(ConnectionString()) { WalReceiverStatusInterval = TimeSpan.FromSeconds(1) };
        await ConnectAsync(connection, connection.Open(cancellation));
        return connection;
    }

    private async Task ConnectAsync(IAsyncDisposable connection, Task opening)
    {
        try
        {
            await opening;
        }
        catch (Exception failure) when (Failures.IsExpected(failure))
        {
            await connection.DisposeAsync();
            var remedy = !IsSource && failure is PostgresException { SqlState: PostgresErrorCodes.InvalidCatalogName } ? ". Run CREATE DATABASE first." : "";
            throw new MigrationException($"cannot connect to {Role} {Url}: {Failures.Describe(failure)}{remedy}")
            {
                IsTransient = Failures.IsTransient(failure),
            };
        }
    }

    private string ConnectionString()
    {
        var builder = Url.ForNpgsql();
        if (!KeepsDefaults) builder.Options = string.Join(' ', CommonSettings.Concat(IsSource ? SourceSettings : []).Select(setting => "-c " + setting));
        builder.ApplicationName = ApplicationName;
        builder.CommandTimeout = (int)Timeout.TotalSeconds;
        builder.ClientEncoding = "UTF8";
        builder.Pooling = false;
        builder.HostRecheckSeconds = 0;
        builder.GssEncryptionMode = GssEncryptionMode.Disable;
        builder.TcpKeepAlive = true;
        builder.TcpKeepAliveTime = 30;

        // A node closes an idle connection that holds a lock, and a scan of the source can take longer than it waits.
        if (!IsSource) builder.KeepAlive = 30;
        builder.ReadBufferSize = builder.WriteBufferSize = Session.BufferBytes;
        return builder.ConnectionString;
    }
}
