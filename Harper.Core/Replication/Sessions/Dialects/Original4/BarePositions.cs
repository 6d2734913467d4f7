namespace Harper.Core.Sessions;

/// <summary>
/// Decides when a position that 4.7 states outside its data (143) becomes the cursor (rule 14). 4.7 holds its last transaction back until its walk reaches the
/// end of the log, and meanwhile states the positions of entries that it skips. A kill, a cut or a new request drops that transaction. So such a position
/// counts only after a minute in which the walk has kept pace with the clock, which it does at the end of the log.
/// </summary>
internal static class BarePositions
{
    /// <summary>A walk that passes more of the log's time than this in each unit of time is still catching up.</summary>
    private const double MaxPace = 2;

    public static void On(ReceivingSteps step, double position)
    {
        var cursor = HasCursor(step) ? Proven(step, position) : FirstCursor(step, position);
        if (cursor > step.Moment.Positions.Cursors.GetValueOrDefault(step.Context.Peer))
        {
            step.Original4 = step.Original4 with { GaveCursor = true };
            OriginalCursor.Store(step, cursor.Value, position);
        }
        else step.Apply(null, position);
    }

    /// <summary>The first cursor cannot wait, because without one the original is asked to relay nothing.</summary>
    public static double FirstCursor(ReceivingSteps step, double position) =>
        Math.Min(position, Math.Max(position - OriginalClock.MarginMs, step.Copying.Since ?? step.Moment.Positions.Since ?? OriginalRequests.AllRetained));

    public static void OnPositionInData(ReceivingSteps step)
    {
        if (step.Original4 is not { GaveCursor: true, Unproven: null }) step.Original4 = step.Original4 with { GaveCursor = true, Unproven = null };
    }

    public static void OnNewWalk(ReceivingSteps step) => step.Original4 = step.Original4 with { Unproven = null };

    private static bool HasCursor(ReceivingSteps step) =>
        step.Original4.GaveCursor || step.Original.CursorAt > 0 || step.Moment.Positions.Cursors.ContainsKey(step.Context.Peer);

    private static double? Proven(ReceivingSteps step, double position)
    {
        var earlier = step.Original4.Unproven;
        var waited = step.Moment.Now - earlier?.At;
        if (waited < OriginalClock.MarginMs && position >= earlier?.Position) return null;
        step.Original4 = step.Original4 with { Unproven = (position, step.Moment.Now) };
        return position - earlier?.Position is >= 0 and var passed && passed <= MaxPace * waited ? earlier?.Position : null;
    }
}
