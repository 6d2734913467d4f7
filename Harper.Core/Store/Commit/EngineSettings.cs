namespace Harper.Core.Commit;

/// <summary>The settings and limits of a database's engine.</summary>
public sealed record EngineSettings
{
    public static readonly EngineSettings Default = new();

    /// <summary>True: a commit is answered when it would survive a power loss (<c>storage.durability: sync</c>).</summary>
    public bool Sync { get; init; } = true;

    /// <summary>
    /// How much memory the rows that one transaction changes may take. A larger transaction of a client is refused; one of a peer is committed in pieces.
    /// </summary>
    public long MaxWorkingBytes { get; init; } = long.MaxValue;

    /// <summary>Null: computed attributes get no indexes.</summary>
    internal Search.IComputedValues? Computed { get; init; }

    /// <summary>Null: a write that needs a default or a check of SQL is refused, and expressions get no indexes.</summary>
    internal Constraints.IExpressionDialect? Dialect { get; init; }

    /// <summary>The shard of this node, by which strict tables tell what it may store.</summary>
    internal int? Shard { get; init; }

    /// <summary>False: the database only takes again what the same node has stored before.</summary>
    internal bool GuardsBorders { get; init; } = true;

    /// <summary>False: nobody sends <see cref="IndexBuilds.Slice"/>, as in offline tools, so each index is built within one commit.</summary>
    internal bool BuildsIndexesInSlices { get; init; }

    /// <summary>Whether the node has peers, and all of them can read the running totals of hot counters (rule 4).</summary>
    internal Func<bool> PeersReadCounterRuns { get; init; } = static () => false;

    internal int HotIncrements { get; init; } = Records.CounterRuns.HotIncrements;

    public int MaxRecordsPerTransaction { get; init; } = 100_000;

    public long MaxTransactionBytes { get; init; } = 64L << 20;

    /// <summary>A peer's change whose version is further ahead of this node's clock is set aside until its time comes (rule 8).</summary>
    public double MaxClockAheadMs { get; init; } = 60_000;

    /// <summary>
    /// When the quarantine has more bytes, a further transaction is kept without its content, and only the need to copy its tables is remembered (rule 24).
    /// </summary>
    public long MaxQuarantineBytes { get; init; } = 64L << 20;
}
