using System.Buffers;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Core.Keys;
using Harper.Core.Mqtt;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Transactions;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>What became of a publish.</summary>
/// <param name="Fault">Null: it is on disk.</param>
internal readonly record struct PublishOutcome(ushort Id, int Qos, MqttFault? Fault, TopicCounts? Counts = null);

/// <summary>Stores the publishes of one client in their order. Those that come while a commit is under way share the next transaction.</summary>
internal sealed class Publishes(MqttBroker broker, Caller caller, string client)
{
    private readonly Queue<Batch> _committing = new();
    private readonly byte[]?[] _plainProperties = new byte[3][];
    private Batch? _open;

    /// <summary>The oldest commit whose outcome was not taken; null: none.</summary>
    public Task? Oldest => _committing.TryPeek(out var batch) ? batch.Commit : null;

    /// <summary>Stores one publish by itself.</summary>
    /// <param name="isTrial">It is only checked.</param>
    /// <returns>Why it is refused; null: it is not.</returns>
    public static async Task<MqttFault?> StoreOneAsync(MqttBroker broker, Caller caller, string client, MqttPublishPacket packet, bool isTrial)
    {
        var publishes = new Publishes(broker, caller, client);
        publishes.TryAdd(packet);
        if (isTrial)
        {
            using var session = publishes.Open.Session;
            session.Discard();
            return publishes.Open.Outcomes[0].Fault;
        }
        publishes.Commit();
        await publishes.Oldest!.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return publishes.TakeDone()![0].Fault;
    }

    /// <summary>False: the publish must wait until the earlier ones are stored.</summary>
    public bool TryAdd(MqttPublishPacket packet)
    {
        var outcome = new PublishOutcome(packet.PacketIdentifier, (int)packet.QualityOfServiceLevel, null);
        try
        {
            var (table, key) = broker.Space.Resolve(packet.Topic);
            var mayCreate = caller.On(table.Database, table.Name) is { Attributes: null } permission && permission.Granted.HasFlag(Grants.Insert);

            // The writer refuses a whole transaction for one record that the role may not create, and folds two writes of one key into one.
            // A record of an agreed table may be refused for a unique value, and shares no transaction with ordinary ones.
            var standsAlone = packet.Retain && (!mayCreate || table.Definition.IsAgreed);
            if (_open is { Table: { } first } open && (standsAlone || open.StandsAlone || first.DatabaseName != table.Database
                || (packet.Retain && key is { } named && open.Keys.Contains(named.Key)) || open.HasMessages == packet.Retain))
            {
                // A commit may wait for the holders of a spread table, or for the cluster, and a later one would pass it.
                if (first.Database.Engine.Catalog.HasSpreadTables || (first.Definition.IsAgreed && !open.HasMessages)) return false;
                Commit();
            }
            Write(Open, table, key, packet);
            (Open.StandsAlone, Open.HasMessages) = (standsAlone, !packet.Retain);
            outcome = outcome with { Counts = broker.Meter.Of(table) };
        }
        catch (Exception refusal) when (refusal is MqttFault or OperationError)
        {
            outcome = outcome with { Fault = refusal as MqttFault ?? MqttFault.Of((OperationError)refusal) };
        }
        Open.Outcomes.Add(outcome);
        return true;
    }

    /// <summary>Answers a publish that is stored already, in its turn.</summary>
    public void Repeat(ushort id) => Open.Outcomes.Add(new PublishOutcome(id, 2, null));

    public void Commit()
    {
        if (_open is not { } batch) return;
        _open = null;
        batch.Commit = batch.Session.CommitAsync();
        _committing.Enqueue(batch);
    }

    /// <summary>The outcomes of the oldest commit; null: it has not ended.</summary>
    public List<PublishOutcome>? TakeDone()
    {
        if (Oldest is not { IsCompleted: true } commit) return null;
        var batch = _committing.Dequeue();
        batch.Session.Dispose();
        var failure = commit.IsCompletedSuccessfully ? null : broker.FaultOf(commit.Exception?.InnerException);
        if (failure is not null) return batch.Outcomes.ConvertAll(outcome => outcome.Counts is null ? outcome : outcome with { Fault = failure });
        foreach (var outcome in batch.Outcomes) outcome.Counts?.CountPublished();
        return batch.Outcomes;
    }

    private Batch Open => _open ??= new Batch(broker.Data.Open(caller));

    private void Write(Batch batch, TopicTable table, KeyName? key, MqttPublishPacket packet)
    {
        var (session, payload) = (batch.Session, packet.Payload.IsSingleSegment ? packet.Payload.First : packet.Payload.ToArray());
        var needed = packet.Retain && payload.IsEmpty ? Grants.Delete : Grants.Update;
        var access = batch.Table is { } known && known.Definition.Name == table.Name && known.Permission.Granted.HasFlag(needed)
            ? known : session.Table(table.Database, table.Name, needed);
        var isObject = Payloads.IsObject(payload.Span);
        if (!packet.Retain)
        {
            if (isObject) session.Publish(access, key, JsonBody.Check(payload), PropertiesOf(packet));
            else session.PublishBytes(access, key, payload.Span, properties: PropertiesOf(packet));
            batch.Table = access;
            return;
        }
        var record = key ?? throw new MqttFault(MqttReason.TopicInvalid, $"A retained publish is a record: name its key, as in {table.Path}/KEY");
        var condition = access.Permission.Granted.HasFlag(Grants.Insert) ? null : WriteCondition.Known;
        if (payload.IsEmpty) session.Delete(access, record);
        else if (isObject) session.Write(access, WriteMode.Put, record, JsonBody.Check(payload), condition);
        else session.PutBytes(access, record, payload.Span, condition: condition);
        if (!payload.IsEmpty && packet.MessageExpiryInterval > 0) session.ExpireLastWrite(access, broker.Clock.NowMs + (packet.MessageExpiryInterval * 1000d));
        session.Annotate(access, record, PropertiesOf(packet));
        batch.Table = access;
        batch.Keys.Add(record.Key);
    }

    private byte[] PropertiesOf(MqttPublishPacket packet)
    {
        var isPlain = packet is
        {
            ContentType: null, CorrelationData: null, MessageExpiryInterval: 0, PayloadFormatIndicator: 0, ResponseTopic: null, UserProperties: null,
        };
        return isPlain ? _plainProperties[(int)packet.QualityOfServiceLevel] ??= Encode() : Encode();

        byte[] Encode() => PacketCodec.Store(PacketCodec.Forwarded(packet, client));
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

        public Task Commit { get; set; } = Task.CompletedTask;
    }
}
