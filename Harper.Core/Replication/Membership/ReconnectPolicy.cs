namespace Harper.Core.Membership;

/// <summary>
/// How long to wait before dialling again. The longest wait is 0.5 s at first and doubles up to 30 s; the actual wait is a random part of it (R-P2P-06).
/// </summary>
public sealed record ReconnectPolicy(TimeSpan First, TimeSpan Longest, TimeSpan HealthyAfter)
{
    public static readonly ReconnectPolicy Default = new(TimeSpan.FromSeconds(0.5), TimeSpan.FromSeconds(30), TimeSpan.FromSeconds(30));

    /// <summary>
    /// The policy towards originals, with a shorter longest wait. An original may refuse this node until it has heard of it, or may be down for a restart, and
    /// does not always dial by itself when it is back. So this node must dial it again soon.
    /// </summary>
    public ReconnectPolicy TowardsOriginals => this with { Longest = TimeSpan.FromSeconds(Math.Min(5, Longest.TotalSeconds)) };

    /// <param name="failures">Failures in a row, 1 after the first.</param>
    /// <param name="chance">From 0 up to 1, drawn by the caller. The whole wait is random, so that the peers of a node that returns do not all dial it at
    /// once.</param>
    public TimeSpan Delay(int failures, double chance)
    {
        var doublings = Math.Clamp(failures - 1, 0, 30);
        var ceiling = Math.Min(Longest.TotalMilliseconds, First.TotalMilliseconds * Math.Pow(2, doublings));
        return TimeSpan.FromMilliseconds(Math.Clamp(chance, 0, 1) * ceiling);
    }

    /// <summary>Failures in a row, this loss included. The count begins anew after durable progress, or after a connection that lasted long enough.</summary>
    public int AfterLoss(int failures, TimeSpan connectedFor, bool madeProgress) =>
        madeProgress || connectedFor >= HealthyAfter ? 1 : failures + 1;
}
