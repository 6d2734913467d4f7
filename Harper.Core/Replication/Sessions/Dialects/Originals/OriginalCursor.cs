using Harper.Core.Commit;
using Harper.Core.Identity;

namespace Harper.Core.Sessions;

/// <summary>Builds the stored cursor: the position from which an original's log is asked for (rule 14). No other class of a session does.</summary>
internal static class OriginalCursor
{
    /// <summary>Hands the writer a cursor that no transaction carries.</summary>
    /// <param name="confirms">The position that is confirmed to the original once the cursor is durable.</param>
    public static void Store(ReceivingSteps step, double cursor, double? confirms, long bytes = 0) =>
        step.Apply(new CommitRequest.Positions([new PositionUpdate.Cursor(step.Context.Peer, cursor)]), confirms, bytes);

    /// <summary>Stores and confirms a position that the original has stated.</summary>
    public static void Pass(ReceivingSteps step, double position, long bytes = 0) => Store(step, After(step, position)!.Value, position, bytes);

    /// <summary>The cursor for a position that the original has stated; null when it has stated none.</summary>
    /// <param name="origin">The origin of the change that the position follows; default when there is none, or it is not known.</param>
    public static double? After(ReceivingSteps step, double? stated, NodeName origin = default) =>
        stated is { } position ? ReceivingFromOriginal.Of(step).CursorAfter(step, position, origin) : null;

    /// <summary>A cursor that is never before one that was reached already.</summary>
    public static double Raise(ReceivingSteps step, double cursor)
    {
        var reached = Math.Max(cursor, Math.Max(step.Original.CursorAt, step.Moment.Positions.Cursors.GetValueOrDefault(step.Context.Peer)));
        step.Original = step.Original with { CursorAt = reached };
        return reached;
    }

    /// <summary>While rows wait for their blobs, an earlier cursor is made too old to ask from, so that a kill repeats the copy.</summary>
    /// <param name="start">From where the log follows the copy; null when that is not known.</param>
    public static void OnCopyEnd(ReceivingSteps step, double? start)
    {
        step.Original = step.Original with { CursorAt = start ?? 0 };
        if (LateRows.AreAwaited(step) && step.Moment.Positions.Cursors.ContainsKey(step.Context.Peer)) Store(step, OriginalRequests.AllRetained, null);
    }
}
