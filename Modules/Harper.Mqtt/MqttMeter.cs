using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Metrics;
using Harper.Core.Mqtt;

namespace Harper.Actors.Mqtt;

/// <summary>Counts what a broker does. Safe for any thread.</summary>
internal sealed class MqttMeter
{
    private readonly ConcurrentDictionary<(DatabaseName Database, TableName Table), TopicCounts> _tables = new();
    private readonly ConcurrentDictionary<MqttReason, long> _refusals = new(), _dropped = new();
    private MqttLosses _losses = new();
    private long _clients, _subscriptions, _levels;

    public long Clients => Volatile.Read(ref _clients);

    public long Subscriptions => Volatile.Read(ref _subscriptions);

    /// <inheritdoc cref="MqttLimits.Levels"/>
    public long Levels => Volatile.Read(ref _levels);

    public MqttLosses Losses => Volatile.Read(ref _losses);

    public void AddClients(int count) => Interlocked.Add(ref _clients, count);

    /// <param name="count">1 when a subscription begins, -1 when it ends.</param>
    public void AddSubscription(TopicFilter filter, int count)
    {
        Interlocked.Add(ref _subscriptions, count);
        Interlocked.Add(ref _levels, count * filter.Weight);
    }

    public void Refused(MqttReason reason) => _refusals.AddOrUpdate(reason, 1, static (_, count) => count + 1);

    public void Dropped(MqttReason reason, DroppedPublish publish)
    {
        Refused(reason);
        _dropped.AddOrUpdate(reason, 1, static (_, count) => count + 1);
        ImmutableInterlocked.Update(ref _losses, static (losses, next) => losses.Dropped(next), publish);
    }

    public void Doubted(string client, double now) =>
        ImmutableInterlocked.Update(ref _losses, static (losses, next) => losses.Doubted(next.client, next.now), (client, now));

    public void Skipped(TopicTable table, double now) =>
        ImmutableInterlocked.Update(ref _losses, static (losses, next) => losses.Skipped(next.table, next.now), (table, now));

    public TopicCounts Of(TopicTable table) => _tables.GetOrAdd((table.Database, table.Name), static _ => new());

    public void AddTo(MetricReading reading)
    {
        reading.Add(MetricCatalogue.MqttClients, Clients);
        reading.Add(MetricCatalogue.MqttSubscriptions, Subscriptions);
        foreach (var (reason, count) in _refusals) reading.Add(MetricCatalogue.MqttRefusals, count, reason.ToString());
        foreach (var (reason, count) in _dropped) reading.Add(MetricCatalogue.MqttDropped, count, reason.ToString());
        foreach (var ((database, table), counts) in _tables)
        {
            reading.Add(MetricCatalogue.MqttPublished, counts.Published, database.Value, table.Value);
            reading.Add(MetricCatalogue.MqttDelivered, counts.Delivered, database.Value, table.Value);
        }
    }
}

/// <summary>The publishes to the topics of one table.</summary>
internal sealed class TopicCounts
{
    private long _published, _delivered;

    public long Published => Volatile.Read(ref _published);

    public long Delivered => Volatile.Read(ref _delivered);

    public void CountPublished() => Interlocked.Increment(ref _published);

    public void CountDelivered() => Interlocked.Increment(ref _delivered);
}
