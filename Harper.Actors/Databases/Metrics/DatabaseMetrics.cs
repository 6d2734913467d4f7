using Harper.Actors.Databases;
using Harper.Actors.Node;
using Harper.Core.Identity;
using Harper.Core.Metrics;
using Harper.Core.Operations;
using Harper.Core.Storage;
using static Harper.Core.Metrics.MetricCatalogue;

namespace Harper.Actors.Metrics;

/// <summary>Reads the metrics of databases, tables and stores. They go by name, so that each reading leaves the same ones beyond the bound of series.</summary>
public static class DatabaseMetrics
{
    public static void AddTo(MetricReading reading, NodeServices node)
    {
        foreach (var closed in node.Databases.Closed) reading.Add(Writable, false, closed.Value);
        foreach (var database in node.Databases.All.OrderBy(database => database.Name.Value, StringComparer.Ordinal))
        {
            AddState(reading, database, node.Stores.RoomOf(node.Folders.FolderOf(database.Name)));
            UnlessClosed(() =>
            {
                AddSizes(reading, database);
                if (database.Engine.ReadStoreFigures() is { } store) AddStore(reading, database.Name.Value, store);
            });
        }
    }

    /// <summary>Adds metrics that need a store, or leaves them out.</summary>
    internal static void UnlessClosed(Action add)
    {
        try
        {
            add();
        }
        catch (Exception closed) when (closed is StoreException or OperationError or ObjectDisposedException)
        {
            // The store was closed meanwhile, or waits for its disk. That is when the other metrics are needed most.
        }
    }

    private static void AddState(MetricReading reading, IDatabaseHandle database, StoreRoom? room)
    {
        var (name, positions) = (database.Name.Value, database.Engine.Positions);
        reading.Add(Writable, database.RefusesWrites is null && database.LocalWrites?.Held is null, name);
        reading.Add(DiskFree, room?.Free, name);
        reading.Add(DiskSize, room?.Total, name);
        reading.Add(Copying, positions.Copy is not null || positions.Rest is not null, name);
        reading.Add(CopiedRows, database.Snapshots?.Progress?.Rows ?? positions.Copy?.Rows, name);
        database.Meter?.Keep(database.Engine.Catalog);
        database.Meter?.AddTo(reading);
    }

    private static void AddSizes(MetricReading reading, IDatabaseHandle database)
    {
        var (name, statistics) = (database.Name.Value, database.Engine.Statistics);
        reading.Add(DatabaseSize, statistics.Bytes, name);
        reading.Add(LogSize, statistics.LogBytes, name);
        reading.Add(Quarantined, statistics.QuarantinedTransactions, name);
        reading.Add(QuarantineSize, statistics.QuarantinedBytes, name);
        if (!database.Name.IsSystem) reading.Add(ConflictsWon, statistics.Conflicts, name);
        var bytesPerRow = statistics.RowBytes / Math.Max(1d, statistics.Rows.Values.Sum());
        foreach (var table in statistics.Rows.Keys.Select(table => table.Value).Order(StringComparer.Ordinal))
        {
            var rows = statistics.Rows[new TableName(table)];
            reading.Add(TableSize, Math.Round(rows * bytesPerRow), name, table);

            // Of the node's own tables only the sizes are shown, which the example board of Grafana's data source asks for.
            if (database.Name.IsSystem) continue;
            reading.Add(TableRows, rows, name, table);
            database.Meter?.Of(new TableName(table))?.AddTo(reading, name, table);
        }
    }

    private static void AddStore(MetricReading reading, string database, StoreFigures store)
    {
        reading.Add(WriteBuffers, store.WriteBufferBytes, database);
        reading.Add(PendingCompaction, store.PendingCompactionBytes, database);
        reading.Add(Compactions, store.Compactions, database);
        reading.Add(Stalled, store.IsStalled, database);
        reading.Add(Snapshots, store.Snapshots, database);
        reading.Add(BlockCache, store.CacheBytes);
    }
}
