namespace Harper.Core.Sessions;

/// <summary>
/// Decides when a stream gathers transactions instead of sending each as it comes. A message costs the peer a commit, a sync and a confirmation, whether it
/// holds one small transaction or fifty.
/// </summary>
/// <param name="PauseMs">How long the stream waits before it reads on.</param>
/// <param name="Overtaken">How many stretches in a row were sent before the peer had confirmed the one before.</param>
public readonly record struct SendingPace(int PauseMs, int Overtaken)
{
    public const int LongestPauseMs = 10;

    /// <summary>From this many records on, a message is worth its cost.</summary>
    public const int EnoughRecords = 200;

    /// <summary>The pause grows while transactions come faster than one in this time, and shrinks otherwise.</summary>
    private const int PausePerTransactionMs = 2;

    /// <summary>A batch gives each of many holders only a few records, so their streams gather longer. Lone writes do not make them.</summary>
    private const int SharePauseMs = 40, FewestOfBatch = 8;

    /// <summary>One late confirmation is chance. This many in a row mean that transactions come faster than the peer confirms them.</summary>
    private const int Streak = 3;

    /// <summary>How long the peer may wait between confirmations while the stream gathers. A confirmation costs both nodes half as much as a message.</summary>
    public const int PatienceMs = 100;

    /// <summary>Whether the peer may confirm rarely at this pace. Pauses in between change nothing, so that it is not told something else with each message.</summary>
    public bool IsPatient(bool was) => IsSteady || PauseMs >= LongestPauseMs || (was && PauseMs > 0);

    /// <summary>See <see cref="WriterLoad.IsSteady"/>.</summary>
    private bool IsSteady { get; init; }

    /// <summary>The pace after a stretch, while the node <see cref="WriterLoad.HasRoom"/>.</summary>
    internal static SendingPace Under(in WriterLoad load, int records, bool drained) =>
        !drained || records >= EnoughRecords ? default : new SendingPace(records == 0 ? 0 : load.PauseMs, 0) { IsSteady = load.IsSteady };

    /// <summary>The pace after a stretch of the log was sent.</summary>
    /// <param name="drained">The stretch reached the end of the log.</param>
    /// <param name="settled">The peer had confirmed everything before the stretch.</param>
    public SendingPace After(int transactions, int records, bool drained, bool settled)
    {
        if (!drained || records >= EnoughRecords || transactions == 0) return default;
        if (transactions > 1) return new SendingPace(Math.Min(LongestPauseMs, (transactions - 1) * PausePerTransactionMs), 0);
        return settled ? default : Overtaken + 1 < Streak ? new SendingPace(0, Overtaken + 1) : new SendingPace(2 * PausePerTransactionMs, 0);
    }

    /// <summary>The pace after a stretch that held the peer's shares of a routed table.</summary>
    internal SendingPace AfterShares(int transactions, int records, bool drained, bool settled) =>
        drained && records >= FewestOfBatch * transactions && records is > 0 and < 5 * EnoughRecords
            ? new SendingPace(SharePauseMs, 0)
            : After(transactions, records, drained, settled);
}
