namespace Harper.Core.Postgres;

/// <summary>The bounds of one connection. docs/reference/limits.md lists them.</summary>
internal sealed record PgLimits
{
    /// <summary>For each database.</summary>
    public const int ReplicationSlots = 100;

    /// <summary>Of a message before the log-in, which may hold a token.</summary>
    public const int GreetingBytes = 16 << 10;

    /// <summary>As for a statement over HTTP.</summary>
    public const int MessageBytes = 4 << 20;

    public const int Prepared = 1000, Portals = 64, Savepoints = 1000;

    /// <summary>A transaction that needs more locks of rows takes their tables instead.</summary>
    public const int Locks = 100_000;

    /// <summary>Of one transaction on one table. Each read of the table consults them all.</summary>
    public const int IntentTables = 100;

    /// <summary>Of those that outlast a transaction. Each request for a lock names them all.</summary>
    public const int AdvisoryLocks = 1000;

    /// <summary>Of one connection, which keeps them in memory.</summary>
    public const int TemporaryBytes = 256 << 20, TemporaryRelations = 1000;

    /// <summary>On which one connection listens.</summary>
    public const int Channels = 10_000;

    /// <summary>The notifications of one transaction, which must fit into a Raft entry with its buffered writes.</summary>
    public const int NotificationBytes = 8 << 20;

    /// <summary>How far a listener may fall behind.</summary>
    public const int NotificationQueueBytes = 32 << 20;

    /// <summary>How long a statement waits for a lock if it has no <c>lock_timeout</c>.</summary>
    public TimeSpan LockWait { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Whether a large COPY parses its next rows on a second thread. The simulator has only one.</summary>
    internal bool ParsesAhead { get; init; } = true;

    /// <summary>The <c>statement_timeout</c> with which a session starts; zero: no limit.</summary>
    public TimeSpan Statement { get; init; }

    /// <summary>For <c>max_connections</c>. The host enforces it.</summary>
    public int Connections { get; init; }

    public TimeSpan LogIn { get; init; } = TimeSpan.FromSeconds(10);

    public TimeSpan Idle { get; init; } = TimeSpan.FromHours(1);

    /// <summary>How long a client may be silent, or not read, while the node holds writes, a cursor or a part of a message for it.</summary>
    public TimeSpan Holding { get; init; } = TimeSpan.FromMinutes(5);
}
