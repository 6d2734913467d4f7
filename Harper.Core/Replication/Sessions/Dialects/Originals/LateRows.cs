namespace Harper.Core.Sessions;

/// <summary>Rows of an original's copy whose contents come after its end. The copy has no position until the last of them is stored (rule 14).</summary>
internal static class LateRows
{
    /// <summary>Whether a copied row that is stored now is late.</summary>
    public static bool ComeNow(ReceivingSteps step) => !step.State.TakesRows;

    /// <summary>The start of the copy that has ended, when this was its last waiting row. Streamed records that still wait come again from there.</summary>
    public static double? StartReachedBy(ReceivingSteps step, AwaitingBlobs landed) =>
        landed.IsCopied && step.Original.CursorAt > 0 && ComeNow(step) && !AreAwaited(step) ? step.Original.CursorAt : null;

    public static bool AreAwaited(ReceivingSteps step) => step.Blobs.Awaiting.Exists(waiting => waiting.IsCopied);
}
