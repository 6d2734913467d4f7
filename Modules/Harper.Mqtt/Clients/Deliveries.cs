using System.Buffers.Binary;
using System.Collections.Immutable;
using Harper.Actors.Mqtt.Topics;
using Harper.Actors.Operations;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Permissions;
using Harper.Core.Storage;
using MQTTnet.Packets;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>Sends a client what its subscriptions match, as fast as it reads and acknowledges, and knows from where a durable session goes on.</summary>
internal sealed class Deliveries : IDisposable
{
    private const long RetryMs = 1000;

    /// <summary>A few retained records are read before the SUBACK leaves, so that what the client publishes after it is not among them too.</summary>
    private const int PagesInTurn = 16;

    private readonly MqttBroker _broker;
    private readonly Caller _caller;
    private readonly string _client;
    private readonly bool _isDurable, _isBridge;
    private readonly Subscriptions _subscriptions;
    private readonly PacketOutput _output;
    private readonly PublishWriter _writer;
    private readonly SendWindow<DeliverySource?> _window;

    /// <summary>What the last connection was sent, and this one has not met in the log yet.</summary>
    private readonly List<StoredDelivery> _sentBefore;

    /// <summary>The deliveries of the next publication that are still to be sent. It has several if shared subscriptions match.</summary>
    private readonly Queue<Delivery> _due = new();
    private RuledTopics? _ruled;
    private Publication? _dueOf;
    private bool _isPartlySent, _hasLetGo;
    private (RetainedWalk? Walk, WalkPlace? From) _beingRead;
    private long _retryAt;

    /// <summary>A record that is being read; nothing is sent until then.</summary>
    private Task _reading = Task.CompletedTask;

    public Deliveries(MqttBroker broker, Caller caller, StoredSession session, MqttConnectPacket connect, Subscriptions subscriptions, PacketOutput output)
    {
        (_broker, _caller, _client, _isDurable) = (broker, caller, session.Client, session.ExpirySeconds > 0);
        (_subscriptions, _output, _writer, _sentBefore) = (subscriptions, output, new PublishWriter(output, connect), [.. session.State.Sent]);
        _window = new(connect.ReceiveMaximum is > 0 and < MqttLimits.InFlight and var most
            ? most : MqttLimits.InFlight, session.State.LastId, session.State.Released);
        (_isBridge, Backlogs) = (Bridges.IsOne(connect), new Backlogs(broker, _client, subscriptions, _window, _sentBefore));
        if (session.State.Shown is { } shown) (_ruled = new RuledTopics(broker, _isDurable)).Resume(shown);
        foreach (var id in session.State.Released) output.Add(new MqttPubRelPacket { PacketIdentifier = id });
    }

    public required Action Wake { get; init; }

    public Backlogs Backlogs { get; }

    /// <summary>The output has a packet of QoS 2, which may leave only when the session is stored.</summary>
    public bool MustBeStored { get; set; }

    /// <summary>Counts what was sent and acknowledged.</summary>
    public long Steps { get; private set; }

    public int InFlight => _window.Count;

    /// <summary>Whether the client, and not the node, keeps the next publish from being sent.</summary>
    public bool IsHeldUp => !_output.HasRoom || !_window.HasRoom(qos: 1);

    public bool IsUpToDate => _subscriptions.Walking.Count == 0 && _subscriptions.Cursors.TrueForAll(static cursor => cursor.IsUpToDate);

    /// <summary>Takes a PUBACK, a PUBREC or a PUBCOMP.</summary>
    public void Acknowledge(MqttPacketWithIdentifier packet)
    {
        var id = packet.PacketIdentifier;
        Steps++;
        if (packet is MqttPubCompPacket) _window.Complete(id);
        else if (packet is not MqttPubRecPacket received) _window.Acknowledge(id, 1, awaitsCompletion: false);
        else if ((int)received.ReasonCode >= 0x80) _window.Acknowledge(id, 2, awaitsCompletion: false);
        else
        {
            MustBeStored |= _window.Acknowledge(id, 2, awaitsCompletion: true) && _isDurable;
            _output.Add(new MqttPubRelPacket { PacketIdentifier = id });
        }
    }

    /// <summary>Adds publishes to the output while there is room. Retained records go first, since the log has what happened after them.</summary>
    /// <returns>Whether more can be done at once.</returns>
    public bool Pump()
    {
        if (!_reading.IsCompleted || (_retryAt != 0 && Environment.TickCount64 < _retryAt)) return false;
        if (!_reading.IsCompletedSuccessfully)
        {
            // The holder of a record is away. The subscriber waits at its place.
            var failure = _reading.Exception?.InnerException;
            var fault = _broker.FaultOf(failure);

            // A damaged block may stay unreadable on this node.
            if (failure is StoreException) throw fault;
            (_reading, _retryAt) = (Task.CompletedTask, Environment.TickCount64 + RetryMs);
            return false;
        }
        _retryAt = 0;
        while (_subscriptions.Followed?.BeginNext() is { } beginning)
            if (!HasRead(beginning)) return false;

        // A feed that passes over this client would not know of the retained records that it is about to hold.
        if (_ruled is not null && _subscriptions.Walking.Count > 0) _subscriptions.Cursors.ForEach(static cursor => cursor.Rouse());
        for (var pages = 1; _subscriptions.Walking.Count > 0; pages++)
        {
            if (!PumpRetained(_subscriptions.Walking[0])) return false;
            if (pages == PagesInTurn || !_output.HasRoom) return true;
        }
        var cursors = _subscriptions.Cursors;
        if (_hasLetGo && IsHeldUp) return false;
        _hasLetGo = false;
        foreach (var inherited in Backlogs.Inherited)
        {
            if (!Pump(inherited)) return !_output.HasRoom;
        }
        foreach (var cursor in cursors)
        {
            if (Pump(cursor)) continue;

            // The next turn begins with another database, so that a busy one does not hold back the others.
            if (_due.Count == 0 && cursors.Count > 1 && cursors.Remove(cursor)) cursors.Add(cursor);
            return !_output.HasRoom;
        }
        if (_sentBefore.Count > 0 && IsUpToDate) _sentBefore.Clear();
        return _subscriptions.Followed is { } followed && PumpMoved(followed);
    }

    /// <summary>Keeps only places in the log, for a client that does not read.</summary>
    public void LetGo()
    {
        if (_due.Count > 0 && _isPartlySent) return;
        Reconsider();
        _hasLetGo = true;
        _subscriptions.Cursors.ForEach(static cursor => cursor.LetGo());
    }

    /// <summary>Called when the subscriptions have changed.</summary>
    public void Reconsider()
    {
        _due.Clear();
        _dueOf = null;
    }

    public void Dispose()
    {
        _ruled?.Dispose();
        Backlogs.Dispose();
    }

    /// <summary>What a later connection needs to go on.</summary>
    public SessionState State()
    {
        var places = _subscriptions.Cursors.ToDictionary(cursor => cursor.Name, cursor => cursor.Place);
        var walks = _subscriptions.Walking.ToDictionary(each => each, each => each.Walk == _beingRead.Walk && !_reading.IsCompleted
            ? _beingRead.From : each.Walk!.Place);
        var sent = _window.Sent.Where(each => each.Source is { Inheritance: null }).ToList();
        foreach (var (source, _) in Enumerable.Reverse(sent))
        {
            if (source!.Walker is { } walker) walks[walker] = source.Walk;
            else if (places.ContainsKey(source.Name.Database)) places[source.Name.Database] = source.Place!;
        }
        return new SessionState
        {
            Subscriptions =
            [
                .. _subscriptions.All.Select(each => each.Options with { Since = SinceOf(each, places), Walk = ToStore(walks.GetValueOrDefault(each)) }),
            ],
            Places = _subscriptions.Unopened.SetItems(places.Select(place => KeyValuePair.Create(place.Key, place.Value.ToString()))),
            Sent = [.. sent.Where(each => each.Source!.Walker is null).Select(each => new StoredDelivery(each.Source!.Name, each.Id)), .. _sentBefore],
            Late = LateOf(sent.Select(each => each.Source!)),
            Released = [.. _window.Released],
            LastId = _window.LastId,
            Rules = _ruled?.IsFull == true ? 0 : _subscriptions.Rules,
            Shown = _ruled?.ToStore(isSettled: sent.Count == 0),
        };
    }

    private static ImmutableDictionary<string, string>? SinceOf(Subscription subscription, Dictionary<string, LogPlace> places) =>
        subscription.Since?.Where(since => places.GetValueOrDefault(since.Key) is { } place && since.Value.IsAfter(place))
            .ToImmutableDictionary(since => since.Key, since => since.Value.Place.ToString()) is { IsEmpty: false } ahead ? ahead : null;

    private static List<uint>? With(List<uint>? ids, Subscription subscription) => subscription.Options.Id == 0 ? ids : [.. ids ?? [], subscription.Options.Id];

    private static Delivery Shared(Subscription subscription, Publication publication) => new(
        Math.Min(publication.Qos, subscription.Options.Qos), subscription.Options.RetainAsPublished && publication.IsRetained, With(null, subscription),
        subscription.Share);

    private static DeliveryName NameOf(Publication publication, in Delivery delivery) =>
        new(publication.Feed, publication.Transaction!.Stamp.Origin.Value, publication.Version, publication.Index, delivery.Seat?.Group.Filter);

    private static DeliverySource SourceOf(Publication publication, in Delivery delivery) =>
        new(NameOf(publication, delivery), publication.Before) { Seat = delivery.Seat, Late = publication.ToldAgainFor };

    /// <summary>A record is told again until the client has acknowledged it.</summary>
    private ImmutableDictionary<string, StoredLateness>? LateOf(IEnumerable<DeliverySource> sent)
    {
        var all = _subscriptions.UnopenedLate;
        foreach (var (name, late) in _subscriptions.Cursors.Select(cursor => (cursor.Name, cursor.Late))
            .Concat(sent.Where(source => source.Late is not null).Select(source => (source.Name.Database, source.Late)).Distinct()))
        {
            if (late?.Stored is { } stored) all = all.SetItem(name, stored);
        }
        return all.IsEmpty ? null : all;
    }

    /// <summary>Sessions lie on every node, so the records of a strict table are sent again from the first.</summary>
    private WalkPlace? ToStore(WalkPlace? place) => place is { Key: not null } && _subscriptions.Cursors.Exists(static cursor => !cursor.Feed.MayStoreKeys)
        ? place with { Key = null }
        : place;

    private bool PumpRetained(Subscription subscription)
    {
        var walk = subscription.Walk!;
        for (; walk.Peek() is { } record; walk.Pass())
        {
            if (subscription.Options.NoLocal && record.Properties?.Topic == _client) continue;
            var delivery = new Delivery(Math.Min(record.Qos, subscription.Options.Qos), Retain: true, With(null, subscription));
            if (!_output.HasRoom || !_window.HasRoom(delivery.Qos)) return !_output.HasRoom;
            Send(record, delivery, _isDurable ? new DeliverySource(default, null, subscription, walk.Place) : null, 0);
        }
        _beingRead = (walk, walk.Place);
        Steps++;
        return walk.Place is null ? _subscriptions.Walking.Remove(subscription) : HasRead(walk.ReadAsync());
    }

    /// <summary>Sends the records that the client has gained, and the deletes of those that it has lost.</summary>
    /// <returns>Whether more can be done at once.</returns>
    private bool PumpMoved(FollowedTables followed)
    {
        for (; followed.Page.TryPeek(out var record); followed.Page.Dequeue())
        {
            var matching = _subscriptions.Match(record.Topic).FindAll(each => each.Share is null);
            if (matching.MaxBy(each => each.Options.Qos) is not { } best) continue;
            var delivery = new Delivery(best.Options.Qos, best.Options.RetainAsPublished, matching.Aggregate((List<uint>?)null, With));
            if (!_output.HasRoom || !_window.HasRoom(delivery.Qos)) return !_output.HasRoom;

            // No place in the log brings it again, so a later connection gets all records anew if this one is not acknowledged.
            Send(record, delivery, _isDurable ? new DeliverySource(default, null, best, RetainedWalk.Beginning) : null, 0);
        }
        return followed.ReadNext(topic => _ruled?.IsShown(topic) == true, IsUpToDate) is { } reading && HasRead(reading);
    }

    private bool HasRead(Task reading)
    {
        if ((_reading = reading).IsCompletedSuccessfully) return true;
        reading.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(Wake);
        return false;
    }

    /// <returns>False: it had to stop before the end.</returns>
    private bool Pump(LogCursor cursor)
    {
        for (; cursor.Peek() is { } publication; cursor.Pass())
        {
            if (cursor.Leaves.Contains(publication.Table.Name)) continue;
            if (!_output.HasRoom) return false;
            if (_dueOf != publication) Consider(publication);
            if (_due.Count > 0 && publication.NeedsReading && !HasRead(publication.ReadAsync(_broker))) return false;
            for (; _due.TryPeek(out var delivery); _due.Dequeue(), _isPartlySent = true)
            {
                if (!_window.HasRoom(delivery.Qos)) return false;
                if (!publication.IsGone) SendLogged(publication, delivery);
            }
            _dueOf = null;
        }
        if (_ruled is not null) cursor.Rest(_ruled, table => RuledTopics.RuleOf(_broker, _caller, table));
        return true;
    }

    /// <returns>False: it had to stop before the end.</returns>
    private bool Pump(Inheritance inherited)
    {
        foreach (var cursor in inherited.Cursors)
        {
            for (; cursor.Peek() is { } publication; cursor.Pass())
            {
                var delivery = Shared(inherited.Heir, publication);
                if (cursor.Leaves.Contains(publication.Table.Name) || !inherited.Takes(publication, NameOf(publication, delivery))) continue;
                if (!_output.HasRoom || !_window.HasRoom(delivery.Qos) || (publication.NeedsReading && !HasRead(publication.ReadAsync(_broker)))) return false;
                if (!publication.IsGone) Send(publication, delivery, SourceOf(publication, delivery) with { Inheritance = inherited }, 0);
            }
        }
        return true;
    }

    /// <summary>Subscriptions that overlap share one publish, with the highest of their QoS. Each shared one stands for itself.</summary>
    private void Consider(Publication publication)
    {
        (_dueOf, _isPartlySent) = (publication, false);
        _due.Clear();
        Delivery? plain = null;
        foreach (var subscription in _subscriptions.Match(publication.Topic))
        {
            var options = subscription.Options;
            if (subscription.Since?.GetValueOrDefault(publication.Feed)?.IsAfter(publication) == true) continue;
            if (options.NoLocal && publication.Properties?.Topic == _client) continue;
            var (qos, retain) = (Math.Min(publication.Qos, options.Qos), options.RetainAsPublished && publication.IsRetained);
            if (subscription.Share is null)
                plain = new(Math.Max(qos, plain?.Qos ?? 0), retain || plain?.Retain == true, With(plain?.SubscriptionIds, subscription));
            else if (!publication.IsToldAgain && subscription.Share.Gets(publication)) _due.Enqueue(Shared(subscription, publication));
        }
        if (plain is { } one) _due.Enqueue(one);
    }

    private void SendLogged(Publication publication, Delivery delivery)
    {
        if (!_isDurable && delivery.Seat is null)
        {
            Send(publication, delivery, null, 0);
            return;
        }
        var source = SourceOf(publication, delivery);
        ushort? formerId = null;
        for (var index = 0; index < _sentBefore.Count && formerId is null; index++)
        {
            if (_sentBefore[index].Name != source.Name) continue;
            formerId = _sentBefore[index].Id;
            _sentBefore.RemoveAt(index);
        }
        if (formerId == 0) _window.Add(source, 0);
        else Send(publication, delivery, source, formerId ?? 0);
    }

    private RuledTopics.Verdict Judge(Publication publication, RowTest rule, in Delivery delivery)
    {
        RuledTopics.Admit(_broker, publication.Table, isShared: delivery.Seat is not null, _isDurable);
        var passes = rule.IsPlain ? rule.Passes(publication.Judged)
            : _subscriptions.Followed?.Shows(publication) ?? FollowedTables.IsShownNow(_broker, _caller, publication);
        var verdict = (_ruled ??= new RuledTopics(_broker, _isDurable)).Judge(publication, rule, passes);
        MustBeStored |= _isDurable && verdict == RuledTopics.Verdict.NewRecord;
        return verdict;
    }

    private void Send(Publication publication, Delivery delivery, DeliverySource? source, ushort formerId)
    {
        var permission = _caller.On(publication.Table.Database, publication.Table.Name);
        if (!permission.Granted.HasFlag(Grants.Read)) return;
        var rule = RuledTopics.RuleOf(_broker, _caller, publication.Table);
        var verdict = rule is null ? RuledTopics.Verdict.Record : Judge(publication, rule, delivery);
        if (verdict == RuledTopics.Verdict.Nothing) return;
        var hasLeft = verdict == RuledTopics.Verdict.Delete;
        if ((hasLeft ? publication.PayloadOfDelete : publication.PayloadFor(permission, rule is not null)) is not { } payload) return;
        var isWhole = permission.Attributes is null && rule is null;
        if (hasLeft || (rule is not null && publication.ShowsLaterRecord)) delivery = delivery with { HidesProperties = true };

        // Another broker would retain the null of a delete, and hand it in as a value.
        if (_isBridge && (hasLeft || publication.IsDelete)) (payload, isWhole) = (ReadOnlyMemory<byte>.Empty, false);
        var secondsLeft = hasLeft ? 0 : publication.Properties?.MessageExpiryInterval ?? 0;
        if (secondsLeft > 0)
        {
            var waited = Math.Floor(Math.Max(0, _broker.Clock.NowMs - publication.Version) / 1000);
            if (waited >= secondsLeft && formerId == 0) return;
            secondsLeft = (uint)Math.Max(1, secondsLeft - waited);
        }
        if (!_writer.TryWrite(publication, delivery, payload, isWhole, secondsLeft, isRepeated: formerId != 0, out var idPlace))
        {
            _broker.Meter.Refused(MqttReason.PacketTooLarge);
            return;
        }
        var id = _window.Add(source, delivery.Qos, formerId);
        if (id != 0) BinaryPrimitives.WriteUInt16BigEndian(idPlace, id);
        _output.AddPayload(payload);
        MustBeStored |= _isDurable && delivery.Qos == 2;
        publication.Counts.CountDelivered();
        Steps++;
    }
}
