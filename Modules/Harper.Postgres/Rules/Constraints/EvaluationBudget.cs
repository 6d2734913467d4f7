using Harper.Core.Constraints;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Bounds the stored expressions of all rows of a write, for which a database's writer waits. Each value may take far longer than an
/// ordinary one does, and time beyond that adds up. Fast values pay it back, so a busy node does not reject a large write.
/// </summary>
internal sealed class EvaluationBudget
{
    private const int MaxExcessSeconds = 2;

    // In microseconds. A user-defined function has its own limit on steps.
    private const long PerValue = 500, PerRowByte = 2, PerFunctionStep = 20;

    /// <summary>A pause of the process must not use up the budget.</summary>
    private const long MaxExcessPerValue = 1_000_000;

    private long _excess;

    /// <summary>The memory that one expression may compute from a row.</summary>
    public static long MaxComputedBytes(int rowBytes) => (32L << 20) + (256L * rowBytes);

    public void Add(TimeSpan elapsed, int rowBytes, long functionSteps)
    {
        var allowed = PerValue + (PerRowByte * rowBytes) + (PerFunctionStep * functionSteps);
        _excess = Math.Max(0, _excess + Math.Min((long)elapsed.TotalMicroseconds - allowed, MaxExcessPerValue));
        if (_excess <= MaxExcessSeconds * 1_000_000L) return;

        // The writer uses one budget for a group of transactions.
        _excess = 0;
        throw PgError.Of(
            RoutinePrecheck.Canceled,
            $"the checks, index expressions and generated columns of these rows would delay other writes by more than {MaxExcessSeconds} seconds: "
            + "write fewer rows in each transaction, or compute the value in a trigger");
    }
}
