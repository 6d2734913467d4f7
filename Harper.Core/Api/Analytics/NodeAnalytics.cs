using Harper.Core.Metrics;
using static Harper.Core.Metrics.MetricCatalogue;

namespace Harper.Core.Analytics;

/// <summary>Turns two readings of a node's metrics into the rows that the original keeps about itself, under its names and in its units.</summary>
public static class NodeAnalytics
{
    private const int BlockBytes = 512;

    public static IReadOnlyList<string> BuiltIn { get; } =
        ["table-size", "database-size", "storage-volume", "main-thread-utilization", "resource-usage", "utilization"];

    /// <param name="growth">See <see cref="MetricReading.Since"/>.</param>
    /// <param name="queuedMs">How long a piece of work has just waited for a thread.</param>
    public static IEnumerable<AnalyticsRow> OfProcess(MetricReading growth, double periodMs, double queuedMs)
    {
        double Of(Metric metric, string? label = null) => growth.Value(metric, new Labels(label));
        var (user, system) = (Of(Cpu, "user") * 1000, Of(Cpu, "system") * 1000);
        var active = Math.Min(periodMs, (user + system) / Of(Processors));
        yield return new AnalyticsRow("resource-usage").With("userCPUTime", user).With("systemCPUTime", system)
            .With("minorPageFault", Of(PageFaults, "minor")).With("majorPageFault", Of(PageFaults, "major"))
            .With("fsRead", Of(DiskIo, "read") / BlockBytes).With("fsWrite", Of(DiskIo, "write") / BlockBytes)
            .With("voluntaryContextSwitches", Of(ContextSwitches, "voluntary")).With("involuntaryContextSwitches", Of(ContextSwitches, "involuntary"))
            .With("cpuUtilization", Math.Round((user + system) / periodMs, 2));
        yield return new AnalyticsRow("utilization").With("idle", periodMs - active).With("active", active).With("utilization", active / periodMs).With("count", 1);
        yield return WithMemory(new AnalyticsRow("main-thread-utilization").With("idle", periodMs - active).With("active", active).With("taskQueueLatency", queuedMs));
        yield return WithMemory(new AnalyticsRow("memory").With("count", 1));
        yield return Amount("cpu-usage", "harper", 1, (user + system) / 1000);

        AnalyticsRow WithMemory(AnalyticsRow row)
        {
            var heap = Math.Max(Of(HeapCommitted), Of(HeapUsed));
            return row.With("rss", Of(ResidentMemory)).With("heapTotal", heap).With("heapUsed", Of(HeapUsed)).With("external", Math.Max(0, Of(ResidentMemory) - heap));
        }
    }

    /// <summary>Records that were read and written, and the bytes between nodes.</summary>
    public static IEnumerable<AnalyticsRow> OfTraffic(MetricReading growth)
    {
        return [.. Records("db-read", RecordsRead, BytesRead), .. Records("db-write", RecordsWritten, BytesWritten),
            .. Bytes("bytes-received", BytesReceived, "ingest"), .. Bytes("bytes-sent", BytesSent, "egress")];

        IEnumerable<AnalyticsRow> Records(string name, Metric records, Metric bytes) => growth.Of(records).Where(table => table.Value > 0)
            .Select(table => Amount(name, table.Labels[1], table.Value, growth.Value(bytes, table.Labels)).With("database", table.Labels[0]));

        IEnumerable<AnalyticsRow> Bytes(string name, Metric bytes, string type) => growth.Of(bytes).Where(link => link.Value > 0 && link.Labels[1] != "system")
            .Select(link => Amount(name, $"{link.Labels[0]}.{link.Labels[1]}", 1, link.Value).With("method", "replication").With("type", type));
    }

    /// <param name="before">Databases that are as they were in this reading are left out; null: none are.</param>
    public static IEnumerable<AnalyticsRow> OfStorage(MetricReading now, MetricReading? before)
    {
        bool Moved(Metric metric, Labels labels) => before?.Find(metric, labels)?.Value != now.Value(metric, labels);
        foreach (var (database, size, _) in now.Of(DatabaseSize).Where(database => Moved(DatabaseSize, database.Labels) || Moved(LogSize, database.Labels)))
        {
            yield return new AnalyticsRow("database-size").With("database", database[0]).With("size", size).With("used", size).With("free", 0)
                .With("audit", now.Value(LogSize, database));
            if (now.Find(DiskFree, database) is { Value: var free })
                yield return new AnalyticsRow("storage-volume").With("database", database[0]).With("available", free).With("free", free)
                    .With("size", now.Value(DiskSize, database));
        }
        foreach (var (table, size, _) in now.Of(TableSize).Where(table => Moved(TableSize, table.Labels)))
            yield return new AnalyticsRow("table-size").With("database", table[0]).With("table", table[1]).With("size", size);
    }

    /// <summary>Charts multiply the mean by the count.</summary>
    private static AnalyticsRow Amount(string metric, string path, double count, double total) =>
        new AnalyticsRow(metric).With("path", path).With("count", count).With("mean", total / count);
}
