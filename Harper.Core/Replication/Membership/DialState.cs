namespace Harper.Core.Membership;

/// <summary>The state of dialling one peer for one database.</summary>
public enum DialPhase
{
    Idle,
    Dialling,
    Connected,

    /// <summary>Waits until the delay is over, or until something shows that the peer is there.</summary>
    Waiting,

    /// <summary>The peer said "never again". It is not dialled until its record changes.</summary>
    GivenUp,
}

/// <summary>How a connection or an attempt ended, as far as that matters for the next attempt.</summary>
public enum DialEnd { Lost, Resume, Refused, ForGood }

/// <summary>Decides when one peer is dialled for one database. It is a pure state: the actor dials and sets the timer. No other code retries.</summary>
/// <param name="Failures">Attempts and connections that ended in a row without progress between them.</param>
/// <param name="DisconnectedSinceMs">Milliseconds since 1970; null while connected and before the first attempt.</param>
public sealed record DialState(DialPhase Phase, int Failures, double? ConnectedAtMs, double? DisconnectedSinceMs)
{
    public static readonly DialState New = new(DialPhase.Idle, 0, null, null);

    public bool MayDial => Phase is DialPhase.Idle or DialPhase.Waiting;

    public DialState Dialling(double nowMs) => this with { Phase = DialPhase.Dialling, DisconnectedSinceMs = DisconnectedSinceMs ?? nowMs };

    /// <summary>The socket is open. Data may still not get across, so the failures are counted on until there is progress.</summary>
    public DialState Opened(double nowMs) => this with { Phase = DialPhase.Connected, ConnectedAtMs = nowMs };

    /// <summary>The peer let this node in and answers, so it is no longer away.</summary>
    public DialState Answering() => this with { DisconnectedSinceMs = null };

    /// <summary>The attempt or the connection ended. The delay is null when the peer is not dialled again.</summary>
    public (DialState Next, TimeSpan? Delay) Ended(DialEnd end, bool madeProgress, double nowMs, ReconnectPolicy policy, double chance)
    {
        var connectedFor = TimeSpan.FromMilliseconds(ConnectedAtMs is { } at ? Math.Max(0, nowMs - at) : 0);
        var failures = policy.AfterLoss(Failures, connectedFor, madeProgress);
        var next = new DialState(DialPhase.Waiting, failures, null, DisconnectedSinceMs ?? nowMs);
        return end switch
        {
            DialEnd.ForGood => (next with { Phase = DialPhase.GivenUp }, null),
            // The session begins again from what is durable. The first time it does so at once, then after a delay, as after any loss: a peer that cannot be
            // served is not hammered.
            DialEnd.Resume when madeProgress || failures == 1 => (next, TimeSpan.Zero),
            _ => (next, policy.Delay(failures, chance)),
        };
    }

    /// <summary>There is nothing left to dial the peer for.</summary>
    public DialState Stopped() => New;

    /// <summary>The link is paused, and nothing is open. The peer counts as away, so that the log is not kept for it for ever.</summary>
    internal DialState Paused(double nowMs) => New with { DisconnectedSinceMs = DisconnectedSinceMs ?? nowMs };

    /// <summary>The peer's record changed, or the peer dialled this node. So an attempt that waits or was given up may be made at once.</summary>
    public DialState Encouraged() => Phase is DialPhase.Waiting or DialPhase.GivenUp ? this with { Phase = DialPhase.Idle } : this;
}
