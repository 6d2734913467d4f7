namespace Harper.Core.Sql.Postgres;

/// <summary>Counts the work of matching one value, and checks for cancellation. A step takes a few nanoseconds.</summary>
internal struct MatchBudget(SqlRun run, int textLength)
{
    /// <summary>A match cannot yield its thread, so it must end even without a statement timeout.</summary>
    private const long MaxSteps = 1L << 30, MaxStepsPerCharacter = 64;

    /// <summary>For the expressions of a table, for which its database's writer waits.</summary>
    private const long MaxStoredSteps = 1L << 24;

    private const int StepsBetweenChecks = 1 << 16;

    private long _checkedAt;

    public long Steps { get; private set; }

    public void Spend(long steps)
    {
        if ((Steps += steps) - _checkedAt >= StepsBetweenChecks) Check();
    }

    private void Check()
    {
        _checkedAt = Steps;
        run.Host.CheckDeadline();
        var excess = Steps - (MaxStepsPerCharacter * textLength);
        if (excess > MaxSteps) throw PgError.Of("2201B", "the pattern took too long for one value: make it simpler");
        if (excess <= MaxStoredSteps || run.Host is not ICallLimits { AdmitsRows: true }) return;
        throw PgError.Of(
            Constraints.RoutinePrecheck.Canceled,
            "a pattern in a check, index, default or generated column took too long for one row: make it simpler, or use it in a trigger");
    }
}
