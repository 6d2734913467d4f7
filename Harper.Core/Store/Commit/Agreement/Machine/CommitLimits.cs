namespace Harper.Core.Agreement;

/// <summary>The bounds of a <see cref="CommitMachine"/>.</summary>
internal sealed record CommitLimits
{
    public const long MaxWaitingBytes = 64 << 20;

    public static readonly CommitLimits Default = new();

    /// <summary>Fewer than the additions that a counter keeps one by one, so that a batch never sums them early.</summary>
    public int BatchProposals { get; init; } = 1000;

    public long BatchBytes { get; init; } = 2 << 20;

    /// <summary>Each evaluation loads the rows in flight, so this limits its cost. It is also about as much as one step applies.</summary>
    public long InFlightBytes { get; init; } = 256 << 10;

    public int NearbyBatches { get; init; } = 2;

    /// <summary>
    /// Where followers get one message at a time, a second batch waits for the first anyway. So it starts early only if that lets the
    /// evaluation of this many proposals, or of <see cref="OverlapBytes"/>, overlap with the replication.
    /// </summary>
    public int OverlapProposals { get; init; } = 8;

    public long OverlapBytes { get; init; } = 16 << 10;

    public int DistantBatches { get; init; } = 64;

    /// <summary>Further batches in flight are <see cref="PauseMs"/> apart. A burst would otherwise fill the pipeline with tiny entries.</summary>
    public int UnpacedBatches { get; init; } = 4;

    public int PauseMs { get; init; } = 4;

    /// <summary>How long a proposal waits for an index that is being built.</summary>
    public int IndexWaitMs { get; init; } = 4000;

    /// <summary>How long a follower uses a short read lease. It is not sent, so no release may change it.</summary>
    public int ShortLeaseMs { get; init; } = 25;

    /// <summary>How long the leader honours it, with a margin for a follower whose clock is 10% slower, and for the resolution of clocks.</summary>
    public int ShortLeaseExpiryMs => ShortLeaseMs * 6 / 5;

    /// <summary>A table gets short leases once it has not been written for so long.</summary>
    public int IdleTableMs { get; init; } = 5000;
}
