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
internal sealed partial class PgStatementLocks(PgSession session, PgPrepared prepared, CancellationToken cancellation) : IStatementLocks
{
    private readonly PgStatement _statement = prepared.Statement;
    private readonly PgTransaction _transaction = session.Transaction;
    private readonly PgLocks _locks = session.Transaction.Locks;
    private SqlHost? _host;
    private WriteDependencies? _dependencies;

    /// <summary>What the statement reads of each table.</summary>
    private Dictionary<(DatabaseName, TableName), List<ReadSpan>?>? _spans;
    private long _spansVersion;

    /// <summary>Null if the statement needs nothing of the leader.</summary>
    private StatementRelations? _named;

    /// <summary>The strategy once the statement takes locks, which an optimistic one does after a conflict.</summary>
    private LockStrategy _pessimistic;
    private bool _isCurrent = true, _isRunning;

    /// <inheritdoc cref="WriteDependencies.HasOtherConstraints"/>
    private bool _hasOtherConstraints;

    public LockStrategy Strategy { get; private set; }

    public bool IsOptimistic => Strategy is LockStrategy.Optimistic or LockStrategy.Blind;

    /// <summary>Decodes the parameters.</summary>
    public Func<object?[]> Decoder { get; init; } = () => [];

    /// <summary>Set by a write, which has decoded them already.</summary>
    public object?[]? Values { get; init; }

    private PgWriteLocks WriteLocks => field ??= new(_locks, cancellation)
    {
        KeepsAll = _statement.LocksRows || CallsRoutines,
        AlwaysValidates = CallsRoutines,
        IsUpsert = _statement is PgStatement.Insert { Conflict: not null },
    };

    /// <inheritdoc cref="StatementRelations.Target"/>
    private PgTable? Target => _named?.Target;

    /// <summary>The statement depends on one row, also if its isolation level or its routines need another strategy.</summary>
    private bool IsByKey => _named is { IsByKey: true } && Strategy != LockStrategy.Stepwise;

    private bool IsCurrent => _isCurrent || WriteLocks.HasCaughtUp;

    private SqlHost Host => _host ?? throw new InvalidOperationException("The statement does not run.");

    /// <summary>Chooses the <see cref="Strategy"/>. Comes before anything is read.</summary>
    /// <param name="offered">The cheapest one that the caller can support.</param>
    public async ValueTask BeginAsync(LockStrategy offered)
    {
        if (_statement.LocksRows && _transaction.Settings.IsReadOnly)
            throw PgError.Of("25006", "cannot execute SELECT FOR UPDATE in a read-only transaction");
        Strategy = offered == LockStrategy.Deferred ? LockStrategy.TablesFirst : offered;
        var current = _transaction.NeedsSnapshot ? await CatchUpForSnapshotAsync().ConfigureAwait(false) : null;
        if (_statement is PgStatement.Read { UsesSequences: true }) await TryCatchUpAsync(CallsRoutines).ConfigureAwait(false);
        if (CallsRoutines) await CatchUpForRoutinesAsync().ConfigureAwait(false);
        if (_statement.Tables.Count > 0 && _locks.Cluster.AreInUse) await PrepareTablesAsync(offered).ConfigureAwait(false);
        if (_statement is not PgStatement.Show) _transaction.NoteQuery(current);
        if (_transaction.Isolation is { IsSerializable: true } && _statement.Tables.Count > 0 && session.Caller.Rules is null) FindSpans();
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
    public ValueTask<T> RunAsync<T>(Func<SqlHost, ValueTask<Attempt<T>>> run) => Restarts.RunAsync<T>(session.Parts, _transaction, async reason =>
    {
        try
        {
            var attempt = await run(BeginRun(reason)).ConfigureAwait(false);
            await EndRunAsync(attempt.Restart).ConfigureAwait(false);
            return attempt;
        }
        catch (Exception failure)
        {
            if (await FailRunAsync(failure).ConfigureAwait(false) is not { } restart) throw;
            return new(restart);
        }
    }, cancellation);

    /// <summary>Begins a run that can restart. <see cref="EndRunAsync"/> or <see cref="FailRunAsync"/> must follow.</summary>
    public SqlHost BeginRun(RestartReason? reason)
    {
        // A newer snapshot could have more rows, whose sequence values would be guesses again.
        if (reason != RestartReason.SequenceConflict)
        {
            MarkBeforeReading();
            _host = session.HostOf(prepared.Text, cancellation);
        }

        _isRunning = true;
        return Host;
    }

    /// <summary>If this throws, the run has failed.</summary>
    public async ValueTask EndRunAsync(RestartReason? restart)
    {
        if (restart is null && IsDeferred) await AskDeferredAsync([]).ConfigureAwait(false);
        if (restart is null) _outer?.EndAttempt(isUndone: false, isFinal: true);
        AbandonRun(restart);
    }

    /// <summary>Returns a restart if outdated rows may have caused the failure, and null if the failure stands.</summary>
    public async ValueTask<RestartReason?> FailRunAsync(Exception failure)
    {
        if (!_isRunning) return null;
        if (failure is OperationError { Status: 400, BlockedBy: null }) _outer?.EndAttempt(isUndone: true, isFinal: true);
        AbandonRun(null);
        if (failure is not OperationError error) return (failure as RestartException)?.Reason;
        if (IsDeferred && !cancellation.IsCancellationRequested)
        {
            _deferred = null;
            await LockTablesAsync().ConfigureAwait(false);
            return RestartReason.StaleRead;
        }

        if (_hasOtherConstraints && _statement is PgStatement.Change or PgStatement.Insert { Conflict: not null }
            && error.Sql is { State: Breaches.NotNull or Breaches.FailedCheck })
            throw PgIsolation.ConcurrentUpdate();
        if (IsCurrent || !MayComeOfOldData(error)) return null;
        await BecomeCurrentAsync().ConfigureAwait(false);
        return RestartReason.StaleRead;
    }

    /// <summary>Ends a run, and undoes what its routines have done.</summary>
    private void AbandonRun(RestartReason? reason)
    {
        _isRunning = false;
        _outer?.EndAttempt(isUndone: true, isFinal: false);
        if (reason != RestartReason.SequenceConflict) Host.Dispose();
        using var run = _dependencies;
        (_dependencies, _lockedByKey) = (null, null);
        if (run is null) return;
        _transaction.Isolation?.LockedReads?.Add(run.Locks);
        _locks.Return(run.Locks);
    }

    /// <summary>Begins to collect what a run of a write depends on. Null if its table has no locks.</summary>
    public WriteDependencies? Track(WriteLowering plan, PgContext context)
    {
        _transaction.Isolation?.Admit(plan.Table);
        session.Routines.RefuseDefinerWrite(plan.Table);
        _dependencies?.Dispose();
        var (database, table) = (plan.Table.Database, plan.Table.Definition);
        _dependencies = !table.HasLocks ? null
            : new WriteDependencies(database, context, table.Declaration is not null, plan.Schema, _lockedByKey ?? _locks.Rent(database));
        _hasOtherConstraints = _dependencies?.HasOtherConstraints(table) == true;
        return _hasOtherConstraints && _transaction.Isolation is null ? throw new RestartException(RestartReason.StaleRead) : _dependencies;
    }

    /// <summary>Locks what a run has written.</summary>
    public async ValueTask LockWrittenAsync(WriteLowering plan, bool hasWritten)
    {
        if (_dependencies is not { } run) return;
        if (IsDeferred) await AskDeferredAsync(run.Locks.ToRequest()).ConfigureAwait(false);
        var (table, hasMissed) = (plan.Table, IsByKey && !hasWritten);
        if (hasMissed) _transaction.Isolation?.NoteSearch(table, SpansOf(table));
        if (hasMissed && !IsCurrent)
        {
            await BecomeCurrentAsync().ConfigureAwait(false);
            if (Host.Session.HasChanged(table.Database, table.Definition.Name) || HasNewSchema(plan)) throw new RestartException(RestartReason.StaleRead);
        }

        if (IsOptimistic && !await WriteLocks.MaySkipAsync(run).ConfigureAwait(false)) Strategy = _pessimistic;
        if (!IsOptimistic)
        {
            await WriteLocks.AcquireAsync(run).ConfigureAwait(false);
            run.RefuseNewIntents();
        }

        _transaction.Isolation?.NoteConflicts(table, run.Locks);

        // From here on an error is that of the commit, which no further run mends.
        _isCurrent = true;
    }

    /// <summary>Waits for the transactions that could remove the cause of a conflict. It returns only if the error stands.</summary>
    public async ValueTask ConfirmConflictAsync()
    {
        if (_dependencies is not { } run) return;
        if (IsOptimistic) Strategy = _pessimistic;
        await WriteLocks.AcquireAsync(run).ConfigureAwait(false);
        _transaction.Isolation?.RefuseChangedConflict(run, Host.Session, session.Caller);
    }

    public void NoteRead(PgTable table)
    {
        session.Routines.RefuseDefinerRows(table);
        if (!table.IsPopulated) throw PgError.Of("55000", $"materialized view \"{table.Name}\" has not been populated: use REFRESH MATERIALIZED VIEW");
        _transaction.Isolation?.Admit(table);
        RefuseStaleInRoutine(table);
        if (IsByKey) _transaction.Isolation?.LockedReads?.Add(table.Database, table.Definition, SpansOf(table));
        else _transaction.Isolation?.NoteSearch(table, SpansOf(table));
    }

    public IEnumerable<PointRecord> FindUnique(PgContext context, PgTable table, RowLookup index, ReadOnlyMemory<byte>[] values)
    {
        var access = Host.Session.Table(table.Database, table.Definition.Name, Grants.Read);
        var rows = new SessionRows(table.Database, context, Host.Session, sequences: null);
        foreach (var row in rows.Find(Host.Session.DefinitionOf(access), index, values))
        {
            if (!rows.Shows(table.Definition, row.Key, row.Record)) continue;
            access.Counts?.Read(row.Record);
            yield return new(Exists: true, row.Record, row.Key, rows.VersionOf(row.Record));
        }
    }

    public async Task<bool> CallAsync(AdvisoryFunction function, long[] numbers)
    {
        // Such locks are counted, and no later run could take back what an earlier one has done.
        if (function.IsForSession && (_isRunning || session.Routines.MayBeRetried))
            throw PgError.NotServed($"{function.Name} in a statement that writes or locks rows", "give it a SELECT of its own");
        if (IsDeferred) await AskDeferredAsync([]).ConfigureAwait(false);
        var outcome = await _locks.CallAsync(function, numbers, cancellation).ConfigureAwait(false);
        Host.RenewDeadline();
        return outcome;
    }

    /// <summary>A name may be missing in an old schema, and a constraint may fail for an old row.</summary>
    private bool MayComeOfOldData(OperationError error) =>
        _pessimistic == LockStrategy.RowsOnly ? PgError.StateOf(error) is ['4', '2', ..] or ['2', '1' or '2' or '3', ..]
        : error is { Status: 400, Sql.State: var state } && (state is ['4', '2', ..] || (IsByKey && state is ['2', '2' or '3', ..]));

    private bool HasNewSchema(WriteLowering plan) => _transaction.Pending.Schema is null && !plan.Schema.IsBasedOn(SchemaOf(plan.Table.Database));
}
