using Harper.Core.Constraints;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Bounds the stored expressions of rows for which a database's writer would wait. It counts the steps of patterns and the bytes of
/// computed values, and never time, so a node's load cannot reject a write. Only work far beyond that of an ordinary value adds up.
/// </summary>
/// <param name="seconds">Roughly what the permitted excess takes on an idle machine.</param>
internal sealed class EvaluationBudget(int seconds)
{
    private const long StepsPerSecond = 300_000_000, StepsPerValue = 1 << 18, StepsPerRowByte = 256, ComputedBytesPerStep = 2;

    private long _excess;

    public void BeginValue(int rowBytes) => _excess = Math.Max(0, _excess) - StepsPerValue - (StepsPerRowByte * rowBytes);

    public void EndValue(long computedBytes) => Spend(computedBytes / ComputedBytesPerStep);

    public void Spend(long steps)
    {
        if ((_excess += steps) <= seconds * StepsPerSecond) return;
        throw PgError.Of(
            RoutinePrecheck.Canceled,
            "the checks, index expressions or generated columns of these rows would delay other writes for seconds: "
            + "simplify them, write fewer rows at a time, or compute the value in a trigger");
    }
}
