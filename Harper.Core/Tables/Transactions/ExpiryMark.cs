using Harper.Core.Records;

namespace Harper.Core.Transactions;

/// <summary>
/// Says in three bits whether the writer of a change has fixed its time, and where the time comes from (rule 10). Every stored and sent form puts the mark
/// where version 0.1.0 does not look, and takes its absence for 0: nothing is fixed.
/// </summary>
internal static class ExpiryMark
{
    public const int Mask = 7;

    /// <summary>The mark of nearly every change.</summary>
    public const int ByTable = Fixed;

    private const int Fixed = 1;

    public static int Of(in Change change) => change.IsExpiryFixed ? Fixed | ((int)change.ExpirySource << 1) : 0;

    public static Change On(in Change change, int mark) =>
        (mark & Fixed) == 0 ? change : change.Expiring(ExpiryRule.Bounded(change.ExpiresAt), (ExpirySource)((mark & Mask) >> 1));
}
