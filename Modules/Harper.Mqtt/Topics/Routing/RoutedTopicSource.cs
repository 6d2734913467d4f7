using Harper.Actors.Routing;
using Harper.Actors.Routing.Following;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Records;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>Reads the topics of a routed table at its replicas.</summary>
internal sealed class RoutedTopicSource(MqttBroker broker, RoutedTable routed) : TopicSource(broker, routed.Table.Database, routed.Table.Name)
{
    private static readonly TimeSpan AskingLogs = TimeSpan.FromSeconds(20);

    public override object Identity => routed;

    public override TopicFeed NewFeed() => new RoutedTopicFeed(Broker, routed);

    /// <summary>This feed is a moment behind the log, so even a new cursor may bring what was written before the subscription.</summary>
    public override bool NeedsStart(bool wasOpen, bool hasBegun) => !hasBegun;

    public override bool IsOrderedFrom(LogPlace place) => false;

    public override bool HasReached(NodeName origin, double version) => true;

    public override async Task<bool> IsLoggedAsync(LogPlace place)
    {
        using var use = new FeedUse(routed);
        using var deadline = new CancellationTokenSource(AskingLogs);
        return await use.Feed.IsLoggedAsync(place, deadline.Token).ConfigureAwait(false);
    }

    public override async ValueTask<bool> HasChangedAsync(TopicTable topics, RecordKey key, double since, Func<Stamp, bool> isLater) =>
        (await ReadAsync(topics, key).ConfigureAwait(false)).Version > since;

    public override async ValueTask<(double Version, MqttPublishPacket? Properties)> ReadAsync(TopicTable topics, RecordKey key)
    {
        var (found, _) = await RetainedKeys.ReadAsync(routed, key.Span.ToArray(), isExact: true, null, static _ => true, default).ConfigureAwait(false);
        return found is [var only] ? (only.Record.Version, PacketCodec.Load(only.Properties)) : default;
    }

    public override async Task<byte[]?> ReadPageAsync(TopicSpace space, TopicTable topics, TopicFilter filter, byte[]? after, List<RetainedRecord> found)
    {
        var keys = !filter.IsExact ? PrefixIn(filter, topics, topics.Definition, ref after)
            : after is null ? TopicSpace.KeyOf(topics, filter.Pattern)?.Key.Span.ToArray() : null;
        if (keys is null) return null;
        using var use = new FeedUse(routed);
        await use.Feed.Ready.ConfigureAwait(false);
        use.Feed.BeginsWithRecords();
        Func<string, bool> wants = topic => filter.Matches(topic);
        var (records, last) = await RetainedKeys.ReadAsync(
            routed, keys, filter.IsExact, after, key => Broker.WantedTopic(space, topics, key, wants) is not null, default).ConfigureAwait(false);
        found.AddRange(records.Select(each => new RetainedRecord(each.Record, space.TopicOf(topics, each.Record.Key)!, each.Properties)));
        return last;
    }
}
