using Harper.Actors.Databases;
using Harper.Core.Metrics;
using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;
using Harper.Core.Storage;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Postgres;

/// <summary>The alarms and metrics of the slots for which this node retains its log.</summary>
internal static class SlotMonitor
{
    private const int StalledSeconds = 900;

    public static List<SlotStatus> Read(IDatabaseHandle database, string self) =>
        ReplicationSlot.AllIn(database.Engine).ConvertAll(slot => SlotStatus.Of(slot, database.Engine, self, database.Now));

    public static IEnumerable<string> Alarms(IDatabaseHandle database, string self)
    {
        foreach (var status in TryRead(database, self))
        {
            var name = $"'{status.Database}.{status.Slot.Name}'";
            if (status.Gap is { } gap) yield return $"Replication slot {name} cannot be read on this node: {gap}. Drop it unless another node serves it";
            if (status.LagSeconds > StalledSeconds) yield return $"Replication slot {name} is stalled and retains the log: start its consumer, or drop it";
        }
    }

    public static void AddTo(MetricReading reading, IDatabaseHandle database, string self)
    {
        foreach (var status in TryRead(database, self))
        {
            reading.Add(MetricCatalogue.SlotLag, status.LagSeconds, status.Database, status.Slot.Name);
            reading.Add(MetricCatalogue.SlotLost, status.Gap is not null, status.Database, status.Slot.Name);
        }
    }

    /// <summary>A database that is closed or damaged has its own alarm.</summary>
    private static List<SlotStatus> TryRead(IDatabaseHandle database, string self)
    {
        try
        {
            return Read(database, self);
        }
        catch (Exception failure) when (failure is StoreException or OperationError or ObjectDisposedException)
        {
            return [];
        }
    }
}
