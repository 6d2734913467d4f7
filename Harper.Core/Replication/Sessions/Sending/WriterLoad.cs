namespace Harper.Core.Sessions;

/// <summary>
/// How busy the writer of a database has been lately. Its streams send each write at once while the node has room for that. They gather while writes queue up,
/// and during a bulk load, in which one client writes back to back.
/// </summary>
internal readonly record struct WriterLoad
{
    /// <summary>The load is judged after each such time, and earlier times count for about four of them.</summary>
    private const double SpanMs = 20, MemoryMs = 4 * SpanMs;

    /// <summary>From this rate on a confirmation for each message is too dear. It counts until the rate has halved.</summary>
    private const double SteadyPerMs = 0.1;

    /// <summary>Below this rate the messages burden no machine.</summary>
    private const double BriskPerMs = 0.5;

    /// <summary>A span belongs to one client if this share of its commits begins so soon after the same client's last one.</summary>
    private const double BulkShare = 0.75, AtOnceMs = 2;

    /// <summary>So many such spans in a row are a bulk load. Fewer are the writes of one task, for which somebody may wait.</summary>
    private const int BulkSpans = 5;

    /// <summary>Writes queue up when a writer that is busy for this share of its time has so many records in each commit or behind it.</summary>
    private const double QueueingShare = 0.15, QueueingRecords = 2.75;

    /// <summary>The pause grows by this much with each span that calls for one, so that the burst after a stall is hardly delayed.</summary>
    private const int PauseStepMs = 2;

    /// <summary>Above this rate of changes from other origins, peers have clients of their own, or this node is a relay.</summary>
    private const double FewPerMs = 0.02;

    /// <summary>A node that uses more of its cores has better uses for them than small messages.</summary>
    private const double MostCoreShare = 0.75;

    /// <summary>The pause of a stream that <see cref="HasRoom"/>.</summary>
    public int PauseMs { get; private init; }

    /// <summary>Transactions come so often that a peer should confirm several at once.</summary>
    public bool IsSteady { get; private init; }

    /// <summary>Transactions come so fast that their messages are a load for the machine.</summary>
    public bool IsBrisk => OwnPerMs >= BriskPerMs;

    private Tally Present { get; init; }

    private (int? Client, double EndedAt) Last { get; init; }

    private int SpansOfOneClient { get; init; }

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
    /// <param name="client">Tells the commit's only client from others; null: it had none or several, or another has come during it.</param>
    public WriterLoad After(double now, double tookMs, int own, int others, int records, double usedMs = 0, int? client = null)
    {
        var follows = client is not null && client == Last.Client && now - tookMs - Last.EndedAt < AtOnceMs;
        var tally = Present.With(tookMs, own, others, records, follows);
        if (!IsDue(now)) return this with { Present = tally, Last = (client, now) };
        var span = now - tally.Began;
        var weight = Math.Min(1, span / MemoryMs);
        var ownPerMs = Blend(OwnPerMs, tally.Own);
        var queues = tally.BusyMs >= QueueingShare * span && tally.Records >= QueueingRecords * tally.Commits;
        var spansOfOneClient = tally.Following >= BulkShare * tally.Commits ? Math.Min(BulkSpans, SpansOfOneClient + 1) : 0;
        return new WriterLoad
        {
            Present = new Tally { Began = now },
            Last = (client, now),
            SpansOfOneClient = spansOfOneClient,
            BusyShare = Blend(BusyShare, tally.BusyMs),
            CoreShare = Blend(CoreShare, usedMs - UsedMs),
            UsedMs = usedMs,
            OwnPerMs = ownPerMs,
            OthersPerMs = Blend(OthersPerMs, tally.Others),
            IsSteady = ownPerMs >= (IsSteady ? SteadyPerMs / 2 : SteadyPerMs),
            PauseMs = queues || spansOfOneClient == BulkSpans ? Math.Min(SendingPace.LongestPauseMs, PauseMs + PauseStepMs)
                : span < MemoryMs && PauseMs > 2 * PauseStepMs ? PauseMs / 2 : 0,
        };

        double Blend(double before, double amount) => before + (weight * ((amount / span) - before));
    }

    private readonly record struct Tally(double Began, double BusyMs, int Commits, int Own, int Others, int Records, int Following)
    {
        public Tally With(double tookMs, int own, int others, int records, bool follows) =>
            new(Began, BusyMs + tookMs, Commits + 1, Own + own, Others + others, Records + records, Following + (follows ? 1 : 0));
    }
}
