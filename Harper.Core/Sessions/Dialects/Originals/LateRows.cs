using Harper.Core.Commit;
using Harper.Core.Positions;

namespace Harper.Core.Sessions;

/// <summary>Rows of an original's copy whose contents come after its end. The copy has no position until the last of them is stored (rule 14).</summary>
internal static class LateRows
{
    /// <summary>While rows wait, an earlier cursor is made too old to ask from, so that a kill repeats the copy.</summary>
    /// <param name="start">From where the log follows the copy; null when that is not known.</param>
    public static void OnCopyEnd(ReceivingSteps step, double? start)
    {
        step.State = step.State with { CursorAt = start ?? 0 };
        if (AreAwaited(step.State) && step.Moment.Positions.Cursors.ContainsKey(step.Context.Peer))
            step.Apply(new CommitRequest.Positions([new PositionUpdate.Cursor(step.Context.Peer, RequestPlanner.AllRetained)]), null);
    }

    /// <summary>Whether a copied row that is stored now is late.</summary>
    public static bool ComeNow(ReceivingState state) => !state.IsOurs && state is not { Phase: ReceivingPhase.Copying, CopyEnding: false };

    /// <summary>The start of the copy that has ended, when this was its last waiting row. Streamed records that still wait come again from there.</summary>
    public static double? StartReachedBy(ReceivingState state, AwaitingBlobs landed) =>
        landed.IsCopied && state.CursorAt > 0 && ComeNow(state) && !AreAwaited(state) ? state.CursorAt : null;

    private static bool AreAwaited(ReceivingState state) => state.Awaiting.Exists(waiting => waiting.IsCopied);
}
