using Harper.Core.Memory;

namespace Harper.Actors.Operations;

/// <summary>Limits of the operations API.</summary>
public sealed record OperationSettings
{
    /// <summary>The longest time that a handler may take (operationsApi.network.timeout).</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(120);

    /// <summary>The longest time that one search may hold its snapshot.</summary>
    public TimeSpan ReadDeadline { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The clock by which <see cref="ReadDeadline"/> passes.</summary>
    internal TimeProvider ReadClock { get; init; } = TimeProvider.System;

    /// <summary>How long a scan runs before it yields its thread.</summary>
    public TimeSpan ReadSlice { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Lists the queries that run long. Settings that are derived from these share it.</summary>
    internal Harper.Actors.Data.QueryWatch Queries { get; init; } = new(TimeSpan.FromMilliseconds(250));

    public int MaxTransactionRecords { get; init; } = 100_000;

    public long MaxTransactionBytes { get; init; } = 64L << 20;

    /// <summary>The memory that all prepared writes and all sorting may take together.</summary>
    public MemoryBudget Memory { get; init; } = MemoryBudget.Unbounded;
}
