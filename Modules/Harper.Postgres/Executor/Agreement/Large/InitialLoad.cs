using Harper.Core;
using Harper.Core.Agreement;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Lets the intents of a load replace their table if that is empty, so that its rows are not written a second time.</summary>
internal static class InitialLoad
{
    /// <summary>Subscribers of a replaced table have to read it again, which pays only for a load of so many buffers.</summary>
    private const int MinBuffers = 10;

    /// <summary>Called just before the commit, because it locks the table.</summary>
    /// <param name="inserted">How many rows were inserted into the intent table, which has no deletions.</param>
    public static async Task TrySwapAsync(LargeScope scope, TableDefinition intents, long inserted)
    {
        var (transaction, database, target) = (scope.Transaction, scope.Database.Name, HiddenTables.TargetOf(intents.Name));
        if (!Threshold.BufferedWrites.IsExceeded(inserted / MinBuffers, PendingRows.BufferWrites)) return;

        // A publication gets the rows from their resolution.
        var pendingSchema = transaction.Pending.Schema!.Value.Changes.Over(scope.Database.Engine.Catalog.Schema);
        if (pendingSchema.Publishes(pendingSchema.Table(target.Value))) return;

        // The swap is a schema change, which a caller under a row-level security policy may not commit.
        if (scope.Caller.Rules?.MayLimit(scope.Database.Engine.Catalog) == true) return;
        if (transaction.Pending.Intents!.On(target).Count() > 1 || !IsEmpty()) return;
        WantedLock[] wanted = [WantedLock.OfTable(database, target, LockMode.AccessExclusive)];
        if (!await transaction.Locks.TryTakeAsync(database, wanted, LockWait.Refuse, scope.Cancellation).ConfigureAwait(false) || !IsEmpty()) return;

        var changes = transaction.Pending.Schema!.Value.Changes;
        var schema = changes.Over(scope.Database.Engine.Catalog).Schema;
        var table = schema.Table(target.Value)!.Emptied();
        var loaded = table with { Life = table.Life with { Stage = intents.Name.Value } };
        transaction.Define(transaction.Pending.Under(database, changes.With(schema, schema.With(loaded)), [target]));

        bool IsEmpty()
        {
            using var latest = new LatestRows(scope, transaction.Pending);
            var stored = latest.Table(target);
            return stored.IsPending ? stored.Id == 0 : !latest.HasStoredRows(stored);
        }
    }
}
