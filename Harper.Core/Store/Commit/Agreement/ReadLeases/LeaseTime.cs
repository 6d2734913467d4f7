namespace Harper.Core.Consensus;

/// <summary>
/// A moment by two clocks. The monotonic clock may stop while a machine is suspended, and the wall clock may be set back, so a
/// lease ends as soon as either says so.
/// </summary>
internal readonly record struct LeaseTime(long MonotonicMs, long WallMs)
{
    public LeaseTime Plus(long ms) => new(MonotonicMs + ms, WallMs + ms);

    public bool IsBefore(LeaseTime end) => MonotonicMs < end.MonotonicMs && WallMs < end.WallMs;
}
