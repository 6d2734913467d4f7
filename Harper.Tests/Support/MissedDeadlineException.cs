namespace Harper.Tests.Support;

/// <summary>Something did not happen in time. A busy machine can cause that, so this failure alone gets a second try.</summary>
public sealed class MissedDeadlineException(string message) : TimeoutException(message)
{
    private static readonly string[] OfConsensus =
    [
        "the leader gave no answer within", "the voters are electing a leader", "the members are becoming voters",
        "has not received all that the cluster has decided", "no member tells it the time",
    ];

    /// <summary>The consensus has deadlines of a few seconds, and a refusal in these words says that one of them has passed.</summary>
    public static void ThrowIfConsensusWasLate(string refusal)
    {
        if (OfConsensus.Any(words => refusal.Contains(words, StringComparison.Ordinal))) throw new MissedDeadlineException(refusal);
    }

    /// <summary>Questions to the holders of a spread table have such deadlines too.</summary>
    public static void ThrowIfHolderWasLate(string answer)
    {
        if (answer.Contains("no answer in time", StringComparison.Ordinal)) throw new MissedDeadlineException(answer);
    }
}
