using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Locks the rows of FOR UPDATE and FOR SHARE.</summary>
internal sealed partial class PgStatementLocks
{
    /// <summary>After a longer wait the statement runs again in any case, since the wait would count against the deadline of its searches.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(1);

    public async Task<IEnumerable<object?[]>> LockAsync(RowLocking locking, List<object?[]> found, int most)
    {
        if (!_isRunning) throw PgError.NotServed("FOR UPDATE or FOR SHARE within COPY or EXPLAIN ANALYZE");
        var (first, began) = (locking.Tables[0].Table, session.Parts.Sql.Time.GetTimestamp());
        if (locking.Tables.Exists(each => each.Table.Database != first.Database)) throw PgError.NotServed("locking rows of two databases in one SELECT");
        var rows = found.ConvertAll(row => new LockableRow(locking, row));
        if (IsDeferred) await AskDeferredAsync(locking.Wait == LockWait.Skip ? [] : rows.SelectMany(LocksOf)).ConfigureAwait(false);
        var depth = _locks.Depth;
        using var reads = new WriteDependencies(first.Database, _transaction.ContextOf(Host), isDeclared: false);
        if (locking.Wait != LockWait.Skip) reads.RefuseConcurrentUpdates(rows.SelectMany(RequiredBy));
        if (locking.Wait == LockWait.Skip)
        {
            rows = rows.FindAll(row => !HasIntents(row));
            if (rows is []) return [];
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

        if (session.Parts.Sql.Time.GetElapsedTime(began) >= LongWait) throw new RestartException(RestartReason.LongWait);
        if (_transaction.Isolation is null) NoteLocked(locking, rows, reads);
        return rows.Select(row => row.Values);

        // A row that has changed during the statement was locked during it, so SKIP LOCKED may pass it. After a restart, the workers of a
        // busy queue would only meet the next such row.
        async Task<List<LockableRow>> TakeFreeAsync(List<LockableRow> candidates)
        {
            // An update does not conflict with FOR KEY SHARE, so a changed row may have been free all along.
            var mayPass = most <= 1 && _transaction.Isolation is null && locking.Tables.All(each => each.Mode != LockMode.ForKeyShare);
            for (var isRepeated = false; candidates is not []; isRepeated = true)
            {
                var isTaken = await _locks.TakeFreeAsync(first.Database, [.. candidates.SelectMany(LocksOf)], locking.Tables.Count, most, cancellation)
                    .ConfigureAwait(false);
                List<LockableRow> taken = [.. candidates.Where((_, place) => isTaken[place])];
                if (taken is [] && isRepeated) break;
                if (!mayPass || candidates.Count == 1 || !HasChangedRows(taken.SelectMany(LocksOf))) return taken;
                _locks.ReleaseTo(depth);
                candidates = [.. candidates.Except(taken).Where(row => !HasChangedRows(row.Locks))];
            }

            throw new RestartException(RestartReason.RowChanged);
        }

        bool HasIntents(LockableRow row) => _transaction.IntentWaits.FindBlocker(first.Database, row.Locks) is not null;

        IEnumerable<RequiredLock> RequiredBy(LockableRow row) => locking.Tables.Zip(row.Locks, (each, wanted) =>
            new RequiredLock(wanted, each.Table.Definition, each.Mode == LockMode.ForKeyShare ? LockPurpose.Parent : LockPurpose.Change));

        static WantedLock[] LocksOf(LockableRow row) => row.Locks;
    }

    public async ValueTask<object?[]?> LockAsync(RowLocking locking, PointLookup lookup)
    {
        if (await lookup.FindAsync().ConfigureAwait(false) is not { } found) return null;
        if (IsDeferred && _named!.All is [PgTable table] && NarrowStatements.LocksByKey(_statement, table)
            && locking is { Wait: LockWait.Wait, Tables: [var only] } && found.StoredKey is { } key)
            return await LockByKeyAsync(table, lookup, found, WantedLock.OfRow(table.Database, table.Definition.Name, key, only.Mode)).ConfigureAwait(false);
        return (await LockAsync(locking, [lookup.Project(found)], most: 1).ConfigureAwait(false)).FirstOrDefault();
    }

    /// <summary>FOR KEY SHARE is left out, because it lets other transactions update the row.</summary>
    private void NoteLocked(RowLocking locking, List<LockableRow> rows, WriteDependencies reads)
    {
        for (var place = 0; place < locking.Tables.Count; place++)
        {
            var (table, mode) = locking.Tables[place];
            if (!table.Definition.HasLocalConstraints || table.IsTemporary || mode == LockMode.ForKeyShare) continue;
            var locked = _transaction.LockedRows;
            foreach (var row in rows)
            {
                var key = row.Locks[place].Key;
                if (reads.Snapshot.Committed(table.Definition, key) is { } stored) locked = locked.With(table, key, stored);
            }

            _transaction.LockedRows = locked;
        }
    }

    private bool HasChangedRows(IEnumerable<WantedLock> locks) => locks.Where(one => one.Name.Kind == LockKind.Row).GroupBy(one => one.Name.OfItsTable)
        .Any(rows => Host.Session.HasChanged(rows.Key.Database, new TableName(rows.Key.Table), rows.Select(row => row.Key)));

    /// <param name="values">End with one key for each locked table.</param>
    private sealed class LockableRow(RowLocking locking, object?[] values)
    {
        public object?[] Values => values;

        public WantedLock[] Locks { get; } = LocksOf(locking, values.AsSpan(^locking.Tables.Count..));

        private static WantedLock[] LocksOf(RowLocking locking, ReadOnlySpan<object?> keys)
        {
            var locks = new WantedLock[keys.Length];
            for (var place = 0; place < locks.Length; place++)
            {
                var (table, mode) = locking.Tables[place];
                var key = KeyName.Of(SqlCodec.Encode(keys[place]), table.Definition.KeyType).Key;
                locks[place] = WantedLock.OfRow(table.Database, table.Definition.Name, key, mode);
            }

            return locks;
        }
    }
}
