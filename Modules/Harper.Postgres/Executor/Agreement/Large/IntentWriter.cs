using Harper.Core.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>Stores batches of changes as write intents, and remembers those that constraints have to check (ADR 46).</summary>
/// <param name="session">Null if no default draws from a sequence.</param>
internal sealed class IntentWriter(LargeScope scope, PgSession? session)
{
    /// <summary>A transaction outlasts an election, in which the cluster takes no writes.</summary>
    private static readonly TimeSpan LeaderPatience = TimeSpan.FromSeconds(30), LeaderPause = TimeSpan.FromMilliseconds(200);

    /// <summary>A transaction with more locks keeps none on further parent rows, whose keys its intents still protect.</summary>
    private const int MaxKeptLocks = 20_000;

    private readonly PgTransaction _transaction = scope.Transaction;
    private readonly PgLocks _locks = scope.Transaction.Locks;
    private readonly DatabaseName _database = scope.Database.Name;
    private readonly ShapeCache _shapes = new();
    private readonly Dictionary<TableName, ChangeList> _changes = [], _moves = [];

    public static IEnumerable<List<T>> Batches<T>(IEnumerable<T> items, Func<T, EncodedRecord?> recordOf)
    {
        var (batch, bytes) = (new List<T>(), 0L);
        foreach (var item in items)
        {
            batch.Add(item);
            bytes += recordOf(item) is { } record ? WriteIntents.SizeOf(record) : 0;
            if (!WriteIntents.IsBatchFull(batch.Count, bytes)) continue;
            yield return batch;
            (batch, bytes) = ([], 0);
        }

        if (batch is not []) yield return batch;
    }

    /// <summary>Writes one batch. Of a row whose key changes it writes the deletion, and leaves the rest to <see cref="FinishAsync"/>.</summary>
    /// <param name="compute">Gives at most one change for each key. It runs again if another transaction has changed one of the rows.</param>
    public Task<List<RowChange>> WriteAsync(TableName table, Func<LatestRows, Task<List<RowChange>>> compute) =>
        WriteAsync(table, compute, completesMoves: false);

    /// <summary>Inserts the rows whose keys have changed, once all have left their old keys.</summary>
    /// <returns>The changes since the last call that concern a unique key or a foreign key.</returns>
    public async Task<List<ChangeList>> FinishAsync()
    {
        foreach (var (table, moves) in _moves)
        {
            foreach (var batch in Batches(moves.ReadAll(), move => move.After))
            {
                await WriteAsync(table, latest =>
                {
                    latest.RefuseTakenKeys(latest.Table(table), batch);
                    return Task.FromResult(batch);
                }, completesMoves: true).ConfigureAwait(false);
            }
        }

        List<ChangeList> changes = [.. _changes.Values];
        _changes.Clear();
        _moves.Clear();
        return changes;
    }

    /// <summary>Moves a table's intents to a new intent table, which has the indexes that the transaction has declared since.</summary>
    public async Task ReindexAsync(TableName table)
    {
        var pending = _transaction.Pending;
        using var earlier = new LatestRows(scope, pending);
        _transaction.Define(pending.WithIntents(_database, pending.Intents!.Without(new HashSet<TableName> { table })));
        var intents = await scope.RetryAsync(() => CreateAsync(table)).ConfigureAwait(false);
        _transaction.Large.NoteCopied(intents.Name);
        var depth = _locks.Depth;
        foreach (var batch in Batches(earlier.CopyIntents(table, intents.Name), write => write.Value))
        {
            scope.Cancellation.ThrowIfCancellationRequested();

            // The earlier intents keep these rows locked until the commit, so none has changed.
            batch[0] = batch[0] with { Condition = new WriteCondition { UnmodifiedSince = earlier.Version } };
            await SendAsync(batch).ConfigureAwait(false);
            _locks.ReleaseTo(depth);
        }
    }

    private async Task<List<RowChange>> WriteAsync(TableName table, Func<LatestRows, Task<List<RowChange>>> compute, bool completesMoves)
    {
        var intents = _transaction.Pending.Intents?.On(table).LastOrDefault();
        if (intents is null || _transaction.SavepointHas(intents)) intents = await scope.RetryAsync(() => CreateAsync(table)).ConfigureAwait(false);
        var depth = _locks.Depth;
        var sequences = session is null ? null : new SequenceCalls(session, mayWrite: true);
        var hasLocked = false;
        var written = await scope.RetryAsync(async () =>
        {
            scope.Cancellation.ThrowIfCancellationRequested();
            var version = scope.Version;
            var (changes, writes, filter, locks) =
                await (sequences?.RunAsync(ComputeAsync, scope.Cancellation) ?? ComputeAsync()).ConfigureAwait(false);
            await LockAsync(locks).ConfigureAwait(false);
            var isOutdated = locks.IsUpsert && !hasLocked && scope.Version != version;
            hasLocked = true;
            if (isOutdated) throw new RestartException(RestartReason.RowChanged);
            try
            {
                if (writes is not []) await SendAsync(writes).ConfigureAwait(false);
            }
            catch (OperationError changed) when (changed.Status == 412)
            {
                // Under their locks the rows cannot change again.
                await _locks.TakeAsync(_database, WantedLock.ToWrite(_database, writes), scope.Cancellation).ConfigureAwait(false);
                throw new RestartException(RestartReason.RowChanged);
            }

            foreach (var change in changes)
            {
                if (change.MovedFrom is not null && !completesMoves) ListIn(_moves, change.Table).Add(change);
                else if (filter.Reduce(change) is { } constrained) ListIn(_changes, change.Table).Add(constrained);
            }

            return changes;
        }).ConfigureAwait(false);

        // From now on the intents lock the rows.
        _locks.ReleaseTo(depth);
        _transaction.Large.NoteWritten(intents.Name, written);
        return written;

        async Task LockAsync(BatchLocks locks)
        {
            var kept = !hasLocked && _locks.CountOfTransaction < MaxKeptLocks ? locks.Tables.Concat(locks.Parents) : locks.Tables;
            if (await _locks.TakeAsync(_database, kept, scope.Cancellation).ConfigureAwait(false)) depth = _locks.Depth;
            await _locks.TakeAsync(_database, locks.Parents.Concat(locks.UntilStored), scope.Cancellation).ConfigureAwait(false);
        }

        async Task<(List<RowChange>, List<LocalWrite>, ConstrainedColumns, BatchLocks)> ComputeAsync()
        {
            using var latest = new LatestRows(scope, _transaction.Pending, sequences);
            latest.NoteWrite(table);
            var changes = await scope.ConfirmConflictAsync(latest, compute).ConfigureAwait(false);
            var builder = new RecordBuilder(_shapes);
            var writes = changes.ConvertAll(change => WriteOf(intents.Name, change, completesMoves, latest, builder));
            if (writes is not []) writes[0] = writes[0] with { Condition = new WriteCondition { UnmodifiedSince = latest.Version } };
            var locks = new BatchLocks(latest.Judge, latest.Table(table), changes, locksParents: !_transaction.Settings.IsReplica);
            return (changes, writes, new ConstrainedColumns(latest.Judge.Of(latest.Table(table)), _shapes), locks);
        }
    }

    /// <summary>The mode only says which lock the row needs.</summary>
    private static LocalWrite WriteOf(TableName intents, RowChange change, bool completesMove, LatestRows latest, RecordBuilder builder)
    {
        if (change.After is not { } after || (change.MovedFrom is not null && !completesMove))
        {
            var column = change.Table.PrimaryKey;
            var deletion = WriteIntents.Deletion(column, StoredValues.In(change.Before!.Value, column).Span, builder);
            return new LocalWrite(intents, change.MovedFrom ?? change.Key, WriteMode.Delete, deletion);
        }

        if (change.Before is null || completesMove) return new LocalWrite(intents, change.Key, WriteMode.Insert, latest.WithTexts(after));
        double? expiresAt = latest.Expiries.TryGetValue(change.Key, out var time) ? time : null;
        return new LocalWrite(intents, change.Key, WriteMode.Update, latest.WithTexts(after), ExpiresAt: expiresAt);
    }

    private ChangeList ListIn(Dictionary<TableName, ChangeList> lists, TableDefinition table) =>
        lists.GetValueOrDefault(table.Name) ?? (lists[table.Name] = scope.NewList(table));

    private async Task<TableDefinition> CreateAsync(TableName target)
    {
        var own = _transaction.Pending.Intents ?? new OwnIntents(Guid.NewGuid(), [], []);
        if (own.On(target).Count() >= PgLimits.IntentTables)
        {
            throw PgError.Of("54000", $"a transaction makes large writes to \"{target}\" under at most {PgLimits.IntentTables} savepoints: "
                + "use fewer savepoints, or commit in parts");
        }

        var name = HiddenTables.IntentsOf(target.Value, Guid.NewGuid());
        WantedLock[] wanted = [WantedLock.OfTable(_database, target, LockMode.RowExclusive), WantedLock.OfIntents(_database, name, isOwner: true)];
        await _locks.TryTakeAsync(_database, wanted, LockWait.Wait, scope.Cancellation).ConfigureAwait(false);

        var stored = scope.Database.Engine.Catalog;
        var table = (_transaction.Pending.Schema?.Changes.Over(stored) ?? stored).Find(target)?.Declaration ?? throw PgTransaction.Overtaken();
        await LockParentsAsync(table, stored.Schema.Table(target.Value)).ConfigureAwait(false);
        var version = stored.Schema.Versions.GetValueOrDefault(table.RowKey);
        var state = new IntentState(own.Owner, own.Live.Count + own.Superseded.Count, version, scope.Caller.User);
        var declared = table.Emptied() with { StagedAs = name.Value, IsExported = false, Intents = state };
        await SendAsync([new SchemaRow(declared.RowKey, declared).ToWrite()]).ConfigureAwait(false);

        _transaction.Large.NoteCreated(scope, name);
        var created = scope.Database.Engine.Catalog.Hidden.GetValueOrDefault(name) ?? throw PgTransaction.Overtaken();
        _transaction.Define(_transaction.Pending.WithIntents(_database, own with { Live = own.Live.Add(created) }));
        return created;
    }

    /// <summary>Other transactions look for children by the committed schema, and would miss intents under a foreign key that has changed.</summary>
    private async Task LockParentsAsync(TableDeclaration pending, TableDeclaration? committed)
    {
        var changed = KeysOf(pending).ToHashSet();
        changed.SymmetricExceptWith(KeysOf(committed));
        var wanted = changed.Select(key => WantedLock.OfTable(_database, new TableName(key.Parent), LockMode.ShareRowExclusive));
        await _locks.TryTakeAsync(_database, wanted, LockWait.Wait, scope.Cancellation).ConfigureAwait(false);

        static IEnumerable<(string Parent, string Columns)> KeysOf(TableDeclaration? table) =>
            from key in table?.ForeignKeys ?? []
            select (key.Table, RowLookup.Of(table!, key.Columns).Recipe);
    }

    private async Task SendAsync(List<LocalWrite> batch)
    {
        var time = scope.Parts.Sql.Time;
        for (var began = time.GetTimestamp(); ; await Task.Delay(LeaderPause, scope.Cancellation).ConfigureAwait(false))
        {
            var writes = scope.Parts.Data.Writes.NewList();
            foreach (var write in batch) writes.Add(write);
            try
            {
                await _locks.CommitAsync(scope.Caller, scope.Database, writes, isLast: false, scope.Cancellation).ConfigureAwait(false);
                return;
            }
            catch (OperationError error) when (error is { Status: 503, Case: WriteCase.Unavailable } && error.BlockedBy is null)
            {
                if (time.GetElapsedTime(began) > LeaderPatience) throw;
            }
            catch (OperationError error) when (error.Case is not (WriteCase.Refused or WriteCase.Unavailable))
            {
                // Whatever became of the batch, the failed statement's intent table is never committed.
                throw PgError.Of("40001", "the cluster did not confirm a batch of this large transaction: nothing was committed, so repeat it");
            }
        }
    }
}
