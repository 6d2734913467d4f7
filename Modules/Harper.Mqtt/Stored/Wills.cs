using Harper.Actors.Mqtt.Clients;
using Harper.Actors.Mqtt.Topics;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Records;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Stored;

/// <summary>Publishes wills, but none that would come after what the client has published to the same topic on a newer connection.</summary>
internal static class Wills
{
    private const double SkewMs = 1000;

    /// <summary>How long the row of a published will stays for nodes that start: briefly, unless a peer is behind.</summary>
    private const double ToldMs = 600_000, ToldLongMs = 3 * 86_400_000d;

    private const int StretchBytes = 256 << 10, MostStretches = 32;

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(1), InStepDeadline = TimeSpan.FromSeconds(10), Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The will has the rights that its user has now.</summary>
    /// <param name="awaitsPeers">The client may go on at another node, which must have the will before it lets the client in.</param>
    public static async Task PublishAsync(MqttBroker broker, StoredSession session, bool awaitsPeers)
    {
        if (PacketCodec.Load(session.Will!.Packet) is not { } will) return;
        try
        {
            var publisher = broker.CallerOf(session) ?? throw new MqttFault(MqttReason.NotAuthorized, "The will is not published, because its user is gone");
            var (table, key) = broker.Space.Resolve(will.Topic);
            var hasPeers = broker.PeersOf(table.Database).Count > 0;
            if (will.Retain && key is { } named
                && await WillPolicy.Of(table).TryPublishAsync(broker, publisher, session, will, table, named.Key).ConfigureAwait(false)) return;

            // The place is taken before the look at the record, so that no change falls between the two.
            var place = hasPeers && will.Retain && key is not null && broker.Databases.Find(table.Database) is { } database
                ? LogPlace.AtEnd(database.Engine.Positions) : null;
            if (place is not null && IsOfSuccessor(broker, session, table, key!.Value.Key, out _)) return;
            var (fault, version) = await Publishes.StoreOneAsync(broker, publisher, session.Client, will, isTrial: false).ConfigureAwait(false);
            if (fault is not null) throw fault;
            if (place is not null && broker.Space.TopicOf(table, key!.Value.Key) is { } topic)
                await TellAsync(broker, session, table, new SentWill(topic, version, place.ToString())).ConfigureAwait(false);
            if (hasPeers && awaitsPeers) await broker.ConfirmedAsync(table.Database).ConfigureAwait(false);
        }
        catch (MqttFault fault)
        {
            broker.Refused(session.Client, fault);
        }
    }

    /// <summary>A node that leaves cannot wait out long delays. Its clients get some seconds to go on elsewhere, and the wills of the rest go early.</summary>
    public static async Task SettleDelayedAsync(MqttBroker broker)
    {
        var open = broker.Tables.ReadOwn<StoredSession>(MqttTables.Sessions).FindAll(row => row.Will is not null && IsOpen(row));
        for (var waited = TimeSpan.Zero; open.Count > 0 && waited < InStepDeadline; waited += Pause, open = open.FindAll(IsOpen))
            await Task.Delay(Pause, broker.Stopping).ConfigureAwait(false);
        foreach (var row in open.Where(IsOpen))
        {
            await PublishAsync(broker, row, awaitsPeers: false).ConfigureAwait(false);
            await new SessionKeeper(broker, new Presence(row.Client, row.User)).StoreAsync(row with { Will = null }, awaitsPeers: false).ConfigureAwait(false);
        }

        bool IsOpen(StoredSession row) => broker.Tables.Read<StoredSession>(MqttTables.Sessions, row.Client) is [_, ..] rows
            && rows.TrueForAll(other => other.Generation <= row.Generation);
    }

    /// <summary>For a will whose successor does not wait for it. In doubt it is void, since the client has connected again.</summary>
    public static async Task PublishLateAsync(MqttBroker broker, StoredSession session, StoredSession next)
    {
        if (PacketCodec.Load(session.Will!.Packet) is not { } will) return;
        var (table, key) = broker.Space.Resolve(will.Topic);

        // Each database has a stream of its own, so what the successor has published may come after its session.
        await Task.Delay(Settling, broker.Stopping).ConfigureAwait(false);
        for (var waited = TimeSpan.Zero; IsBehind(); waited += Pause)
        {
            if (waited > InStepDeadline) return;
            await Task.Delay(Pause, broker.Stopping).ConfigureAwait(false);
        }
        var since = next.Generation - SkewMs;
        if (will.Retain && key is { } named && await HasChangedAsync(broker, session, table, named.Key, since).ConfigureAwait(false)) return;
        if (HasPublished(broker, session, table, key?.Key ?? Message.TableKey, since) ?? !will.Retain) return;
        if (broker.UserOf(session.Client) is null) await PublishAsync(broker, session, awaitsPeers: false).ConfigureAwait(false);

        bool IsBehind() => broker.PeersOf(table.Database) is var peers
            && !(peers.FirstOrDefault(peer => peer.Name.Value == next.Node)?.InStep ?? peers.All(peer => peer.InStep || peer.AwaySinceMs is not null));
    }

    /// <summary>See <see cref="CrossedWills"/>. Nodes of an earlier version pass over a row that is handed over.</summary>
    private static Task TellAsync(MqttBroker broker, StoredSession session, TopicTable table, SentWill will)
    {
        var row = new StoredSession(session.Client, session.Node, session.User, session.Generation) { IsHandedOver = true, SentWill = will };
        var expiresAt = broker.Clock.NowMs + (broker.PeersOf(table.Database).All(peer => peer.InStep) ? ToldMs : ToldLongMs);
        return broker.Tables.WriteAsync([MqttTables.Put(MqttTables.Sessions, MqttTables.KeyOfWill(row), row, expiresAt)]);
    }

    /// <summary>Whether the client has made the last change of a record, on a newer connection to another node.</summary>
    /// <param name="version">That of the record; null: there is none.</param>
    public static bool IsOfSuccessor(MqttBroker broker, StoredSession session, TopicTable table, RecordKey key, out double? version)
    {
        version = null;
        using var view = broker.Databases.Find(table.Database)?.OpenView();
        if (view?.Catalog.Find(table.Name) is not { } definition || view.ReadRow(definition, key) is not { Latest: var latest }) return false;
        if (view.TryRead(definition, key, out var record)) version = record.Version;
        if (latest.Origin == broker.Self || latest.Version <= session.Generation) return false;

        // A deleted record keeps no properties, but the log has them.
        return version is not null ? IsOfClient(PacketCodec.Load(view.ReadProperties(definition, record).Span))
            : LogHas(broker, table, key, latest.Version - SkewMs, stamp => stamp == latest, IsOfClient) == true;

        bool IsOfClient(MqttPublishPacket? publish) => publish?.Topic == session.Client && !WillPolicy.HasMarkOf(session.Node, latest, publish);
    }

    private static bool IsLater(MqttBroker broker, StoredSession session, Stamp stamp, double since) =>
        stamp.Version > (stamp.Origin == broker.Self ? session.LeftAt : since);

    private static ValueTask<bool> HasChangedAsync(MqttBroker broker, StoredSession session, TopicTable table, RecordKey key, double since) =>
        TopicSource.Of(broker, table)?.HasChangedAsync(table, key, since, stamp => IsLater(broker, session, stamp, since)) ?? default;

    private static bool? HasPublished(MqttBroker broker, StoredSession session, TopicTable table, RecordKey key, double since) =>
        LogHas(broker, table, key, since, stamp => IsLater(broker, session, stamp, since), publish => publish?.Topic == session.Client);

    /// <summary>Looks for a publish to a key. Null: too much was logged since then to look through.</summary>
    private static bool? LogHas(
        MqttBroker broker, TopicTable table, RecordKey key, double since, Func<Stamp, bool> isInTime, Func<MqttPublishPacket?, bool> isMeant)
    {
        var (database, after) = (broker.Databases.Find(table.Database), since);
        for (var read = 0; database?.ReadEvents(after, StretchBytes) is { Transactions.IsEmpty: false } stretch; read++)
        {
            if (read == MostStretches) return null;
            var messages = stretch.Transactions.Where(each => isInTime(each.Stamp)).SelectMany(each => each.Changes)
                .Where(logged => logged.IsMessage && logged.Change.Table == table.Name && logged.Change.Key == key);
            if (messages.Any(logged => isMeant(PacketCodec.Load(Message.Of(logged.Change.Value).Properties.Span)))) return true;
            after = stretch.ReadThrough;
        }
        return false;
    }
}
