using Harper.Core.Commit;
using Harper.Core.Positions;

namespace Harper.Core.Sessions;

/// <summary>How far the peer has confirmed this node's log.</summary>
[WrittenBy(typeof(SendingConfirmations))]
internal sealed record ConfirmedState
{
    /// <summary>The highest position that the peer confirmed. It falls only when the peer shows that it has lost data.</summary>
    public double? Position { get; init; }

    /// <summary>The position that is stored. It is stored with a tick, not with every confirmation.</summary>
    public double? Stored { get; init; }

    /// <summary>When the peer last confirmed more; null before its first confirmation on this socket.</summary>
    public double? At { get; init; }
}

/// <summary>Takes and stores the confirmations of a subscriber.</summary>
internal static class SendingConfirmations
{
    public static void OnNamed(SendingSteps step)
    {
        double? stored = step.Moment is { } moment && moment.Positions.Confirmed.TryGetValue(step.State.Named, out var position) ? position : null;
        step.Confirmations = step.Confirmations with { Position = stored, Stored = stored };
    }

    public static void On(SendingSteps step, double position)
    {
        if (!double.IsFinite(position) || step.State.IsRelay) return;
        OwnSupply.OnConfirmed(step);
        var confirmsCopy = GivenTables.OnConfirmed(step, position);
        if (confirmsCopy && SendingTurns.HasRowFilters(step))
        {
            // The session may end before the next tick, and the peer would get the copy again.
            Advance(step, position);
            Store(step);
        }

        if (step.State.Phase == SendingPhase.Confirming && step.Given.Giving is null) step.Dialect.EndConfirming(step);
        if (step.State.Phase != SendingPhase.Ended) Advance(step, position);
    }

    private static void Advance(SendingSteps step, double position)
    {
        // Position 1 is before everything: it only says that the peer listens.
        if (position <= Math.Max(1, step.Confirmations.Position ?? 0)) return;

        // Never above the head of this log: with a mark that is too high, the log would let go of entries that the peer still needs.
        if (step.Moment is { } here && position > here.Positions.Head) position = here.Positions.Head;
        step.Confirmations = step.Confirmations with { Position = position, At = step.Now };
        step.Dialect.OnConfirmed(step);
    }

    /// <summary>The peer has the log only up to this position, whatever it confirmed before.</summary>
    public static void Lower(SendingSteps step, double position)
    {
        if (position < step.Confirmations.Position) step.Confirmations = step.Confirmations with { Position = position };
    }

    /// <summary>
    /// Stores the confirmed position. That happens at most once per tick, because each time is a commit. When a confirmation is forgotten, some data is only
    /// sent twice.
    /// </summary>
    public static void Store(SendingSteps step)
    {
        if (step.Confirmations.Position is not { } confirmed || confirmed <= (step.Confirmations.Stored ?? 0) || step.Moment is null) return;
        step.Confirmations = step.Confirmations with { Stored = confirmed };
        step.Remember(new PositionUpdate.Confirmed(step.State.Named, confirmed));
    }

    /// <summary>The positions with what is not stored yet, because the peer may ask again before the next tick.</summary>
    public static ReplicationPositions Within(SendingState state, ReplicationPositions positions) =>
        state.Confirmations.Position is { } confirmed && confirmed > positions.Confirmed.GetValueOrDefault(state.Named)
            ? positions with { Confirmed = positions.Confirmed.SetItem(state.Named, confirmed) }
            : positions;
}
