using System.Collections.Immutable;
using Harper.Actors.Mqtt.Stored;
using Harper.Actors.Mqtt.Topics;
using Harper.Core.Identity;
using Harper.Core.Mqtt;
using Harper.Core.Records;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>
/// Stores what a connection has not acknowledged of its shared subscriptions, and takes on what other members have left. The member that has been connected
/// longest does that, so all nodes know who it is without asking.
/// </summary>
/// <param name="sentBefore">What the last connection was sent, and this one has not met in the log yet.</param>
internal sealed class Backlogs(
    MqttBroker broker, string client, Subscriptions subscriptions, SendWindow<DeliverySource?> window, List<StoredDelivery> sentBefore) : IDisposable
{
    private const long LookEveryMs = 100, RenewEveryMs = 600_000;
    private const double ShortestRestMs = 1000, LongestRestMs = 60_000;
    private const int MostInherited = 8, NamedPerSecond = 32;

    /// <summary>When the backlogs that were read, and may still get a late message, are read again.</summary>
    private Dictionary<(ShareSeat, string, double), double>? _resting;
    private long _lookedAt, _storedAt = Environment.TickCount64, _storedSteps;

    public List<Inheritance> Inherited { get; } = [];

    /// <summary>A row names the other members, so those of a large group are stored less often.</summary>
    public long StoreEveryMs => subscriptions.Seats.Count == 0 ? 1000 : 1000 * (1 + (subscriptions.Seats.Max(seat => seat.Named) / NamedPerSecond));

    /// <summary>Completes when messages come to this member.</summary>
    public Task TakeAsync(ShareSeat seat, uint expirySeconds) => seat.IsTaken ? seat.Taking : seat.TakeAsync(expirySeconds, ProgressOf(seat, keepsSent: false));

    /// <summary>Called before a subscription ends. What is under way stays with the client, which may still acknowledge it.</summary>
    public Task UnsubscribeAsync(ShareSeat seat)
    {
        seat.Progress = ProgressOf(seat, keepsSent: true);
        seat.Store([.. Inherited.FindAll(each => each.Seat == seat).Select(each => Close(each, ProgressOf(each, keepsSent: true)))]);
        return seat.UnsubscribeAsync();
    }

    /// <param name="steps">Counts what was sent and acknowledged.</param>
    /// <returns>Whether there is something new to send.</returns>
    public bool Look(long now, long steps, uint expirySeconds, Action wake)
    {
        // Other nodes give a seat up while they cannot reach this one.
        foreach (var seat in subscriptions.Seats) _ = TakeAsync(seat, expirySeconds);
        if (subscriptions.Seats.Count == 0 || now - _lookedAt < LookEveryMs) return false;
        _lookedAt = now;
        foreach (var seat in subscriptions.Seats) seat.ReclaimPassed();
        foreach (var inherited in Inherited.ToList()) CloseIfRead(inherited);
        if (now - _storedAt >= (steps == _storedSteps ? RenewEveryMs : StoreEveryMs)) _ = StoreAsync(now, steps);
        var before = Inherited.Count;
        foreach (var seat in subscriptions.Seats) Inherit(seat, wake);
        return Inherited.Count > before;
    }

    /// <summary>Called when the connection has ended.</summary>
    /// <returns>The rows to write beside those of its seats.</returns>
    public List<ShareMember> End()
    {
        foreach (var seat in subscriptions.Seats) seat.Progress = ProgressOf(seat, keepsSent: false);
        List<ShareMember> rows = [.. Inherited.ToList().Select(each => Close(each, ProgressOf(each, keepsSent: false)))];
        var unsubscribed = window.Sent.Where(each => each is { Id: not 0, Source.Seat: { } seat } && !subscriptions.Seats.Contains(seat))
            .Select(each => each.Source!).GroupBy(source => (source.Seat, source.Inheritance));
        foreach (var sources in unsubscribed)
        {
            // The row is that of a member for no time, which draws no message. Its time only keeps its key apart.
            var at = broker.Clock.NowMs - rows.Count;
            var places = sources.DistinctBy(source => source.Name.Database).ToImmutableDictionary(source => source.Name.Database, source => $"{source.Place}");
            var backlog = new ShareBacklog(at) { Places = places, Only = sources.Select(source => source.Name).ToImmutableArray() };
            rows.Add(new ShareMember(sources.Key.Seat!.Group.Filter, client, broker.Self.Value, at) { Backlog = backlog }.Ended(at));
        }
        return rows;
    }

    public void Dispose() => Inherited.ForEach(inherited => inherited.Dispose());

    private void Inherit(ShareSeat seat, Action wake)
    {
        var now = broker.Clock.NowMs;
        if (seat.Group.Unsettled.Count == 0) return;
        var isHeir = seat.IsHeir(now);
        if (isHeir) seat.EndAbandoned(now);
        foreach (var former in seat.Group.Unsettled.Where(each => each.PassesOnAt <= now))
        {
            if (Inherited.Count == MostInherited) return;
            if (!(former.Backlog!.Table is { } table ? seat.IsHeir(now, table) : isHeir)) continue;
            var key = (seat, former.Client, former.Since);
            if (_resting?.GetValueOrDefault(key) > now || Inherited.Exists(each => each.Seat == seat && each.Former.Is(former))) continue;
            _resting?.Remove(key);
            if (seat.Group.Now(former) is { Backlog.IsSettled: false } current)
                Inherited.Add(new Inheritance(broker, subscriptions.Find(seat.Group.Filter)!, current, wake));
        }
    }

    private void CloseIfRead(Inheritance inherited)
    {
        var (seat, former, now) = (inherited.Seat, inherited.Former, broker.Clock.NowMs);
        var isRead = inherited.IsRead && !window.Sent.Any(each => each.Id != 0 && each.Source?.Inheritance == inherited);
        if (!isRead && seat.IsHeir(now, former.Backlog!.Table) && seat.Group.Unsettled.Any(former.Is)) return;
        var row = Close(inherited, ProgressOf(inherited, keepsSent: false));
        if (isRead && inherited.IsLast)
        {
            row = row with { Backlog = row.Backlog!.Settled() };
            if (inherited.Cursors.Exists(static cursor => cursor.HasMissed))
            {
                broker.Refused(former.Client, new MqttFault(MqttReason.QuotaExceeded,
                    "The log no longer has all that this member of a share may have left: keep it longer than sessions (logging.auditRetention)"));
            }
        }
        else (_resting ??= [])[(seat, former.Client, former.Since)] = now + Math.Clamp(now - former.Left!.Value, ShortestRestMs, LongestRestMs);
        seat.Store([row]);
    }

    /// <summary>Comes before the session is stored, whose places pass over what only these rows can reclaim.</summary>
    public Task StoreAsync(long now, long steps)
    {
        (_storedAt, _storedSteps) = (now, steps);
        foreach (var seat in subscriptions.Seats.Where(seat => seat.HasRow))
        {
            seat.Progress = ProgressOf(seat, keepsSent: false);
            seat.Store([seat.Row, .. Inherited.Where(each => each.Seat == seat).Select(each => RowOf(each, ProgressOf(each, keepsSent: false)))]);
        }

        return Task.WhenAll(subscriptions.Seats.Select(seat => seat.Written));
    }

    private static ShareMember RowOf(Inheritance inherited, ShareBacklog progress) =>
        inherited.Seat.Group.Now(inherited.Former).After(progress with { LeftTo = inherited.LeftTo });

    private ShareMember Close(Inheritance inherited, ShareBacklog progress)
    {
        Inherited.Remove(inherited);
        inherited.Dispose();
        return RowOf(inherited, progress);
    }

    private ShareBacklog ProgressOf(ShareSeat seat, bool keepsSent)
    {
        var filter = subscriptions.Find(seat.Group.Filter)!.Filter;
        var done = sentBefore.Where(each => each.Id == 0 && each.Name.Group == filter.Text).Select(each => each.Name);
        return Progress(subscriptions.Cursors.Where(cursor => cursor.Follows(filter)), subscriptions.Unopened, done, seat, null, keepsSent);
    }

    private ShareBacklog ProgressOf(Inheritance inherited, bool keepsSent) =>
        Progress(inherited.Cursors, inherited.Unopened, inherited.Former.Backlog!.Done, inherited.Seat, inherited, keepsSent);

    /// <param name="keepsSent">What is under way counts as done.</param>
    private ShareBacklog Progress(
        IEnumerable<LogCursor> cursors, ImmutableDictionary<string, string> unopened, IEnumerable<DeliveryName> done, ShareSeat seat, Inheritance? inherited,
        bool keepsSent)
    {
        var places = cursors.ToDictionary(cursor => cursor.Name, cursor => cursor.Place);
        var sent = window.Sent.Where(each => each.Source?.Seat == seat && each.Source.Inheritance == inherited).ToLookup(each => keepsSent || each.Id == 0);
        foreach (var (source, _) in sent[false].Reverse()) places[source!.Name.Database] = source.Place!;
        return new ShareBacklog(0)
        {
            Places = unopened.SetItems(places.Select(place => KeyValuePair.Create(place.Key, place.Value.ToString()))),
            Done = [.. done.Union(sent[true].Select(each => each.Source!.Name)).Where(IsAhead)],
        };

        bool IsAhead(DeliveryName name) =>
            places.GetValueOrDefault(name.Database)?.Seen.Has(new Stamp(name.Version, new NodeName(name.Origin)), name.Index) != true;
    }
}
