using Harper.Actors.Dispatch;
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

/// <summary>Stores batches of changes as write intents (ADR 46).</summary>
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

    /// <summary>Selects what constraints have to check of the last batch.</summary>
    public ConstrainedColumns Constrained { get; private set; } = null!;

    public static int SizeOf(EncodedRecord? row) => row is { } record ? WriteIntents.SizeOf(record) : 0;

    public static IEnumerable<List<T>> Batches<T>(IEnumerable<T> items, Func<T, long> sizeOf)
    {
        var (batch, bytes) = (new List<T>(), 0L);
        foreach (var item in items)
        {
            batch.Add(item);
            bytes += sizeOf(item);
            if (!WriteIntents.IsBatchFull(batch.Count, bytes)) continue;
            yield return batch;
            (batch, bytes) = ([], 0);
        }

        if (batch is not []) yield return batch;
    }

    /// <summary>Moves a table's intents to a new intent table, which has the indexes that the transaction has declared since.</summary>
    public async Task ReindexAsync(TableName table)
    {
        var pending = _transaction.Pending;
        using var earlier = new LatestRows(scope, pending);
        _transaction.Define(pending.WithIntents(_database, pending.Intents!.Without(new HashSet<TableName> { table })));
        var intents = await scope.RetryAsync(_ => CreateAsync(table)).ConfigureAwait(false);
        _transaction.Large.NoteCopied(intents.Name);
        var depth = _locks.Depth;
        foreach (var batch in Batches(earlier.CopyIntents(table, intents.Name), write => SizeOf(write.Value)))
        {
            scope.Cancellation.ThrowIfCancellationRequested();

            // The earlier intents keep these rows locked until the commit, so none has changed.
            batch[0] = batch[0] with { Condition = new WriteCondition { UnmodifiedSince = earlier.Version } };
            await SendAsync(batch).ConfigureAwait(false);
            _locks.ReleaseTo(depth);
        }
    }

    /// <param name="compute">Gives at most one change for each key. It runs again if another transaction has changed one of the rows.</param>
    public async Task<List<RowChange>> WriteAsync(TableName table, Func<LatestRows, Task<List<RowChange>>> compute)
    {
        var intents = _transaction.Pending.Intents?.On(table).LastOrDefault();
        if (intents is null || _transaction.SavepointHas(intents)) intents = await scope.RetryAsync(_ => CreateAsync(table)).ConfigureAwait(false);
        var depth = _locks.Depth;
        var sequences = session is null ? null : new SequenceCalls(session, mayWrite: true);
        var hasLocked = false;
        var written = await scope.RetryAsync<List<RowChange>>(async _ =>
        {
            scope.Cancellation.ThrowIfCancellationRequested();
            var version = scope.Version;
            var ((changes, writes, locks), restart) = await scope.AttemptAsync(ComputeAsync, sequences).ConfigureAwait(false);
            if (restart is not null) return new(restart.Value);
            await LockAsync(locks).ConfigureAwait(false);
            var isOutdated = locks.IsUpsert && !hasLocked && scope.Version != version;
            hasLocked = true;
            if (isOutdated) return new(RestartReason.RowChanged);
            try
            {
                if (writes is not []) await SendAsync(writes).ConfigureAwait(false);
            }
            catch (OperationError changed) when (changed.Status == 412)
            {
                // Under their locks the rows cannot change again.
                await _locks.TakeAsync(_database, WantedLock.ToWrite(_database, writes), scope.Cancellation).ConfigureAwait(false);
                return new(RestartReason.RowChanged);
            }

            return new(changes);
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

        async Task<(List<RowChange>, List<LocalWrite>, BatchLocks)> ComputeAsync(LatestRows latest)
        {
            latest.NoteWrite(table);
            var changes = await compute(latest).ConfigureAwait(false);
            var builder = new RecordBuilder(_shapes);
            var writes = changes.ConvertAll(change => WriteOf(intents.Name, change, latest, builder));
            if (writes is not []) writes[0] = writes[0] with { Condition = new WriteCondition { UnmodifiedSince = latest.Version } };
            var locks = new BatchLocks(latest.Judge, latest.Table(table), changes, locksParents: !_transaction.Settings.IsReplica);
            Constrained = new ConstrainedColumns(latest.Judge.Of(latest.Table(table)), _shapes);
            return (changes, writes, locks);
        }
    }

    /// <summary>The mode only says which lock the row needs.</summary>
    private static LocalWrite WriteOf(TableName intents, RowChange change, LatestRows latest, RecordBuilder builder)
    {
        if (change.After is not { } after)
        {
            var column = change.Table.PrimaryKey;
            var deletion = WriteIntents.Deletion(column, StoredValues.In(change.Before!.Value, column).Span, builder);
            return new LocalWrite(intents, change.Key, WriteMode.Delete, deletion);
        }

        if (change.Before is null) return new LocalWrite(intents, change.Key, WriteMode.Insert, latest.WithTexts(after));
        double? expiresAt = latest.Expiries.TryGetValue(change.Key, out var time) ? time : null;
        return new LocalWrite(intents, change.Key, WriteMode.Update, latest.WithTexts(after), ExpiresAt: expiresAt);
    }

    private Guid NewId() => scope.Parts.Data.Writes.Agreed!.Parts.NewId();

    private async ValueTask<Attempt<TableDefinition>> CreateAsync(TableName target)
    {
        var own = _transaction.Pending.Intents ?? new OwnIntents(NewId(), [], []);
        if (own.On(target).Count() >= PgLimits.IntentTables)
        {
            throw PgError.Of("54000", $"a transaction makes large writes to \"{target}\" under at most {PgLimits.IntentTables} savepoints: "
                + "use fewer savepoints, or commit in parts");
        }

        var name = HiddenTables.IntentsOf(target.Value, NewId());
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
        return new(created);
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
        for (var began = time.GetTimestamp(); ; await time.PauseAsync(LeaderPause, scope.Cancellation).ConfigureAwait(false))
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
                throw PgError.Of("40001", "the cluster did not confirm a batch of this large transaction: nothing was committed, so retry it");
            }
        }
    }
}
