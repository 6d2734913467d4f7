using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Harper.Actors.Mqtt.Stored;
using Harper.Core.Mqtt;
using Harper.Core.Operations;
using Harper.Core.Schema;
using MQTTnet.Formatter;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>Takes a connection from its CONNECT to its actor, and closes it after that.</summary>
internal static class ClientConnection
{
    private static readonly TimeSpan ConnectDeadline = TimeSpan.FromSeconds(10), CloseDeadline = TimeSpan.FromMilliseconds(500);

    /// <summary>A slow client answers the packets before the DISCONNECT first, and would fail on a closed socket before it reads the reason.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(5);

    public static async Task ServeAsync(MqttBroker broker, IDuplexPipe pipe, MqttIdentify identify)
    {
        using var input = new PacketInput(broker, pipe.Input);
        if (await OpenAsync(broker, input, pipe.Output, identify).ConfigureAwait(false) is not var (conversation, keeper, output)) return;
        broker.Meter.AddClients(1);
        var reading = input.RunAsync(conversation.Wake);
        var farewell = await conversation.Ended.ConfigureAwait(false);
        broker.Meter.AddClients(-1);
        if (farewell.Fault is { Reason: not (MqttReason.ShuttingDown or MqttReason.SessionTakenOver) } fault) broker.Refused(farewell.Session.Client, fault);
        _ = keeper.LeaveAsync(farewell);
        input.End();
        await reading.ConfigureAwait(false);
        await output.EndAsync(CloseDeadline).ConfigureAwait(false);
        if (farewell.Fault is not null && output.IsFive) await input.LingerAsync(Linger).ConfigureAwait(false);
    }

    /// <summary>Null: the client was refused, or went away.</summary>
    private static async Task<(Conversation, SessionKeeper, PacketOutput)?> OpenAsync(MqttBroker broker, PacketInput input, PipeWriter writer,
        MqttIdentify identify)
    {
        MqttConnectPacket? connect = null;
        SessionKeeper? keeper = null;
        try
        {
            using (var late = new CancellationTokenSource(ConnectDeadline)) connect = await input.ReadConnectAsync(late.Token).ConfigureAwait(false);
            if (connect is null) return null;
            var output = new PacketOutput(writer, input.Version);
            var logIn = await LogInAsync(connect, identify).ConfigureAwait(false);
            var (session, isAssigned) = (await SessionOfAsync(broker, connect, logIn, output.IsFive).ConfigureAwait(false), connect.ClientId.Length == 0);
            var welcome = Welcome(broker.Limits, connect, session, output.IsFive);
            if (!Fits(connect, welcome)) throw new MqttFault(MqttReason.PacketTooLarge, "The client's Maximum Packet Size is too small for the CONNACK");
            await broker.StartAsync().ConfigureAwait(false);
            (keeper, welcome.IsSessionPresent) = await SessionOpening.OpenAsync(broker, session, logIn.Caller, isAssigned).ConfigureAwait(false);
            output.Add(welcome);
            var conversation = new Conversation(broker, logIn, keeper, connect, input, output);
            broker.Adopt(conversation);
            return (conversation, keeper, output);
        }
        catch (Exception failure) when (connect is null && PacketOutput.IsLostConnection(failure))
        {
            return null;
        }
        catch (Exception failure)
        {
            if (keeper is not null) _ = keeper.LeaveAsync(new Farewell(keeper.Presence.Session! with { Will = null }, null, []));
            await RefuseAsync(broker, connect, broker.FaultOf(failure), input.Version, writer).ConfigureAwait(false);
            return null;
        }
    }

    private static async Task<MqttLogIn> LogInAsync(MqttConnectPacket connect, MqttIdentify identify)
    {
        if (connect.AuthenticationMethod is not null) throw new MqttFault(MqttReason.BadAuthenticationMethod, "Log in with a name and a password");
        try
        {
            return await identify(connect.Username, connect.Password).ConfigureAwait(false);
        }
        catch (OperationError refusal) when (refusal.Status == 401)
        {
            throw new MqttFault(string.IsNullOrEmpty(connect.Username) ? MqttReason.NotAuthorized : MqttReason.BadUserOrPassword, refusal.Message);
        }
    }

    private static async Task<StoredSession> SessionOfAsync(MqttBroker broker, MqttConnectPacket connect, MqttLogIn logIn, bool isFive)
    {
        if (Encoding.UTF8.GetByteCount(connect.ClientId) > MqttLimits.ClientIdBytes)
            throw new MqttFault(MqttReason.ClientIdNotValid, $"A client id has at most {MqttLimits.ClientIdBytes} bytes");
        if (connect.ClientId.Length == 0 && !connect.CleanSession && !isFive)
            throw new MqttFault(MqttReason.ClientIdNotValid, "A durable session needs a client id");
        var client = connect.ClientId.Length > 0 ? connect.ClientId : Guid.NewGuid().ToString();
        var expiry = isFive ? connect.SessionExpiryInterval : connect.CleanSession ? 0 : uint.MaxValue;
        var will = connect.WillFlag ? WillOf(connect) : null;

        // A will that would be refused later is refused now, while the client can hear it.
        if (will is not null && await RefusalOfAsync(broker, logIn, client, will).ConfigureAwait(false) is { } refusal)
            will = refusal.IsLasting && Bridges.IsNotice(will.Topic) ? null : throw refusal;
        var claims = logIn.Caller.Pass is null ? null : logIn.Caller.Claims?.GetRawText() ?? "{}";
        return new StoredSession(client, broker.Self.Value, logIn.Caller.User ?? "", broker.Clock.NowMs)
        {
            IsConnected = true,
            BeganClean = connect.CleanSession,
            IsLocal = logIn.Caller is { User: null, SuperUser: true },
            ExpirySeconds = Math.Min(expiry, broker.Limits.SessionExpiry),
            Will = will is null ? null : new StoredWill(PacketCodec.Store(will), connect.WillDelayInterval, claims),
        };
    }

    private static async Task<MqttFault?> RefusalOfAsync(MqttBroker broker, MqttLogIn logIn, string client, MqttPublishPacket will)
    {
        if ((await Publishes.StoreOneAsync(broker, logIn.Caller, client, will, isTrial: true).ConfigureAwait(false)).Fault is { } refusal)
            return new MqttFault(refusal.Reason, $"The will cannot be published. {refusal.Message}") { IsLasting = refusal.IsLasting };
        return broker.Refuses(broker.Space.Resolve(will.Topic).Table, TableFeature.Will) is { } words
            ? new MqttFault(MqttReason.NotAuthorized, words) : null;
    }

    private static MqttPublishPacket WillOf(MqttConnectPacket connect) => new()
    {
        Topic = connect.WillTopic,
        Payload = new ReadOnlySequence<byte>(connect.WillMessage ?? []),
        QualityOfServiceLevel = connect.WillQoS,
        Retain = connect.WillRetain,
        ContentType = connect.WillContentType,
        CorrelationData = connect.WillCorrelationData,
        MessageExpiryInterval = connect.WillMessageExpiryInterval,
        PayloadFormatIndicator = connect.WillPayloadFormatIndicator,
        ResponseTopic = connect.WillResponseTopic,
        UserProperties = connect.WillUserProperties,
    };

    /// <summary>Also sets the keep-alive of the CONNECT to the one that holds.</summary>
    private static MqttConnAckPacket Welcome(MqttLimits limits, MqttConnectPacket connect, StoredSession session, bool isFive)
    {
        var welcome = Answer(MqttReason.Success);
        welcome.MaximumPacketSize = (uint)limits.PacketBytes;
        (welcome.ReceiveMaximum, welcome.TopicAliasMaximum) = (MqttLimits.InFlight, MqttLimits.Aliases);
        if (connect.ClientId.Length == 0) welcome.AssignedClientIdentifier = session.Client;
        if (session.ExpirySeconds != connect.SessionExpiryInterval) welcome.SessionExpiryInterval = session.ExpirySeconds;
        if (isFive && limits.KeepAlive > 0 && (connect.KeepAlivePeriod == 0 || connect.KeepAlivePeriod > limits.KeepAlive))
            connect.KeepAlivePeriod = welcome.ServerKeepAlive = limits.KeepAlive;
        return welcome;
    }

    private static MqttConnAckPacket Answer(MqttReason reason) => new()
    {
        ReasonCode = (MqttConnectReasonCode)reason,
        MaximumQoS = MqttQualityOfServiceLevel.ExactlyOnce,
        RetainAvailable = true,
        SharedSubscriptionAvailable = true,
        SubscriptionIdentifiersAvailable = true,
        WildcardSubscriptionAvailable = true,
    };

    private static bool Fits(MqttConnectPacket? connect, MqttConnAckPacket answer) =>
        connect is not { MaximumPacketSize: > 0 } || PacketCodec.Head(MqttProtocolVersion.V500, answer).Length <= connect.MaximumPacketSize;

    private static Task RefuseAsync(MqttBroker broker, MqttConnectPacket? connect, MqttFault fault, MqttProtocolVersion version, PipeWriter writer)
    {
        var client = connect?.ClientId;
        broker.Refused(client?[..Math.Min(client.Length, MqttLimits.ClientIdBytes)] ?? "", fault);

        // Before MQTT 5, a CONNECT that breaks the standard gets no answer.
        if (version != MqttProtocolVersion.V500 && client is null && fault.Reason != MqttReason.UnsupportedVersion) return Task.CompletedTask;
        var output = new PacketOutput(writer, version == MqttProtocolVersion.Unknown ? MqttProtocolVersion.V311 : version);
        var answer = Answer(fault.Reason);
        (answer.ReturnCode, answer.ReasonString) = ((MqttConnectReturnCode)fault.OldConnectCode, fault.Message[..Math.Min(fault.Message.Length, 250)]);
        if (!Fits(connect, answer)) answer.ReasonString = null;
        if (Fits(connect, answer)) output.Add(answer);
        return output.EndAsync(CloseDeadline);
    }
}
