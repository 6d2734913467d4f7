using Harper.Actors.Databases;
using Harper.Core;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>Reads topics in the rows and the log of this node.</summary>
internal sealed class LocalTopicSource(MqttBroker broker, IDatabaseHandle database) : TopicSource(broker, database, table: null)
{
    private const int PageBytes = 64 << 10, PageKeys = 2048;

    public override object Identity => Database;

    public override TopicFeed NewFeed() => new LogTopicFeed(Broker, Database);

    public override bool NeedsStart(bool wasOpen, bool hasBegun) => wasOpen;

    public override bool IsOrderedFrom(LogPlace place) => Database.Engine.Positions.UnorderedTo <= place.Position;

    public override bool HasReached(NodeName origin, double version) => Database.Engine.Positions.Through.GetValueOrDefault(origin) >= version;

    public override Task<bool> IsLoggedAsync(LogPlace place) => Task.FromResult(place.IsWithin(Database.Engine.Positions));

    public override ValueTask<bool> HasChangedAsync(TopicTable topics, RecordKey key, double since, Func<Stamp, bool> isLater)
    {
        using var view = Database.OpenView();
        return new(view.Catalog.Find(topics.Name) is { } definition && view.ReadRow(definition, key) is { } row && isLater(row.Latest));
    }

    public override ValueTask<(double Version, MqttPublishPacket? Properties)> ReadAsync(TopicTable topics, RecordKey key)
    {
        using var view = Database.OpenView();
        if (view.Catalog.Find(topics.Name) is not { } definition || !view.TryRead(definition, key, out var record)) return default;
        return new((record.Version, PacketCodec.Load(view.ReadProperties(definition, record).Span)));
    }

    public override async Task<byte[]?> ReadPageAsync(TopicSpace space, TopicTable topics, TopicFilter filter, byte[]? after, List<RetainedRecord> found)
    {
        await Broker.Data.CurrentReads.AwaitReplicasAsync([(topics.Database, topics.Name)], default).ConfigureAwait(false);
        return Scan(space, topics, filter, after, found);
    }

    private byte[]? Scan(TopicSpace space, TopicTable table, TopicFilter filter, byte[]? after, List<RetainedRecord> found)
    {
        using var view = Database.OpenClientView();
        if (view.Catalog.Find(table.Name) is not { } definition) return null;
        var bytes = 0L;
        Func<string, bool> wants = topic => filter.Matches(topic);
        if (filter.IsExact)
        {
            if (after is null && TopicSpace.KeyOf(table, filter.Pattern) is { } key && view.TryRead(definition, key, out var record)) Note(record);
            return null;
        }

        if (PrefixIn(filter, table, definition, ref after) is not { } prefix) return null;
        using var records = view.Scan(definition, after is null ? null : new RecordKey(after));
        for (var looked = 1; records.MoveNext() && records.Current.Key.Span.StartsWith(prefix); looked++)
        {
            Note(records.Current);
            if (bytes >= PageBytes || Threshold.RetainedKeys.IsReached(looked, PageKeys)) return records.Current.Key.Span.ToArray();
        }
        return null;

        void Note(in VisibleRecord record)
        {
            if (Broker.WantedTopic(space, table, record.Key, wants) is not { } topic) return;
            found.Add(new(record.Copy(), topic, view.ReadProperties(definition, record).ToArray()));
            bytes += PartialRow.Weight(record.Record) + found[^1].Properties.Length + 256;
        }
    }
}
