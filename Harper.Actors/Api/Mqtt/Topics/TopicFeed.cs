using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Routing;
using Harper.Actors.Routing.Following;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>
/// Reads the log of one database once for all subscribers that keep up, and hands each what its filters match. One that falls behind is left at its place,
/// and reads the log by itself (<see cref="LogCursor"/>). A routed table has a feed of its own, which reads its <see cref="RoutedFeed"/> in place of the log.
/// </summary>
internal sealed class TopicFeed
{
    private const int StretchBytes = 256 << 10;

    private readonly MqttBroker _broker;
    private readonly Lock _gate = new();
    private readonly FilterTree<FeedInterest> _interests = new();
    private readonly TaskCompletionSource _ended = new();
    private readonly FeedUse? _routed;
    private LogPlace _place;
    private ImmutableHashSet<TableName> _routedTables;
    private DatabaseCatalog? _catalog;

    public TopicFeed(MqttBroker broker, IDatabaseHandle database, RoutedTable? routed)
    {
        (_broker, Database, _routed, _routedTables) = (broker, database, routed is null ? null : new FeedUse(routed), []);
        (Name, _place) = (NameOf(database.Name, routed?.Table.Name), Routed?.End ?? LogPlace.AtEnd(database.Engine.Positions));
        Unlogged = routed is null ? database.Engine.Counts.Unlogged : ImmutableDictionary<TableName, long>.Empty.Add(routed.Table.Name, Routed!.Gaps);
        _ = Task.Run(RunAsync);
    }

    public IDatabaseHandle Database { get; }

    /// <summary>Null: the feed reads the log of its database.</summary>
    public RoutedFeed? Routed => _routed?.Feed;

    /// <summary>The name under which sessions store their places in this feed.</summary>
    public string Name { get; }

    /// <summary>Why the subscribers would miss changes; null: they do not.</summary>
    public MqttFault? Fault { get; private set; }

    /// <summary>For each table, the last commit that changed its records without the log, as a copy or a comparison does.</summary>
    public ImmutableDictionary<TableName, long> Unlogged { get; private set; }

    /// <summary>How many cursors use the feed. The broker guards it.</summary>
    public int Users { get; set; }

    /// <summary>The name of a database has no slash.</summary>
    public static string NameOf(DatabaseName database, TableName? routed) => routed is null ? database.Value : $"{database}/{routed}";

    public static bool IsRouted(string name) => name.Contains('/', StringComparison.Ordinal);

    public static MqttFault LogIsShort() => new(MqttReason.QuotaExceeded, "The log of this node no longer has all that the client has missed: subscribe again");

    public void Add(FeedInterest interest)
    {
        lock (_gate) _interests.Add(interest.Filter, interest);
    }

    public void Remove(FeedInterest interest)
    {
        lock (_gate) _interests.Remove(interest.Filter, interest);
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

    /// <summary>Whether <see cref="Unlogged"/> has moved. It does so only when a copy has ended.</summary>
    public bool LookForUnlogged() => Routed is { } routed
        ? Unlogged != (Unlogged = Unlogged.SetItem(routed.Routed.Table.Name, routed.Gaps))
        : Database.Engine.Positions.Copy is null && Unlogged != (Unlogged = Database.Engine.Counts.Unlogged);

    /// <summary>Whether other tables of the database are routed than at the last call.</summary>
    public bool LookForRouted()
    {
        if (ReferenceEquals(_catalog, _catalog = Database.Engine.Catalog)) return false;
        return !_routedTables.SetEquals(_routedTables = [.. _catalog.Tables.Values.Where(table => table.IsRouted).Select(table => table.Name)]);
    }

    public void End() => _ended.TrySetResult();

    private async Task RunAsync()
    {
        using var ended = new CancellationTokenSource();
        _ = _ended.Task.ContinueWith(_ => ended.Cancel(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        var (found, woken, known) = (new List<FeedInterest>(), new List<FeedListener>(), Database.Engine.Positions);
        try
        {
            while (!ended.IsCancellationRequested)
            {
                var stretch = await NextAsync(ended.Token).ConfigureAwait(false);
                var now = Routed is null ? Database.Engine.Positions : known;
                if (now.Incarnation != known.Incarnation || (!ReferenceEquals(now.Floor, known.Floor) && !_place.IsWithin(now))) throw LogIsShort();
                known = now;
                lock (_gate)
                {
                    foreach (var transaction in stretch.Transactions) HandOut(transaction, found, woken);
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
            if (failure is not (MqttFault or OperationError)) _broker.Failed(failure);
            _broker.WakeAll();
        }
        await _ended.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _routed?.Dispose();
    }

    private async ValueTask<LogStretch> NextAsync(CancellationToken cancellation)
    {
        if (Routed is not { } routed)
            return await LogWait.NextAsync(_broker.Databases, Database, _place.Position, StretchBytes, cancellation).ConfigureAwait(false);
        for (var next = routed.Next; ; next = routed.Next)
        {
            if (routed.Read(_place) is not { } page) throw LogIsShort();
            if (!page.Entries.IsEmpty) return new LogStretch(page.Entries, page.Entries[^1].Position);
            await next.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    private void HandOut(LoggedTransaction transaction, List<FeedInterest> found, List<FeedListener> woken)
    {
        var space = _broker.Space;
        for (var index = 0; index < transaction.Changes.Length; index++)
        {
            var change = transaction.Changes[index].Change;
            if (space.Find(Database.Name, change.Table) is not { } table || !Publication.IsTold(transaction, index)) continue;
            if (space.TopicOf(table, change.Key) is not { } topic) continue;
            found.Clear();
            _interests.Match(topic, found);
            if (found.Count == 0) continue;
            var publication = new Publication(_broker, table, topic, _place, transaction, index) { Feed = Name };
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

internal sealed record FeedInterest(FeedListener Listener, TopicFilter Filter);

/// <summary>What a feed has found for one subscriber and the subscriber has not taken. The feed guards it.</summary>
internal sealed class FeedListener(Action wake)
{
    private const int MostPublications = 2048, MostBytes = 512 << 10;

    private long _bytes;

    public Action Wake => wake;

    public bool IsWoken { get; set; }

    public List<Publication> Waiting { get; } = [];

    /// <summary>It takes the transactions after this position; infinite: none.</summary>
    public double After { get; set; } = double.PositiveInfinity;

    /// <summary>Where there was no more room; null: nowhere.</summary>
    public LogPlace? StoppedAt { get; private set; }

    public void Offer(Publication publication)
    {
        var last = Waiting.Count == 0 ? null : Waiting[^1];
        if (publication.Transaction!.Position <= After || last == publication) return;
        if (Waiting.Count >= MostPublications || _bytes >= MostBytes)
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
