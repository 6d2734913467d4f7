namespace Harper.Core.Sessions;

/// <summary>
/// Tells an empty copy, of which 4.7 says nothing, from one that it is too busy to begin. Silence proves it only if 4.7 answers a question in the middle of it.
/// </summary>
internal static class EmptyCopies
{
    public static bool HasEnded(ReceivingSteps step, double idle)
    {
        var (state, silence) = (step.Original4, step.Context.Deadlines.SilentCopy);
        if (step.State is not { TakesRows: true, Pending: 0, Copying.Cursor.Rows: 0 } || state.Walk == Original4Walk.Reading) return false;

        // A peer that has not even said its version would keep the turn to copy for ever.
        if (state.AnsweredAt is not { } answered) return idle > silence;
        if (state.ProbedAt is { } probed) return idle > silence && answered >= probed && step.Moment.Now - answered >= silence / 4;
        if (idle < silence / 2) return false;
        step.Original4 = state with { ProbedAt = step.Moment.Now };
        OriginalQuestion.Registration.Ask(step);
        return false;
    }

    public static void OnAnswer(ReceivingSteps step) => step.Original4 = step.Original4 with { AnsweredAt = step.Moment.Now };

    /// <summary>An answer from before the walk says nothing of it.</summary>
    public static void OnNewWalk(ReceivingSteps step) => step.Original4 = step.Original4 with { ProbedAt = null };
}
