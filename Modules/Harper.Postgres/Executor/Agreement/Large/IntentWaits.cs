using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Dispatch;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Actors.Postgres;

/// <summary>Finds the write intents of other transactions that lock a row or a table, and waits for them (ADR 46).</summary>
internal sealed class IntentWaits(PgParts parts, PgTransaction transaction)
{
    /// <summary>For intents that this node does not have.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The intent table that conflicts with one of these locks, as far as this node has caught up.</summary>
    public TableName? FindBlocker(DatabaseName name, IEnumerable<WantedLock> locks)
    {
        if (parts.Data.Databases.Find(name) is not { Engine.Catalog.Schema.IntentTables.IsEmpty: false } database) return null;
        using var view = database.OpenView();
        var others = WriteIntents.In(view.Catalog).Where(table => WriteIntents.StateOf(table).Owner != transaction.Pending.Intents?.Owner)
            .ToLookup(table => table.Declaration!.Name);
        foreach (var wanted in locks)
        {
            foreach (var intents in others[wanted.Name.Table])
            {
                var conflicts = wanted.Name.Kind switch
                {
                    LockKind.Table => wanted.Mode >= LockMode.ShareUpdateExclusive,
                    LockKind.Row => view.ReadRow(intents, wanted.Key) is { } intent
                        && (wanted.Mode != LockMode.ForKeyShare || WriteIntents.IsDeletion(intent.Value)),
                    LockKind.WriteIntent => wanted.Mode == LockMode.Share && view.ReadRow(intents, wanted.Key) is not null,
                    _ => false,
                };
                if (conflicts) return intents.Name;
            }
        }

        return null;
    }

    public Task WaitAsync(TableName intents, CancellationToken cancellation)
    {
        foreach (var database in parts.Data.Databases.All)
        {
            if (database.Engine.Catalog.Hidden.ContainsKey(intents)) return WaitAsync(database.Name, intents, cancellation);
        }

        return parts.Sql.Time.PauseAsync(Pause, cancellation);
    }

    /// <summary>Waits for the owner on its lock, where deadlocks are detected, and then for the leader to resolve or drop the intents.</summary>
    public async Task WaitAsync(DatabaseName name, TableName intents, CancellationToken cancellation)
    {
        await transaction.Locks.WaitUntilFreeAsync(name, [WantedLock.OfIntents(name, intents, isOwner: false)], cancellation).ConfigureAwait(false);
        var database = parts.Data.Databases.Require(name, 404);
        var patience = transaction.Settings.Timeout("lock_timeout") ?? parts.Limits.LockWait;
        if (!await database.WaitUntilAsync(() => !database.Engine.Catalog.Hidden.ContainsKey(intents), patience, cancellation).ConfigureAwait(false))
            throw PgLocks.LockTimeout();
    }
}
