using System.Collections.Immutable;
using Harper.Actors.Mqtt.Stored;
using Harper.Actors.Mqtt.Topics;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Rest;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>One reading of the backlog that a member of a shared subscription has left, from its places to the end of its time.</summary>
internal sealed class Inheritance : IDisposable
{
    /// <summary>How long after a member's end one of its messages may still be on its way: to the disk, or over a link that has stalled unnoticed.</summary>
    private const double StoringMs = 2000, TravellingMs = 60_000;

    private readonly HashSet<DeliveryName> _done;
    private readonly HashSet<DeliveryName>? _only;
    private readonly HashSet<string> _passedOn = [];

    /// <summary>For each origin, the version after which a log has nothing of the member's time. It spares reading what was logged long after that.</summary>
    private readonly Dictionary<LogCursor, EventId> _ends = [];

    public Inheritance(MqttBroker broker, Subscription heir, ShareMember former, Action wake)
    {
        var backlog = former.Backlog!;
        (Heir, Former, Unopened, _done, _only) = (heir, former, backlog.Places, [.. backlog.Done], backlog.Only?.ToHashSet());
        var last = backlog.Passed?.Through ?? former.Left!.Value;
        var goneMs = broker.Clock.NowMs - former.Left;
        IsLast = goneMs > (broker.Tables.Peers.Count == 0 ? StoringMs : TravellingMs);

        // The log of a database sorts before its routed tables.
        foreach (var (name, place) in backlog.Places.OrderBy(each => each.Key, StringComparer.Ordinal))
        {
            var database = new DatabaseName(name.Split('/')[0]);
            if (broker.Databases.Find(database) is null) continue;
            Unopened = Unopened.Remove(name);
            IsLast &= broker.PeersOf(database).All(peer => peer.InStep);
            if (TopicSource.Named(broker, name) is not { } source) continue;
            var feed = broker.Feed(source);
            if (source.OwnTable is { } table && Cursors.Find(each => each.Name == database.Value) is { } log) log.Leaves = log.Leaves.Add(table);
            Cursors.Add(feed.OpenCursor(LogPlace.Parse(place), topic => heir.Filter.Matches(topic), wake));
            Cursors[^1].TakesWhatIsLeft = true;
            Cursors[^1].Follow(heir.Filter);
            var positions = feed.Database.Engine.Positions;
            if (source.IsOrderedFrom(Cursors[^1].Place))
                _ends[Cursors[^1]] = new(positions.CopyVector.ToImmutableDictionary(each => each.Key, each => Math.Min(each.Value, last)));
        }
        IsLast &= Unopened.IsEmpty;
    }

    public Subscription Heir { get; }

    public ShareSeat Seat => Heir.Share!;

    public ShareMember Former { get; }

    public List<LogCursor> Cursors { get; } = [];

    /// <summary>The places in databases that this node does not serve now.</summary>
    public ImmutableDictionary<string, string> Unopened { get; }

    /// <summary>This node had all messages of the member's time when the reading began, so no further one is needed.</summary>
    public bool IsLast { get; }

    public bool IsRead =>
        Cursors.TrueForAll(cursor => cursor.IsUpToDate || (_only is null && _ends.TryGetValue(cursor, out var end) && cursor.Place.Seen.Covers(end)));

    /// <inheritdoc cref="ShareBacklog.LeftTo"/>
    public ImmutableDictionary<long, double>? LeftTo { get => field ?? Former.Backlog!.LeftTo; private set; }

    public bool Takes(Publication publication, DeliveryName name)
    {
        if (publication.IsToldAgain || !IsOwed(publication, name)) return false;
        if (Seat.MayRead(publication.Table)) return true;
        var table = ShareMember.NameOf(publication.Table);
        if (_passedOn.Add(table)) Seat.PassOn(Former, table);
        return false;
    }

    public void Dispose() => Cursors.ForEach(cursor => cursor.Dispose());

    private bool IsOwed(Publication publication, DeliveryName name)
    {
        if (_done.Contains(name) || (Former.Backlog!.Table is { } table && table != ShareMember.NameOf(publication.Table))) return false;
        if (_only is not null) return _only.Contains(name);
        if (!Former.Owes(publication.Transaction!.Stamp, publication.Index) || Seat.Group.Choose(publication) is not { } chosen) return false;
        if (chosen.Client == Former.Client) return true;
        if (!(publication.Version >= chosen.Until || publication.Version <= LeftTo?.GetValueOrDefault(chosen.Mark)))
            LeftTo = (LeftTo ?? []).SetItem(chosen.Mark, publication.Version);
        return false;
    }
}
