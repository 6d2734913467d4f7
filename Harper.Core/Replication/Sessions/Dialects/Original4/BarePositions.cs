namespace Harper.Core.Sessions;

/// <summary>
/// Decides when a position that 4.7 states outside its data (143) becomes the cursor (rule 14). 4.7 holds its last transaction back until its walk reaches the
/// end of the log, and meanwhile states the positions of entries that it skips. A kill, a cut or a new request drops that transaction. But each walk describes
/// a table (132) as soon as it reads its first record. So such a position counts only until then, and later it takes a new walk to move the cursor.
/// </summary>
internal static class BarePositions
{
    /// <summary>How long the cursor may stand before a new walk is asked for. One for relayed origins may read the whole log, so it is seldom.</summary>
    private const double StandsMs = 600_000, StandsWithRelayMs = 12 * 3_600_000;

    /// <summary>Whether no transaction can wait before the position that has just come. To be asked once for each.</summary>
    public static bool Trusts(ReceivingSteps step)
    {
        var walk = step.Original4.Walk;
        if (walk == Original4Walk.Begun) Enter(step, Original4Walk.Skipping);
        return walk == Original4Walk.Skipping;
    }

    public static void On(ReceivingSteps step, double position, bool isTrusted)
    {
        var stored = step.Moment.Positions.Cursors.GetValueOrDefault(step.Context.Peer);
        var isFirst = stored == 0 && !step.Original4.GaveCursor && step.Original.CursorAt == 0;
        var cursor = isFirst ? FirstCursor(step, position) : position;

        // Without a cursor the original is asked to relay nothing, so the first cannot wait. The copy has brought all from before its own start.
        if (!isTrusted) cursor = isFirst ? Math.Min(cursor, OriginalClock.RereadFrom(step)) : 0;
        if (cursor > stored)
        {
            step.Original4 = step.Original4 with { GaveCursor = true };
            OriginalCursor.Store(step, cursor, position);
            return;
        }

        step.Apply(null, position);
        var stood = step.Moment.Now - step.Original4.DrainedAt;
        if (stood > StandsMs && stored > 0 && step.State.Phase == ReceivingPhase.Streaming && (stood > StandsWithRelayMs || !RelayedOrigins.Of(step).Any()))
            ReceivingRequests.Send(step, copy: false, stored);
    }

    /// <summary>The log follows an empty copy from a time of the clock, and a commit may have been under way then.</summary>
    public static double FirstCursor(ReceivingSteps step, double position) =>
        Math.Min(position, Math.Max(position - OriginalClock.MarginMs, step.Copying.Since ?? step.Moment.Positions.Since ?? OriginalRequests.AllRetained));

    public static void OnPositionInData(ReceivingSteps step) => step.Original4 = step.Original4 with { GaveCursor = true, DrainedAt = step.Moment.Now };

    public static void OnRequested(ReceivingSteps step) => step.Original4 = step.Original4 with
    {
        Walk = step.Original4.Walk == Original4Walk.None ? Original4Walk.Skipping : Original4Walk.Asked,
        DrainedAt = null,
    };

    public static void OnMap(ReceivingSteps step)
    {
        if (step.Original4.Walk == Original4Walk.Asked) step.Original4 = step.Original4 with { Walk = Original4Walk.Begun, DrainedAt = null };
    }

    public static void OnTable(ReceivingSteps step)
    {
        if (step.Original4.Walk != Original4Walk.Asked) Enter(step, Original4Walk.Reading);
    }

    private static void Enter(ReceivingSteps step, Original4Walk walk) => step.Original4 = step.Original4 with { Walk = walk };
}
