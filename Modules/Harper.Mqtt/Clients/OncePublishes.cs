using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Values;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>
/// The packet ids of a client's publishes of QoS 2, until it releases them. A publish and its session lie in two databases, and a node can be killed between
/// the two writes. So a durable session first announces the ids, and its next connection looks in the log for those that were stored.
/// </summary>
internal sealed class OncePublishes(MqttBroker broker, StoredSession session)
{
    private readonly SessionState _resumed = session.State;
    private readonly bool _isDurable = session.ExpirySeconds > 0;
    private readonly bool _wasCutOff = !session.State.Received.IsEmpty && broker.Tables.Peers.Any(peer => !peer.InStep);

    /// <summary>Each with its <see cref="SessionState.Marks">mark</see>.</summary>
    private readonly Dictionary<ushort, uint> _received = session.State.Received.ToDictionary(id => id, session.State.MarkOf);
    private readonly HashSet<ushort> _inherited = [.. session.State.Received];
    private HashSet<ushort>? _beingStored;
    private Dictionary<ushort, uint>? _announced;
    private Announcement? _announcement;

    public static bool Is(MqttPublishPacket packet) => packet.QualityOfServiceLevel == MqttQualityOfServiceLevel.ExactlyOnce;

    public bool IsRepeat(MqttPublishPacket packet) => packet.PacketIdentifier is var id && _inherited.Contains(id)
        ? _resumed.IsRepeatedBy(id, MarkOf(packet, TableOf(packet)), packet.Dup, _wasCutOff)
        : _received.ContainsKey(id) || IsBeingStored(id);

    /// <summary>
    /// Whether <see cref="IsRepeat"/> may be wrong about a publish with DUP. The node may have missed the release of an id that it knows, and the first attempt
    /// under an id that it does not know.
    /// </summary>
    public bool IsInDoubt(MqttPublishPacket packet) => IsRepeat(packet)
        ? _inherited.Contains(packet.PacketIdentifier) && (_wasCutOff || _resumed.IsInDoubt(packet.PacketIdentifier))
        : broker.Tables.Peers.Any(peer => !peer.InStep);

    public bool IsUnannounced(MqttPublishPacket packet) =>
        _isDurable && Is(packet) && _announced?.ContainsKey(packet.PacketIdentifier) != true && !IsRepeat(packet);

    /// <summary>Called while no publish is being stored. These may be stored once the session is.</summary>
    public void Announce(IEnumerable<MqttPublishPacket> packets)
    {
        var places = new Dictionary<string, string>();
        (_announced ??= []).Clear();
        foreach (var packet in packets.Where(packet => Is(packet) && !IsRepeat(packet)))
        {
            var table = TableOf(packet);
            Release(packet.PacketIdentifier);
            _announced[packet.PacketIdentifier] = MarkOf(packet, table);
            if (table is not null && !places.ContainsKey(table.Database.Value) && broker.Databases.Find(table.Database) is { } database)
                places[table.Database.Value] = LogPlace.AtEnd(database.Engine.Positions).ToString();
        }
        _announcement = new Announcement([], places.ToImmutableDictionary(), broker.Clock.NowMs);
    }

    public void Begin(ushort id)
    {
        Release(id);
        (_beingStored ??= []).Add(id);
    }

    /// <param name="fault">Null: the publish is stored.</param>
    public void End(ushort id, MqttFault? fault)
    {
        if (_beingStored?.Remove(id) != true) return;
        if (fault is null) _received[id] = _announced?.GetValueOrDefault(id) ?? 0;

        // A busy node may have stored it all the same, which the next connection finds out.
        if (fault?.Reason != MqttReason.ServerBusy) _announced?.Remove(id);
    }

    /// <summary>False: no stored publish has the id.</summary>
    public bool Release(ushort id)
    {
        _inherited.Remove(id);
        return _received.Remove(id);
    }

    public bool IsBeingStored(ushort id) => _beingStored?.Contains(id) == true;

    public SessionState AddTo(SessionState state) => state with
    {
        Received = [.. _received.Keys],
        Doubted = _inherited.Where(id => _resumed.IsInDoubt(id) || (_wasCutOff && _resumed.MarkOf(id) != 0)).ToArray()
            is { Length: > 0 } doubted ? doubted : null,
        Announced = _announced is { Count: > 0 } ? _announcement! with { Ids = [.. _announced.Keys] } : null,
        Marks = _received.Concat(_announced ?? []).Where(each => each.Value != 0).ToImmutableDictionary() is { IsEmpty: false } marks ? marks : null,
    };

    private TopicTable? TableOf(MqttPublishPacket packet) => broker.Space.OwnerOf(packet.Topic);

    /// <summary>Sessions lie on every node, so they get no trace of a strict table's values.</summary>
    private uint MarkOf(MqttPublishPacket packet, TopicTable? table) => table is null || broker.Refuses(table, TableFeature.StoredKeys) is not null ? 0
        : (uint)(StableHash.Of(packet.Topic) ^ StableHash.Of(packet.Payload.IsSingleSegment ? packet.Payload.FirstSpan : packet.Payload.ToArray()));
}
