using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>
/// Locks rows before it writes them, and adds each step to the transaction's buffer, which spills to intents when it is full. A trigger therefore
/// runs once, and sees the earlier rows of its statement (ADR 55).
/// </summary>
internal sealed class BufferedSteps(PgSession session, PgPrepared prepared, CancellationToken cancellation) : WriteSteps(session, prepared, cancellation)
{
    private const int LockBatch = 2000, BytesOfKey = 100;

    private readonly bool _isNested = session.Transaction.Large.PostponesChecks;
    private TriggerCalls.Scope? _tablesInUse;
    private PendingRows _start = PendingRows.None;

    /// <summary>The transaction after the BEFORE STATEMENT triggers, which a restart does not repeat.</summary>
    private (PendingRows Rows, PendingNotifications Notifications)? _begun;

    public bool HasEvents { get; init; }

    public override AfterEvents? Events => HasEvents ? field ??= new(this) : null;

    public override async Task BeginAsync()
    {
        await Transaction.Large.SpillIfFullAsync(Session.Caller, Prepared.Statement is PgStatement.WithWrites, Cancellation).ConfigureAwait(false);
        _tablesInUse = Session.Triggers.BeginStatement();
        Transaction.Large.PostponesChecks = true;
        Transaction.Define(_start = Transaction.Pending);
    }

    public override ValueTask<BoundStatement> BindAsync(PgStatementLocks locks, SqlHost host, object?[] values)
    {
        if (_begun is { } begun)
            Transaction.PendingNotifications = ReferenceEquals(begun.Rows, Transaction.Pending) ? begun.Notifications : throw PgTransaction.Overtaken();
        Events?.Clear();
        host.Session.PendingSchema = _start.Schema;
        var context = locks.ContextOf(host);
        context.Pending = _start;
        return Session.Parts.Statements.BindAsync(Prepared, Session, context, values);
    }

    public void NoteBegun() => _begun = (Transaction.Pending, Transaction.PendingNotifications);

    public override async Task EndAsync()
    {
        if (Events is not null) await Events.RunAsync().ConfigureAwait(false);
        if (!_isNested) await Transaction.Large.CheckDeferredAsync(Session.Caller, check => check.IsPostponed, Cancellation).ConfigureAwait(false);
    }

    public override void Dispose()
    {
        Transaction.Large.PostponesChecks = _isNested;
        _tablesInUse?.Dispose();
        base.Dispose();
    }

    /// <summary>Runs a step on the latest rows, takes the locks that it needs, and then adds its writes to the transaction.</summary>
    public override async ValueTask<T> WriteAsync<T>(TableOperation operation, Func<RowWriter, ValueTask<T>> step)
    {
        await Transaction.Large.SpillIfFullAsync(Session.Caller, isSavepoint: false, Cancellation).ConfigureAwait(false);
        var (target, sequences) = (operation.Target, new SequenceCalls(Session, mayWrite: true));
        var locks = new PgWriteLocks(Transaction.Locks, Cancellation) { IsUpsert = TracksRows };
        var writing = Restarts.RunAsync<T>(Session.Parts, Transaction, async _ =>
        {
            using var host = Session.HostOf(Prepared.Text, Cancellation);
            var context = Transaction.ContextOf(host);
            context.Sequences = sequences;
            var table = TableOf(target, DefinitionOf(target.Database, target.Definition.Name, host), context);
            using var reads = table.Definition.HasLocks ? new WriteDependencies(target.Database, context, isDeclared: true) : null;
            var writer = new RowWriter(Session, target, table, new PgConstraints(target.Database, context, sequences, reads)) { RereadsRows = true };
            Attempt<T> attempt;
            try
            {
                attempt = await sequences.RunOnceAsync(() => step(writer).AsTask(), Cancellation).ConfigureAwait(false);
            }
            catch (OperationError error) when (WriteDependencies.IsConflict(error) && reads is not null)
            {
                await locks.AcquireAsync(reads).ConfigureAwait(false);
                Transaction.Isolation?.RefuseChangedConflict(reads, host.Session, Session.Caller);
                throw;
            }
            finally
            {
                if (reads is not null) Transaction.Isolation?.LockedReads?.Add(reads.Locks);
            }

            if (attempt.Restart is not null) return attempt;
            if (reads is not null)
            {
                await locks.AcquireAsync(reads).ConfigureAwait(false);
                Transaction.Isolation?.NoteConflicts(table, reads.Locks);
            }

            Transaction.Define(writer.Rows.Pending);
            Session.Hold((long)BytesOfKey * TrackedRows);
            return attempt;
        }, Cancellation);
        return await Transaction.DescribedAsync(Session.Caller, writing).ConfigureAwait(false);
    }

    /// <summary>Locks rows before any trigger sees them.</summary>
    /// <param name="reads">Has the snapshot in which the rows were found.</param>
    /// <exception cref="RestartException">One of them has changed since.</exception>
    public async Task LockAsync(TableOperation operation, RowList rows, WriteDependencies reads, SqlHost host)
    {
        var (database, table) = (operation.Target.Database, operation.Target.Definition);
        if (!table.HasLocks || rows.Count == 0) return;
        var mode = operation.Kind == TriggerEvents.Delete ? LockMode.ForUpdate : LockMode.ForNoKeyUpdate;
        var purpose = operation.IsAction ? LockPurpose.Action : LockPurpose.Change;
        var keys = rows.ReadAll().Select(row => operation.Target.KeyOf(row.Old!.Value));
        var required = keys.Select(key => new RequiredLock(WantedLock.OfRow(database, table.Name, key, mode), table, purpose, IsModified: true));

        var depth = Transaction.Locks.Depth;
        var wanted = rows.Count > PgLimits.Locks ? [WantedLock.OfTable(database, table.Name, LockMode.Exclusive)] : required.SelectMany(one => one.Locks);
        foreach (var batch in wanted.Chunk(LockBatch)) await Transaction.Locks.TakeAsync(database, batch, Cancellation).ConfigureAwait(false);
        host.RenewDeadline();
        reads.RefuseConcurrentUpdates(required);
        if (!reads.CanRestart || !(reads.Latest ?? host.Session).HasChanged(database, table.Name, keys)) return;

        // The lock on a deleted row would block the next insert of its key.
        if (reads.AreDeleted(required)) Transaction.Locks.ReleaseTo(depth);
        throw new RestartException(RestartReason.RowChanged);
    }
}
