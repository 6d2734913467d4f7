using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>A statement with its parameters, and the rows that it has still to give. It holds its snapshot until the last one.</summary>
/// <param name="formats">For each column, whether it is wanted in binary.</param>
internal sealed class PgPortal(PgPrepared prepared, Func<PgContext, object?[]> values, bool[] formats) : IAsyncDisposable
{
    /// <summary>The number of the last savepoint before it. A rollback to that or an earlier one closes it.</summary>
    public long Savepoint { get; set; }

    public PgPrepared Prepared => prepared;

    public Func<PgContext, object?[]> Values => values;

    public bool[] Formats => formats;

    /// <summary>In a simple query the description comes with the rows.</summary>
    public bool DescribesItself { get; init; }

    /// <summary>About what its parameters take.</summary>
    public long Bytes { get; init; }

    /// <summary>Others cancel it at any time, so it is never disposed.</summary>
    public CancellationTokenSource Cancelling { get; init; } = new();

    /// <summary>Null until the statement has started.</summary>
    public StatementResult? Result { get; set; }

    public PgField[]? Columns => Result?.Columns;

    public bool HasFailed { get; private set; }

    public bool IsWithHold { get; init; }

    /// <summary>It is a cursor WITH HOLD whose transaction has committed, so no end of another closes it.</summary>
    public bool IsHeld { get; set; }

    public ValueTask FailAsync()
    {
        HasFailed = true;
        return DisposeAsync();
    }

    public ValueTask DisposeAsync() => Result?.DisposeAsync() ?? default;
}
