using Harper.Actors.Mqtt.Stored;
using Harper.Actors.Users;
using Harper.Core.Mqtt;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>How a connection has ended.</summary>
/// <param name="Session">With the will only if that is to be published.</param>
/// <param name="Fault">Null: the client ended it.</param>
internal sealed record Farewell(StoredSession Session, MqttFault? Fault, IReadOnlyList<ShareSeat> Seats)
{
    /// <summary>What it leaves of the backlogs of others, and of subscriptions that it has ended.</summary>
    public IReadOnlyList<ShareMember> Backlogs { get; init; } = [];
}

/// <summary>The packets of one connection after its CONNECT. Only its actor calls it, and it never waits: it asks for a turn when a task has ended.</summary>
internal sealed class Conversation : IDisposable
{
    private const long RenewEveryMs = 600_000, StalledMs = 1000, IdentifyEveryMs = 30_000;

    private readonly MqttBroker _broker;
    private readonly MqttLogIn _logIn;
    private readonly Presence _presence;
    private readonly SessionKeeper _keeper;
    private readonly PacketInput _input;
    private readonly PacketOutput _output;
    private readonly Publishes _publishes;
    private readonly Subscriptions _subscriptions;
    private readonly Deliveries _deliveries;
    private readonly Requests _requests;
    private readonly Action _wake;
    private readonly long _silenceMs;
    private readonly Queue<Incoming> _waiting = new();
    private readonly TaskCompletionSource<Farewell> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private List<Incoming> _taken = [];
    private StoredSession _session;
    private MqttFault? _fault;

    /// <summary>What the output waits for, because it promises something that is being stored.</summary>
    private Task? _gate;
    private Task? _lastAwaited, _lastWriting;
    private long _publishedWeight, _storedAt, _storedSteps, _movedAt, _movedSteps, _identifiedAt;
    private bool _hasResumed, _hasLastPacket, _isSilent;

    public Conversation(MqttBroker broker, MqttLogIn logIn, SessionKeeper keeper, MqttConnectPacket connect, PacketInput input, PacketOutput output)
    {
        (_broker, _logIn, _keeper, _presence, _input, _output) = (broker, logIn, keeper, keeper.Presence, input, output);
        (_session, _silenceMs, _wake) = (_presence.Session!, connect.KeepAlivePeriod * 1500L, () => _presence.Wake?.Invoke());
        _storedAt = _movedAt = _identifiedAt = Environment.TickCount64;
        _publishes = new Publishes(broker, logIn.Caller, _session.Client) { IsOfBridge = Bridges.IsOne(connect), NamesOnceIds = IsDurable };
        _subscriptions = new Subscriptions(broker, logIn.Caller, _session.Client, _wake) { HasBridgeMark = connect.TryPrivate };
        _deliveries = new Deliveries(broker, logIn.Caller, _session, connect, _subscriptions, output) { Wake = _wake };
        _requests = new Requests(broker, _session, connect, _publishes, _subscriptions, _deliveries.Backlogs, output);
    }

    public Task<Farewell> Ended => _ended.Task;

    public Action Wake => _wake;

    public bool IsClosing { get; private set; }

    public IEnumerable<KeyValuePair<string, object?>> Figures =>
    [
        new("client", _session.Client), new("user", _session.User), new("subscriptions", _subscriptions.All.Count), new("in flight", _deliveries.InFlight),
        new("up to date", _deliveries.IsUpToDate), new("durable", IsDurable),
    ];

    private bool IsDurable => _session.ExpirySeconds > 0;

    public void Begin(Action wake)
    {
        (_presence.HasRights, _presence.Wake) = (_logIn.HasRights, wake);
        wake();
    }

    /// <summary>Does all that can be done now. False: the connection has ended.</summary>
    public bool Turn()
    {
        if (Ended.IsCompleted) return false;
        try
        {
            if (_gate is null || PassGate()) Work();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            Close(_broker.FaultOf(failure));
        }
        if (_gate is not null) WakeAfter(_gate);
        else if (_publishes.Oldest is { } commit) WakeAfter(commit);
        else if (IsClosing) End();
        return !Ended.IsCompleted;
    }

    /// <summary>Called when the actor has stopped. If that was not its own doing, the session stays as it was stored last.</summary>
    public void Dispose()
    {
        (_presence.Wake, _presence.HasRights) = (null, null);
        _subscriptions.Dispose();
        _deliveries.Dispose();
        _ended.TrySetResult(new Farewell(_presence.Session!, new MqttFault(MqttReason.Unspecified, "The session has failed"), _subscriptions.Seats));
    }

    private void Work()
    {
        var now = Environment.TickCount64;
        if (!_hasResumed && !IsClosing)
        {
            _subscriptions.Resume(_session.State);
            _hasResumed = true;

            // The CONNACK promises the subscriptions of the session, so it waits until messages come to their seats.
            _requests.Awaited.AddRange(_subscriptions.Seats.Select(seat => _deliveries.Backlogs.TakeAsync(seat, _session.ExpirySeconds)));
        }
        if (_output.IsClogged) Flush();
        if (!_logIn.HasRights()) Close(MqttFault.Of(LastingRights.Lost()));
        Answer();
        if (!IsClosing) Receive();
        Answer();

        // A client that connects again at once may have packets waiting on its old connection, such as its DISCONNECT.
        if (_presence.Ending.IsCompleted && (_waiting.Count == 0 || _output.IsClogged)) Close(_presence.Ending.Result.Fault);
        var hasMore = false;
        if (!IsClosing)
        {
            _subscriptions.Refresh();
            hasMore = _deliveries.Pump();
            Look(now);
        }
        var awaited = _requests.Awaited;
        if (IsDurable && (_requests.MustBeStored || _deliveries.MustBeStored)) awaited.Add(Store(now, _requests.HasSubscribed));
        _requests.MustBeStored = _requests.HasSubscribed = _deliveries.MustBeStored = false;
        if (awaited.Count > 0) _gate = Task.WhenAll(awaited);
        else Flush();
        awaited.Clear();
        if (_gate is null && _output.Writing.IsCompleted && (hasMore || (_waiting.Count > 0 && !IsClosing && _publishes.Oldest is null))) _wake();
    }

    private bool PassGate()
    {
        if (!_gate!.IsCompleted) return false;
        (var gate, _gate) = (_gate, null);
        if (gate.IsCompletedSuccessfully) Flush();
        else
        {
            _output.Discard();
            _isSilent = true;
            Close(_broker.FaultOf(gate.Exception?.InnerException));
        }
        return true;
    }

    private void Flush()
    {
        _output.Flush();
        if (_output.Writing.IsCompleted ? _output.IsEmpty : _lastWriting == _output.Writing) return;
        (_lastWriting = _output.Writing).ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_wake);
    }

    private void WakeAfter(Task task)
    {
        if (task.IsCompleted) _wake();
        else if (_lastAwaited != task) (_lastAwaited = task).ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_wake);
    }

    private void Answer()
    {
        while (_publishes.TakeDone() is { } outcomes)
        {
            foreach (var outcome in outcomes)
            {
                if (_requests.Answer(outcome, _isSilent) is not { } fault) continue;
                _isSilent = true;
                Close(fault);
            }
        }
        if (_publishes.Oldest is not null) return;
        _input.Done(_publishedWeight);
        _publishedWeight = 0;
    }

    /// <summary>Acknowledgements and pings count at once. All other packets keep their order, and wait for the publishes before them.</summary>
    private void Receive()
    {
        if (_output.IsClogged) return;
        var done = 0L;
        foreach (var incoming in _taken = _input.Take(_taken))
        {
            if (_hasLastPacket || TakeAtOnce(incoming)) done += incoming.Weight;
        }
        _taken.Clear();
        if (_publishes.Oldest is null) done += CarryOut();
        _input.Done(done);
    }

    private bool TakeAtOnce(Incoming incoming)
    {
        try
        {
            switch (incoming.Packet)
            {
                case MqttPubAckPacket or MqttPubRecPacket or MqttPubCompPacket:
                    _deliveries.Acknowledge((MqttPacketWithIdentifier)incoming.Packet);
                    return true;
                case MqttPingReqPacket:
                    _output.Add(MqttPingRespPacket.Instance);
                    return true;
                case MqttPublishPacket publish:
                    _requests.Admit(publish, isUnread: incoming.Fault is not null);
                    break;
            }
        }
        catch (MqttFault fault)
        {
            incoming = new Incoming(null, Fault: fault);
        }
        _hasLastPacket = incoming.Packet is null or MqttDisconnectPacket;
        _waiting.Enqueue(incoming);
        return false;
    }

    /// <returns>The weight of the packets that are done with.</returns>
    private long CarryOut()
    {
        var done = 0L;
        for (var hasPublished = false; !IsClosing && _waiting.TryPeek(out var next); _waiting.Dequeue())
        {
            if (next.Packet is MqttPublishPacket publish)
            {
                if (next.Fault is null && _requests.Once.IsUnannounced(publish))
                {
                    if (!hasPublished) Announce();
                    break;
                }
                if (!_requests.TryPublish(publish, next.Fault)) break;
                (hasPublished, _publishedWeight) = (true, _publishedWeight + next.Weight);
                continue;
            }
            if (hasPublished && (next.Packet is not MqttPubRelPacket release || _requests.Once.IsBeingStored(release.PacketIdentifier))) break;
            done += next.Weight;
            CarryOut(next);
        }
        _publishes.Commit();
        return done;
    }

    private void Announce()
    {
        _requests.Once.Announce(_waiting.Where(incoming => incoming.Fault is null).Select(incoming => incoming.Packet).OfType<MqttPublishPacket>());
        _requests.MustBeStored = true;
    }

    private void CarryOut(Incoming incoming)
    {
        switch (incoming.Packet)
        {
            case MqttPubRelPacket release:
                _requests.Release(release.PacketIdentifier);
                break;
            case MqttSubscribePacket subscribe:
                _requests.Subscribe(subscribe);
                break;
            case MqttUnsubscribePacket unsubscribe:
                _requests.Unsubscribe(unsubscribe);
                _deliveries.Reconsider();
                break;
            case MqttDisconnectPacket { SessionExpiryInterval: > 0 } when !IsDurable:
                throw MqttFault.Protocol("A session that began without an expiry cannot get one");
            case MqttDisconnectPacket disconnect:
                if (incoming.NamesExpiry) _session = _session with { ExpirySeconds = Math.Min(disconnect.SessionExpiryInterval, _broker.Limits.SessionExpiry) };
                if (disconnect.ReasonCode == MqttDisconnectReasonCode.NormalDisconnection) _session = _session with { Will = null };
                Close(null);
                break;
            default:
                Close(incoming.Packet is null ? incoming.Fault : MqttFault.Protocol($"A client cannot send {incoming.Packet.GetRfcName()} now"));
                break;
        }
    }

    /// <summary>Does what is due by the time, and says when that is next.</summary>
    private void Look(long now)
    {
        var (steps, isUpToDate) = (_deliveries.Steps, _deliveries.IsUpToDate);
        var silentAt = _silenceMs == 0 ? long.MaxValue : _input.HeardAt + _silenceMs;

        // While the node is slow to store, it does not read, and the silence is not the client's.
        if (now > silentAt && _publishes.Oldest is null && (_waiting.Count == 0 || _output.IsClogged))
            Close(new MqttFault(MqttReason.KeepAliveTimeout, "Nothing came within one and a half times the keep-alive"));
        if (steps != _movedSteps || isUpToDate) (_movedAt, _movedSteps) = (now, steps);
        else if (now - _movedAt >= StalledMs && _deliveries.IsHeldUp) _deliveries.LetGo();
        var storeAt = !_keeper.IsStored ? long.MaxValue : _storedAt + (IsDurable && steps != _storedSteps ? _deliveries.Backlogs.StoreEveryMs : RenewEveryMs);
        if (now >= storeAt) _ = Store(now, awaitsPeers: false);
        if (_logIn.Identify is { } identify && now - _identifiedAt >= IdentifyEveryMs)
        {
            _identifiedAt = now;
            _ = IdentifyAsync(identify);
        }
        if (_deliveries.Backlogs.Look(now, steps, _session.ExpirySeconds, _wake)) _wake();
        var identifyAt = _logIn.Identify is null ? long.MaxValue : _identifiedAt + IdentifyEveryMs;
        _presence.DueAt = isUpToDate && _subscriptions.Seats.Count == 0 ? Math.Min(Math.Min(silentAt, storeAt), identifyAt) : now;
    }

    private async Task IdentifyAsync(Func<ValueTask<bool>> identify)
    {
        if (!await identify().ConfigureAwait(false)) _presence.End(new Ending(MqttFault.Of(LastingRights.Lost())));
    }

    private Task Store(long now, bool awaitsPeers)
    {
        (_storedAt, _storedSteps) = (now, _deliveries.Steps);
        if (_subscriptions.Seats.Count > 0) _keeper.Follow(_deliveries.Backlogs.StoreAsync(now, _storedSteps));
        return _keeper.StoreAsync(Snapshot(), awaitsPeers);
    }

    private StoredSession Snapshot() =>
        !_hasResumed ? _session : _session with { State = IsDurable ? _requests.Once.AddTo(_deliveries.State()) : new() };

    private void Close(MqttFault? fault)
    {
        if (!IsClosing) (IsClosing, _fault) = (true, fault);
        _publishes.Commit();
    }

    private void End()
    {
        if (_fault is not null && _output.IsFive)
            _output.Add(new MqttDisconnectPacket { ReasonCode = (MqttDisconnectReasonCode)_fault.Reason, ReasonString = _requests.ReasonOf(_fault) });
        _ended.SetResult(new Farewell(Snapshot(), _fault, _subscriptions.Seats) { Backlogs = _deliveries.Backlogs.End() });
    }
}
