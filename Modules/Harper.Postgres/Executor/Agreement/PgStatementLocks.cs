using System.Diagnostics;
using Harper.Actors.Operations.Sql;
using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>
/// Sees to it that one statement reads what was committed before it, and holds what it locks or writes (ADR 36). The statement runs first and locks then, so
/// it runs again if a row has changed in between.
/// </summary>
internal sealed partial class PgStatementLocks(PgSession session, PgStatement statement, CancellationToken cancellation) : IStatementLocks
{
    /// <summary>After a longer wait the statement runs again in any case, since the wait would count against the deadline of its searches.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(1);

    private readonly PgTransaction _transaction = session.Transaction;
    private readonly PgLocks _locks = session.Transaction.Locks;
    private SqlHost? _host;
    private WriteDependencies? _dependencies;

    /// <summary>What the statement reads of its only table. Null: it may read all of its tables.</summary>
    private List<ReadSpan>? _spans;

    /// <summary>The table that the statement writes, if that is agreed.</summary>
    private PgTable? _target;
    private PgTable[] _otherTargets = [];
    private bool _isCurrent = true, _isByKey, _onlyInserts, _canRestart;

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
        var beginsMoment = !_transaction.HasQueried && _transaction.Settings.ReadsOneMoment;
        if ((beginsMoment && !_locks.Leases.CoverAll(new DatabaseName(_transaction.Settings.Database)))
            || statement is PgStatement.Read { UsesSequences: true })
            await _locks.TryCatchUpAsync(new DatabaseName(_transaction.Settings.Database), cancellation).ConfigureAwait(false);
        if (CallsRoutines) await CatchUpForRoutinesAsync().ConfigureAwait(false);
        if (statement.Tables.Count > 0 && _locks.AreInUse) await PrepareTablesAsync(isBlind).ConfigureAwait(false);
        if (statement is not PgStatement.Show && !NeedsSteps) _transaction.NoteQuery();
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
        catch (OperationError error) when (!IsCurrent && MayComeOfOldData(error))
        {
            await BecomeCurrentAsync().ConfigureAwait(false);
            throw new RestartException(RestartReason.StaleRead);
        }
        finally
        {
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
        return _dependencies = table.IsAgreed ? new WriteDependencies(plan.Table.Database, context, table.Declaration is not null, plan.Schema) : null;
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
        if (hasMissed) _transaction.Isolation?.NoteSearch(table, _spans);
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
        if (!_isByKey) _transaction.Isolation?.NoteSearch(table, _spans);
    }

    public async Task<IEnumerable<object?[]>> LockAsync(RowLocking locking, List<object?[]> rows, int most)
    {
        if (!_canRestart) throw PgError.NotServed("FOR UPDATE or FOR SHARE within COPY or EXPLAIN ANALYZE");
        var (first, began) = (locking.Tables[0].Table, Stopwatch.GetTimestamp());
        if (locking.Tables.Exists(each => each.Table.Database != first.Database)) throw PgError.NotServed("locking rows of two databases in one SELECT");
        if (IsDeferred) await AskDeferredAsync(locking.Wait == LockWait.Skip ? [] : rows.SelectMany(LocksOf)).ConfigureAwait(false);
        var depth = _locks.Depth;
        using var reads = new WriteDependencies(first.Database, _transaction.ContextOf(Host), isDeclared: false);
        if (locking.Wait != LockWait.Skip) reads.RefuseConcurrentUpdates(rows.SelectMany(RequiredBy));
        if (locking.Wait == LockWait.Skip)
        {
            rows = rows.FindAll(row => !HasIntents(row));
            if (rows is []) return rows;
            rows = await TakeFreeAsync(rows).ConfigureAwait(false);
            if (rows.Exists(HasIntents))
            {
                _locks.ReleaseTo(depth);
                throw new RestartException(RestartReason.RowChanged);
            }
        }
        else if (!await _locks.TryTakeAsync(first.Database, rows.SelectMany(LocksOf), locking.Wait, cancellation).ConfigureAwait(false))
        {
            throw PgError.Of("55P03", $"could not obtain lock on row in relation \"{first.Name}\"");
        }

        reads.RefuseConcurrentUpdates(rows.SelectMany(RequiredBy));
        if (_transaction.Isolation is null && HasChangedRows(rows.SelectMany(LocksOf)))
        {
            // The lock on a deleted row would block the next insert of its key.
            if (reads.AreDeleted(rows.SelectMany(RequiredBy))) _locks.ReleaseTo(depth);
            throw new RestartException(RestartReason.RowChanged);
        }

        return Stopwatch.GetElapsedTime(began) < LongWait ? rows : throw new RestartException(RestartReason.LongWait);

        // A row that has changed during the statement was locked during it, so SKIP LOCKED may pass it. After a restart, the workers of a
        // busy queue would only meet the next such row.
        async Task<List<object?[]>> TakeFreeAsync(List<object?[]> candidates)
        {
            for (var isRepeated = false; candidates is not []; isRepeated = true)
            {
                var isTaken = await _locks.TakeFreeAsync(first.Database, [.. candidates.SelectMany(LocksOf)], locking.Tables.Count, most, cancellation)
                    .ConfigureAwait(false);
                List<object?[]> taken = [.. candidates.Where((_, place) => isTaken[place])];
                if (taken is [] && isRepeated) break;
                if (most > 1 || candidates.Count == 1 || _transaction.Isolation is not null || !HasChangedRows(taken.SelectMany(LocksOf))) return taken;
                _locks.ReleaseTo(depth);
                candidates = [.. candidates.Except(taken).Where(row => !HasChangedRows(LocksOf(row)))];
            }

            throw new RestartException(RestartReason.RowChanged);
        }

        bool HasIntents(object?[] row) => _transaction.IntentWaits.FindBlocker(first.Database, LocksOf(row)) is not null;

        IEnumerable<RequiredLock> RequiredBy(object?[] row) => locking.Tables.Zip(LocksOf(row), (each, wanted) =>
            new RequiredLock(wanted, each.Table.Definition, each.Mode == LockMode.ForKeyShare ? LockPurpose.Parent : LockPurpose.Change));

        IEnumerable<WantedLock> LocksOf(object?[] row) => locking.Tables.Zip(row[^locking.Tables.Count..], (each, key) => WantedLock.OfRow(
            first.Database, each.Table.Definition.Name, KeyName.Of(SqlCodec.Encode(key), each.Table.Definition.KeyType).Key, each.Mode));
    }

    public async ValueTask<object?[]?> LockAsync(RowLocking locking, PointLookup lookup)
    {
        if (await lookup.FindAsync().ConfigureAwait(false) is not { } found) return null;
        if (_deferred is { Relations: [PgTable table] } && NarrowStatements.LocksByKey(statement, table)
            && locking is { Wait: LockWait.Wait, Tables: [var only] } && found.StoredKey is { } key)
            return await LockByKeyAsync(lookup, WantedLock.OfRow(table.Database, table.Definition.Name, key, only.Mode)).ConfigureAwait(false);
        return (await LockAsync(locking, [lookup.Project(found)], most: 1).ConfigureAwait(false)).FirstOrDefault();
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

    /// <summary>What the statement names. A cached statement knows that without a catalog.</summary>
    private StatementRelations Relations()
    {
        if (Prepared is not null && session.Parts.Statements.Find(Prepared, session, _transaction.Settings)?.Relations is { } known) return known;
        using var host = session.HostOf(statement, cancellation);
        return new StatementRelations(statement, _transaction.ContextOf(host).Catalog);
    }

    private List<ReadSpan>? SpansOf(PgTable table)
    {
        if (NarrowStatements.OnlyUpserts(statement, table)) return [];
        var values = Values();
        return new ReadSpanFinder(table, Parameter).Find(statement);

        (object?, PgType) Parameter(int number) =>
            number <= values.Length ? (values[number - 1], Prepared!.Types[number - 1]) : (null, PgType.Unknown);
    }

    private Task PrepareTablesAsync(bool isBlind)
    {
        var named = Relations();
        var relations = named.All;
        if (relations is [PgTable only] && session.Caller.Rules is null)
        {
            if (_transaction.Settings.ReadsOneMoment) _spans = SpansOf(only);
            if (Prepared is not null && NarrowStatements.ReadsOwnRow(statement, only, _transaction.Pending.Of(only), Prepared.Types, Values))
                return Task.CompletedTask;
        }

        _target = named.Target;
        _otherTargets = named.OtherTargets;
        if (IsStepwise) return LockTablesAsync(relations);
        if (NeedsSteps = named.IsStepwise) return Task.CompletedTask;
        _isByKey = named.IsByKey;
        var (hasMoment, needsMoment) = (_transaction.Isolation is not null, _transaction.Settings.ReadsOneMoment);

        // A rule by row may follow relationships to other tables.
        _onlyInserts = !needsMoment && _target is not null && session.Caller.Rules is null && _transaction.Pending.Schema is null
            && (IsOptimistic ? NarrowStatements.OnlyUpserts(statement, _target) : NarrowStatements.OnlyInserts(statement, _target)) && MayLock(_target);
        if (!needsMoment && !CallsRoutines && _target is not null && (_isByKey || _onlyInserts || (isBlind && relations.Count == 1)))
        {
            _isCurrent = false;
            return Task.CompletedTask;
        }

        if (_locks.Leases.AreInUse && IsCoveredByLeases(relations)) return Task.CompletedTask;
        if (named.OnlyReads is not { } database) return TryDefer(relations) ? Task.CompletedTask : LockTablesAsync(relations);
        return hasMoment || _transaction.Settings.ReadsLocally || database == CaughtUp ? Task.CompletedTask : _locks.CatchUpAsync(database, cancellation);
    }

    private async Task LockTablesAsync(List<PgRelation?> relations)
    {
        var (hasMoment, readsHere) = (_transaction.Isolation is not null, _transaction.Settings.ReadsLocally);
        foreach (var tables in relations.OfType<PgTable>().Where(table => table.Definition.IsAgreed).GroupBy(table => table.Database))
        {
            var hasAsked = await _locks.TakeAsync(tables.Key, TableLocksOf(tables), cancellation).ConfigureAwait(false);
            if (hasMoment) continue;
            if (tables.Key == _target?.Database && _target.Definition.Declaration is null) await BecomeCurrentAsync().ConfigureAwait(false);
            else if (!hasAsked && tables.Any(table => table == _target || IsStepwise || statement.LocksRows || (IsLinearizable(table) && !readsHere)))
                await _locks.CatchUpAsync(tables.Key, cancellation).ConfigureAwait(false);
        }

        foreach (var database in readsHere ? [] : CountersReadBy(relations))
            await _locks.TryCatchUpAsync(database, wantsCounters: true, cancellation).ConfigureAwait(false);

        // The catalog, a view, or a table that another node has just made.
        if (!hasMoment && !readsHere && relations.Exists(relation => relation is not PgTable))
            await _locks.TryCatchUpAsync(new DatabaseName(_transaction.Settings.Database), cancellation).ConfigureAwait(false);
    }

    private IEnumerable<WantedLock> TableLocksOf(IEnumerable<PgTable> tables) =>
        from table in tables
        let isWritten = table == _target || _otherTargets.Contains(table)
        where (isWritten ? !IsOptimistic : statement.LocksRows) && MayLock(table)
        select WantedLock.OfTable(table.Database, table.Definition.Name, isWritten ? LockMode.RowExclusive : LockMode.RowShare);

    private bool IsLinearizable(PgTable table) => table.Definition.Declaration is not null || _locks.Leases.IsLeased(table.Database, table.Definition.Name);

    /// <summary>A lease also keeps the views of its database current, because every schema change invalidates it.</summary>
    private bool IsCoveredByLeases(List<PgRelation?> relations)
    {
        if (statement is PgStatement.Write || statement.LocksRows) return false;
        if (relations.Exists(one => one is PgView view && view.Declared.RequiredRoutines.Any())) return false;
        var tables = relations.OfType<PgTable>().Where(table => table.Definition.IsAgreed).ToList();
        if (tables is not [{ Database: var database }, ..] || tables.Exists(table => table.Database != database)) return false;
        if (!relations.TrueForAll(one => one is PgTable || (one is PgView view && view.Home.Database == database.Value))) return false;

        // A row-level security policy may follow relationships to other tables.
        var mayReadOthers = session.Caller.Rules is not null && tables.Exists(table => session.IsUnderRule(table));
        return mayReadOthers ? _locks.Leases.CoverAll(database) : _locks.Leases.Cover(database, tables.ConvertAll(table => table.Definition.Name));
    }

    /// <summary>Who may only read a table is refused later, and must not hold up others until then.</summary>
    private static bool MayLock(PgTable table) => (table.Permission.Granted & ~Grants.Read) != 0;

    /// <summary>The databases of whose sequences a statement shows the last values.</summary>
    private IEnumerable<DatabaseName> CountersReadBy(List<PgRelation?> relations) => relations.Exists(one => one is CatalogTable { Name: "pg_sequences" })
        ? session.Parts.Data.Databases.All.Where(database => database.Engine.Catalog.Schema.Sequences.Any()).Select(database => database.Name)
        : relations.OfType<PgSequence>().Select(sequence => new DatabaseName(sequence.Home.Database)).Distinct();

    /// <summary>A table that SQL has not made can be dropped on one node alone, which only the dearer question finds out.</summary>
    private async Task BecomeCurrentAsync()
    {
        var (database, table) = (_target!.Database, _target.Definition);
        _isCurrent = true;

        // Whoever has locked the table may be about to remove what the INSERT has failed for.
        if (_onlyInserts
            && await _locks.TakeAsync(database, [WantedLock.OfTable(database, table.Name, LockMode.RowExclusive)], cancellation).ConfigureAwait(false))
            return;
        try
        {
            await (table.Declaration is null ? AskAsync() : _locks.CatchUpAsync(database, cancellation)).ConfigureAwait(false);
        }
        catch (OperationError error) when (error.LacksAgreement && !_locks.IsCutOff)
        {
            // The leader may have changed during the question.
            await AskAsync().ConfigureAwait(false);
        }

        Task AskAsync() => session.Parts.Data.CatchUpAsync(database, table.Name, cancellation);
    }

    private bool HasChangedRows(IEnumerable<WantedLock> locks) => locks.Where(one => one.Name.Kind == LockKind.Row).GroupBy(one => one.Name.OfItsTable)
        .Any(rows => Host.Session.HasChanged(rows.Key.Database, new TableName(rows.Key.Table), rows.Select(row => row.Key)));

    private bool HasNewSchema(WriteLowering plan) => _transaction.Pending.Schema is null
        && !plan.Schema.IsBasedOn(session.Parts.Data.Databases.Find(plan.Table.Database)?.Engine.Catalog.Schema);
}
