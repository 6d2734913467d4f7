using Harper.Core.Identity;

namespace Harper.Core.Sessions;

/// <summary>
/// Turns what a node of v5 says about its log into a position (rule 14). v5 states the version of the change that it read last, of whichever origin. It reads
/// relayed changes from the beginning of what it has of them. So that version may be days old, or as far ahead as the origin's clock is. But this node asks for
/// the log that v5 itself writes.
/// </summary>
internal static class V5Positions
{
    /// <summary>A position this old comes near the end of what v5 keeps. From there, v5 would answer a request with a copy of everything.</summary>
    private const double OldMs = 24 * 3_600_000.0;

    private const double QuietMs = 60_000;
    private const double AskEveryMs = 3_600_000;

    /// <summary>
    /// Asks the peer for its time when nothing has come for long, because v5 states no position while its database is not written to. What the peer has not
    /// sent by now it has not written, so its time is as good as a position.
    /// </summary>
    public static void OnTick(ReceivingSteps step)
    {
        var (state, now) = (step.V5, step.Moment.Now);
        if (step.State is not { Phase: ReceivingPhase.Streaming, Pending: 0 } || !step.Blobs.Awaiting.IsEmpty || now - state.QuietAskedAt < AskEveryMs) return;

        // The request that includes a lost member is due soon. v5 answers it with a copy if all its logs begin after the position.
        var old = state.AwaySince.IsEmpty ? OldMs : QuietMs + OriginalClock.MarginMs;
        if (now - (step.Figures.LastReceivedAt ?? 0) < QuietMs || !step.Moment.Positions.Cursors.TryGetValue(step.Context.Peer, out var cursor) || now - cursor < old) return;
        step.V5 = state with { QuietAskedAt = now };
        OriginalClock.Ask(step);
    }

    /// <param name="time">By the peer's clock, less what a commit and the way of the answer may take.</param>
    public static void OnTime(ReceivingSteps step, double time)
    {
        if (step.State.Phase != ReceivingPhase.Streaming || !step.Blobs.Awaiting.IsEmpty || time <= 0) return;
        OriginalCursor.Store(step, Cursor(step, time, step.Context.Peer), null);
    }

    /// <inheritdoc cref="OriginalCursor.After"/>
    public static double Cursor(ReceivingSteps step, double position, NodeName origin) =>
        OriginalCursor.Raise(step, origin == step.Context.Peer ? position : Math.Min(position, step.Moment.Now - OriginalRequests.RelayOverlapMs));
}
