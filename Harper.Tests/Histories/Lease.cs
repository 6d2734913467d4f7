namespace Harper.Tests.Histories;

/// <summary>The state of a lock, and what the answers about it mean. A lock may last longer than its time, but never shorter.</summary>
/// <param name="Holder">Null: it is free.</param>
/// <param name="Fence">The greatest fencing number that a client was told.</param>
/// <param name="SureUntil">Before this time the holder cannot have lost the lock.</param>
internal sealed record Lease(string? Holder, long Fence, double SureUntil)
{
    public static readonly Lease Free = new(null, 0, 0);

    /// <param name="fence">Null: the answer did not come.</param>
    /// <param name="end">When the call ended.</param>
    public static Func<Lease, Lease?> Granted(string holder, long? fence, double sureUntil, double end) => state =>
        (state.Holder is null || end >= state.SureUntil) && !(fence <= state.Fence) ? new Lease(holder, fence ?? state.Fence, sureUntil) : null;

    public static Func<Lease, Lease?> Held() => state => state.Holder is null ? null : state;

    public static Func<Lease, Lease?> Renewed(string holder, double sureUntil) => state => state.Holder == holder ? state with { SureUntil = sureUntil } : null;

    public static Func<Lease, Lease?> Released(string holder) => state => state.Holder == holder ? Free with { Fence = state.Fence } : null;

    /// <summary>A holder was told that it does not have the lock.</summary>
    public static Func<Lease, Lease?> Lost(string holder, double end) => state =>
        state.Holder != holder ? state : end >= state.SureUntil ? Free with { Fence = state.Fence } : null;
}
