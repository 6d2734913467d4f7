using System.Text;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>A record as a retained message.</summary>
internal readonly record struct RetainedRecord(VisibleRecord Record, string Topic, byte[] Properties);

/// <summary>
/// Where the broker reads the changes and the retained messages of a table: in this node's database (<see cref="LocalTopicSource"/>), or at the replicas of a
/// routed table (<see cref="RoutedTopicSource"/>).
/// </summary>
internal abstract class TopicSource(MqttBroker broker, IDatabaseHandle database, TableName? table)
{
    public IDatabaseHandle Database => database;

    /// <summary>The one table that its feed has. Null: the feed is the log of the whole database.</summary>
    public TableName? OwnTable => table;

    public string FeedName => TopicFeed.NameOf(database.Name, table);

    /// <summary>Equal for the sources that share a feed.</summary>
    public abstract object Identity { get; }

    protected MqttBroker Broker => broker;

    /// <summary>The log of a database; null: there is no such database.</summary>
    public static TopicSource? Of(MqttBroker broker, DatabaseName name) =>
        broker.Databases.Find(name) is { } database ? new LocalTopicSource(broker, database) : null;

    /// <summary>Null: the table's database is gone.</summary>
    public static TopicSource? Of(MqttBroker broker, TopicTable table)
    {
        if (broker.Databases.Find(table.Database) is not { } database) return null;
        return broker.Data.RoutedOf(database, table.Name) is { } routed ? new RoutedTopicSource(broker, routed) : new LocalTopicSource(broker, database);
    }

    /// <summary>The source of a feed that a session has stored by its name; null: there is no such feed now.</summary>
    public static TopicSource? Named(MqttBroker broker, string feed)
    {
        if (feed.Split('/', 2) is not [var database, var name]) return Of(broker, new DatabaseName(feed));
        var table = broker.Space.Find(new DatabaseName(database), new TableName(name));
        return table is not null && Of(broker, table) is { OwnTable: not null } source ? source : null;
    }

    /// <summary>The version of a record as it is now, or 0, and the properties of the publish that made it.</summary>
    public static ValueTask<(double Version, MqttPublishPacket? Properties)> ReadRetainedAsync(MqttBroker broker, TopicTable table, RecordKey key) =>
        Of(broker, table)?.ReadAsync(table, key) ?? default;

    public abstract TopicFeed NewFeed();

    /// <summary>Whether a subscription must note where it begins, so that it is not told what the cursor has not read yet.</summary>
    /// <param name="wasOpen">The session had a cursor in the feed before.</param>
    /// <param name="hasBegun">The subscription is not new.</param>
    public abstract bool NeedsStart(bool wasOpen, bool hasBegun);

    /// <summary>Whether the feed has each origin's changes in their order from this place on.</summary>
    public abstract bool IsOrderedFrom(LogPlace place);

    /// <summary>False: changes of the origin up to this version are known to be on their way still.</summary>
    public abstract bool HasReached(NodeName origin, double version);

    /// <summary>Whether a subscriber can go on from a place without a gap.</summary>
    public abstract Task<bool> IsLoggedAsync(LogPlace place);

    /// <summary>Whether a record was written after a time.</summary>
    /// <param name="isLater">Judges the stamp of its last change, where this node knows that.</param>
    public abstract ValueTask<bool> HasChangedAsync(TopicTable topics, RecordKey key, double since, Func<Stamp, bool> isLater);

    /// <summary>Adds the next page of the records that a filter matches.</summary>
    /// <returns>The last key that was looked at; null: the table has no further ones that match.</returns>
    public abstract Task<byte[]?> ReadPageAsync(TopicSpace space, TopicTable topics, TopicFilter filter, byte[]? after, List<RetainedRecord> found);

    public abstract ValueTask<(double Version, MqttPublishPacket? Properties)> ReadAsync(TopicTable topics, RecordKey key);

    /// <summary>The beginning of the keys that can match; null: none can. A walk that begins moves to the place before them.</summary>
    protected static byte[]? PrefixIn(TopicFilter filter, TopicTable topics, TableDefinition definition, ref byte[]? after)
    {
        // Keys that are texts lie together by their beginning. A beginning that may spell a number or a date says nothing about the stored key.
        var text = filter.KeyPrefixBelow(topics.Path)!;
        if (Encoding.UTF8.GetByteCount(text) > RecordKey.MaxBytes) return null;
        var isText = text.Length > 0 && (definition.KeyType is "ID" or "String" || (definition.KeyType is null or "Any" && char.IsLetter(text[0])));
        var prefix = isText ? KeyCodec.FromText(text).Span.ToArray() : [];
        if (after is null && prefix.Length > 0) after = [.. prefix[..^1], (byte)(prefix[^1] - 1), byte.MaxValue];
        return prefix;
    }
}
