using Harper.Actors.Routing.Following;
using Harper.Core.Keys;
using Harper.Core.Mqtt;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Topics;

internal static class RetainedNow
{
    /// <summary>The version of a record as it is now, or 0, and the properties of the publish that made it. A routed table asks its holders.</summary>
    public static async ValueTask<(double Version, MqttPublishPacket? Properties)> ReadAsync(MqttBroker broker, TopicTable table, RecordKey key)
    {
        if (broker.RoutedOf(table) is { } routed)
        {
            var (found, _) = await RetainedKeys.ReadAsync(routed, key.Span.ToArray(), isExact: true, null, static _ => true, default).ConfigureAwait(false);
            return found is [var only] ? (only.Record.Version, PacketCodec.Load(only.Properties)) : default;
        }
        using var view = broker.Databases.Find(table.Database)?.OpenView();
        return view?.Catalog.Find(table.Name) is { } definition && view.TryRead(definition, key, out var record)
            ? (record.Version, PacketCodec.Load(view.ReadProperties(definition, record).Span)) : default;
    }
}
