using Harper.Core.Sql.Postgres;
using Harper.Core.Sql.Syntax;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>Chooses the steps of a statement whose rows do not fit into the transaction's buffer (ADR 65).</summary>
internal sealed class Overflow(PgSession session, PgPrepared prepared, WriteLowering plan, CancellationToken cancellation)
{
    /// <summary>One commit takes the rows of so many buffers, and a row is at least so many bytes smaller there.</summary>
    private const int BuffersOfCommit = 8, BufferOverhead = 300;

    private readonly PgTable _table = plan.Table;
    private bool? _hasIntents, _canStream, _canLoad;

    public bool CallsRoutines { get; init; }

    /// <summary>Null if the statement stays a single step, within the limits of one commit.</summary>
    /// <param name="bytes">The memory that the rows take in the buffer.</param>
    /// <param name="valueBytes">The size of their values.</param>
    public WriteSteps? StepsFor(int rows, long bytes, long valueBytes)
    {
        var transaction = session.Transaction;
        if (_hasIntents ??= LargeTransaction.CanHaveIntents(_table.Definition) && transaction.Large.IsAvailable(_table.Database, session.Caller))
        {
            if (!PendingRows.ExceedsBuffer(rows, bytes)) return null;
            if (_canStream ??= CanStream()) return new IntentSteps(session, prepared, _table, cancellation);

            // A lock for each row is so costly that it pays only if one commit could not take the rows.
            var fitsCommit = !PendingRows.ExceedsBuffer(rows / BuffersOfCommit, bytes - ((long)BufferOverhead * rows));
            return fitsCommit ? null : new BufferedSteps(session, prepared, cancellation);
        }

        _canLoad ??= plan.Statement is PgStatement.CopyIn or PgStatement.Insert { Conflict: null, Returning: [] }
            && CanStream() && !CallsRoutines && PgLoad.IsPossible(_table, session);
        return _canLoad.Value && PgLoad.IsNeeded(_table, transaction.Pending, rows, valueBytes) ? new PgLoad(session, prepared, _table, cancellation) : null;
    }

    /// <summary>A query whose rows are written while it is read cannot start again, to lock rows or to draw from sequences.</summary>
    private bool CanStream() => plan.Statement switch
    {
        { LocksRows: true } => false,
        PgStatement.Insert insert when insert.UsesSequences || insert.Rows is PgQuery.Values || insert.Overriding == Overriding.UserValue => false,
        PgStatement.Insert { Conflict: not null } => !session.Transaction.Settings.ReadsOneMoment,

        // Such values are computed for each batch, and a subquery among them would run each time.
        PgStatement.Change change when IntentSteps.DrawsValues(plan) => change is { From: null, With: [], Assignments: not [] }
            && !plan.Change!.Query.Items.SelectMany(item => item.Value?.Parts() ?? []).Any(part => part is Call { Detail: SubQuery }),
        _ => true,
    };
}
