namespace Harper.Core.Sessions;

/// <summary>
/// How busy the writer of a database has been lately. Its streams send each write at once while the node has room for that, and gather while writes queue up.
/// </summary>
internal readonly record struct WriterLoad
{
    /// <summary>The load is judged after each such time, and earlier times count for about four of them.</summary>
    private const double SpanMs = 20, MemoryMs = 4 * SpanMs;

    /// <summary>From this rate on a sync for each message is too dear for a peer. It counts until the rate has halved.</summary>
    private const double BriskPerMs = 0.5;

    /// <summary>Writes queue up when a writer that is busy for this share of its time has so many records in each commit or behind it.</summary>
    private const double QueueingShare = 0.15, QueueingRecords = 2.75;

    /// <summary>The pause grows by this much with each span in which writes queue up, so that the burst after a stall is hardly delayed.</summary>
    private const int PauseStepMs = 2;

    /// <summary>Above this rate of changes from other origins, peers have clients of their own, or this node is a relay.</summary>
    private const double FewPerMs = 0.02;

    /// <summary>A node that uses more of its cores has better uses for them than small messages.</summary>
    private const double MostCoreShare = 0.75;

    /// <summary>The pause of a stream that <see cref="HasRoom"/>.</summary>
    public int PauseMs { get; private init; }

    /// <summary>Transactions come so fast that a peer should sync several at once.</summary>
    public bool IsBrisk { get; private init; }

    /// <summary>Writes are so few that their messages burden no machine.</summary>
    public bool IsSlight => OwnPerMs < FewPerMs;

    private Tally Present { get; init; }

    private double BusyShare { get; init; }

    private double CoreShare { get; init; }

    private double UsedMs { get; init; }

    private double OwnPerMs { get; init; }

    private double OthersPerMs { get; init; }

    /// <summary>
    /// Whether a message for each commit is affordable. One costs about as much as the commit, for each stream. It also costs a sync at a peer that has
    /// clients of its own.
    /// </summary>
    public bool HasRoom(int streams) => CoreShare < MostCoreShare && OthersPerMs < FewPerMs && (streams <= 1 || streams * BusyShare <= 1);

    /// <summary>Whether a commit at this time ends a span.</summary>
    public bool IsDue(double now) => now - Present.Began >= SpanMs;

    /// <summary>The load after a commit that has logged something.</summary>
    /// <param name="now">Milliseconds of a clock that never goes back.</param>
    /// <param name="own">Transactions of this node, and <paramref name="others"/> those of other origins.</param>
    /// <param name="records">Those of the commit, and one for each client that has come during it.</param>
    /// <param name="usedMs">The CPU time of the node so far, for each core. Counts only if it <see cref="IsDue"/>.</param>
    public WriterLoad After(double now, double tookMs, int own, int others, int records, double usedMs = 0)
    {
        var tally = new Tally(
            Present.Began, Present.BusyMs + tookMs, Present.Commits + 1, Present.Own + own, Present.Others + others, Present.Records + records);
        if (!IsDue(now)) return this with { Present = tally };
        var span = now - tally.Began;
        var weight = Math.Min(1, span / MemoryMs);
        var ownPerMs = Blend(OwnPerMs, tally.Own);
        var queues = tally.BusyMs >= QueueingShare * span && tally.Records >= QueueingRecords * tally.Commits;
        return new WriterLoad
        {
            Present = new Tally(now, 0, 0, 0, 0, 0),
            BusyShare = Blend(BusyShare, tally.BusyMs),
            CoreShare = Blend(CoreShare, usedMs - UsedMs),
            UsedMs = usedMs,
            OwnPerMs = ownPerMs,
            OthersPerMs = Blend(OthersPerMs, tally.Others),
            IsBrisk = ownPerMs >= (IsBrisk ? BriskPerMs / 2 : BriskPerMs),
            PauseMs = queues ? Math.Min(SendingPace.LongestPauseMs, PauseMs + PauseStepMs) : span < MemoryMs && PauseMs > 2 * PauseStepMs ? PauseMs / 2 : 0,
        };

        double Blend(double before, double amount) => before + (weight * ((amount / span) - before));
    }

    private readonly record struct Tally(double Began, double BusyMs, int Commits, int Own, int Others, int Records);
}
