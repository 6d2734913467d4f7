using Harper.Core.Mqtt;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>Carries out a client's publishes, releases, subscribes and unsubscribes, and answers them.</summary>
internal sealed class Requests(
    MqttBroker broker, StoredSession session, MqttConnectPacket connect, Publishes publishes, Subscriptions subscriptions, Backlogs backlogs,
    PacketOutput output)
{
    private const int ReasonChars = 250, AcknowledgementHeaderBytes = 6;

    private readonly bool _takesReasons = connect.MaximumPacketSize is 0 or > 4 * ReasonChars + 2048;
    private readonly uint _maximumPacketSize = connect.MaximumPacketSize;
    private readonly bool _asksForReasons = connect.RequestProblemInformation;
    private readonly (string Client, uint Expiry) _session = (session.Client, session.ExpirySeconds);
    private Dictionary<ushort, string>? _aliases;
    private int _unanswered;

    public OncePublishes Once { get; } = new(broker, session);

    /// <summary>The output has an answer that may leave only when the session is stored.</summary>
    public bool MustBeStored { get; set; }

    /// <summary>The output has a SUBACK, which other nodes must honour too.</summary>
    public bool HasSubscribed { get; set; }

    /// <summary>What must end before the output may leave.</summary>
    public List<Task> Awaited { get; } = [];

    /// <summary>The text for a DISCONNECT.</summary>
    public string? ReasonOf(MqttFault? fault) => fault is null || !_takesReasons ? null : fault.Message[..Math.Min(fault.Message.Length, ReasonChars)];

    /// <summary>Checks a publish when it arrives, and gives it the topic of its alias.</summary>
    /// <param name="isUnread">Only its id is known, since it is refused anyway.</param>
    /// <exception cref="MqttFault">The publish breaks the standard.</exception>
    public void Admit(MqttPublishPacket packet, bool isUnread)
    {
        if (output.IsFive && packet.QualityOfServiceLevel != 0 && ++_unanswered > MqttLimits.InFlight)
            throw new MqttFault(MqttReason.ReceiveMaximumExceeded, $"At most {MqttLimits.InFlight} publishes may wait for their acknowledgement");
        if (isUnread) return;
        if (packet.TopicAlias > MqttLimits.Aliases) throw new MqttFault(MqttReason.AliasInvalid, $"A topic alias is at most {MqttLimits.Aliases}");
        if (packet.TopicAlias != 0 && packet.Topic.Length > 0) (_aliases ??= [])[packet.TopicAlias] = packet.Topic;
        else if (packet.TopicAlias != 0)
            packet.Topic = _aliases?.GetValueOrDefault(packet.TopicAlias) ?? throw MqttFault.Protocol("The topic alias is not set");

        // A repeat has ended a connection already, and is refused like any other wrong topic.
        if (!packet.Dup && !TopicFilter.IsTopic(packet.Topic)) throw new MqttFault(MqttReason.TopicInvalid, "A topic is not empty, and has no wildcards");
    }

    /// <summary>False: the publish must wait until the earlier ones are stored.</summary>
    /// <param name="refusal">Not null: why it was not read.</param>
    public bool TryPublish(MqttPublishPacket packet, MqttFault? refusal)
    {
        var isOnce = OncePublishes.Is(packet);
        var isInDoubt = isOnce && packet.Dup && refusal is null && Once.IsInDoubt(packet);
        if (isOnce && Once.IsRepeat(packet)) publishes.Repeat(packet.PacketIdentifier);
        else if (refusal is not null) publishes.Refuse(packet, refusal);
        else if (!publishes.TryAdd(packet)) return false;
        else if (isOnce) Once.Begin(packet.PacketIdentifier);
        if (isInDoubt) broker.Meter.Doubted(_session.Client, broker.Clock.NowMs);
        return true;
    }

    /// <returns>Why the connection must end; null: it need not.</returns>
    public MqttFault? Answer(PublishOutcome outcome, bool isSilent)
    {
        var (id, qos, fault) = (outcome.Id, outcome.Qos, outcome.Fault);
        if (qos == 2) Once.End(id, fault);
        if (fault is not null)
        {
            // Before MQTT 5 only the end of the connection can say no, and a client may send the publish again after it. That is right while the node is
            // busy. After a lasting refusal it would never get to the publishes behind that one.
            var cannotBeTold = !output.IsFive && qos > 0;
            var isDropped = cannotBeTold && fault.IsLasting && (_session.Expiry > 0 || outcome.IsRepeat || publishes.IsOfBridge);
            if (isDropped && !isSilent) broker.Dropped(_session.Client, outcome.Topic, fault);
            else broker.Refused(_session.Client, fault);
            if (fault.Reason == MqttReason.ServerBusy || (cannotBeTold && !isDropped)) return fault;
        }
        if (qos == 0 || isSilent) return null;
        var (code, reason) = ((int)(fault?.Reason ?? 0), _asksForReasons ? ReasonOf(fault) : null);
        if (qos == 1) output.Add(new MqttPubAckPacket { PacketIdentifier = id, ReasonCode = (MqttPubAckReasonCode)code, ReasonString = reason });
        else output.Add(new MqttPubRecPacket { PacketIdentifier = id, ReasonCode = (MqttPubRecReasonCode)code, ReasonString = reason });
        if (qos == 1 || fault is not null) _unanswered--;
        return null;
    }

    public void Release(ushort id)
    {
        var isKnown = Once.Release(id);
        output.Add(new MqttPubCompPacket { PacketIdentifier = id, ReasonCode = isKnown ? default : MqttPubCompReasonCode.PacketIdentifierNotFound });
        if (isKnown) (_unanswered, MustBeStored) = (Math.Max(0, _unanswered - 1), true);
    }

    /// <exception cref="MqttFault">The packet breaks the standard.</exception>
    public void Subscribe(MqttSubscribePacket packet)
    {
        RequireRoomForAcknowledgement(packet.TopicFilters.Count);
        var answer = new MqttSubAckPacket { PacketIdentifier = packet.PacketIdentifier, ReasonCodes = [] };
        foreach (var filter in packet.TopicFilters)
        {
            if (filter.NoLocal && filter.Topic.StartsWith("$share/", StringComparison.Ordinal))
                throw MqttFault.Protocol("A shared subscription has no No Local");
            try
            {
                var options = new StoredSubscription(
                    filter.Topic, (byte)filter.QualityOfServiceLevel, filter.NoLocal, filter.RetainAsPublished, packet.SubscriptionIdentifier);
                var subscription = subscriptions.Subscribe(options, (int)filter.RetainHandling, isDurable: _session.Expiry > 0);
                if (subscription.Share is { } seat) Awaited.Add(backlogs.TakeAsync(seat, _session.Expiry));

                // A feed that begins leaves earlier changes to the retained records, and its clock may take a change after the SUBACK for an earlier one.
                if (subscription.Walk is null)
                    Awaited.AddRange(subscriptions.Cursors.Select(cursor => cursor.Feed.Ready).Where(ready => !ready.IsCompletedSuccessfully));
                answer.ReasonCodes.Add((MqttSubscribeReasonCode)options.Qos);
                MustBeStored = HasSubscribed = true;
            }
            catch (MqttFault fault) when (fault.Reason != MqttReason.ServerBusy)
            {
                // A SUBACK cannot ask for a retry, so a temporary refusal ends the connection instead.
                broker.Refused(_session.Client, fault);
                answer.ReasonCodes.Add((MqttSubscribeReasonCode)fault.Reason);
                if (_asksForReasons) answer.ReasonString ??= ReasonOf(fault);
            }
        }
        output.Add(answer);
    }

    public void Unsubscribe(MqttUnsubscribePacket packet)
    {
        RequireRoomForAcknowledgement(packet.TopicFilters.Count);
        var answer = new MqttUnsubAckPacket { PacketIdentifier = packet.PacketIdentifier, ReasonCodes = [] };
        foreach (var filter in packet.TopicFilters)
        {
            if (subscriptions.Find(filter)?.Share is { } seat) Awaited.Add(backlogs.UnsubscribeAsync(seat));
            var ended = subscriptions.Unsubscribe(filter);
            answer.ReasonCodes.Add(ended is null ? MqttUnsubscribeReasonCode.NoSubscriptionExisted : MqttUnsubscribeReasonCode.Success);
            MustBeStored |= ended is not null;
        }
        output.Add(answer);
    }

    /// <summary>A SUBACK or UNSUBACK has one byte for each filter, and cannot be split.</summary>
    private void RequireRoomForAcknowledgement(int filters)
    {
        if (_maximumPacketSize == 0 || AcknowledgementHeaderBytes + filters <= _maximumPacketSize) return;
        throw new MqttFault(MqttReason.PacketTooLarge, "The acknowledgement would exceed the client's Maximum Packet Size: send fewer filters at once");
    }
}
