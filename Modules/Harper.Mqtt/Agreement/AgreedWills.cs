using Harper.Actors.Mqtt.Clients;
using Harper.Actors.Operations;
using Harper.Core.Keys;
using Harper.Core.Mqtt;
using Harper.Core.Transactions;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Stored;

/// <summary>Publishes the retained wills of agreed tables.</summary>
internal sealed class AgreedWills : WillPolicy
{
    private const int MostAttempts = 50;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    public override bool NeedsMark => true;

    /// <summary>The cluster takes the will only if the record is still the one that this node has judged, so there is nothing to take back later.</summary>
    public override async Task<bool> TryPublishAsync(
        MqttBroker broker, Caller publisher, StoredSession session, MqttPublishPacket will, TopicTable table, RecordKey key)
    {
        for (var attempt = 1; !Wills.IsOfSuccessor(broker, session, table, key, out var version); attempt++)
        {
            var unchanged = version is null ? new WriteCondition { NoneMatch = [] } : new WriteCondition { UnmodifiedSince = version };
            var (fault, _) = await Publishes.StoreOneAsync(broker, publisher, session.Client, will, isTrial: false, unchanged).ConfigureAwait(false);
            if (fault is null) break;
            if (fault.Reason != MqttReason.PayloadInvalid || fault.IsLasting || attempt == MostAttempts) throw fault;
            await Task.Delay(Pause, CancellationToken.None).ConfigureAwait(false);
        }

        return true;
    }
}
