namespace Harper.Core.Sessions;

/// <summary>Whether v5 has shown that it serves the database, where that was in doubt.</summary>
internal enum ProbeState : byte { None, Unanswered, Answered }

/// <summary>
/// Finds out whether v5 serves a database before a copy of it stops the other sessions. v5 answers no request until it has a replicated table there. The copy
/// takes a new socket, because it would be empty on one that is older than the database.
/// </summary>
internal static class V5Probe
{
    /// <summary>The request starts in the future, because v5 would begin a copy for a start before its log.</summary>
    private const double AheadMs = 86_400_000;

    /// <summary>Returns true when the socket only waits for an answer. That needs no turn, because nothing is taken.</summary>
    public static bool Begins(ReceivingSteps step)
    {
        var (state, before) = (step.State, step.Context.Before);
        if (state.Kind != PeerKind.Original5 || !(before.WasUnanswered || (state.WasEmpty && !before.ServesNoTables))) return false;
        ReceivingTurns.Request(step, copy: false, step.Moment.Now + AheadMs);
        step.State = step.State with { Probe = ProbeState.Unanswered, CopyWanted = state.CopyWanted, ResyncWanted = state.ResyncWanted };
        return true;
    }

    /// <summary>Returns true when this answer was all that the socket waited for.</summary>
    public static bool Ends(ReceivingSteps step)
    {
        if (step.State.Probe != ProbeState.Unanswered) return false;
        step.State = step.State with { Probe = ProbeState.Answered };
        return V5Redial.Leaves(step, "the database is served now");
    }
}
