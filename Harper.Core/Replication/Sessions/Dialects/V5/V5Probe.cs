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
        var (wish, before) = (step.Wish, step.Context.Before);
        if (!(before.WasUnanswered || (step.Original.WasEmpty && !before.ServesNoTables))) return false;
        ReceivingRequests.Send(step, copy: false, step.Moment.Now + AheadMs);
        step.V5 = step.V5 with { Probe = ProbeState.Unanswered };
        if (wish.IsWanted) ReceivingTurns.WantCopy(step, wish.IsResync);
        return true;
    }

    /// <summary>v5 has not begun the copy, and has not shown that it got the request.</summary>
    public static void OnCopyUnanswered(ReceivingSteps step)
    {
        if (step.V5 is { AwaitedSetup.IsEmpty: false } or { Announced: null }) step.V5 = step.V5 with { Probe = ProbeState.Unanswered };
    }

    /// <summary>Returns true when this answer was all that the socket waited for.</summary>
    public static bool Ends(ReceivingSteps step)
    {
        if (step.V5.Probe != ProbeState.Unanswered) return false;
        step.V5 = step.V5 with { Probe = ProbeState.Answered };
        return V5Redial.Leaves(step, "the database is served now");
    }
}
