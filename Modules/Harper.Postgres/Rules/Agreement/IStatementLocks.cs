using Harper.Core.Agreement;
using Harper.Core.Constraints;

namespace Harper.Core.Sql.Postgres;

/// <summary>What a FOR UPDATE locks. Each of its rows ends with one key for each of the tables.</summary>
internal sealed record RowLocking(List<(PgTable Table, LockMode Mode)> Tables, LockWait Wait);

/// <summary>What a running statement asks of its transaction (ADR 36).</summary>
internal interface IStatementLocks
{
    /// <summary>Refuses a table that the transaction cannot read at its level of isolation.</summary>
    void NoteRead(PgTable table);

    /// <summary>Locks rows, and gives those that it has got. The statement runs again if one of them is outdated.</summary>
    /// <param name="most">So many are enough.</param>
    Task<IEnumerable<object?[]>> LockAsync(RowLocking locking, List<object?[]> found, int most);

    /// <summary>Finds and locks the row of a point lookup. Returns null if there is none, or if it is skipped.</summary>
    ValueTask<object?[]?> LockAsync(RowLocking locking, PointLookup lookup);

    /// <summary>The rows that the caller sees under the values of a unique index, including its own. Only a merge leaves several.</summary>
    IEnumerable<PointRecord> FindUnique(PgContext context, PgTable table, RowLookup index, ReadOnlyMemory<byte>[] values);

    /// <summary>Calls a routine as a part of the statement. A set is returned as a list.</summary>
    ValueTask<object?> CallAsync(BoundRoutine routine, object?[] arguments, PgContext context);

    /// <param name="numbers">The one or two that name the lock.</param>
    Task<bool> CallAsync(AdvisoryFunction function, long[] numbers);
}
