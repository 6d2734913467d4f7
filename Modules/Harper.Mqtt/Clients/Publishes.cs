using System.Buffers;
using Harper.Actors.Data;
using Harper.Actors.Mqtt.Stored;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Data;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>What became of a publish.</summary>
/// <param name="Fault">Null: it is on disk.</param>
internal readonly record struct PublishOutcome(ushort Id, int Qos, MqttFault? Fault, TopicCounts? Counts = null)
{
    public string Topic { get; init; } = "";

    /// <summary>The client has sent it before.</summary>
    public bool IsRepeat { get; init; }

    public static PublishOutcome Of(MqttPublishPacket packet) =>
        new(packet.PacketIdentifier, (int)packet.QualityOfServiceLevel, null) { Topic = packet.Topic, IsRepeat = packet.Dup };
}

/// <summary>Stores the publishes of one client in their order. Those that come while a commit is under way share the next transaction.</summary>
internal sealed class Publishes(MqttBroker broker, Caller caller, string client)
{
    private readonly Queue<Batch> _committing = new();
    private readonly byte[]?[] _plainProperties = new byte[3][];
    private Batch? _open;

    /// <summary>The oldest commit whose outcome was not taken; null: none.</summary>
    public Task? Oldest => _committing.TryPeek(out var batch) ? batch.Commit : null;

    public bool IsOfBridge { get; init; }

    /// <summary>Publishes of QoS 2 are stored with their packet ids, which the next connection of a durable session may look for.</summary>
    public bool NamesOnceIds { get; init; }

    /// <summary>What must hold of the record that a retained publish replaces.</summary>
    private WriteCondition? Condition { get; init; }

    private ConfirmationWish Confirmation { get; init; }

    /// <summary>Stores one publish by itself. It is a will, whose client is gone and could not repeat it, so it needs no peers.</summary>
    /// <param name="isTrial">It is only checked.</param>
    /// <returns>Why it is refused, or else the version of its transaction.</returns>
    public static async Task<(MqttFault? Fault, double Version)> StoreOneAsync(
        MqttBroker broker, Caller caller, string client, MqttPublishPacket packet, bool isTrial, WriteCondition? condition = null)
    {
        var publishes = new Publishes(broker, caller, client) { Condition = condition, Confirmation = ConfirmationWish.Unconfirmed };
        publishes.TryAdd(packet);
        if (isTrial)
        {
            using var session = publishes.Open.Session;
            session.Discard();
            return (publishes.Open.Outcomes[0].Fault, 0);
        }
        var batch = publishes.Open;
        publishes.Commit();
        await publishes.Oldest!.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (publishes.TakeDone()![0].Fault is { } fault) return (fault, 0);
        return (null, (await batch.Commit!.ConfigureAwait(false)).Values.First().Result.Stamp.Version);
    }

    /// <summary>False: the publish must wait until the earlier ones are stored.</summary>
    public bool TryAdd(MqttPublishPacket packet)
    {
        var outcome = PublishOutcome.Of(packet);
        try
        {
            var (table, key) = broker.Space.Resolve(packet.Topic);
            var mayCreate = caller.On(table.Database, table.Name) is { Attributes: null } permission && permission.Granted.HasFlag(Grants.Insert);

            // The writer refuses a whole transaction for one publish that the role may not make, and folds two writes of one key into one.
            // A record of an agreed table may be refused for a unique value, and shares no transaction with ordinary ones.
            // A repeat may be the one for which its transaction was refused before.
            var standsAlone = packet.Dup || RuledTopics.RightsOf(broker, caller, table) is not null
                || (packet.Retain && (!mayCreate || !table.Definition.Allows(TableFeature.MixedTransaction)));
            if (_open is { Table: { } first } open && (standsAlone || open.StandsAlone || first.DatabaseName != table.Database
                || (packet.Retain && key is { } named && open.Keys.Contains(named.Key)) || open.HasMessages == packet.Retain))
            {
                if (MayBeOvertaken(first.Database.Engine.Catalog, first.Definition, writesRows: !open.HasMessages)) return false;
                Commit();
            }
            Write(Open, table, key, packet);
            (Open.StandsAlone, Open.HasMessages) = (standsAlone, !packet.Retain);
            outcome = outcome with { Counts = broker.Meter.Of(table) };
        }
        catch (Exception refusal) when (refusal is MqttFault or OperationError)
        {
            var fault = refusal as MqttFault ?? MqttFault.Of((OperationError)refusal);

            // A transaction that has met its bounds takes nothing more, and the publish may fit into one of its own.
            if (fault.Reason == MqttReason.QuotaExceeded && Open.Table is null) Open.Session.Discard();
            else if (fault.Reason == MqttReason.QuotaExceeded) (fault, Open.StandsAlone) = (fault.AmongOthers(), true);
            if (!(IsOfBridge && fault.IsLasting && Bridges.IsNotice(packet.Topic))) outcome = outcome with { Fault = fault };
        }
        Open.Outcomes.Add(outcome);
        return true;
    }

    /// <summary>Answers a publish that is stored already, in its turn.</summary>
    public void Repeat(ushort id) => Open.Outcomes.Add(new PublishOutcome(id, 2, null));

    /// <summary>Answers a publish that was not read, in its turn.</summary>
    public void Refuse(MqttPublishPacket packet, MqttFault fault) => Open.Outcomes.Add(PublishOutcome.Of(packet) with { Fault = fault });

    public void Commit()
    {
        if (_open is not { } batch) return;
        _open = null;
        batch.Commit = batch.Session.CommitAsync(Confirmation);
        _committing.Enqueue(batch);
    }

    /// <summary>The outcomes of the oldest commit; null: it has not ended.</summary>
    public List<PublishOutcome>? TakeDone()
    {
        if (Oldest is not { IsCompleted: true } commit) return null;
        var batch = _committing.Dequeue();
        batch.Session.Dispose();
        var failure = commit.IsCompletedSuccessfully ? null : broker.FaultOf(commit.Exception?.InnerException);
        if (failure is not null && batch.Outcomes.Count(outcome => outcome.Counts is not null) > 1) failure = failure.AmongOthers();
        if (failure is not null) return batch.Outcomes.ConvertAll(outcome => outcome.Counts is null ? outcome : outcome with { Fault = failure });
        foreach (var outcome in batch.Outcomes) outcome.Counts?.CountPublished();
        return batch.Outcomes;
    }

    /// <summary>A commit may wait before it reaches the writer: for the replicas of a shard, for the leader, or for functions in checks and indexes.</summary>
    private static bool MayBeOvertaken(DatabaseCatalog catalog, TableDefinition table, bool writesRows) =>
        !catalog.Policy.Allows(TableFeature.OverlappingCommits)
        || (writesRows && (!table.Allows(TableFeature.OfflineWrite) || Writing.RoutinePrecheckPolicy.MayDelay(catalog.Schema)));

    private Batch Open => _open ??= new Batch(broker.Data.Open(caller));

    private void Write(Batch batch, TopicTable table, KeyName? key, MqttPublishPacket packet)
    {
        var (session, payload) = (batch.Session, packet.Payload.IsSingleSegment ? packet.Payload.First : packet.Payload.ToArray());
        var needed = packet.Retain && payload.IsEmpty ? Grants.Delete : Grants.Update;
        var access = batch.Table is { } known && known.Definition.Name == table.Name && known.Permission.Granted.HasFlag(needed)
            ? known : session.Table(table.Database, table.Name, needed);
        if (packet.Retain && key is null) throw new MqttFault(MqttReason.TopicInvalid, $"A retained publish is a record: name its key, as in {table.Path}/KEY");
        var (isGeneral, isObject) = (table.Path.Length == 0, Payloads.IsObject(payload.Span));
        try
        {
            // A record changes spelling, numbers and the key, so the general broker keeps the bytes of an object with its properties.
            var properties = PropertiesOf(packet, table, keepsPayload: isGeneral && isObject);
            Add(session, access, key, packet, payload, isObject ? null : Message.OctetStream, properties);
        }
        catch (OperationError refusal) when (refusal.Status == 400 && isGeneral && isObject && !access.Definition.Sealed)
        {
            // An object that can be no record is bytes, unless it breaks what the schema declares beside the key.
            var declared = access.Definition.Attributes.Where(attribute => attribute is { IsPrimaryKey: false, Type: not null }).Select(each => each.Name);
            MessageEncoder.Of(access.Definition).Encode(Message.TableKey, JsonBody.Check(Payloads.Only(payload.Span, declared)), default);
            Add(session, access, key, packet, payload, "application/json", PropertiesOf(packet, table, keepsPayload: false));
        }
        batch.Table = access;
        if (packet.Retain) batch.Keys.Add(key!.Value.Key);
    }

    /// <param name="contentType">Null: the payload is a JSON object.</param>
    private void Add(
        DataSession session, TableAccess access, KeyName? key, MqttPublishPacket packet, ReadOnlyMemory<byte> payload, string? contentType, byte[] properties)
    {
        if (!packet.Retain)
        {
            if (contentType is null) session.Publish(access, key, JsonBody.Check(payload), properties);
            else session.PublishBytes(access, key, payload.Span, contentType, properties);
            return;
        }
        var record = key!.Value;
        var condition = access.Permission.Granted.HasFlag(Grants.Insert) ? Condition : (Condition ?? WriteCondition.Known) with { MayCreate = false };
        if (payload.IsEmpty) session.Delete(access, record, Condition);
        else if (contentType is null) session.Write(access, WriteMode.Put, record, JsonBody.Check(payload), condition);
        else session.PutBytes(access, record, payload.Span, contentType, condition);
        if (!payload.IsEmpty && packet.MessageExpiryInterval > 0) session.ExpireLastWrite(access, broker.Clock.NowMs + (packet.MessageExpiryInterval * 1000d));
        try
        {
            session.Annotate(access, record, properties);
        }
        catch (OperationError)
        {
            session.WritesTo(access).RemoveLast();
            throw;
        }
    }

    private byte[] PropertiesOf(MqttPublishPacket packet, TopicTable table, bool keepsPayload)
    {
        var namesNode = packet.Retain && WillPolicy.Of(table).NeedsMark;
        var onceId = OncePublishes.Is(packet) && NamesOnceIds ? packet.PacketIdentifier : default;
        var isPlain = !keepsPayload && !namesNode && onceId == 0 && packet is
        {
            ContentType: null, CorrelationData: null, MessageExpiryInterval: 0, PayloadFormatIndicator: 0, ResponseTopic: null, UserProperties: null,
        };
        return isPlain ? _plainProperties[(int)packet.QualityOfServiceLevel] ??= Encode() : Encode();

        byte[] Encode()
        {
            var properties = PacketCodec.Forwarded(packet, client);
            if (keepsPayload) properties.Payload = packet.Payload;
            if (namesNode) properties.SubscriptionIdentifiers = [WillPolicy.MarkOf(broker.Self.Value)];
            return PacketCodec.Store(properties, onceId);
        }
    }

    private sealed class Batch(DataSession session)
    {
        public DataSession Session => session;

        public List<PublishOutcome> Outcomes { get; } = [];

        /// <summary>The keys of its retained publishes.</summary>
        public HashSet<RecordKey> Keys => field ??= [];

        /// <summary>The table of its last write; null: it has none.</summary>
        public TableAccess? Table { get; set; }

        public bool StandsAlone { get; set; }

        /// <summary>Originals get the changes of a transaction before its messages, so the two kinds do not share one.</summary>
        public bool HasMessages { get; set; }

        public Task<IReadOnlyDictionary<DatabaseName, WriteOutcome>>? Commit { get; set; }
    }
}
