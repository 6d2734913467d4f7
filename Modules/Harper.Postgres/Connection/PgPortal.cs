using Harper.Actors.Operations.Sql;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>A statement with the types of its parameters and of its columns.</summary>
/// <param name="Columns">Null: it gives no rows, or was not described.</param>
internal sealed record PgPrepared(PgStatement Statement, PgType[] Types, PgField[]? Columns)
{
    public long Bytes => Statement.Bytes + (2L * Statement.Text.Length) + (8L * Types.Length) + (64L * (Columns?.Length ?? 0));

    /// <summary>The client reads values by the types that it was told, so these must still hold.</summary>
    public PgField[]? Checked(PgField[]? now) =>
        Columns is null || Columns.Select(column => column.Type.Oid).SequenceEqual(now!.Select(column => column.Type.Oid)) ? now
        : throw new OperationError(400, "cached plan must not change result type") { Sql = (PgError.NotServedState, null), Kind = "RevalidateCachedQuery" };
}

/// <summary>A statement with its parameters, and the rows that it has still to give. It holds its snapshot until the last one.</summary>
/// <param name="formats">For each column, whether it is wanted in binary.</param>
internal sealed class PgPortal(PgPrepared prepared, Func<PgContext, object?[]> values, bool[] formats) : IAsyncDisposable
{
    private SqlHost? _host;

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
    public CancellationTokenSource Cancelling { get; } = new();

    public PgContext? Context { get; private set; }

    public PgField[]? Columns { get; set; }

    public IAsyncEnumerator<object?[]>? Rows { get; set; }

    /// <summary>Null: that of a SELECT, which counts the rows that were sent.</summary>
    public string? Tag { get; set; }

    public bool HasFailed { get; set; }

    public bool IsWithHold { get; init; }

    /// <summary>It is a cursor WITH HOLD whose transaction has committed, so no end of another closes it.</summary>
    public bool IsHeld { get; set; }

    public PgContext Open(PgSession session, PgStatementLocks locks) => Context = locks.ContextOf(_host = session.HostOf(prepared.Statement, Cancelling.Token));

    public async ValueTask DisposeAsync()
    {
        using var host = _host;
        (var rows, Rows, _host) = (Rows, null, null);
        if (rows is not null) await rows.DisposeAsync().ConfigureAwait(false);
    }
}
