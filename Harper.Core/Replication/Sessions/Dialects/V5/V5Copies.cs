using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>
/// Lets a copy count at a node of v5 that has rows already. v5 merges nothing of a copy: it takes a row whole if that is newer than its own, and drops it
/// otherwise. So the row from here must hold the patches of v5, and be newer than they are.
/// </summary>
internal static class V5Copies
{
    /// <summary>v5 does not say when it has nothing to send. After so many milliseconds without an older change, this node takes that to be so.</summary>
    private const double QuietMs = 3_000;

    /// <summary>How long a copy waits for members that this node cannot read from.</summary>
    private const double ApartMs = 30_000;

    /// <summary>Stands in the place of <see cref="CopyWalk.OrderVersion"/> when single rows are copied once more.</summary>
    private const int RoundOrder = 3;

    /// <summary>A round states a start so far ahead of the stream, so that its raised rows lie below it (<see cref="V5Raise.Below"/>).</summary>
    private const double RoundLeadMs = 1_000;

    /// <summary>Whether a copy still waits for what the peer and the other members wrote before it was asked for.</summary>
    public static bool AwaitsItsChanges(SendingSteps step)
    {
        var (state, positions) = (step.State, step.Moment!.Value.Positions);
        var since = state.WaitingSince ?? step.Now;

        // Two nodes that have just met dial each other at once. The copy from v5 gets the time to begin, and the one to v5 then waits for its end.
        if (!positions.Cursors.ContainsKey(state.Named)) return state.HasTables && positions.HasHistory && !step.Context.Database.IsSystem && step.Now - since < QuietMs;
        var through = positions.Through.Where(origin => origin.Key != state.Context.Self).Sum(origin => Math.Min(origin.Value, since));
        if (step.V5.Heard.At < since || step.V5.Heard.Through != through || (step.Supply.IsApart && step.Now - since < ApartMs)) step.V5 = step.V5 with { Heard = (through, step.Now) };
        return step.Now - step.V5.Heard.At < QuietMs;
    }

    /// <summary>Begins a round of <see cref="CrossedRows"/> at this position of the stream.</summary>
    public static ControlFrame.CopyStart StartOfRound(double streamed) => new(streamed + RoundLeadMs, RoundOrder);

    /// <summary>What v5 would have asked if its socket had not ended within a round; null when it did not.</summary>
    public static ControlFrame.SubscriptionRequest? BeforeCutRound(ControlFrame.SubscriptionRequest request) =>
        request.Entries[0] is { CopyResume: { OrderVersion: RoundOrder } round } first
            ? request with { Entries = request.Entries.SetItem(0, first with { StartTime = round.StartTime - RoundLeadMs, CopyResume = null }) }
            : null;
}
