using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Rest;
using Harper.Core.Routing.Following;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Actors.Routing.Following;

/// <summary>What a reader of a <see cref="RoutedFeed"/> reads next.</summary>
/// <param name="From">The reader's place, in the positions of these entries.</param>
/// <param name="HasGap">No log that answers has all that the reader has missed.</param>
internal sealed record FeedPage(LogPlace From, ImmutableArray<LoggedTransaction> Entries, bool HasGap = false);

/// <summary>
/// Stands in for the log, which lacks the changes of a routed table that this node does not hold. While the table has subscribers here, it follows what each
/// node writes itself. So every change comes once and in its origin's order, wherever its record lies or moves. It stores nothing. Safe for any thread.
/// </summary>
internal sealed class RoutedFeed
{
    private const int StretchBytes = 256 << 10, RoundsForSlowNodes = 3, RoundsForMovingRows = 30, MostUnconfirmed = 1024;

    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500), AttachedPause = TimeSpan.FromMilliseconds(20);

    private readonly RoutedTable _routed;
    private readonly OriginLogs _logs;
    private readonly FeedTail _tail;
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<NodeName, Origin> _origins = new();
    private readonly double _began;
    private TaskCompletionSource _bell = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _turn = Task.CompletedTask;
    private long _gaps, _changes, _doubts, _lags, _breaks;
    private volatile OperationError? _fault;

    public RoutedFeed(RoutedTable routed)
    {
        (_routed, _logs, _began) = (routed, new OriginLogs(routed), routed.Table.Now);
        var seen = new EventId(routed.Table.Database.Engine.Positions.CopyVector);
        _tail = new FeedTail(EventMarks.Of((ulong)Random.Shared.NextInt64()) + 1, Math.Max(Math.Floor(_began), int.MaxValue), seen);
        foreach (var node in _logs.Nodes) _origins[node] = new Origin();
        Ready = Task.WhenAny(Task.WhenAll(_origins.Values.Select(origin => origin.Begun.Task)), _ended.Task);
        var work = new Residency.TableWork("feed", () => $"it has shown {Changes} transactions, and has {Users} readers", _ => RunAsync()) { End = Stop };
        routed.Table.Tables!.Actors.Start(routed.Table, work);
    }

    public RoutedTable Routed => _routed;

    /// <summary>Completes when records that are read from then on have all changes before <see cref="End"/>.</summary>
    public Task Ready { get; }

    public LogPlace End
    {
        get
        {
            lock (_gate) return _tail.End;
        }
    }

    /// <summary>The end, and beyond it all that this node has taken itself, which its reads show at once.</summary>
    public LogPlace EndWithOwn
    {
        get
        {
            var (end, own) = (End, _routed.Table.Database.Engine.Positions.Through.GetValueOrDefault(_routed.Self));
            return end with { Seen = end.Seen.After(new Stamp(own, _routed.Self)) };
        }
    }

    /// <summary>How often records may have changed in a way that the feed has not shown. Its readers then read them anew.</summary>
    public long Gaps => Interlocked.Read(ref _gaps);

    /// <summary>What has caused the last gap, or will cause the next.</summary>
    public string? Cause { get; private set; }

    /// <summary>How many transactions have changed records.</summary>
    public long Changes => Interlocked.Read(ref _changes);

    /// <summary>A node that was out of reach may have changes that readers lack. That becomes a gap when all nodes are whole again.</summary>
    public bool IsInDoubt => Interlocked.Read(ref _doubts) > 0;

    /// <summary>The logs of the others have led the feed past what a silent node has said itself. Only this feed will tell whether they had all.</summary>
    public bool StandsIn => _origins.Any(static origin => !origin.Value.Unconfirmed.IsEmpty);

    /// <summary>Completes when the feed has more, has a gap or has ended.</summary>
    public Task Next => Volatile.Read(ref _bell).Task;

    /// <summary>How many readers the feed has. <see cref="FeedUse"/> guards it.</summary>
    public int Users { get; set; }

    /// <summary>Replicas may lack changes that the feed has passed.</summary>
    private bool MayLag => Interlocked.Read(ref _lags) > 0 || _origins.Values.Any(origin => origin.IsSilent);

    public bool HasEnded => _ended.Task.IsCompleted;

    /// <summary>
    /// Whether a change may show its own values, because a later change of its origin is in the row and still to be told. That of another origin may be
    /// told only when that node is back.
    /// </summary>
    public static bool IsPassing(Row row, Stamp change, EventId seen)
    {
        return IsToCome(row.Base) || row.Patched.Any(patched => IsToCome(patched.Stamp)) || row.Adds.Any(add => IsToCome(add.Stamp));

        bool IsToCome(Stamp stamp) => stamp.Origin == change.Origin && stamp.Version > change.Version && !seen.Has(stamp, 0);
    }

    /// <summary>Tells the feed that a reader reads the records, which lack what only a silent node has. One that only follows events lacks nothing.</summary>
    public void BeginsWithRecords()
    {
        if (MayLag) Doubt("records were read while a node was away or behind");
    }

    /// <summary>Takes on a reader whose last feed was unsure of a node. False: all nodes are whole, so no later gap would make it begin anew.</summary>
    public bool TakesDoubt()
    {
        if (MayLag) Doubt("a reader came with an id from a time when a node was away");
        return IsInDoubt;
    }

    /// <summary>Waits briefly for the changes that were acknowledged anywhere, so that a new reader is not told what its first records have.</summary>
    public async Task SettleAsync(CancellationToken cancellation)
    {
        var wasReady = Ready.IsCompleted;
        await Ready.WaitAsync(cancellation).ConfigureAwait(false);
        if (!wasReady) return;
        var seen = End.Seen.Seen;
        var last = await Task.WhenAll(_origins.Where(origin => !origin.Value.IsSilent).Select(async origin =>
        {
            var question = new OriginQuestion(origin.Key, seen.GetValueOrDefault(origin.Key));
            return (await _logs.AskAsync(origin.Key, question, cancellation).ConfigureAwait(false))?.Transactions.LastOrDefault()?.Stamp;
        })).ConfigureAwait(false);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(OriginLogs.Patience);
        for (var next = Next; !late.IsCancellationRequested && !HasEnded && last.Any(stamp => stamp is { } one && !End.Seen.Has(one, 0)); next = Next)
            await next.WaitAsync(late.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The entries after a place that the feed still has in memory; null: <see cref="CatchUpAsync"/> must fetch them.</summary>
    /// <exception cref="OperationError">The feed has failed.</exception>
    public FeedPage? Read(LogPlace place)
    {
        if (HasEnded) throw _fault ?? new OperationError(503, $"The changes of table '{_routed.Table}' take another way now: subscribe again");
        lock (_gate) return _tail.Reaches(place) ? new FeedPage(place, _tail.Read(place.Position, StretchBytes)) : null;
    }

    /// <summary>The next entries for a reader with a place of any node, from the logs of their origins. The last page leads it to the feed's end.</summary>
    /// <param name="wants">The changes whose records the reader needs. It is called on any thread.</param>
    public async Task<FeedPage> CatchUpAsync(LogPlace place, Func<Change, bool> wants, CancellationToken cancellation)
    {
        await Ready.WaitAsync(cancellation).ConfigureAwait(false);
        var end = End;
        var open = end.Seen.Seen.Where(until => until.Value > place.Seen.Seen.GetValueOrDefault(until.Key)).Select(async until =>
        {
            var after = new Stamp(place.Seen.Seen.GetValueOrDefault(until.Key), until.Key);
            return (after, Stretch: AgreedOrigin.Is(until.Key)
                ? new OriginStretch([], until.Value)
                : await _logs.BetweenAsync(until.Key, after.Version, until.Value, cancellation).ConfigureAwait(false));
        });
        var stretches = await Task.WhenAll(open).ConfigureAwait(false);
        if (stretches.Length == 0) return new FeedPage(end with { Seen = place.Seen }, []);
        foreach (var (after, stretch) in stretches.Where(each => each.Stretch is { IsSecondHand: true, IsShort: false })) NoteSecondHand(after, stretch);
        var (entries, areShown) = await _logs.WithRowsAsync(FeedTail.Page(end, stretches), wants, cancellation).ConfigureAwait(false);
        if (!areShown || LeavesRowsToReaders(entries, wants)) BeginsWithRecords();
        return new FeedPage(FeedTail.Before(end, place), FeedTail.AsWritten(entries, place.Seen, end.Seen), stretches.Any(each => each.Stretch.IsShort));
    }

    /// <summary>Whether, for each origin, some log that answers reaches back to a place. Messages go to every node, so one log has them all.</summary>
    public async Task<bool> IsLoggedAsync(LogPlace place, CancellationToken cancellation)
    {
        await Ready.WaitAsync(cancellation).ConfigureAwait(false);
        foreach (var (origin, until) in End.Seen.Seen)
        {
            var after = place.Seen.Seen.GetValueOrDefault(origin);
            if (until <= after || AgreedOrigin.Is(origin)) continue;
            var asked = _logs.Nodes.Select(node => _logs.AskAsync(node, new OriginQuestion(origin, after, until), cancellation));
            if (!Array.Exists(await Task.WhenAll(asked).ConfigureAwait(false), stretch => stretch is { IsShort: false })) return false;
        }
        return true;
    }

    public void Stop()
    {
        _ended.TrySetResult();
        Ring();
    }

    private static bool LeavesRowsToReaders(ImmutableArray<LoggedTransaction> entries, Func<Change, bool> wants) =>
        entries.Any(entry => entry.Changes.Where((logged, index) => logged.IsApplied && entry.Found![index] is null && wants(logged.Change)).Any());

    private void Doubt(string cause)
    {
        Cause = cause;
        Interlocked.Increment(ref _doubts);
    }

    private void Break(string cause)
    {
        Cause = cause;
        Interlocked.Increment(ref _breaks);
    }

    private void NoteSecondHand(Stamp after, OriginStretch stretch)
    {
        if (stretch.Through <= after.Version || !_origins.TryGetValue(after.Origin, out var origin)) return;
        if (origin.Unconfirmed.Count >= MostUnconfirmed) Doubt($"{after.Origin} was away");
        else ImmutableInterlocked.Update(ref origin.Unconfirmed, new SecondHand(after.Version, stretch.Through, stretch.Changes).Into);
    }

    private void Ring() => Interlocked.Exchange(ref _bell, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();

    private async Task RunAsync()
    {
        using var ended = new CancellationTokenSource();
        var attached = FollowAttachedAsync(ended.Token);
        try
        {
            for (var breaks = 0L; !HasEnded; await Task.WhenAny(_ended.Task, Task.Delay(Round, ended.Token)).ConfigureAwait(false))
            {
                // Readers look at the table when they are woken.
                if (_routed.Table.Definition is not { IsRouted: true }) break;
                foreach (var node in _logs.Nodes) _origins.TryAdd(node, new Origin());
                foreach (var (node, origin) in _origins) origin.Following ??= FollowAsync(node, origin, ended.Token);

                // Changes without the log come in many commits, which share one gap.
                var isCalm = breaks == (breaks = Interlocked.Read(ref _breaks));
                if (isCalm && breaks > 0 && Interlocked.CompareExchange(ref _breaks, 0, breaks) == breaks) NoteGap();
                else if (IsInDoubt || MayLag) await EndDoubtAsync(ended.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            Fail(failure);
        }

        Stop();
        await ended.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_origins.Values.Select(origin => origin.Following ?? Task.CompletedTask).Append(attached)).ConfigureAwait(false);
    }

    private void Fail(Exception failure)
    {
        if (!HasEnded) _fault ??= failure as OperationError ?? new(503, $"The changes of table '{_routed.Table}' cannot be followed now: {failure.Message}");
        Stop();
    }

    private void NoteGap()
    {
        Interlocked.Increment(ref _gaps);
        Ring();
    }

    private async Task EndDoubtAsync(CancellationToken cancellation)
    {
        var (doubts, lags, seen) = (Interlocked.Read(ref _doubts), Interlocked.Read(ref _lags), End.Seen.Seen);
        if (_origins.Values.Any(origin => origin.IsSilent)) return;
        var versions = _logs.Nodes.ToImmutableDictionary(node => node, node => seen.GetValueOrDefault(node));
        if (!await _logs.AreWholeAsync(versions, cancellation).ConfigureAwait(false)) return;
        Interlocked.Add(ref _lags, -lags);
        if (doubts > 0) NoteGap();
        Interlocked.Add(ref _doubts, -doubts);
    }

    private async Task FollowAsync(NodeName node, Origin origin, CancellationToken cancellation)
    {
        try
        {
            await Task.Yield();
            for (var from = 0d; _logs.Nodes.Contains(node); cancellation.ThrowIfCancellationRequested())
            {
                var question = new OriginQuestion(node, End.Seen.Seen.GetValueOrDefault(node)) { From = from, Waits = origin.HasBegun && !origin.IsSilent };
                var stretch = await _logs.AskAsync(node, question, cancellation).ConfigureAwait(false);
                from = stretch?.From ?? 0;
                if (stretch is not null) await TakeAsync(node, origin, stretch, cancellation).ConfigureAwait(false);
                else if (!await StandInAsync(node, origin, question.After, cancellation).ConfigureAwait(false))
                    await Task.Delay(Round, cancellation).ConfigureAwait(false);
            }

            await TakeLastAsync(node, origin, cancellation).ConfigureAwait(false);
            _origins.TryRemove(node, out _);
            Ring();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }

        origin.Begun.TrySetResult();
    }

    /// <summary>A node that has left the layout is followed in this node's log from now on, which has only a share of what it wrote before.</summary>
    private async Task TakeLastAsync(NodeName node, Origin origin, CancellationToken cancellation)
    {
        var until = _routed.Table.Database.Engine.Positions.Through.GetValueOrDefault(node);
        while (End.Seen.Seen.GetValueOrDefault(node) is var after && after < until)
        {
            var stretch = await _logs.BetweenAsync(node, after, until, cancellation).ConfigureAwait(false);
            if (stretch.IsShort) Break($"{node} has left with its log");
            else if (stretch.IsSecondHand) NoteSecondHand(new Stamp(after, node), stretch);
            await AddAsync(node, stretch, cancellation).ConfigureAwait(false);
        }

        // What it wrote last reaches the holders without a log.
        if (origin.Unconfirmed.Any(told => told.Changes > 0)) Doubt($"{node} has left while it was away");
    }

    /// <summary>What attached nodes write is whole in every log, so this node's own log serves for all of them.</summary>
    private async Task FollowAttachedAsync(CancellationToken cancellation)
    {
        try
        {
            await Ready.WaitAsync(cancellation).ConfigureAwait(false);
            for (var database = _routed.Table.Database; ; await Task.Delay(AttachedPause, cancellation).ConfigureAwait(false))
            {
                var (end, seen, layout) = (database.LogEnd, End.Seen.Seen, _routed.Layout);
                var due = database.Engine.Positions.Through.Where(origin => origin.Value > seen.GetValueOrDefault(origin.Key) && !layout.Names(origin.Key)
                    && !_origins.ContainsKey(origin.Key) && !AgreedOrigin.Is(origin.Key)
                    && _routed.Reports.GetValueOrDefault(origin.Key)?.Routing?.Layout.Names(origin.Key) != true).ToList();
                if (due.Count == 0) await database.WaitForLogAsync(end, cancellation).ConfigureAwait(false);
                due.RemoveAll(origin => _routed.StateOfUnheard(origin.Key) is not (null or Core.Residency.HolderState.Lost));
                await Task.WhenAll(due.Select(origin => TakeAttachedAsync(origin.Key, seen.GetValueOrDefault(origin.Key), cancellation))).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    private async Task TakeAttachedAsync(NodeName origin, double after, CancellationToken cancellation)
    {
        if (await _logs.AskAsync(_routed.Self, new OriginQuestion(origin, after), cancellation).ConfigureAwait(false) is not { } stretch) return;
        if (stretch.IsShort || _routed.StateOfUnheard(origin) is not null) Break($"the log lacks changes of {origin}");
        if (stretch.Transactions is [.., var last])
        {
            var owed = _routed.Layout.Nodes.ToImmutableDictionary(node => node.Name, _ => last.Stamp.Version);
            await _logs.AwaitSharesAsync(origin, owed, 1, cancellation).ConfigureAwait(false);
        }

        await AddAsync(origin, stretch, cancellation).ConfigureAwait(false);
    }

    private async Task TakeAsync(NodeName node, Origin origin, OriginStretch stretch, CancellationToken cancellation)
    {
        await ConfirmAsync(node, origin, cancellation).ConfigureAwait(false);
        if (origin.Unlogged is { } known && stretch.Unlogged != 0 && stretch.Unlogged != known) Break($"{node} has got records without its log");
        if (stretch.IsShort && Ready.IsCompleted) Break($"the log of {node} does not reach back");
        origin.Unlogged = stretch.Unlogged;
        if (!origin.HasBegun || origin.IsSilent || stretch.Transactions.Any(entry => entry.Changes.Any(logged => logged.IsApplied)))
        {
            var attempts = Interlocked.Read(ref _lags) > 0 ? 1 : RoundsForSlowNodes;
            if (!await _logs.AwaitSharesAsync(node, stretch.Owed, attempts, cancellation).ConfigureAwait(false)) Interlocked.Increment(ref _lags);
        }

        await AddAsync(node, stretch, cancellation).ConfigureAwait(false);
        if (stretch.HasMore) return;
        origin.SilentFor = 0;
        origin.Begun.TrySetResult();
    }

    /// <summary>Checks by the log of a node that is back whether the logs of the others have shown all that it had written.</summary>
    private async Task ConfirmAsync(NodeName node, Origin origin, CancellationToken cancellation)
    {
        foreach (var told in origin.Unconfirmed)
        {
            var (after, changes) = (told.After, 0L);
            while (after < told.Through)
            {
                if (await _logs.AskAsync(node, new OriginQuestion(node, after, told.Through), cancellation).ConfigureAwait(false) is not { } stretch) return;
                if (stretch.IsShort) break;
                (changes, after) = (changes + stretch.Changes, stretch.HasMore ? stretch.Through : told.Through);
            }

            if (after < told.Through || changes != told.Changes) Doubt($"{node} had changes that no other node showed");
            ImmutableInterlocked.Update(ref origin.Unconfirmed, all => all.Remove(told));
            Ring();
        }
    }

    /// <summary>Reads the changes of a silent node from the logs of the others. True: they have more.</summary>
    private async Task<bool> StandInAsync(NodeName node, Origin origin, double after, CancellationToken cancellation)
    {
        if (origin.SilentFor++ == 0 && !Ready.IsCompleted) Interlocked.Increment(ref _lags);
        origin.Begun.TrySetResult();

        // The log of a node that has just joined lacks a part of its share, so the origin's own is worth waiting for.
        if (origin.SilentFor < RoundsForMovingRows && _logs.AreRowsMoving) return false;
        var awaitsAll = origin.StillFor < RoundsForSlowNodes;
        var (stretch, _) = await _logs.AskOthersAsync(new OriginQuestion(node, after), awaitsAll, cancellation).ConfigureAwait(false);
        if (stretch.IsShort) Break($"{node} is away, and other logs do not reach back");
        else NoteSecondHand(new Stamp(after, node), stretch);
        origin.StillFor = stretch.Through > after || !awaitsAll ? 0 : origin.StillFor + 1;
        await AddAsync(node, stretch, cancellation).ConfigureAwait(false);
        return stretch.HasMore;
    }

    /// <summary>Looks up the rows of changes, and waits for those that are on their way to their replicas.</summary>
    private async Task<ImmutableArray<LoggedTransaction>> WithRowsAsync(NodeName node, ImmutableArray<LoggedTransaction> news, CancellationToken cancellation)
    {
        for (var (round, most) = (1, RoundsForSlowNodes); ; round++)
        {
            if (_logs.AreRowsMoving) most = RoundsForMovingRows;
            var (entries, areShown) = await _logs.WithRowsAsync(news, static _ => true, cancellation).ConfigureAwait(false);
            if (!areShown && round < most && !IsInDoubt)
            {
                await Task.Delay(Round, cancellation).ConfigureAwait(false);
                continue;
            }

            if (!areShown || (Interlocked.Read(ref _lags) > 0 && LeavesRowsToReaders(entries, static _ => true))) Doubt($"replicas lacked changes of {node}");
            return entries;
        }
    }

    /// <summary>One stretch at a time is looked up and added, so that no entry has an older row than one before it.</summary>
    private async Task AddAsync(NodeName node, OriginStretch stretch, CancellationToken cancellation)
    {
        if (stretch.Through <= End.Seen.Seen.GetValueOrDefault(node)) return;
        var mine = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await Interlocked.Exchange(ref _turn, mine.Task).ConfigureAwait(false);

            // The first readers get their records after this, so they need no change that was made before they came.
            var news = Ready.IsCompleted
                ? stretch.Transactions
                : stretch.Transactions.RemoveAll(entry => entry.Stamp.Version < _began && entry.Changes.All(logged => logged.IsOfRecord));
            var entries = await WithRowsAsync(node, news, cancellation).ConfigureAwait(false);
            if (entries.LastOrDefault()?.Stamp.Version != stretch.Through) entries = entries.Add(OriginStretch.Mark(node, stretch.Through));
            lock (_gate) _tail.Add(entries);
            Interlocked.Add(ref _changes, entries.Count(entry => entry.Changes.Any(logged => logged.IsApplied)));
            Ring();
        }
        finally
        {
            mine.SetResult();
        }
    }

    private sealed class Origin
    {
        public ImmutableHashSet<SecondHand> Unconfirmed = [];

        /// <summary>For how many rounds it has not answered.</summary>
        public volatile int SilentFor;

        public bool IsSilent => SilentFor > 0;

        public Task? Following { get; set; }

        public TaskCompletionSource Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool HasBegun => Begun.Task.IsCompleted;

        public double? Unlogged { get; set; }

        /// <summary>For how many rounds the node that has heard least of it has heard no more.</summary>
        public int StillFor { get; set; }
    }
}
