using Harper.Core.Identity;

namespace Harper.Core.Links;

/// <summary>Decides when a node looks for another route to a peer, and when it returns to the direct one (ADR 63).</summary>
internal sealed record LinkState
{
    public static readonly LinkState Direct = new();

    private const int ImmediateSearches = 3, MinDirectProbes = 2, MaxDirectProbes = 32;
    private const double FirstBackoffMs = 2500, MaxBackoffMs = 60_000, StableAfterMs = 60_000;

    /// <summary>The node through which connections are tunneled. Null: they are direct.</summary>
    public NodeName? Relay { get; private init; }

    /// <summary>Why the direct route failed.</summary>
    public string? Reason { get; private init; }

    /// <summary>Consecutive searches that found no route, as when the peer is down.</summary>
    public int FailedSearches { get; private init; }

    private double NextSearchMs { get; init; }

    private double RestoredAtMs { get; init; } = double.NegativeInfinity;

    private int DirectProbes { get; init; }

    private int RequiredProbes { get; init; }

    /// <summary>The last probe of a route gets more time if the peer was slow on another route, or is far away.</summary>
    public static TimeSpan ConfirmationTimeout(TimeSpan otherProbe, TimeSpan roundTrip) =>
        TimeSpan.FromSeconds(Math.Clamp((2 * otherProbe.TotalSeconds) + (6 * roundTrip.TotalSeconds), 3, 20));

    public bool MaySearch(double nowMs) => nowMs >= NextSearchMs;

    public LinkState SearchFailed(double nowMs)
    {
        var doublings = FailedSearches - ImmediateSearches;
        var backoff = doublings < 0 ? 0 : Math.Min(MaxBackoffMs, FirstBackoffMs * Math.Pow(2, doublings));
        return this with { FailedSearches = FailedSearches + 1, NextSearchMs = nowMs + backoff };
    }

    public LinkState WithoutBackoff() => FailedSearches == 0 ? this : this with { FailedSearches = 0, NextSearchMs = 0 };

    /// <summary>A link that fails again soon after its recovery must work twice as long before the next one.</summary>
    public LinkState Tunneled(NodeName relay, string reason, double nowMs)
    {
        if (Relay is not null) return WithoutBackoff() with { Relay = relay };
        var isFlapping = nowMs - RestoredAtMs < StableAfterMs;
        var required = isFlapping ? Math.Min(MaxDirectProbes, 2 * RequiredProbes) : MinDirectProbes;
        return new LinkState { Relay = relay, Reason = reason, RequiredProbes = required };
    }

    public LinkState DirectProbed(bool succeeded, double nowMs)
    {
        if (succeeded && DirectProbes + 1 >= RequiredProbes) return Restored(nowMs);
        return this with { DirectProbes = succeeded ? DirectProbes + 1 : 0 };
    }

    public LinkState Restored(double nowMs) =>
        Relay is null ? this : new LinkState { RequiredProbes = RequiredProbes, RestoredAtMs = nowMs };
}
