namespace Harper.Core.Components;

/// <summary>How far a node has come in offering its deployments to one peer.</summary>
/// <param name="Occasion">Differs whenever the peer has connected anew or something was deployed here.</param>
/// <param name="AgainAt">The time before which the offer is not repeated, in milliseconds since 1970.</param>
internal sealed record Offer(string Occasion, OfferPhase Phase, double AgainAt, int Tries);

internal enum OfferPhase { Open, UnderWay, Taken }

internal enum OfferResult
{
    Taken,

    /// <summary>Nothing was sent, because the peer cannot store it yet.</summary>
    Deferred,

    Failed,
}

/// <summary>Decides who is owed which deployment, and when a peer is asked what it has.</summary>
internal static class CatchUp
{
    private const double LongestPauseMs = 600_000, DeferredPauseMs = 2000;

    /// <summary>What becomes of a peer's offer at a look. An offer that turns to <see cref="OfferPhase.UnderWay"/> is to be made now.</summary>
    /// <param name="last">Null: the peer was never looked at.</param>
    public static Offer Look(Offer? last, string occasion, double now) => last switch
    {
        { Phase: OfferPhase.UnderWay } => last,
        // The first look only notes the occasion, which leaves time for the node that deploys to reach the peer itself.
        _ when last?.Occasion != occasion => new Offer(occasion, OfferPhase.Open, now, 0),
        { Phase: OfferPhase.Open } when now >= last.AgainAt =>
            new Offer(occasion, OfferPhase.UnderWay, now + Math.Min(1000 * Math.Pow(4, last.Tries + 1), LongestPauseMs), last.Tries + 1),
        _ => last,
    };

    /// <summary>A deferred offer has cost only a question, so it is repeated without backoff, and the peer heals soon after it has room.</summary>
    public static Offer After(Offer made, OfferResult result, double now) => result switch
    {
        OfferResult.Taken => made with { Phase = OfferPhase.Taken },
        OfferResult.Deferred => made with { Phase = OfferPhase.Open, AgainAt = now + DeferredPauseMs, Tries = 0 },
        _ => made with { Phase = OfferPhase.Open },
    };

    /// <summary>Whether a peer is sent a change. One that runs the same files by another deployment needs nothing.</summary>
    /// <param name="there">Null: the peer has never had the component.</param>
    public static bool Lacks(ComponentReport? there, SharedVersion shared) =>
        shared.IsOwedTo(there) && !(there?.Shared is { } known && known.Version == shared.Version && there.Version == shared.Version);
}
