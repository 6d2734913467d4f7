using Harper.Core.Operations;

namespace Harper.Core.Constraints;

/// <summary>
/// Bounds the stored expressions for which a database's writer waits (ADR 62). It measures the thread's CPU time, and also
/// counts pattern steps and computed bytes, which are the same on every machine. Elapsed time never counts, so a node's
/// load cannot reject a write. Only work far beyond that of an ordinary value adds up.
/// </summary>
/// <param name="seconds">The permitted excess.</param>
internal sealed class EvaluationBudget(double seconds)
{
    private const double StepsPerSecond = 300_000_000, ComputedBytesPerStep = 2;
    private const double SecondsPerValue = 0.0009, SecondsPerRowByte = SecondsPerValue / 1024;

    /// <summary>After this multiple of its budget, a single commit's values may only cost about as much as storing them.</summary>
    private const double FullAllowanceFactor = 3, ReducedAllowance = 1.0 / 30;

    private double _countedExcess, _cpuExcess;
    private long _storedBytes;

    /// <summary>Limits the generated values and defaults, which a transaction holds in memory.</summary>
    public long MaxStoredBytes { get; init; } = long.MaxValue;

    /// <summary>The writer evaluates all values without a pause, so their allowances must not add up to minutes.</summary>
    public bool IsSingleCommit { get; init; }

    /// <summary>Only counted work can exceed it, and no time limit applies, so a value has the same outcome on every node.</summary>
    public bool IgnoresTime { get; private init; }

    /// <summary>Includes the time of ordinary values.</summary>
    public double CpuSeconds { get; private set; }

    public bool IsExceeded => Math.Max(_countedExcess, _cpuExcess) > seconds;

    /// <summary>Only measures, for work that is split into slices.</summary>
    public static EvaluationBudget Unlimited() => new(double.PositiveInfinity);

    /// <summary>For one generated value, which each node computes by itself after a merge (ADR 68).</summary>
    public static EvaluationBudget OfMerge() => new(RoutinePrecheck.WriterSeconds) { IgnoresTime = true };

    /// <returns>False while earlier values have overdrawn the budget.</returns>
    public bool TryBeginValue(int rowBytes)
    {
        var allowance = SecondsPerValue + (SecondsPerRowByte * rowBytes);
        if (IsSingleCommit && CpuSeconds > FullAllowanceFactor * seconds) allowance *= ReducedAllowance;
        _countedExcess = Math.Max(0, _countedExcess) - allowance;
        _cpuExcess = Math.Max(0, _cpuExcess) - allowance;
        return !IsExceeded;
    }

    public void AddSteps(long steps) => _countedExcess += steps / StepsPerSecond;

    public void AddComputedBytes(long bytes) => _countedExcess += bytes / ComputedBytesPerStep / StepsPerSecond;

    public void AddCpu(TimeSpan time)
    {
        if (!IgnoresTime) _cpuExcess += time.TotalSeconds;
        CpuSeconds += time.TotalSeconds;
    }

    public void AddStoredBytes(int bytes)
    {
        if ((_storedBytes += bytes) <= MaxStoredBytes) return;
        var message = $"the generated columns and defaults of these rows exceed {MaxStoredBytes >> 20} MiB: "
            + "write fewer rows at a time";
        throw new OperationError(413, message) { Sql = ("54000", null) };
    }

    public void ThrowIfExceeded()
    {
        const string message = "the checks, index expressions or generated columns of these rows would delay other "
            + "writes for seconds: simplify them, write fewer rows at a time, or compute the value in a trigger";
        if (IsExceeded) throw new OperationError(400, message) { Sql = (RoutinePrecheck.Canceled, null) };
    }
}
