using System.Collections.Immutable;
using Harper.Actors.Mqtt.Stored;
using Harper.Actors.Mqtt.Topics;
using Harper.Actors.Operations;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>One filter of a session.</summary>
internal sealed class Subscription(TopicFilter filter, StoredSubscription options)
{
    public TopicFilter Filter => filter;

    public StoredSubscription Options { get; set; } = options;

    /// <summary>By the names of the feeds.</summary>
    public ImmutableDictionary<string, FeedStart>? Since { get; set; }

    /// <summary>It has its places, so a feed that it follows later goes on from one of them.</summary>
    public bool HasBegun { get; set; }

    /// <summary>Null: it is not shared.</summary>
    public ShareSeat? Share { get; set; }

    /// <summary>Null: it has asked for no retained records.</summary>
    public RetainedWalk? Walk { get; set; }
}

/// <summary>The subscriptions of a session, with a cursor in each database and in each routed table that has topics for them.</summary>
internal sealed class Subscriptions(MqttBroker broker, Caller caller, string client, Action wake) : IDisposable
{
    private readonly Dictionary<string, Subscription> _byFilter = [];
    private readonly FilterTree<Subscription> _tree = new();
    private readonly List<Subscription> _found = [];
    private TopicSpace _space = broker.Space;
    private bool _isResuming;

    public IReadOnlyCollection<Subscription> All => _byFilter.Values;

    /// <summary>The client has announced itself as a bridge, whose protocol cannot ask for No Local and Retain As Published in another way.</summary>
    public bool HasBridgeMark { get; init; }

    /// <inheritdoc cref="SessionState.Rules"/>
    public ulong? Rules => RulesIn(_space);

    public List<LogCursor> Cursors { get; } = [];

    /// <summary>Null: no rule of its tables has looked beyond its record.</summary>
    public FollowedTables? Followed { get; private set; }

    public List<ShareSeat> Seats { get; } = [];

    /// <summary>The subscriptions that have retained records to send, the oldest first.</summary>
    public List<Subscription> Walking { get; } = [];

    /// <summary>The places of a resumed session in databases that this node does not serve now. They are kept for later, or for another node.</summary>
    public ImmutableDictionary<string, string> Unopened { get; private set; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>What is left to be told again in those databases.</summary>
    public ImmutableDictionary<string, StoredLateness> UnopenedLate { get; private set; } = [];

    /// <summary>The subscriptions that match a topic, valid until the next call.</summary>
    public List<Subscription> Match(string topic)
    {
        _found.Clear();
        _tree.Match(topic, _found);
        return _found;
    }

    /// <summary>Null: there is none.</summary>
    public Subscription? Find(string filter) => _byFilter.GetValueOrDefault(filter);

    public void Resume(SessionState state)
    {
        (Unopened, UnopenedLate, _isResuming) = (state.Places, state.Late ?? [], true);
        foreach (var stored in state.Subscriptions)
        {
            var subscription = Add(TopicFilter.Parse(stored.Filter), stored);
            if (stored.Walk is { } place) BeginWalk(subscription, place);
            subscription.Since = null;
            foreach (var cursor in Cursors)
            {
                if (stored.Since?.GetValueOrDefault(cursor.Name) is { } text && LogPlace.Parse(text) is { } since)
                    subscription.Since = (subscription.Since ?? []).SetItem(cursor.Name, cursor.Feed.StartAt(since));
            }
        }
        _isResuming = false;

        // The log lacks changes of a table that was routed when the session left.
        foreach (var subscription in Unopened.IsEmpty ? [] : All)
        {
            var left = broker.Space.TablesOf(subscription.Filter).Select(table => TopicFeed.NameOf(table.Database, table.Name)).Where(state.Places.ContainsKey)
                .Where(name => !Cursors.Exists(cursor => cursor.Name == name)).ToList();
            Unopened = Unopened.RemoveRange(left);
            if (left.Count > 0 && !subscription.Filter.IsShared) BeginWalk(subscription, RetainedWalk.Beginning);
        }
    }

    /// <param name="retainHandling">As in MQTT 5. 0: retained records are sent; 1: only to a new subscription; 2: never.</param>
    /// <exception cref="MqttFault">The subscription is refused.</exception>
    public Subscription Subscribe(StoredSubscription options, int retainHandling, bool isDurable)
    {
        if (caller.Rules is not null && _byFilter.Count == 0) _space = broker.Space;
        var filter = TopicFilter.Parse(options.Filter);
        Check(filter);
        foreach (var table in isDurable || filter.IsShared ? broker.Space.TablesOf(filter) : [])
        {
            if (MayRead(table) && RuledTopics.RuleOf(broker, caller, table) is not null) RuledTopics.Admit(broker, table, filter.IsShared, isDurable);
            if (broker.Refuses(table, TableFeature.StoredKeys) is { } words && NamesKeys(filter, table)) throw new MqttFault(MqttReason.NotAuthorized, words);
        }

        var isNew = !_byFilter.TryGetValue(filter.Text, out var subscription);
        if (isNew && _byFilter.Count >= broker.Limits.Subscriptions)
            throw new MqttFault(MqttReason.QuotaExceeded, $"A session has at most {broker.Limits.Subscriptions} subscriptions (mqtt.maxSubscriptions)");
        if (isNew && broker.Meter.Levels + filter.Weight > broker.Limits.Levels)
            throw new MqttFault(MqttReason.QuotaExceeded, "The node has no memory for more subscriptions: use wildcards, or give it more memory");
        options = options with { SkipsRetained = retainHandling != 0 && (subscription?.Options.SkipsRetained ?? retainHandling == 2) };
        (subscription ??= Add(filter, options)).Options = Marked(filter, options);
        if (!filter.IsShared && (retainHandling == 0 || (retainHandling == 1 && isNew))) BeginWalk(subscription, RetainedWalk.Beginning);
        return subscription;
    }

    /// <summary>Null: there was none.</summary>
    public Subscription? Unsubscribe(string filter)
    {
        if (!_byFilter.Remove(filter, out var subscription)) return null;
        _tree.Remove(subscription.Filter, subscription);
        Walking.Remove(subscription);
        if (subscription.Share is { } seat) Seats.Remove(seat);
        broker.Meter.AddSubscription(subscription.Filter, -1);
        foreach (var cursor in Cursors) cursor.Unfollow(subscription.Filter);
        foreach (var cursor in Cursors.Where(cursor => cursor.IsUnused)) cursor.Dispose();
        Cursors.RemoveAll(cursor => cursor.IsUnused);
        if (_byFilter.Count == 0) (Unopened, UnopenedLate) = ([], []);
        return subscription;
    }

    /// <summary>Follows the tables that were exported since the last call, and sends anew the records of those that changed without the log.</summary>
    public void Refresh()
    {
        foreach (var cursor in Cursors)
        {
            if (cursor.TakeUnlogged() is { } tables) WalkAgain(cursor.Database, tables);
        }
        if (!FollowRouting() && _space == broker.Space) return;
        var space = broker.Space;
        if (RulesIn(space) != Rules) throw new MqttFault(MqttReason.NotAuthorized, "The rule for the rows of a table has changed: subscribe again");
        _space = space;
        foreach (var subscription in _byFilter.Values) Follow(subscription);
    }

    public void Dispose()
    {
        foreach (var subscription in All) broker.Meter.AddSubscription(subscription.Filter, -1);
        Cursors.ForEach(cursor => cursor.Dispose());
        Followed?.Dispose();
    }

    private static bool NamesKeys(TopicFilter filter, TopicTable table) =>
        filter.Levels.Skip(table.Path.Length == 0 ? 0 : table.Path.Count('/') + 1).Any(level => level is not ("+" or "#"));

    private void Check(TopicFilter filter)
    {
        var tables = broker.Space.TablesOf(filter).ToList();
        if ((tables.Count == 0 || broker.Space.IsPartial) && broker.Space.MayOmit(filter.Pattern)) throw TopicSpace.Unavailable();
        if (filter.IsShared && broker.Tables.HasLostRows) throw TopicSpace.Unavailable();
        if (tables.Count == 0)
            throw new MqttFault(MqttReason.FilterInvalid, "No exported table has such topics: begin the filter with the path of one and a slash");
        if (!tables.Exists(MayRead)) throw new MqttFault(MqttReason.NotAuthorized, "The role may not read the table of these topics");
        if (filter.IsExact && DeliveredAs(filter.Pattern) is { } topic && topic != filter.Pattern)
            throw new MqttFault(MqttReason.FilterInvalid, $"The record of this key has the topic {topic}: subscribe to that");
    }

    /// <summary>A number or a date has many spellings, and its record has one topic.</summary>
    private string? DeliveredAs(string topic)
    {
        var space = broker.Space;
        try
        {
            return space.Resolve(topic) is (var table, { } key) ? space.TopicOf(table, key.Key) : null;
        }
        catch (MqttFault noKey)
        {
            throw new MqttFault(MqttReason.Unspecified, noKey.Message);
        }
    }

    /// <summary>A message that a member of a shared subscription leaves out would go to nobody.</summary>
    private StoredSubscription Marked(TopicFilter filter, StoredSubscription options) =>
        HasBridgeMark ? options with { NoLocal = !filter.IsShared, RetainAsPublished = true } : options;

    private ulong? RulesIn(TopicSpace space) => RuledTopics.HashOf(broker, caller, All.SelectMany(each => space.TablesOf(each.Filter)));

    private bool MayRead(TopicTable table) => caller.On(table.Database, table.Name).Granted.HasFlag(Grants.Read);

    private Subscription Add(TopicFilter filter, StoredSubscription options)
    {
        var subscription = _byFilter[filter.Text] = new Subscription(filter, Marked(filter, options));
        _tree.Add(filter, subscription);
        broker.Meter.AddSubscription(filter, 1);
        Follow(subscription);
        subscription.HasBegun = true;
        if (filter.IsShared) Seats.Add(subscription.Share = broker.Shares.Open(filter.Text, client, _isResuming, ShareMember.ReadsOf(caller.Sight)));
        return subscription;
    }

    private void BeginWalk(Subscription subscription, WalkPlace place)
    {
        subscription.Walk = new RetainedWalk(broker, caller, subscription.Filter, place);
        if (!Walking.Contains(subscription)) Walking.Add(subscription);
        foreach (var cursor in Cursors) cursor.Late?.ShowAll();
    }

    private void WalkAgain(DatabaseName database, HashSet<TableName> tables)
    {
        foreach (var subscription in All.Where(each => each is { Filter.IsShared: false, Options.SkipsRetained: false }))
        {
            if (broker.Space.TablesOf(subscription.Filter).Any(table => table.Database == database && tables.Contains(table.Name)))
                BeginWalk(subscription, RetainedWalk.Beginning);
        }
    }

    private void Follow(Subscription subscription)
    {
        foreach (var tables in broker.Space.TablesOf(subscription.Filter).Where(MayRead).GroupBy(table => table.Database))
        {
            if (TopicSource.Of(broker, tables.Key) is not { } database) continue;
            var log = Follow(subscription, database);
            foreach (var table in tables)
            {
                if (RuledTopics.RuleOf(broker, caller, table) is { IsPlain: false }) (Followed ??= new(broker, caller, this, wake)).Add(table, _isResuming);
                if (TopicSource.Of(broker, table) is not { OwnTable: not null } source) continue;

                // The feed of a table that has become routed goes on from the place in the log.
                var name = source.FeedName;
                var goesOn = (subscription.HasBegun || _isResuming) && !Cursors.Exists(each => each.Name == name) && !Unopened.ContainsKey(name);
                if (goesOn) Unopened = Unopened.SetItem(name, log.Place.ToString());
                Follow(subscription, source);
                log.Leaves = log.Leaves.Add(table.Name);
            }
        }
    }

    private LogCursor Follow(Subscription subscription, TopicSource source)
    {
        var name = source.FeedName;
        var known = Cursors.Find(each => each.Name == name);
        var cursor = known ?? Open(source);
        if (cursor.Follows(subscription.Filter)) return cursor;
        cursor.Follow(subscription.Filter);

        // The end is read after the feed knows the filter, so that nothing falls between the two.
        var begins = source.NeedsStart(wasOpen: known is not null, subscription.HasBegun);
        if (begins) subscription.Since = (subscription.Since ?? []).SetItem(name, cursor.Feed.StartAt(null));
        return cursor;
    }

    /// <summary>Leaves the feeds of tables that are no longer routed. True: the filters must be followed anew.</summary>
    private bool FollowRouting()
    {
        var hasChanged = false;
        foreach (var cursor in Cursors) hasChanged |= cursor.TakeNewCatalog();
        if (!hasChanged) return false;
        foreach (var cursor in Cursors.ToList())
        {
            if (cursor.Feed.Returned is not { } table) continue;
            Cursors.Remove(cursor);
            cursor.Dispose();
            if (Cursors.Find(each => each.Name == cursor.Database.Value) is { } log) log.Leaves = log.Leaves.Remove(table);
            WalkAgain(cursor.Database, [table]);
        }

        return true;
    }

    private LogCursor Open(TopicSource source)
    {
        var feed = broker.Feed(source);
        var resumed = Unopened.TryGetValue(feed.Name, out var text) ? LogPlace.Parse(text) : null;
        Cursors.Add(feed.OpenCursor(resumed, topic => Match(topic).Count > 0, wake, UnopenedLate.GetValueOrDefault(feed.Name)));
        (Unopened, UnopenedLate) = (Unopened.Remove(feed.Name), UnopenedLate.Remove(feed.Name));
        return Cursors[^1];
    }
}
