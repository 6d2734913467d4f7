using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Operations;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>
/// Reads changes once for all subscribers that keep up, and hands each what its filters match. One that falls behind is left at its place, and reads by itself
/// (<see cref="LogCursor"/>). A database has a <see cref="LogTopicFeed"/>, and each of its routed tables a <see cref="RoutedTopicFeed"/>.
/// </summary>
/// <param name="only">The one table of the feed; null: it has all of the database.</param>
internal abstract class TopicFeed(MqttBroker broker, IDatabaseHandle database, TableName? only, LogPlace start)
{
    private readonly Lock _gate = new();
    private readonly FilterTree<FeedInterest> _interests = new();
    private readonly TaskCompletionSource _ended = new();
    private LogPlace _place = start;
    private RestingListeners? _resting;

    public MqttBroker Broker => broker;

    public IDatabaseHandle Database => database;

    /// <summary>What the feed reads. The broker has one feed for each.</summary>
    public abstract object Source { get; }

    /// <summary>Completes when the feed has all changes from now on.</summary>
    public virtual Task Ready => Task.CompletedTask;

    /// <summary>The feed's table, once its changes are in the log of the database again.</summary>
    public virtual TableName? Returned => null;

    /// <summary>Whether a session, which lies on every node, may hold keys of the feed's records.</summary>
    public virtual bool MayStoreKeys => true;

    /// <summary>The name under which sessions store their places in this feed.</summary>
    public string Name { get; } = NameOf(database.Name, only);

    /// <summary>Why the subscribers would miss changes; null: they do not.</summary>
    public MqttFault? Fault { get; private set; }

    /// <summary>For each table, the last commit that changed its records without the log, as a copy or a comparison does.</summary>
    public ImmutableDictionary<TableName, long> Unlogged { get; protected set; } = [];

    /// <summary>How many cursors use the feed. The broker guards it.</summary>
    public int Users { get; set; }

    /// <summary>The name of a database has no slash.</summary>
    public static string NameOf(DatabaseName database, TableName? routed) => routed is null ? database.Value : $"{database}/{routed}";

    /// <summary>The database whose log a name stands for; null: it is that of a table's feed.</summary>
    public static DatabaseName? LogOf(string name) => name.Contains('/', StringComparison.Ordinal) ? null : new DatabaseName(name);

    public static MqttFault LogIsShort() => new(MqttReason.QuotaExceeded, "The log of this node no longer has all that the client has missed: subscribe again");

    /// <param name="resumed">Where the subscriber was, on any node; null: it begins now.</param>
    /// <param name="wants">Whether a filter of the subscriber matches a topic.</param>
    /// <param name="late">What the subscriber's last connection has left to be told again.</param>
    public abstract LogCursor OpenCursor(LogPlace? resumed, Func<string, bool> wants, Action wake, StoredLateness? late = null);

    /// <param name="place">Of any node; null: the subscription begins now.</param>
    public abstract FeedStart StartAt(LogPlace? place);

    public void Add(FeedInterest interest)
    {
        Rouse(interest.Listener);
        lock (_gate) _interests.Add(interest.Filter, interest);
    }

    public void Remove(FeedInterest interest)
    {
        Rouse(interest.Listener);
        lock (_gate) _interests.Remove(interest.Filter, interest);
    }

    /// <summary>Called when the subscriber has dealt with all that it has taken.</summary>
    public void Rest(FeedListener listener, RuledInterests ruled)
    {
        lock (_gate)
            if (listener.Waiting.Count == 0) (_resting ??= new(broker, _interests)).Add(listener, ruled);
    }

    public void Rouse(FeedListener listener)
    {
        lock (_gate) _resting?.Rouse(listener);
    }

    /// <summary>Hands a listener all that follows a position. False: the feed has passed that position.</summary>
    public bool TryJoin(FeedListener listener, double position)
    {
        lock (_gate)
        {
            if (_place.Position > position) return false;
            listener.After = position;
            return true;
        }
    }

    public void Leave(FeedListener listener)
    {
        lock (_gate) listener.Clear();
    }

    /// <summary>Moves what waits for a listener into its queue.</summary>
    /// <returns>The place up to which that is all, and whether the listener gets what follows it.</returns>
    public (LogPlace Place, bool GoesOn) Take(FeedListener listener, Queue<Publication> into)
    {
        lock (_gate)
        {
            foreach (var publication in listener.Waiting) into.Enqueue(publication);
            var (after, stopped) = (listener.After, listener.StoppedAt);
            listener.Clear();
            if (stopped is null) listener.After = after;
            return (stopped ?? _place, stopped is null);
        }
    }

    /// <summary>Whether <see cref="Unlogged"/> has moved, or a table has taken another way, since the last call.</summary>
    public abstract bool LookForNews();

    public void Begin() => _ = Task.Run(RunAsync);

    public void End() => _ended.TrySetResult();

    /// <summary>The entries after the place, as soon as there are any.</summary>
    /// <exception cref="MqttFault">Some are missing.</exception>
    protected abstract ValueTask<ImmutableArray<LoggedTransaction>> NextAsync(LogPlace place, CancellationToken ended);

    protected virtual void OnEnded()
    {
    }

    private async Task RunAsync()
    {
        using var ended = new CancellationTokenSource();
        _ = _ended.Task.ContinueWith(_ => ended.Cancel(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        var (found, woken) = (new List<FeedInterest>(), new List<FeedListener>());
        try
        {
            while (!ended.IsCancellationRequested)
            {
                var entries = await NextAsync(_place, ended.Token).ConfigureAwait(false);
                lock (_gate)
                {
                    foreach (var transaction in entries) HandOut(transaction, found, woken);
                    foreach (var listener in woken) listener.IsWoken = false;
                }
                foreach (var listener in woken) listener.Wake();
                woken.Clear();
            }
        }
        catch (OperationCanceledException)
        {
            // The last subscriber has gone.
        }
        catch (Exception failure)
        {
            Fault = failure as MqttFault ?? new MqttFault(MqttReason.ServerBusy, $"The log of database '{Database.Name}' cannot be read now: connect again");
            if (failure is not (MqttFault or OperationError)) broker.Failed(failure);
            broker.WakeAll();
        }
        await _ended.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        OnEnded();
    }

    private void HandOut(LoggedTransaction transaction, List<FeedInterest> found, List<FeedListener> woken)
    {
        var space = broker.Space;
        _resting?.Heed(space);
        for (var index = 0; index < transaction.Changes.Length; index++)
        {
            var change = transaction.Changes[index].Change;
            if (space.Find(Database.Name, change.Table) is not { } table || !Publication.IsTold(transaction, index)) continue;
            var topic = TopicSpace.Spell(table, change.Key);
            if (!space.IsTopicOf(table, topic))
            {
                found.Clear();
                _interests.Match(topic, found);
                if (found.Count > 0 || _resting?.AreIn(table) == true) broker.Meter.Skipped(table, broker.Clock.NowMs);
                continue;
            }
            Publication? publication = null;
            if (_resting?.AreIn(table) == true) _resting.RouseFor(publication = new(broker, table, topic, _place, transaction, index) { Feed = Name });
            found.Clear();
            _interests.Match(topic, found);
            if (found.Count == 0) continue;
            publication ??= new Publication(broker, table, topic, _place, transaction, index) { Feed = Name };
            foreach (var (listener, _) in found)
            {
                listener.Offer(publication);
                if (!listener.IsWoken) woken.Add(listener);
                listener.IsWoken = true;
            }
        }
        _place = _place.After(transaction);
    }
}

/// <summary>Where a subscription began in a feed that its session was reading already. What lies before is not for it.</summary>
internal abstract record FeedStart(LogPlace Place)
{
    public abstract bool IsAfter(LogPlace reached);

    public abstract bool IsAfter(Publication publication);
}

internal sealed record FeedInterest(FeedListener Listener, TopicFilter Filter);

/// <summary>What a feed has found for one subscriber and the subscriber has not taken. The feed guards it.</summary>
internal sealed class FeedListener(Action wake)
{
    private const int MostPublications = 2048, MostBytes = 512 << 10;

    private long _bytes;

    public Action Wake => wake;

    public bool IsWoken { get; set; }

    /// <summary>Null: all its filters are in the feed's tree.</summary>
    public RuledInterests? Resting { get; set; }

    public List<Publication> Waiting { get; } = [];

    /// <summary>It takes the transactions after this position; infinite: none.</summary>
    public double After { get; set; } = double.PositiveInfinity;

    /// <summary>Where there was no more room; null: nowhere.</summary>
    public LogPlace? StoppedAt { get; private set; }

    public void Offer(Publication publication)
    {
        var last = Waiting.Count == 0 ? null : Waiting[^1];
        if (publication.Transaction!.Position <= After || last == publication) return;
        if (Threshold.FedPublications.IsReached(Waiting.Count, MostPublications) || _bytes >= MostBytes)
        {
            (StoppedAt, After) = (publication.Before, double.PositiveInfinity);
            return;
        }
        if (!ReferenceEquals(last?.Transaction, publication.Transaction)) _bytes += publication.Bytes;
        Waiting.Add(publication);
    }

    public void Clear()
    {
        Waiting.Clear();
        (_bytes, StoppedAt, After) = (0, null, double.PositiveInfinity);
    }
}
