using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Core.Sessions;

/// <summary>
/// Sends 4.7 a copy when this node becomes the first hub of a leaf or an edge whose changes its streams have left out. Nobody can tell how many of them the
/// former hub has carried, and 4.7 may count an addition twice that comes again from a log.
/// </summary>
internal static class CarriedOrigins
{
    /// <summary>Stores which origins the stream has left out. That precedes storing a confirmation, behind which their changes are not read again.</summary>
    public static void Remember(SendingSteps step)
    {
        if (step.Moment is null || step.State.IsRelay || step.Context.TakeLeftOut?.Invoke() is not { } origins) return;
        foreach (var origin in origins.Where(origin => !Stored(step).Contains(origin)))
            step.Remember(new PositionUpdate.LeftOut(step.State.Named, origin, true));
    }

    public static void OnTick(SendingSteps step)
    {
        Remember(step);
        if (step.State is not { Phase: SendingPhase.Streaming, IsRelay: false, Context.IsFirstHubOf: { } isFirstHubOf }) return;
        if (Stored(step).Where(origin => isFirstHubOf(origin)).Order().ToList() is not [_, ..] gained) return;
        step.Note($"{step.State.Named} gets the changes of {string.Join(", ", gained)} from this node now, and a copy for their earlier ones");

        // Tables that do not count as given are copied until the peer confirms them, also after a restart.
        GivenTables.Narrow(step, TableFilter.None);
        foreach (var origin in gained) step.Remember(new PositionUpdate.LeftOut(step.State.Named, origin, false));
        step.Idle();
        SendingTurns.Serve(step);
    }

    private static ImmutableHashSet<NodeName> Stored(SendingSteps step) => step.Moment?.Positions.LeftOut.GetValueOrDefault(step.State.Named) ?? [];
}
