namespace Harper.Core.TransactionLog;

/// <summary>A marked moment of the log. What was deleted before it is settled once every member has confirmed the moment.</summary>
/// <param name="Head">The log's head at that moment. Everything deleted here until then has a position at or below it.</param>
/// <param name="LowestSince">The lowest version that was logged after the moment; infinite when none was.</param>
public sealed record SettlementMark(double Head, double LowestSince)
{
    public static SettlementMark At(double head) => new(head, double.PositiveInfinity);

    /// <summary>Once the mark is settled, every change up to the returned time was here and confirmed, however long ago the last one was made.</summary>
    /// <param name="markedAt">The time of the moment.</param>
    internal double QuietTo(double markedAt) => Math.Min(markedAt, Math.BitDecrement(LowestSince));

    public SettlementMark With(double loggedVersion) => loggedVersion < LowestSince ? this with { LowestSince = loggedVersion } : this;
}

/// <summary>A member of the cluster as settlement sees it.</summary>
/// <param name="Confirmed">The highest position of this log that the member confirmed; null when it never confirmed any.</param>
/// <param name="InStep">Everything that the member has is here, so no change older than a tombstone can still be on its way.</param>
public readonly record struct SettlementMember(double? Confirmed, bool InStep);

/// <summary>
/// Decides up to which version tombstones may be removed and counters folded (rules 4, 25). This node marks a moment of its log. Once every member has
/// confirmed that moment and has nothing older on its way to this node, everything that was here at that moment is settled. Changes that arrived after it with
/// an older version are not.
/// </summary>
public static class SettlementPolicy
{
    /// <returns>The version up to which to settle; null while this node has to wait for a member.</returns>
    public static double? SettleTo(SettlementMark mark, IEnumerable<SettlementMember> members)
    {
        foreach (var member in members)
            if (!member.InStep || member.Confirmed is not { } confirmed || confirmed < mark.Head) return null;
        return mark.LowestSince <= mark.Head ? Math.BitDecrement(mark.LowestSince) : mark.Head;
    }
}
