using Harper.Actors.Databases;
using Harper.Core.Constraints;
using Harper.Core.Operations;
using Harper.Core.Storage;

namespace Harper.Host.Postgres;

/// <summary>
/// Version 0.3.0 let a unique index hold jsonb values that differ only in the scale of a number, and versions up to 0.4.0 computed
/// other keys from some regular expressions. Such rows are kept, and reported.
/// Asking for the alarms starts the next check in the background when one is due.
/// </summary>
internal sealed class DuplicateKeyCheck(IDatabaseDirectory databases)
{
    private const int BatchEntries = 10_000;

    /// <summary>A leader of that version can add duplicates during an upgrade, so a clean result is checked again too.</summary>
    private const long CleanIntervalMs = 3_600_000, AlarmIntervalMs = 1000;

    private volatile List<(string Index, bool UsesRegex)> _found = [];
    private long _dueAt;

    public IEnumerable<string> Alarms()
    {
        StartIfDue();
        foreach (var (index, usesRegex) in _found)
        {
            if (usesRegex) yield return $"The unique index {index} has rows with equal computed keys: find them with GROUP BY, and keep one of each";
            else yield return $"The unique index {index} has rows with equal jsonb values, such as 1 and 1.0: find them with GROUP BY, and keep one of each";
        }
    }

    public void StartIfDue()
    {
        var dueAt = Volatile.Read(ref _dueAt);
        if (Environment.TickCount64 >= dueAt && Interlocked.CompareExchange(ref _dueAt, long.MaxValue, dueAt) == dueAt) _ = Task.Run(CheckAsync);
    }

    private static async Task<bool> HasDuplicatesAsync(IDatabaseHandle database, DuplicateKeyScan scan)
    {
        while (true)
        {
            using (var view = database.OpenView())
            {
                if (!scan.Advance(view, BatchEntries)) return scan.HasDuplicates;
            }
            await Task.Yield();
        }
    }

    private async Task CheckAsync()
    {
        var began = Environment.TickCount64;
        var interval = AlarmIntervalMs;
        try
        {
            var keys =
                from database in databases.All
                from table in database.Engine.Catalog.Tables.Values
                from index in table.Declaration?.Indexes ?? []
                where index.IsUnique
                let key = new UniqueKey(table.Declaration!, index)
                where key.Lookup.MayHoldJsonb || key.Lookup.MayUseRegex
                select (database, table, key);
            var (found, isComplete) = (new List<(string, bool)>(), true);
            foreach (var (database, table, key) in keys)
            {
                isComplete &= table.Indexes.Any(index => index.Id > 0 && index.Recipe == key.Lookup.Recipe);
                var expressions = PostgresModule.Dialect.Open(database.Name, database.Engine.Catalog.Schema, database.Now);
                if (await HasDuplicatesAsync(database, new DuplicateKeyScan(table.Name, key, expressions)).ConfigureAwait(false))
                    found.Add(($"'{key.Index.Name}' of '{database.Name}.{table.Name}'", key.Lookup.MayUseRegex));
            }
            _found = found;
            if (isComplete && found.Count == 0) interval = CleanIntervalMs;
        }
        catch (Exception closed) when (closed is StoreException or OperationError or ObjectDisposedException)
        {
            // A database was closed meanwhile. The last result stands until the retry.
        }
        finally
        {
            // A large index takes at most a hundredth of the time.
            Volatile.Write(ref _dueAt, began + interval + (100 * (Environment.TickCount64 - began)));
        }
    }
}
