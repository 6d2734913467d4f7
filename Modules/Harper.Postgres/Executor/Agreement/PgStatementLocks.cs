using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>
/// Sees to it that one statement reads what was committed before it, and holds what it locks or writes (ADR 36). The statement runs first and locks then, so
/// it runs again if a row has changed in between.
/// </summary>
internal sealed partial class PgStatementLocks(PgSession session, PgStatement statement, CancellationToken cancellation) : IStatementLocks
{
    private readonly PgTransaction _transaction = session.Transaction;
    private readonly PgLocks _locks = session.Transaction.Locks;
    private SqlHost? _host;
    private WriteDependencies? _dependencies;

    /// <summary>What the statement reads of each table.</summary>
    private Dictionary<(DatabaseName, TableName), List<ReadSpan>?>? _spans;
    private long _spansVersion;

    /// <summary>The table that the statement writes, if that is agreed.</summary>
    private PgTable? _target;
    private PgTable[] _otherTargets = [];
    private bool _isCurrent = true, _isByKey, _onlyInserts, _canRestart;

    /// <inheritdoc cref="WriteDependencies.HasOtherConstraints"/>
    private bool _hasOtherConstraints;

    /// <summary>The statement is its own transaction and takes no locks. The leader checks at the commit that they are free.</summary>
    public bool IsOptimistic { get; private set; }

    /// <summary>It is a <see cref="StepwiseWrite"/>, which locks its tables and catches up before it reads anything.</summary>
    public bool IsStepwise { get; init; }

    /// <summary>It has to become one, so <see cref="BeginAsync"/> has asked the leader for nothing.</summary>
    public bool NeedsSteps { get; private set; }

    /// <summary>Null if the parameters are not known, so that the statement may depend on any row.</summary>
    public PgPrepared? Prepared { get; init; }

    /// <summary>Decodes the parameters of <see cref="Prepared"/>.</summary>
    public Func<object?[]> Values { get; init; } = () => [];

    private PgWriteLocks WriteLocks => field ??= new(_locks, cancellation)
    {
        KeepsAll = statement.LocksRows || CallsRoutines,
        AlwaysValidates = CallsRoutines,
        IsUpsert = statement is PgStatement.Insert { Conflict: not null },
    };

    private bool IsCurrent => _isCurrent || WriteLocks.HasCaughtUp;

    private SqlHost Host => _host ?? throw new InvalidOperationException("The statement does not run.");

    /// <summary>Comes before anything is read.</summary>
    /// <param name="isAlone">It is the first attempt of a write that is its own transaction. The leader sees to the locks when it judges the commit.</param>
    /// <param name="isBlind">It reads nothing of the table that it writes.</param>
    public async ValueTask BeginAsync(bool isAlone = false, bool isBlind = false)
    {
        if (statement.LocksRows && _transaction.Settings.IsReadOnly)
            throw PgError.Of("25006", "cannot execute SELECT FOR UPDATE in a read-only transaction");
        IsOptimistic = isAlone;
        var current = _transaction.NeedsSnapshot ? await CatchUpForSnapshotAsync().ConfigureAwait(false) : null;
        if (statement is PgStatement.Read { UsesSequences: true }) await TryCatchUpAsync().ConfigureAwait(false);
        if (CallsRoutines) await CatchUpForRoutinesAsync().ConfigureAwait(false);
        if (statement.Tables.Count > 0 && _locks.AreInUse) await PrepareTablesAsync(isBlind).ConfigureAwait(false);
        if (statement is not PgStatement.Show && !NeedsSteps) _transaction.NoteQuery(current);
        if (_transaction.Isolation is { IsSerializable: true } && statement.Tables.Count > 0 && session.Caller.Rules is null) FindSpans();
    }

    /// <summary>For a statement that runs once, and sends its rows while they are read.</summary>
    public PgContext ContextOf(SqlHost host)
    {
        var context = _transaction.ContextOf(_host = host, this);
        if (session.Routines.Snapshot is not { } snapshot) return context;
        if (host.Session.ViewOwner is null) host.ReadSnapshotOf(snapshot.Host);
        context.Pending = snapshot.Pending;
        return context;
    }

    /// <summary>Runs the statement until it has met no outdated row. A run must have no lasting effect before it has all its locks.</summary>
    public Task<T> RunAsync<T>(Func<SqlHost, Task<Attempt<T>>> run) =>
        Restarts.RunAttemptsAsync(session.Parts, _transaction, reason => RunOnceAsync(run, reason), cancellation);

    /// <exception cref="RestartException">The statement must run again.</exception>
    public async Task<Attempt<T>> RunOnceAsync<T>(Func<SqlHost, Task<Attempt<T>>> run, RestartReason? reason)
    {
        _canRestart = true;
        try
        {
            // A newer snapshot could have more rows, whose sequence values would be guesses again.
            var host = _host = reason == RestartReason.SequenceConflict ? Host : session.HostOf(Prepared?.Text ?? statement.Text, cancellation);
            Attempt<T> attempt = default;
            try
            {
                attempt = await run(host).ConfigureAwait(false);
                if (attempt.Restart is null && IsDeferred) await AskDeferredAsync([]).ConfigureAwait(false);
                if (attempt.Restart is null) _outer?.EndAttempt(isUndone: false, isFinal: true);
                return attempt;
            }
            catch (OperationError error) when (_outer is not null && error is { Status: 400, BlockedBy: null })
            {
                _outer.EndAttempt(isUndone: true, isFinal: true);
                throw;
            }
            finally
            {
                _outer?.EndAttempt(isUndone: true, isFinal: false);
                if (attempt.Restart != RestartReason.SequenceConflict) host.Dispose();
            }
        }
        catch (OperationError) when (IsDeferred && !cancellation.IsCancellationRequested)
        {
            await LockTablesAsync(TakeDeferred().Relations).ConfigureAwait(false);
            throw new RestartException(RestartReason.StaleRead);
        }
        catch (OperationError error) when (_hasOtherConstraints && statement is PgStatement.Change or PgStatement.Insert { Conflict: not null }
            && error.Sql is { State: Breaches.NotNull or Breaches.FailedCheck })
        {
            throw PgIsolation.ConcurrentUpdate();
        }
        catch (OperationError error) when (!IsCurrent && MayComeOfOldData(error))
        {
            await BecomeCurrentAsync().ConfigureAwait(false);
            throw new RestartException(RestartReason.StaleRead);
        }
        finally
        {
            if (_dependencies is not null) _transaction.Isolation?.LockedReads?.Add(_dependencies.Locks);
            _dependencies?.Dispose();
            _dependencies = null;
        }
    }

    /// <summary>Begins to collect what a run of a write depends on. Null if its table has no locks.</summary>
    public WriteDependencies? Track(WriteLowering plan, PgContext context)
    {
        _transaction.Isolation?.Admit(plan.Table);
        session.Routines.RefuseDefinerWrite(plan.Table);
        _dependencies?.Dispose();
        var table = plan.Table.Definition;
        _dependencies = table.IsAgreed ? new WriteDependencies(plan.Table.Database, context, table.Declaration is not null, plan.Schema) : null;
        _hasOtherConstraints = _dependencies?.HasOtherConstraints(table) == true;
        return _hasOtherConstraints && _transaction.Isolation is null ? throw new RestartException(RestartReason.StaleRead) : _dependencies;
    }

    /// <summary>
    /// Locks the row that an UPDATE or a DELETE by key has found, before anything is computed from it. The run then goes on with the row as its last holder
    /// has left it, and need not begin again.
    /// </summary>
    public async ValueTask LockFoundAsync(WriteLowering plan, PointLookup query)
    {
        var (database, table, columns) = (plan.Table.Database, plan.Table.Definition, plan.Change!.Columns);
        if (!_isByKey || IsOptimistic || statement.UsesSequences || _transaction is not { Isolation: null, Pending.Schema: null }
            || columns.Exists(column => column.Attribute.IsPrimaryKey) || await query.FindAsync().ConfigureAwait(false) is not { StoredKey: { } key })
            return;
        var row = WantedLock.OfRow(database, table.Name, key, columns is [] ? LockMode.ForUpdate : LockMode.ForNoKeyUpdate);
        WantedLock[] wanted = [WantedLock.OfTable(database, table.Name, LockMode.RowExclusive), row, row.WriteIntent(LockMode.Exclusive)];
        if (!await WriteLocks.TakeAsync(database, wanted).ConfigureAwait(false)) return;
        Host.Session.MoveOn();
        if (HasNewSchema(plan)) throw new RestartException(RestartReason.RowChanged);
        Host.Begin(cancellation);
        Host.Session.RenewDeadline();
    }

    /// <summary>Locks what a run has written.</summary>
    public async Task LockWrittenAsync(WriteLowering plan)
    {
        if (_dependencies is not { } run) return;
        if (IsDeferred) await AskDeferredAsync(run.Locks.Held.SelectMany(one => one.Locks)).ConfigureAwait(false);
        var (table, hasMissed) = (plan.Table, _isByKey && plan.Written is []);
        if (hasMissed) _transaction.Isolation?.NoteSearch(table, SpansOf(table));
        if (hasMissed && !IsCurrent)
        {
            await BecomeCurrentAsync().ConfigureAwait(false);
            if (Host.Session.HasChanged(table.Database, table.Definition.Name) || HasNewSchema(plan)) throw new RestartException(RestartReason.StaleRead);
        }

        IsOptimistic = IsOptimistic && await WriteLocks.MaySkipAsync(run).ConfigureAwait(false);
        if (!IsOptimistic) await WriteLocks.AcquireAsync(run).ConfigureAwait(false);
        _transaction.Isolation?.NoteSearch(table, run.Locks.ConflictKeys?.ConvertAll(key => ReadSpan.OfKey(table.Definition, key)));

        // From here on an error is that of the commit, which no further run mends.
        _isCurrent = true;
    }

    /// <summary>Waits for the transactions that could remove the cause of a conflict. It returns only if the error stands.</summary>
    public async Task ConfirmConflictAsync()
    {
        if (_dependencies is not { } run) return;
        IsOptimistic = false;
        await WriteLocks.AcquireAsync(run).ConfigureAwait(false);
        _transaction.Isolation?.RefuseChangedConflict(run, Host.Session, session.Caller);
    }

    public void NoteRead(PgTable table)
    {
        session.Routines.RefuseDefinerRows(table);
        if (!table.IsPopulated) throw PgError.Of("55000", $"materialized view \"{table.Name}\" has not been populated: use REFRESH MATERIALIZED VIEW");
        _transaction.Isolation?.Admit(table);
        RefuseStaleInRoutine(table);
        if (_isByKey) _transaction.Isolation?.LockedReads?.Add(table.Database, table.Definition, SpansOf(table));
        else _transaction.Isolation?.NoteSearch(table, SpansOf(table));
    }

    public KeyedRow? FindUnique(PgContext context, PgTable table, RowLookup index, ReadOnlyMemory<byte>[] values)
    {
        var access = Host.Session.Table(table.Database, table.Definition.Name, Grants.Read);
        var rows = new SessionRows(table.Database, context, Host.Session, sequences: null, mostWrites: 0);
        foreach (var row in rows.Find(Host.Session.DefinitionOf(access), index, values))
        {
            if (!rows.Shows(table.Definition, row.Key, row.Record)) continue;
            access.Counts?.Read(row.Record);
            return row;
        }

        return null;
    }

    public async Task<bool> CallAsync(AdvisoryFunction function, long[] numbers)
    {
        // Such locks are counted, and no later run could take back what an earlier one has done.
        if (function.IsForSession && (_canRestart || session.Routines.MayBeRetried))
            throw PgError.NotServed($"{function.Name} in a statement that writes or locks rows", "give it a SELECT of its own");
        if (IsDeferred) await AskDeferredAsync([]).ConfigureAwait(false);
        var outcome = await _locks.CallAsync(function, numbers, cancellation).ConfigureAwait(false);
        Host.Begin(cancellation);
        Host.Session.RenewDeadline();
        return outcome;
    }

    /// <summary>A name may be missing in an old schema, and a constraint may fail for an old row.</summary>
    private bool MayComeOfOldData(OperationError error) =>
        _onlyInserts ? PgError.StateOf(error) is ['4', '2', ..] or ['2', '1' or '2' or '3', ..]
        : error is { Status: 400, Sql.State: var state } && (state is ['4', '2', ..] || (_isByKey && state is ['2', '2' or '3', ..]));

    private bool HasNewSchema(WriteLowering plan) => _transaction.Pending.Schema is null
        && !plan.Schema.IsBasedOn(session.Parts.Data.Databases.Find(plan.Table.Database)?.Engine.Catalog.Schema);
}
