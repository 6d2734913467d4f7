using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Locks the tables of a statement, and catches up with the leader before they are read.</summary>
internal sealed partial class PgStatementLocks
{
    private DatabaseName OwnDatabase => new(_transaction.Settings.Database);

    /// <summary>What the statement names. A cached statement knows that without a catalog.</summary>
    private StatementRelations Relations()
    {
        if (session.Parts.Statements.Find(prepared, session, _transaction.Settings)?.Relations is { } known) return known;
        using var host = session.HostOf(_statement, cancellation);
        return new StatementRelations(_statement, _transaction.ContextOf(host).Catalog);
    }

    /// <summary>Null: the statement may read the whole table. After a schema change, its names may mean views that read other rows.</summary>
    private List<ReadSpan>? SpansOf(PgTable table) => _spans is not null && _spansVersion == session.Parts.Statements.SchemaVersion()
        ? _spans.GetValueOrDefault((table.Database, table.Definition.Name)) : null;

    private void FindSpans()
    {
        var values = Values ?? Decoder();
        _spansVersion = session.Parts.Statements.SchemaVersion();
        _spans = ReadSpanFinder.Find(_statement, Relations(), Parameter);

        (object?, PgType) Parameter(int number) =>
            number <= values.Length ? (values[number - 1], prepared.Types[number - 1]) : (null, PgType.Unknown);
    }

    private Task PrepareTablesAsync(LockStrategy offered)
    {
        var named = Relations();
        var relations = named.All;
        if (relations is [PgTable only] && session.Caller.Rules is null
            && NarrowStatements.ReadsOwnRow(_statement, only, _transaction.Pending.Of(only), prepared.Types, Decoder))
            return Task.CompletedTask;

        _named = named;
        foreach (var tables in named.LocalTables) _transaction.Replication.Note(tables.Key);
        if (named.IsStepwise) Strategy = LockStrategy.Stepwise;
        if (Strategy == LockStrategy.Stepwise) return LockTablesAsync();
        if (Target is { } target && !_transaction.Settings.ReadsOneMoment && !CallsRoutines && !named.MixesLockTables)
        {
            _pessimistic = StrategyFor(named, target);
            if (!IsOptimistic) Strategy = _pessimistic;
            _isCurrent = _pessimistic == LockStrategy.TablesFirst && !(Strategy == LockStrategy.Blind && relations.Count == 1);
            if (!_isCurrent) return Task.CompletedTask;
        }

        if (_locks.Leases.AreInUse && IsCoveredByLeases(relations)) return Task.CompletedTask;
        if (named.OnlyReads is not { } database)
            return offered == LockStrategy.Deferred && TryDefer(relations) ? Task.CompletedTask : LockTablesAsync();
        var isCurrent = _transaction.Isolation is not null || _transaction.Settings.ReadsLocally || database == CaughtUp;
        if (isCurrent) return Task.CompletedTask;

        // Policies and routines may read other tables.
        var readsOthers = session.Caller.Rules is not null || CallsRoutines;
        return _locks.CatchUpAsync(database, readsOthers ? [] : named.ReadTables, cancellation);
    }

    private LockStrategy StrategyFor(StatementRelations named, PgTable target)
    {
        // A statement after DDL cannot tell whether another transaction has changed the schema while it waited, so it waits before it is bound.
        if (_transaction.Pending.Schema is not null) return LockStrategy.TablesFirst;
        return named.IsByKey ? LockStrategy.ByKey : OnlyInserts(target) ? LockStrategy.RowsOnly : LockStrategy.TablesFirst;
    }

    /// <summary>A row-level security policy may follow relationships to other tables.</summary>
    private bool OnlyInserts(PgTable target) => session.Caller.Rules is null && MayLock(target)
        && (IsOptimistic ? NarrowStatements.OnlyUpserts(_statement, target) : _named!.OnlyInserts);

    private async Task LockTablesAsync()
    {
        var relations = _named!.All;
        var (hasMoment, readsHere) = (_transaction.Isolation is not null, _transaction.Settings.ReadsLocally);
        var isStepwise = Strategy == LockStrategy.Stepwise;
        foreach (var tables in _statement is PgStatement.Write || _statement.LocksRows ? _named.LocalTables : [])
            await _locks.TakeAsync(tables.Key, TableLocksOf(tables), cancellation).ConfigureAwait(false);
        foreach (var tables in relations.OfType<PgTable>().Where(table => table.Definition.IsAgreed).GroupBy(table => table.Database))
        {
            var hasAsked = await _locks.TakeAsync(tables.Key, TableLocksOf(tables), cancellation).ConfigureAwait(false);
            if (hasMoment) continue;
            if (tables.Key == Target?.Database && Target.Definition.Declaration is null) await BecomeCurrentAsync().ConfigureAwait(false);
            else if (!hasAsked && tables.Any(table => table == Target || isStepwise || _statement.LocksRows || _locks.IsLinearizable(table)))
                await _locks.CatchUpAsync(tables.Key, cancellation).ConfigureAwait(false);
        }

        foreach (var database in readsHere ? [] : CountersReadBy(relations))
            await _locks.TryCatchUpAsync(database, cancellation, wantsCounters: true).ConfigureAwait(false);

        // The catalog, a view, or a table that another node has just made.
        if (hasMoment || readsHere || relations.TrueForAll(relation => relation is PgTable)) return;
        var callsRoutines = CallsRoutines || relations.Exists(one => one is PgView view && view.Declared.RequiredRoutines.Any());
        await TryCatchUpAsync(callsRoutines).ConfigureAwait(false);
        if (!relations.Contains(null)) return;

        // A table that has arrived in the meantime may still lack rows.
        foreach (var database in LinearizableDatabases(Relations().All).Except(LinearizableDatabases(relations)))
            await _locks.CatchUpAsync(database, cancellation).ConfigureAwait(false);
    }

    /// <summary>For the catalog of the connection's database, which a partitioned node reads as it is.</summary>
    /// <param name="mayCallRoutines">A stable routine can read any strongly consistent table in the statement's snapshot.</param>
    private async Task TryCatchUpAsync(bool mayCallRoutines)
    {
        var needsRows = mayCallRoutines && _locks.IsActiveActive && SchemaOf(OwnDatabase) is { } schema && RoutineReads.MayReadStrongTables(schema);
        var attempt = needsRows ? _locks.TryCatchUpAsync(OwnDatabase, cancellation) : _locks.TryFindNamesAsync(cancellation);
        _mayBeStale = !await attempt.ConfigureAwait(false);
    }

    /// <summary>Only the tables that the statement names are worth waiting for an election.</summary>
    private async Task<SnapshotBounds> CatchUpForSnapshotAsync()
    {
        var bounds = await _locks.TryCatchUpAllAsync(cancellation).ConfigureAwait(false);
        foreach (var database in _statement.Tables.Count > 0 ? LinearizableDatabases(Relations().All) : [])
            if (bounds.Current.Add(database)) await _locks.CatchUpAsync(database, cancellation).ConfigureAwait(false);
        if (bounds.Current.Contains(OwnDatabase)) CaughtUp = OwnDatabase;
        return bounds;
    }

    private IEnumerable<WantedLock> TableLocksOf(IEnumerable<PgTable> tables) =>
        from table in tables
        let isWritten = table == Target || _named!.OtherTargets.Contains(table)
        where (isWritten ? !IsOptimistic : _statement.LocksRows) && MayLock(table)
        select WantedLock.OfTable(table.Database, table.Definition.Name, isWritten ? LockMode.RowExclusive : LockMode.RowShare);

    private IEnumerable<DatabaseName> LinearizableDatabases(List<PgRelation?> relations) =>
        relations.OfType<PgTable>().Where(_locks.IsLinearizable).Select(table => table.Database);

    /// <summary>A lease also keeps the views of its database current, because every schema change invalidates it.</summary>
    private bool IsCoveredByLeases(List<PgRelation?> relations)
    {
        if (_statement is PgStatement.Write || _statement.LocksRows) return false;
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
        var (database, table) = (Target!.Database, Target.Definition);
        _isCurrent = true;

        // Whoever has locked the table may be about to remove what the INSERT has failed for.
        if (_pessimistic == LockStrategy.RowsOnly
            && await _locks.TakeAsync(database, [WantedLock.OfTable(database, table.Name, LockMode.RowExclusive)], cancellation).ConfigureAwait(false))
            return;
        if (table.HasLocalConstraints) return;
        try
        {
            await (table.Declaration is null ? AskAsync() : _locks.CatchUpAsync(database, cancellation)).ConfigureAwait(false);
        }
        catch (OperationError error) when (error.LacksAgreement && !_locks.Cluster.IsCutOff)
        {
            // The leader may have changed during the question.
            await AskAsync().ConfigureAwait(false);
        }

        Task AskAsync() => session.Parts.Data.CatchUpAsync(database, table.Name, cancellation);
    }
}
