using Harper.Actors.Operations;
using Harper.Core.Agreement;
using Harper.Core.Keys;
using Harper.Core.Mqtt;
using Harper.Core.Records;
using Harper.Core.Residency;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Stored;

/// <summary>What a table adds to the way of a retained will. An ordinary one adds nothing, and an agreed one has <see cref="AgreedWills"/>.</summary>
internal class WillPolicy
{
    private static readonly WillPolicy Ordinary = new(), Agreed = new AgreedWills();

    /// <summary>The stamp of a change does not tell which node took it, so each retained publish carries <see cref="MarkOf"/> its node.</summary>
    public virtual bool NeedsMark => false;

    public static WillPolicy Of(TopicTable table) => table.Definition.IsAgreed ? Agreed : Ordinary;

    /// <summary>A stored publish has this as a subscription identifier, which nobody is sent.</summary>
    public static uint MarkOf(string node) => (uint)(StableHash.Of(node) % ((1 << 28) - 1)) + 1;

    public static bool HasMarkOf(string node, Stamp stamp, MqttPublishPacket publish) =>
        AgreedOrigin.Is(stamp.Origin) && publish.SubscriptionIdentifiers?.Contains(MarkOf(node)) == true;

    /// <summary>False: the will takes the usual way.</summary>
    public virtual Task<bool> TryPublishAsync(
        MqttBroker broker, Caller publisher, StoredSession session, MqttPublishPacket will, TopicTable table, RecordKey key) => Task.FromResult(false);
}
