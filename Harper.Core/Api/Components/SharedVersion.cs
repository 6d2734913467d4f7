namespace Harper.Core.Components;

/// <summary>What an operator last asked every node to run of a component. Of two the later one wins, on every node and in any order of arrival.</summary>
/// <param name="Time">Milliseconds since 1970.</param>
/// <param name="Origin">The node that was asked.</param>
/// <param name="Version">The digest of the files; null: the component was dropped.</param>
public sealed record SharedVersion(double Time, string Origin, string? Version)
{
    /// <summary>A deployment follows the one that its node knows, even if the clock of that one was ahead.</summary>
    public static SharedVersion After(SharedVersion? known, double now, string origin, string? version) =>
        new(Math.Max(now, (known?.Time ?? 0) + 1), origin, version);

    public bool IsLaterThan(SharedVersion? other) =>
        other is null || Time > other.Time || (Time == other.Time && string.CompareOrdinal(Origin, other.Origin) > 0);

    /// <summary>Whether a node that missed this deployment still gets it. What its own operator has put there since then stays.</summary>
    /// <param name="there">Null: the node has never had the component.</param>
    public bool IsOwedTo(ComponentReport? there) =>
        there is null || (IsLaterThan(there.Shared) && !(there.Version is not null && there.Version != there.Shared?.Version && there.ChangedAt > Time));
}
