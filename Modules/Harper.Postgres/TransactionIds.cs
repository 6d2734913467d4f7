namespace Harper.Actors.Postgres;

/// <summary>Gives the transactions of one session their IDs: a time that this node never repeats, and the node's index in the cluster.</summary>
internal sealed class TransactionIds(PgParts parts)
{
    /// <summary>The start of 2020, in the units of <see cref="UuidClock"/>.</summary>
    private const long Epoch = 1_577_836_800_000L << 12;

    private readonly Lock _lock = new();
    private DateTimeOffset? _began;
    private long _id;

    /// <summary>The time as an ID.</summary>
    public static long Clock() => (UuidClock.Next() - Epoch) << Operations.ClusterSessions.NodeBits;

    /// <inheritdoc cref="Core.Sql.Postgres.PgSettings.AssignedTransactionId"/>
    public long? Find(DateTimeOffset began)
    {
        lock (_lock) return _began == began ? _id : null;
    }

    /// <inheritdoc cref="Core.Sql.Postgres.PgSettings.TransactionId"/>
    public long Of(DateTimeOffset began)
    {
        lock (_lock)
        {
            if (_began != began) _id = parts.Sessions.NewTransactionId(Clock());
            _began = began;
            return _id;
        }
    }
}
