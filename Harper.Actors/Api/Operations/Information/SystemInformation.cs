using System.Globalization;
using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Schema;

namespace Harper.Actors.Operations.Information;

/// <summary>The parts of <c>system_information</c>, each written only when asked for.</summary>
/// <param name="replication">Writes what <c>cluster_status</c> answers (R-MON-09).</param>
/// <param name="originalTypes">Two members were released with other types than the original has, so an operator has to ask for those of the original.</param>
internal sealed class SystemInformation(IDatabaseDirectory databases, string rootPath, Action<Utf8JsonWriter> replication, bool originalTypes)
{
    private readonly MachineInformation _machine = new();

    public IReadOnlyDictionary<string, Action<Utf8JsonWriter>> Parts => new Dictionary<string, Action<Utf8JsonWriter>>
    {
        ["system"] = MachineInformation.WriteSystem,
        ["time"] = WriteTime,
        ["cpu"] = _machine.WriteCpu,
        ["memory"] = MachineInformation.WriteMemory,
        ["disk"] = WriteDisk,
        ["network"] = MachineInformation.WriteNetwork,
        ["harperdb_processes"] = WriteProcesses,
        ["table_size"] = WriteTableSizes,
        ["metrics"] = WriteMetrics,
        ["threads"] = WriteThreads,
        ["replication"] = WriteReplication,
    };

    private void WriteReplication(Utf8JsonWriter json)
    {
        if (originalTypes) json.WriteStartArray();
        replication(json);
        if (originalTypes) json.WriteEndArray();
    }

    private static void WriteTime(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteNumber("current", DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        json.WriteNumber("uptime", Environment.TickCount64 / 1000.0);
        var offset = TimeZoneInfo.Local.GetUtcOffset(DateTimeOffset.UtcNow);
        json.WriteString("timezone", string.Create(CultureInfo.InvariantCulture, $"UTC{(offset < TimeSpan.Zero ? '-' : '+')}{offset:hhmm}"));
        json.WriteString("timezoneName", TimeZoneInfo.Local.Id);
        json.WriteEndObject();
    }

    private void WriteDisk(Utf8JsonWriter json)
    {
        var drive = new DriveInfo(rootPath);
        json.WriteStartObject();
        json.WriteStartArray("size");
        json.WriteStartObject();
        json.WriteString("mount", drive.Name);
        json.WriteString("type", drive.DriveFormat);
        json.WriteNumber("size", drive.TotalSize);
        json.WriteNumber("used", drive.TotalSize - drive.TotalFreeSpace);
        json.WriteNumber("use", 100.0 * (drive.TotalSize - drive.TotalFreeSpace) / Math.Max(1, drive.TotalSize));
        json.WriteNumber("available", drive.AvailableFreeSpace);
        json.WriteEndObject();
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private void WriteProcesses(Utf8JsonWriter json)
    {
        using var process = Process.GetCurrentProcess();
        json.WriteStartObject();
        json.WriteStartArray("core");
        json.WriteStartObject();
        json.WriteNumber("pid", process.Id);
        json.WriteString("name", "harper");
        json.WriteNumber("cpu_seconds", process.TotalProcessorTime.TotalSeconds);
        json.WriteNumber("mem_rss", process.WorkingSet64);
        json.WriteNumber("memRss", process.WorkingSet64 / 1024);
        json.WriteNumber("memVsz", process.VirtualMemorySize64 / 1024);
        var percent = Math.Max(1, (DateTime.Now - process.StartTime).TotalSeconds) * Environment.ProcessorCount / 100;
        json.WriteNumber("cpu", process.TotalProcessorTime.TotalSeconds / percent);
        json.WriteNumber("cpuu", process.UserProcessorTime.TotalSeconds / percent);
        json.WriteNumber("cpus", process.PrivilegedProcessorTime.TotalSeconds / percent);
        json.WriteString("user", Environment.UserName);
        json.WriteString("command", process.ProcessName);
        if (originalTypes) json.WriteString("started", process.StartTime.ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture));
        else json.WriteString("started", process.StartTime.ToUniversalTime());
        json.WriteEndObject();
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private void WriteTableSizes(Utf8JsonWriter json)
    {
        json.WriteStartArray();
        foreach (var database in databases.All)
            foreach (var (table, rows) in database.Engine.Statistics.Rows.OrderBy(entry => entry.Key.Value, StringComparer.Ordinal))
            {
                json.WriteStartObject();
                json.WriteString("schema", database.Name.Value);
                json.WriteString("table", table.Value);
                json.WriteNumber("record_count", rows);
                json.WriteNumber("table_size", TableDescription.TableBytes(database.Engine.Statistics, table));
                json.WriteEndObject();
            }

        json.WriteEndArray();
    }

    private void WriteMetrics(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        foreach (var database in databases.All)
        {
            var statistics = database.Engine.Statistics;
            json.WriteStartObject(database.Name.Value);
            json.WriteNumber("commits", statistics.Commits);
            json.WriteNumber("records", statistics.Records);
            json.WriteNumber("log_bytes", statistics.LogBytes);
            json.WriteNumber("quarantined_transactions", statistics.QuarantinedTransactions);
            json.WriteNumber("quarantined_bytes", statistics.QuarantinedBytes);
            json.WriteEndObject();
        }

        json.WriteEndObject();
    }

    private static void WriteThreads(Utf8JsonWriter json)
    {
        json.WriteStartArray();
        json.WriteStartObject();
        json.WriteString("name", "pool");
        json.WriteNumber("threads", ThreadPool.ThreadCount);
        json.WriteNumber("queued", ThreadPool.PendingWorkItemCount);
        json.WriteEndObject();
        json.WriteEndArray();
    }
}
