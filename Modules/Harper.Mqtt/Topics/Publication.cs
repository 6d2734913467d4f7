using System.Buffers;
using Harper.Actors.Operations;
using Harper.Actors.Routing.Following;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;
using MQTTnet.Formatter;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>A message, a change or a retained record as subscribers get it. All that get it from the same reading of the log share it and its bytes.</summary>
internal sealed class Publication
{
    private static readonly ShapeCache Shapes = new();
    private static readonly ReadOnlyMemory<byte> Null = "null"u8.ToArray();

    private readonly LogPlace? _beforeTransaction;
    private readonly bool _isBare;
    private readonly byte[]?[] _heads = new byte[12][];
    private EncodedRecord? _record;

    /// <summary>The record as it was read, if <see cref="_record"/> has the values of a patch laid over it.</summary>
    private EncodedRecord? _stored;
    private object? _judged;

    /// <summary>The bytes of a JSON object as they were published to the general broker; empty: the record makes the payload.</summary>
    private ReadOnlyMemory<byte> _sent;
    private Task? _reading;
    private object? _payload;

    /// <summary>A record that was there when the subscription began.</summary>
    public Publication(MqttBroker broker, TopicTable table, string topic, EncodedRecord record, double version, ReadOnlySpan<byte> properties)
    {
        (Table, Topic, _record, Version, IsRetained, Counts) = (table, topic, record, version, true, broker.Meter.Of(table));
        _sent = SentOf(Properties = PacketCodec.Load(properties));
    }

    /// <param name="before">The place before the transaction.</param>
    public Publication(MqttBroker broker, TopicTable table, string topic, LogPlace before, LoggedTransaction transaction, int index)
    {
        (Table, Topic, _beforeTransaction, Transaction, Index, Counts) = (table, topic, before, transaction, index, broker.Meter.Of(table));
        Version = transaction.Stamp.Version;
        var change = transaction.Changes[index].Change;
        if (change.Kind == ChangeKind.Message)
        {
            var message = Message.Of(change.Value);
            (Properties, IsRetained, _isBare) = (PacketCodec.Load(message.Properties.Span), message.IsNote, message.IsBare);
            if (!message.IsNote) (_record, _sent) = (message.Payload, SentOf(Properties));
            return;
        }
        IsRetained = true;
        if (NoteAt(transaction, index + 1, change) is { } note) _sent = SentOf(Properties = PacketCodec.Load(note.Span));
        if (change.Kind == ChangeKind.Put && IsSelfContained(change.Value)) _record = Placement.Hide(change.Value, Shapes);
        NeedsReading = transaction.Found is not null || transaction.Stamp.Origin != broker.Self || (_record is null && change.Kind != ChangeKind.Delete);
    }

    public TopicTable Table { get; }

    public string Topic { get; }

    public ulong TopicHash => field == 0 ? field = StableHash.Of(Topic) : field;

    /// <summary>The <see cref="TopicFeed.Name"/> of its log.</summary>
    public string Feed { get; init; } = "";

    public TopicCounts Counts { get; }

    /// <summary>Null: it is not from the log.</summary>
    public LoggedTransaction? Transaction { get; }

    public int Index { get; }

    public double Version { get; }

    public bool IsRetained { get; }

    /// <summary>The QoS and properties of its publish, with the publisher's client id as the topic. Null: it did not come over MQTT.</summary>
    public MqttPublishPacket? Properties { get; }

    public int Qos => (int)(Properties?.QualityOfServiceLevel ?? MqttQualityOfServiceLevel.ExactlyOnce);

    /// <summary>The log may not have the whole record, so <see cref="ReadAsync"/> comes first.</summary>
    public bool NeedsReading => field || MayBeOvertaken;

    /// <summary>The subscriber has had newer changes at another node, which may have won against this one.</summary>
    public bool MayBeOvertaken { get; init; }

    /// <summary>Not null: the subscriber has had the change, and was later shown its record without it.</summary>
    public LateChanges? ToldAgainFor { get; init; }

    public bool IsToldAgain => ToldAgainFor is not null;

    /// <summary>The record was deleted before it could be read, and that delete follows in the log.</summary>
    public bool IsGone { get; private set; }

    /// <summary>The record was read, and may be newer than the publish.</summary>
    public bool ShowsLaterRecord { get; private set; }

    /// <summary>It tells that there is no record. Known after <see cref="ReadAsync"/>.</summary>
    public bool IsDelete => _record is null && _sent.IsEmpty;

    /// <summary>What a rule by row is asked about. Known after <see cref="ReadAsync"/>.</summary>
    public EncodedRecord Judged => (EncodedRecord)(_judged ??= Transaction is null ? _record!.Value
        : RowRights.WithKey((_isBare ? null : _stored ?? _record) ?? EncodedRecord.Empty, Transaction.Changes[Index].Change.Key, Table.Definition));

    /// <summary>Clients of a general broker expect the empty payload of the standard, those of a table the original's.</summary>
    public ReadOnlyMemory<byte> PayloadOfDelete => Table.Path.Length == 0 ? ReadOnlyMemory<byte>.Empty : Null;

    public LogPlace Before => field ??= Index == 0 ? _beforeTransaction! : _beforeTransaction!.After(Transaction!, Index - 1);

    /// <summary>The memory that a subscriber holds with it, if no other change of its transaction concerns that subscriber.</summary>
    public long Bytes => (Transaction?.Bytes ?? _record?.Values.Length ?? 0) + 512;

    /// <summary>Whether a change of the log is told. A note is told with its write, or as the delete of a record that was not there.</summary>
    public static bool IsTold(LoggedTransaction transaction, int index)
    {
        var logged = transaction.Changes[index];
        if (!logged.IsMessage) return logged.IsApplied;
        return index == 0 || transaction.Changes[index - 1].Change is not { Kind: not ChangeKind.Message } write || NoteAt(transaction, index, write) is null;
    }

    public static bool IsWhole(in EncodedRecord record) => PartialRow.IsWhole(record) && !Referral.Is(record);

    public static bool IsSelfContained(in EncodedRecord record) => IsWhole(record) && BlobValue.Files(record) is null;

    /// <summary>Reads a record as it is now, from its holder if need be. Null: there is none.</summary>
    public static async ValueTask<EncodedRecord?> FetchAsync(MqttBroker broker, TopicTable table, RecordKey key)
    {
        if (broker.Databases.Find(table.Database)?.Engine.Catalog.Find(table.Name) is null) return null;
        using var session = broker.Data.Open(new Caller(null, SuperUser: true));
        session.FollowsChanges = true;
        var access = session.Table(table.Database, table.Name, Grants.Read);
        if (await session.FindAsync(access, key).ConfigureAwait(false) is not { } found) return null;
        var record = (session.TextsOf(access)?.WithTexts(found) ?? found).Record;
        return record with { Values = record.Values.ToArray() };
    }

    /// <summary>Reads the rest of the record once for all subscribers. After a failure the next call tries again.</summary>
    public Task ReadAsync(MqttBroker broker)
    {
        if (_reading is { IsCompletedSuccessfully: true } done) return done;
        lock (_heads) return _reading is { IsFaulted: false, IsCanceled: false } begun ? begun : _reading = ReadRestAsync(broker);
    }

    /// <summary>The payload for a role; null: the role may read nothing of it.</summary>
    /// <param name="isRuled">A patch shows no values of its own, because the row may have been another's then.</param>
    public ReadOnlyMemory<byte>? PayloadFor(TablePermission permission, bool isRuled)
    {
        if (!_sent.IsEmpty && permission.Attributes is null && !(isRuled && ShowsLaterRecord)) return _sent;
        if (_record is not { } record) return PayloadOfDelete;
        if (isRuled && _stored is { } stored) record = stored;
        else if (permission.Attributes is null) return (ReadOnlyMemory<byte>)(_payload ??= Payloads.Of(record, _isBare));
        if (_isBare) return null;
        var showsBytes = permission.MayRead("data", isKey: false) && Message.TryReadBytes(record, out _, out _);
        return Payloads.Of(showsBytes
            ? record : RecordBuilder.Only(record, name => permission.MayRead(name, name == Table.Definition.PrimaryKey), Shapes), false);
    }

    /// <summary>The publish with packet id 1, and without what depends on the subscriber.</summary>
    public MqttPublishPacket Packet(int qos, bool retain, ReadOnlyMemory<byte> payload, bool withProperties = true)
    {
        var packet = PacketCodec.Forwarded(withProperties ? Properties : null, Topic);
        (packet.QualityOfServiceLevel, packet.PacketIdentifier) = ((MqttQualityOfServiceLevel)qos, (ushort)Math.Min(qos, 1));
        (packet.Retain, packet.Payload) = (retain, new ReadOnlySequence<byte>(payload));
        return packet;
    }

    /// <summary>The bytes of <see cref="Packet"/> before the whole payload, encoded once for all subscribers.</summary>
    public ReadOnlySpan<byte> Head(MqttProtocolVersion version, int qos, bool retain, ReadOnlyMemory<byte> payload) =>
        _heads[(qos * 4) + (retain
            ? 2 : 0) + (version == MqttProtocolVersion.V500 ? 1 : 0)] ??= PacketCodec.Head(version, Packet(qos, retain, payload)).ToArray();

    private static ReadOnlyMemory<byte> SentOf(MqttPublishPacket? properties) =>
        properties is null ? default : properties.Payload.IsSingleSegment ? properties.Payload.First : properties.Payload.ToArray();

    private static ReadOnlyMemory<byte>? NoteAt(LoggedTransaction transaction, int index, in Change of) =>
        index < transaction.Changes.Length && transaction.Changes[index] is { IsMessage: true, Change: var next } && next.Key == of.Key
            && next.Table == of.Table
        && Message.Of(next.Value) is { IsNote: true } note ? note.Properties : (ReadOnlyMemory<byte>?)null;

    /// <summary>
    /// A change shows its own values, those of a patch over the record as it is now, so that quick changes are each told. A change of another node may have
    /// been merged with newer ones. Then the last change of the record in the log shows the result.
    /// </summary>
    private async Task ReadRestAsync(MqttBroker broker)
    {
        var change = Transaction!.Changes[Index].Change;
        var found = Transaction.Found?[Index];
        var isOwn = Transaction.Found is null
            ? (Transaction.Stamp.Origin == broker.Self && !MayBeOvertaken) || !IsMergedLast(broker, change.Key)
            : found is not null && (IsAlone(found) || RoutedFeed.IsPassing(found, Transaction.Stamp, Before.Seen));
        var showsOwn = isOwn && IsSelfContained(change.Value);
        if (showsOwn && change.Kind != ChangeKind.Patch) return;
        if (!isOwn && Table.Path.Length == 0) _sent = SentOf((await TopicSource.ReadRetainedAsync(broker, Table, change.Key).ConfigureAwait(false)).Properties);
        _record = found is null || !IsSelfContained(found.Value) ? await FetchAsync(broker, Table, change.Key).ConfigureAwait(false)
            : new VisibleRecords(broker.Clock.NowMs).TrySee(Table.Definition, change.Key, found, out var seen) ? seen.Record : null;
        (IsGone, ShowsLaterRecord) = (IsDelete && change.Kind != ChangeKind.Delete, true);
        if (!showsOwn || _record is not { } now) return;
        _stored = now;
        var patch = Placement.Hide(change.Value, Shapes);
        var plain = RecordBuilder.Only(patch, name => RecordReader.TryFind(patch, name, out var value) && !Counter.TryReadAdd(value, out _), Shapes);
        _record = RecordBuilder.Overlay(now, plain, new ShapeCache());
    }

    private bool IsAlone(Row row) => row.Base == Transaction!.Stamp && row.Patched.IsEmpty && row.Adds.IsEmpty;

    private bool IsMergedLast(MqttBroker broker, RecordKey key)
    {
        var database = broker.Databases.Find(Table.Database);
        using var view = database?.OpenView();
        if (view?.Catalog.Find(Table.Name) is not { } table || view.ReadRow(table, key) is not { } row) return false;
        return !IsAlone(row) && !_beforeTransaction!.After(Transaction!).Seen.AwaitsMoreOf(row, database!.Engine.Readable);
    }
}
