using System.Collections.Immutable;
using Harper.Actors.Routing.Following;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>One subscriber's way through the log of a database: fed while it keeps up, and reading by itself, at its own pace, while it is behind.</summary>
internal sealed class LogCursor : IDisposable
{
    private const int StretchBytes = 64 << 10;

    private readonly MqttBroker _broker;
    private readonly TopicFeed _feed;
    private readonly FeedListener _listener;
    private readonly Func<string, bool> _wants;
    private readonly Dictionary<string, FeedInterest> _interests = [];
    private readonly Queue<Publication> _held = new();

    /// <summary>The place after all that is held, and the position from which the log is read next.</summary>
    private LogPlace _place;
    private double _after;
    private ImmutableDictionary<TableName, long> _unlogged;
    private DatabaseCatalog? _catalog;
    private bool _isFed, _isAhead, _hasGap;

    /// <summary>The page that a subscriber of a routed table waits for while it is behind its feed.</summary>
    private Task<FeedPage>? _fetch;

    /// <param name="resumed">Where the subscriber was, on any node; null: it begins now.</param>
    /// <param name="wants">Whether a filter of the subscriber matches a topic.</param>
    public LogCursor(MqttBroker broker, TopicFeed feed, LogPlace? resumed, Func<string, bool> wants, Action wake)
    {
        (_broker, _feed, _wants, _listener) = (broker, feed, wants, new FeedListener(wake));
        _unlogged = feed.Unlogged;
        var positions = feed.Database.Engine.Positions;
        _place = feed.Routed?.End ?? LogPlace.AtEnd(positions);
        _after = _place.Position;
        if (resumed is null) return;
        ((_place, _after), _isAhead) = (feed.Routed is null ? resumed.OpenIn(positions, feed.Database.ReadLog) : (resumed, 0), true);
    }

    public DatabaseName Database => _feed.Database.Name;

    /// <inheritdoc cref="TopicFeed.Name"/>
    public string Name => _feed.Name;

    /// <inheritdoc cref="TopicFeed.Routed"/>
    public RoutedFeed? Routed => _feed.Routed;

    public bool IsStrict => Routed?.Routed.Table.Definition?.IsStrict == true;

    /// <summary>The routed tables of the database, which the subscriber follows by other cursors.</summary>
    public ImmutableHashSet<TableName> Leaves { get; set; } = [];

    public LogPlace End => Routed?.EndWithOwn ?? LogPlace.AtEnd(_feed.Database.Engine.Positions);

    /// <summary>The place before the next publication.</summary>
    public LogPlace Place => _held.TryPeek(out var next) ? next.Before : _place;

    public bool IsUpToDate => _isFed && _held.Count == 0;

    /// <summary>Where the log no longer reaches back to the place, it goes on with the rest instead of failing.</summary>
    public bool TakesWhatIsLeft { get; init; }

    /// <summary>It has done so.</summary>
    public bool HasMissed { get; private set; }

    public bool IsUnused => _interests.Count == 0;

    public bool Follows(TopicFilter filter) => _interests.ContainsKey(filter.Text);

    public void Follow(TopicFilter filter) => _feed.Add(_interests[filter.Text] = new FeedInterest(_listener, filter));

    public void Unfollow(TopicFilter filter)
    {
        if (_interests.Remove(filter.Text, out var interest)) _feed.Remove(interest);
    }

    /// <summary>The place in this log from which a place of any node goes on.</summary>
    public double PositionOf(LogPlace place) => Routed is not null ? 0 : place.OpenIn(_feed.Database.Engine.Positions, _feed.Database.ReadLog).After;

    /// <summary>The next publication; null: none for now. The subscriber is woken when there may be one.</summary>
    /// <exception cref="MqttFault">The subscriber would miss changes.</exception>
    public Publication? Peek()
    {
        if (_held.TryPeek(out var next)) return next;
        if (Routed is { Routed.Table.Definition: not { IsRouted: true } }) return null;
        if (_feed.Fault is { } fault) throw fault;
        if (_isFed)
        {
            (var place, _isFed) = _feed.Take(_listener, _held);
            if (!_isFed || place.Position >= _after) (_place, _after) = (place, place.Position);
        }
        if (!_isFed && _held.Count == 0)
        {
            if (Routed is { } routed) Read(routed);
            else Read();
        }
        return _held.TryPeek(out next) ? next : null;
    }

    /// <summary>The tables whose records have changed without the log since the last call; null: none.</summary>
    public HashSet<TableName>? TakeUnlogged()
    {
        var (before, now) = (_unlogged, _unlogged = _feed.Unlogged);
        (var hadGap, _hasGap) = (_hasGap, false);
        return before == now && !hadGap ? null : [.. now.Keys.Where(table => hadGap || now[table] != before.GetValueOrDefault(table))];
    }

    /// <summary>Whether the schema of a database with routed tables has changed since the last call.</summary>
    public bool TakeNewCatalog() =>
        !ReferenceEquals(_catalog, _catalog = _feed.Database.Engine.Catalog) && (_catalog.HasRoutedTables || Routed is not null);

    public void Pass() => _held.Dequeue();

    /// <summary>Keeps only the place, for a subscriber that does not read.</summary>
    public void LetGo()
    {
        if (!_held.TryPeek(out var next)) return;
        _feed.Leave(_listener);
        (_place, _after, _isFed) = (next.Before, Math.BitDecrement(next.Transaction!.Position), false);
        _held.Clear();
        _held.TrimExcess();
    }

    public void Dispose()
    {
        foreach (var interest in _interests.Values) _feed.Remove(interest);
        _feed.Leave(_listener);
        _broker.Release(_feed);
    }

    private void Read()
    {
        var database = _feed.Database;
        var stretch = database.ReadEvents(_after, StretchBytes);
        HasMissed |= !_place.IsWithin(database.Engine.Positions);
        if (HasMissed && !TakesWhatIsLeft) throw TopicFeed.LogIsShort();

        // The feed knows nothing of what the subscriber has had at another node, so such a subscriber reads by itself until this node has all of that.
        if (stretch.Transactions.IsEmpty)
        {
            var positions = database.Engine.Positions;
            _isAhead = _isAhead && (positions.Head > _after || !_place.Seen.IsReachedBy(positions with { Through = positions.CopyVector }));
            _isFed = !_isAhead && _feed.TryJoin(_listener, _after);
            return;
        }
        Hold(stretch.Transactions);
    }

    private void Read(RoutedFeed routed)
    {
        try
        {
            if (_fetch is { IsCompleted: false }) return;
            (var fetched, _fetch) = (_fetch, null);
            if (fetched is { IsCompletedSuccessfully: false }) throw _broker.FaultOf(fetched.Exception?.InnerException);
            if ((fetched is null ? routed.Read(_place) : fetched.Result) is not { } page)
            {
                _fetch = routed.CatchUpAsync(_place, Wanted(_broker.Space, [.. _interests.Values]), CancellationToken.None);
                _fetch.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(_listener.Wake);
                return;
            }

            (_place, _after, _hasGap) = (page.From, page.From.Position, _hasGap || page.HasGap);
            _isAhead = _isAhead && !routed.End.Seen.Covers(_place.Seen);
            if (fetched is not null || !page.Entries.IsEmpty) Hold(page.Entries);
            else _isFed = !_isAhead && _feed.TryJoin(_listener, _after);
            HasMissed |= page.HasGap;
            if (page.HasGap) _listener.Wake();
        }
        catch (OperationError failure)
        {
            throw MqttFault.Of(failure);
        }
    }

    private Func<Change, bool> Wanted(TopicSpace space, FeedInterest[] interests) => change =>
        space.Find(Database, change.Table) is { } table && space.TopicOf(table, change.Key) is { } topic
        && Array.Exists(interests, interest => interest.Filter.Matches(topic));

    private void Hold(ImmutableArray<LoggedTransaction> transactions)
    {
        var (database, space) = (_feed.Database, _broker.Space);
        foreach (var transaction in transactions)
        {
            for (var index = 0; index < transaction.Changes.Length; index++)
            {
                var change = transaction.Changes[index].Change;
                if (space.Find(database.Name, change.Table) is { } table && Publication.IsTold(transaction, index) && _place.IsNew(transaction, index)
                    && space.TopicOf(table, change.Key) is { } topic && _wants(topic))
                    _held.Enqueue(new Publication(_broker, table, topic, _place, transaction, index) { Feed = Name });
            }
            (_place, _after) = (_place.After(transaction), transaction.Position);
        }
        if (_held.Count == 0) _listener.Wake();
    }
}
