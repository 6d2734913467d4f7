namespace Harper.Core.Links;

/// <summary>When the last three connections for one database broke, in milliseconds of a clock that never goes back.</summary>
/// <param name="IsStalled">The last was closed because it made no progress.</param>
internal sealed record LinkInterruptions(double? Last = null, double? Second = null, double? Third = null, string Reason = "", bool IsStalled = false)
{
    private const double RecentMs = 300_000, MinAlarmMs = 20_000;

    /// <summary>Longer than the deadline for progress, so that the alarm stays on from one stalled connection to the next.</summary>
    private const double StallAlarmMs = 150_000;

    public LinkInterruptions After(double now, string reason, bool isStalled) => new(now, Last, Second, reason, isStalled);

    public bool NeedsSmallParts(double now) => now - Second < RecentMs || HasStalled(now);

    /// <summary>True until the link has been steady for as long as the last two connections lasted together.</summary>
    public bool KeepsBreaking(double now) => Last - Third is double span and < RecentMs && now - Last < Math.Max(span, MinAlarmMs);

    public bool HasStalled(double now) => IsStalled && now - Last < StallAlarmMs;
}
