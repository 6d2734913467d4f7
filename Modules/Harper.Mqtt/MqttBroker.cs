using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Threading.RateLimiting;
using Akka.Actor;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Mqtt.Clients;
using Harper.Actors.Mqtt.Stored;
using Harper.Actors.Mqtt.Topics;
using Harper.Actors.Node;
using Harper.Actors.Operations;
using Harper.Actors.Peers;
using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Mqtt;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Time;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Mqtt;

/// <summary>What the clients of MQTT on one node share: who has which client id, the feeds of the databases, and the topics. Safe for any thread.</summary>
internal sealed partial class MqttBroker : IAsyncDisposable
{
    private static readonly TimeSpan StopDeadline = TimeSpan.FromSeconds(5), ConfirmDeadline = TimeSpan.FromSeconds(1);

    private readonly MqttParts _parts;
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, Presence> _present = new(StringComparer.Ordinal);
    private readonly Dictionary<object, TopicFeed> _feeds = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly RefusalLog _told = new(TimeProvider.System);
    private readonly Lazy<Task<IActorRef>> _actor;
    private volatile Tuple<object, TopicSpace>? _space;
    private TopicSpace? _lookedAt;
    private long _willBytes;
    private Task _recovery = Task.CompletedTask;
    private (IDatabaseHandle? Database, Task Following) _watch = (null, Task.CompletedTask);

    public MqttBroker(MqttParts parts)
    {
        (_parts, Tables, Shares, CrossedWills) = (parts, new MqttTables(parts), new ShareGroups(this), new CrossedWills(this));
        _actor = new(() => parts.Adopt(MqttActor.Props(this), NodePaths.Mqtt));
        LargePackets = new(new ConcurrencyLimiterOptions { PermitLimit = Math.Max(parts.Limits.PacketBytes, 24 << 20) >> 10, QueueLimit = int.MaxValue });
    }

    public NodeName Self => _parts.Self;

    public IClock Clock => _parts.Clock;

    public long UptimeMs => Environment.TickCount64 - _parts.StartedAt;

    public MqttLimits Limits => _parts.Limits;

    public IDatabaseDirectory Databases => _parts.Databases;

    public DataAccess Data => _parts.Data;

    public MqttMeter Meter { get; } = new();

    public MqttTables Tables { get; }

    public ShareGroups Shares { get; }

    public CrossedWills CrossedWills { get; }

    public CancellationToken Stopping => _stopping.Token;

    /// <summary>The kilobytes that large packets may take while they are read and stored.</summary>
    public ConcurrencyLimiter LargePackets { get; }

    /// <summary>The bytes that large CONNECT packets may take while they are read. Their senders have not logged in, so they get no other memory.</summary>
    public ConcurrencyLimiter LargeConnects { get; } = new(new ConcurrencyLimiterOptions { PermitLimit = MqttLimits.LargeConnectsBytes });

    /// <summary>The topics as the tables are exported now.</summary>
    public TopicSpace Space
    {
        get
        {
            var all = _parts.Resources.All;
            if (_space is { } known && known.Item1 == all) return known.Item2;
            var tables = all.Values.OfType<TableResource>().Where(table => !table.Table.HasNoTopics)
                .Select(table => new TopicTable(table.Path, table.Database, table.Table));
            var space = new TopicSpace(tables, all.Keys.Concat(_parts.Resources.Closed))
            {
                IsPartial = _parts.Resources.LacksPaths,
                MayLackTables = Databases.MayLackTables,
            };
            return (_space = new(all, space)).Item2;
        }
    }

    public ShownTopics Shown { get; } = new();

    public static MqttFault OfAnotherUser() => new(MqttReason.NotAuthorized, "The client id belongs to a session of another user: choose another one");

    /// <summary>Serves one connection until it ends.</summary>
    public Task ServeAsync(IDuplexPipe connection, MqttIdentify identify) => ClientConnection.ServeAsync(this, connection, identify);

    /// <summary>Goes on with what the last run of this node has left open.</summary>
    public void Recover() => _recovery = LoggedAsync(Task.Run(() => TableWatch.RecoverAsync(this, _stopping.Token)));

    public Task StartAsync() => _actor.Value;

    public void Adopt(Conversation conversation) => _actor.Value.Result.Tell(conversation, ActorRefs.NoSender);

    /// <returns>Who had the client id here before; null: nobody.</returns>
    /// <exception cref="MqttFault">Another user has it, its will finds no room, or the node stops.</exception>
    public Presence? Claim(Presence presence)
    {
        lock (_gate)
        {
            if (_stopping.IsCancellationRequested) throw new MqttFault(MqttReason.ServerBusy, "The node stops");
            if (_parts.WhyNoClients() is { } why) throw new MqttFault(MqttReason.ServerBusy, why);
            if (_present.TryGetValue(presence.Client, out var before) && before.User != presence.User) throw OfAnotherUser();
            if (presence.WillBytes > (before?.WillBytes ?? 0) && _willBytes + presence.WillBytes > Limits.WillBytes)
                throw new MqttFault(MqttReason.QuotaExceeded, "The node has no memory for more wills: shorten their delays, or give it more memory");
            _willBytes += presence.WillBytes;
            _present[presence.Client] = presence;
            return before;
        }
    }

    /// <summary>Null: nobody has the client id on this node.</summary>
    public string? UserOf(string client) => _present.GetValueOrDefault(client)?.User;

    public bool TryClaim(Presence presence)
    {
        lock (_gate) return !_stopping.IsCancellationRequested && _present.TryAdd(presence.Client, presence);
    }

    public void Release(Presence presence)
    {
        lock (_gate)
        {
            _present.TryRemove(KeyValuePair.Create(presence.Client, presence));
            _willBytes -= presence.WillBytes;
        }
        presence.Left.TrySetResult();
        presence.Gone.TrySetResult();
    }

    /// <summary>Ends the connection here whose client id a newer one on another node has taken.</summary>
    public void Notice(StoredSession row)
    {
        if (_present.TryGetValue(row.Client, out var presence) && presence.Session is { } own
            && row.Node != own.Node && row.User == own.User && !row.IsHandedOver && row.Replaces(own))
            presence.HandOver(row);
    }

    public bool IsConnected(string node) => Tables.Peers.Any(peer => peer.Name.Value == node && peer.AwaySinceMs is null);

    public IReadOnlyList<MemberPresence> PeersOf(DatabaseName database) => _parts.Members.Of(database) ?? [];

    /// <summary>Waits briefly until the nodes that are connected have what was written to a database here.</summary>
    public async Task ConfirmedAsync(DatabaseName name)
    {
        if (Databases.Find(name) is not { } database) return;
        var wish = new ConfirmationWish(_parts.ConnectedPeers(name), ConfirmDeadline);
        await _parts.Confirmations.WaitAsync(name, database.Engine.Positions.Head, wish, default).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Caller? CallerOf(StoredSession session) => _parts.CallerOf(session);

    /// <summary>Makes the tables of sessions if there are none, and follows what other nodes write to them.</summary>
    public async ValueTask WatchTablesAsync() => Watch(await Tables.EnsureAsync().ConfigureAwait(false));

    /// <summary>The feed of a source, until it is released.</summary>
    public TopicFeed Feed(TopicSource source)
    {
        lock (_gate)
        {
            if (!_feeds.TryGetValue(source.Identity, out var feed) || feed.Fault is not null) (_feeds[source.Identity] = feed = source.NewFeed()).Begin();
            feed.Users++;
            return feed;
        }
    }

    /// <inheritdoc cref="PlacementPolicy.Refuses"/>
    public string? Refuses(TopicTable table, TableFeature feature) => Databases.Find(table.Database)?.Engine.Catalog.Find(table.Name)?.Refuses(feature);

    public void Release(TopicFeed feed)
    {
        lock (_gate)
        {
            if (--feed.Users > 0) return;
            if (_feeds.GetValueOrDefault(feed.Source) == feed) _feeds.Remove(feed.Source);
        }
        feed.End();
    }

    /// <summary>Gives a turn to the connections that have something due, or whose rights or topics have changed.</summary>
    public void Look()
    {
        if (_present.IsEmpty) return;
        var (now, hasOtherTopics) = (Environment.TickCount64, _lookedAt != (_lookedAt = Space));
        lock (_gate)
        {
            foreach (var feed in _feeds.Values) hasOtherTopics |= feed.LookForNews();
        }
        foreach (var (_, presence) in _present)
        {
            if (hasOtherTopics || presence.DueAt <= now || presence.HasRights?.Invoke() == false) presence.Wake?.Invoke();
        }
        if (_watch.Database is not null && Tables.Database is { } database) Watch(database);
        Shares.Look();
    }

    public void WakeAll()
    {
        foreach (var (_, presence) in _present) presence.Wake?.Invoke();
    }

    /// <summary>What a client is told of a failure. One that is not foreseen goes to the log.</summary>
    public MqttFault FaultOf(Exception? failure)
    {
        if (failure is MqttFault or OperationError) return failure as MqttFault ?? MqttFault.Of((OperationError)failure);
        if (failure is not (null or OperationCanceledException)) Failed(failure);
        if (failure is StoreException unreadable) return MqttFault.Of(ReplicaErrors.Unreadable(unreadable));
        return new MqttFault(MqttReason.ServerBusy, "The node could not do this: see its log");
    }

    public void Failed(Exception failure) => LogFailed(_parts.Log, failure);

    /// <summary>Counts a refused packet. The log names a few, since many clients cannot be told.</summary>
    public void Refused(string client, MqttFault fault)
    {
        Meter.Refused(fault.Reason);
        if (_told.Count(IPAddress.Any) is { } unsaid) LogRefused(_parts.Log, client, fault.Message, RefusalLog.More(unsaid));
    }

    /// <summary>Counts a refused publish that is acknowledged all the same. Its client learns nothing, so it has an alarm and a line in the log.</summary>
    public void Dropped(string client, string topic, MqttFault fault)
    {
        // The rest of a topic is a key and a refusal may quote a value, both of which a strict table keeps out of the files of other nodes.
        var owner = Space.OwnerOf(topic);
        var isStrict = owner is not null && Refuses(owner, TableFeature.StoredKeys) is not null;
        var (path, reason) = isStrict ? (owner!.Path, $"{fault.Reason}") : (topic.Split('/', 2)[0], fault.Message);
        Meter.Dropped(fault.Reason, new(client, topic.Length > 0 && (owner is null || isStrict) ? $"{path}/..." : topic, reason, Clock.NowMs));
        if (_told.Count(IPAddress.None) is { } unsaid) LogDropped(_parts.Log, client, path, reason, RefusalLog.More(unsaid));
    }

    /// <summary>The topic of a key for a subscriber; null: it wants another, or would want this key, which has no topic and so raises an alarm.</summary>
    public string? WantedTopic(TopicSpace space, TopicTable table, RecordKey key, Func<string, bool> wants)
    {
        var text = TopicSpace.Spell(table, key);
        if (!wants(text)) return null;
        if (space.IsTopicOf(table, text)) return text;
        Meter.Skipped(table, Clock.NowMs);
        return null;
    }

    public IEnumerable<string> Alarms() => Meter.Losses.Alarms(Clock.NowMs);

    /// <summary>Ends when the work does, and never fails.</summary>
    public async Task LoggedAsync(Task work)
    {
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_stopping.IsCancellationRequested) FaultOf(work.Exception?.InnerException);
    }

    /// <summary>Ends all connections, stores their sessions and publishes their wills.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate) _ = _stopping.CancelAsync();
        await EndAllAsync("The node stops").ConfigureAwait(false);
    }

    /// <summary>The same for a node that drains, and may serve again.</summary>
    /// <param name="isLeaving">No later start will settle what is open, so that is done now.</param>
    public async Task MoveClientsAsync(bool isLeaving)
    {
        if (isLeaving) await _recovery.ConfigureAwait(false);
        await EndAllAsync(isLeaving ? "The node leaves its cluster" : "The node stops").ConfigureAwait(false);
        if (isLeaving) await LoggedAsync(Wills.SettleDelayedAsync(this)).ConfigureAwait(false);
    }

    private async Task EndAllAsync(string reason)
    {
        ICollection<Presence> present;
        lock (_gate) present = _present.Values;
        foreach (var presence in present) presence.End(new Ending(new MqttFault(MqttReason.ShuttingDown, reason)));
        await Task.WhenAll(present.Select(presence => presence.Gone.Task)).WaitAsync(StopDeadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "MQTT client '{Client}': {Reason}{More}")]
    private static partial void LogRefused(ILogger log, string client, string reason, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "MQTT client '{Client}': a publish below '{Path}' is acknowledged and dropped. {Reason}{More}")]
    private static partial void LogDropped(ILogger log, string client, string path, string reason, string more);

    [LoggerMessage(Level = LogLevel.Error, Message = "Serving MQTT failed")]
    private static partial void LogFailed(ILogger log, Exception failure);

    private void Watch(IDatabaseHandle database)
    {
        lock (_gate)
        {
            if (_watch.Database != database || _watch.Following.IsCompleted)
                _watch = (database, LoggedAsync(TableWatch.FollowAsync(this, database, _stopping.Token)));
        }
    }
}
