using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Locks a row that was found by its key, before anything is computed from it. The row is read again only if it has changed.</summary>
internal sealed partial class PgStatementLocks
{
    /// <summary>All that the run reads includes so many commits of its database.</summary>
    private (RecentWrites? Writes, long Commits) _mark;
    private RequiredLocks? _lockedByKey;

    /// <summary>Finds the row of an UPDATE or a DELETE. Where possible it is locked, and as its last holder has left it.</summary>
    public async ValueTask<PointRow?> FindAndLockAsync(WriteLowering plan, PointLookup query)
    {
        var (table, columns) = (plan.Table, plan.Change!.Columns);
        var found = await query.FindAsync().ConfigureAwait(false);
        if (found is not { StoredKey: { } key } || !IsByKey || IsOptimistic || _statement.UsesSequences
            || _transaction is not { Isolation: null, Pending.Schema: null } || columns.Exists(column => column.Attribute.IsPrimaryKey))
            return found;
        var required = _locks.Rent(table.Database);
        required.AddRow(table.Definition, key, columns is [] ? LockMode.ForUpdate : LockMode.ForNoKeyUpdate, LockPurpose.Change);
        var wanted = required.ToRequest();
        var isFirst = !WriteLocks.HasTaken;
        if (_locks.Missing(wanted) is [_, ..] missing)
        {
            // An update reads other rows only under further locks, whose grant catches up. A DELETE must see all children now.
            var readsOnlyRow = Strategy == LockStrategy.ByKey && columns is not [] && IsSelfContained(table);
            var taking = WriteLocks.TakeAsync(table.Database, new LockRequest(LockStep.Take) { Wanted = missing, ReadsOnlyLockedRows = readsOnlyRow });
            var hasToWait = !taking.IsCompleted;
            if (hasToWait) Host.Session.MoveOn();
            await taking.ConfigureAwait(false);
            if (hasToWait) Host.RenewDeadline();
            var hasChanged = MoveOnAfterLock(table, wanted[^1].Name);
            if (HasNewSchema(plan)) throw new RestartException(RestartReason.RowChanged);
            if (hasChanged) found = await query.FindAsync().ConfigureAwait(false);
        }

        // Otherwise the statement may hold locks that it no longer needs.
        required.AreTaken = isFirst;
        _lockedByKey = found?.StoredKey == key ? required : null;
        return found;
    }

    /// <summary>Locks the row of a SELECT together with its table.</summary>
    private async ValueTask<object?[]?> LockByKeyAsync(PgTable table, PointLookup lookup, PointRow? found, WantedLock row)
    {
        var (database, schema) = _deferred!.Value;
        _deferred = null;
        var depth = _locks.Depth;
        if (!await _locks.TakeAsync(database, TableLocksOf([table]).Append(row), cancellation).ConfigureAwait(false))
            await _locks.CatchUpAsync(database, cancellation).ConfigureAwait(false);
        Host.RenewDeadline();
        var hasChanged = MoveOnAfterLock(table, row.Name);
        if (!ReferenceEquals(schema, SchemaOf(database))) throw new RestartException(RestartReason.RowChanged);
        if (hasChanged) found = await lookup.FindAsync().ConfigureAwait(false);
        if (found is { } current && current.StoredKey == row.Key) return lookup.Project(current);

        // As in PostgreSQL, a row that no longer matches stays locked. The lock on a deleted row would block the next insert of its key.
        using var reads = new WriteDependencies(database, _transaction.ContextOf(Host), isDeclared: false);
        if (reads.AreDeleted([new RequiredLock(row, table.Definition, LockPurpose.Change)]))
        {
            _locks.ReleaseTo(depth);
            await LockTablesAsync().ConfigureAwait(false);
        }

        throw new RestartException(RestartReason.RowChanged);
    }

    /// <summary>Policies and computed attributes may read other rows.</summary>
    private bool IsSelfContained(PgTable table) =>
        session.Caller.Rules is null && table.Definition is { Declaration: not null, Derived.Items.IsEmpty: true } && _named!.All.Count == 1;

    private void MarkBeforeReading() => _mark = (Target?.Database ?? _deferred?.Database) is { } name ? MarkOf(name) : default;

    private (RecentWrites? Writes, long Commits) MarkOf(DatabaseName name) =>
        session.Parts.Data.Databases.Find(name) is { Engine: var engine } ? (engine.RecentWrites, engine.Counts.Commits) : default;

    /// <summary>Has later reads see all that this node has applied. Returns whether the locked row may have changed since it was read.</summary>
    private bool MoveOnAfterLock(PgTable table, LockName row)
    {
        var recent = MarkOf(table.Database).Writes == _mark.Writes && IsSelfContained(table) ? _mark.Writes : null;
        if (recent?.HasChanged(_mark.Commits) == false) return false;
        Host.Session.MoveOn();
        return recent?.HasChanged(_mark.Commits, table.Definition, row) != false;
    }
}
