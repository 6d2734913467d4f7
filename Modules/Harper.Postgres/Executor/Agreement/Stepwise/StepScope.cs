using Harper.Actors.Data;
using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Runs the steps of a <see cref="StepwiseWrite"/>. A step calls no trigger, so it can restart by itself.</summary>
internal sealed class StepScope(PgSession session, string text, CancellationToken cancellation)
{
    private const int LockBatch = 2000, BytesOfKey = 100;

    private readonly PgTransaction _transaction = session.Transaction;
    private readonly HashSet<(TableName Table, RecordKey Key)> _written = [];

    public PgSession Session => session;

    public CancellationToken Cancellation => cancellation;

    /// <summary>The statement can meet a row twice: through a join, ON CONFLICT or several writes.</summary>
    public bool TracksRows { get; set; }

    /// <summary>The table is not looked up by the caller's rights, since the action of a foreign key needs none.</summary>
    public TableDefinition DefinitionOf(DatabaseName database, TableName table, SqlHost host) =>
        host.Session.CatalogOf(session.Parts.Data.Databases.Require(database, 404)).Find(table) is { Declaration: not null } found
            ? found : throw PgTransaction.Overtaken();

    public async Task<WriteTarget> LockTargetAsync(DatabaseName database, TableName table)
    {
        if (_transaction.Pending.Temporary?.Schema.Table(table.Value) is null)
            await _transaction.Locks.LockTableAsync(database, table, LockMode.RowExclusive, cancellation).ConfigureAwait(false);
        using var host = session.HostOf(text, cancellation);
        var catalog = _transaction.ContextOf(host).Catalog;
        return WriteTarget.Of(new PgTable(database, DefinitionOf(database, table, host), catalog), catalog);
    }

    public bool HasWritten(WriteTarget target, RecordKey key) => _written.Contains((target.Definition.Name, key));

    public void NoteWritten(WriteTarget target, RecordKey key)
    {
        if (TracksRows) _written.Add((target.Definition.Name, key));
    }

    public void ForgetWritten() => _written.Clear();

    public Task<T> RunAsync<T>(WriteTarget target, Func<WriteStep, T> body) => RunAsync(target, step => new ValueTask<T>(body(step)));

    /// <summary>Runs a step on the latest rows, takes the locks that it needs, and then adds its writes to the transaction.</summary>
    public async Task<T> RunAsync<T>(WriteTarget target, Func<WriteStep, ValueTask<T>> body)
    {
        await _transaction.Large.SpillIfFullAsync(session.Caller, isSavepoint: false, cancellation).ConfigureAwait(false);
        var locks = new PgWriteLocks(_transaction.Locks, cancellation) { IsUpsert = TracksRows };
        var sequences = new SequenceCalls(session, mayWrite: true);
        return await Restarts.RunAttemptsAsync(session.Parts, _transaction, async _ =>
        {
            cancellation.ThrowIfCancellationRequested();
            using var host = session.HostOf(text, cancellation);
            using var step = new WriteStep(this, target, host, sequences);
            Attempt<T> attempt;
            try
            {
                attempt = await sequences.RunOnceAsync(() => DescribedAsync(step, body), locks: null, cancellation).ConfigureAwait(false);
            }
            catch (OperationError error) when (WriteDependencies.IsConflict(error) && step.Dependencies is { } failed)
            {
                await locks.AcquireAsync(failed).ConfigureAwait(false);
                _transaction.Isolation?.RefuseChangedConflict(failed, host.Session, session.Caller);
                throw;
            }
            finally
            {
                if (step.Dependencies is { } reads) _transaction.Isolation?.LockedReads?.Add(reads.Locks);
            }

            if (attempt.Restart is not null) return attempt;
            if (step.Dependencies is { } run)
            {
                await locks.AcquireAsync(run).ConfigureAwait(false);
                _transaction.Isolation?.NoteSearch(step.Table, run.Locks.ConflictKeys?.ConvertAll(key => ReadSpan.OfKey(target.Definition, key)));
            }

            _transaction.Define(step.Rows.Pending);
            session.Hold((long)BytesOfKey * _written.Count);
            return attempt;
        }, cancellation).ConfigureAwait(false);
    }

    /// <summary>Locks rows before any trigger sees them.</summary>
    /// <param name="reads">Has the snapshot in which the rows were found.</param>
    /// <exception cref="RestartException">One of them has changed since.</exception>
    public async Task LockAsync(TableOperation operation, RowList rows, WriteDependencies reads, SqlHost host)
    {
        var (database, table) = (operation.Target.Database, operation.Target.Definition);
        if (!table.IsAgreed || rows.Count == 0) return;
        var mode = operation.Kind == TriggerEvents.Delete ? LockMode.ForUpdate : LockMode.ForNoKeyUpdate;
        var purpose = operation.IsAction ? LockPurpose.Action : LockPurpose.Change;
        var keys = rows.ReadAll().Select(row => operation.Target.KeyOf(row.Old!.Value));
        var required = keys.Select(key => new RequiredLock(WantedLock.OfRow(database, table.Name, key, mode), table, purpose, IsModified: true));

        var depth = _transaction.Locks.Depth;
        var wanted = rows.Count > PgLimits.Locks ? [WantedLock.OfTable(database, table.Name, LockMode.Exclusive)] : required.SelectMany(one => one.Locks);
        foreach (var batch in wanted.Chunk(LockBatch)) await _transaction.Locks.TakeAsync(database, batch, cancellation).ConfigureAwait(false);
        host.Begin(cancellation);
        host.Session.RenewDeadline();
        reads.RefuseConcurrentUpdates(required);
        if (!reads.CanRestart || !(reads.Latest ?? host.Session).HasChanged(database, table.Name, keys)) return;

        // The lock on a deleted row would block the next insert of its key.
        if (reads.AreDeleted(required)) _transaction.Locks.ReleaseTo(depth);
        throw new RestartException(RestartReason.RowChanged);
    }

    private static async Task<T> DescribedAsync<T>(WriteStep step, Func<WriteStep, ValueTask<T>> body)
    {
        try
        {
            return await body(step).ConfigureAwait(false);
        }
        catch (OperationError broken) when (broken.Violation is { Kind: not ViolationKind.Other })
        {
            throw Violations.Described(broken, step.Context);
        }
    }
}
