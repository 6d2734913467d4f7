using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Subscribers;
using Harper.Actors.TransactionLog;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Resources;

/// <summary>Keeps a reader's records equal to the result of its query, from its first records or its last event until it must begin anew.</summary>
internal sealed class FollowedResult : IDisposable
{
    public const long MarkEveryMs = 15_000;

    /// <summary>Nothing wakes a subscription when the clock or another database moves, so one that depends on them looks by itself.</summary>
    private const long LookMs = 250;

    private readonly SubscribedQuery _query;
    private readonly Subscriber _subscriber;
    private readonly CancellationToken _cancellation;
    private readonly ResultWatch? _watch;
    private readonly RecordEvents _events;
    private readonly double _basis;
    private readonly RowTest? _rule;
    private readonly SortedReading? _sorted;

    /// <summary>Null: only a change of a row moves it into or out of the rule.</summary>
    private readonly FollowedRule? _followed;
    private readonly ChangeSource _source;
    private TableDefinition _definition;
    private DatabaseCatalog? _catalog;
    private long _toldAt = Environment.TickCount64, _toldGaps;
    private bool _isResumed;

    public FollowedResult(SubscribedQuery query, Subscriber subscriber)
    {
        (_query, _subscriber, _cancellation, _definition) = (query, subscriber, subscriber.Ended, query.Definition);
        using var reading = query.Open();
        var watched = query.IsWindow ? reading.Related().Add(query.Table) : reading.Related();
        _rule = query.RuleUnder(_definition);
        var isTold = _rule is not null && query is { IsWindow: true, HasOffset: false } && watched.Length == 1;
        _watch = watched.IsEmpty ? null : new ResultWatch(query.Reader, watched) { IsTold = isTold };
        _events = new RecordEvents(subscriber, compares: _watch is not null, query.HasCondition, isRuled: _rule is not null);
        _source = ChangeSource.Open(query, subscriber);
        _source.SkipsRecords = query.IsWindow && !isTold;
        if (_rule is { IsPlain: false }) _followed = new FollowedRule(query.Table.Database);
        if (_rule is not null && (_watch is null || isTold)) _sorted = new SortedReading(query, _source, _rule, _followed, Held);
        _basis = query.BasisOf(_definition) + _source.Rank;
    }

    /// <summary>Why the reader must begin anew; null: it need not.</summary>
    public string? WhyAnew { get; private set; }

    /// <summary>The id after which the reader goes on without beginning anew; null: it cannot.</summary>
    public string? GoesOnAfter { get; private set; }

    private IChangeFeed Feed => _source.Feed!;

    private HeldRecords Held => _events.Held;

    private bool MustLook => _watch?.MustLook == true || Held.Next is not null || _source.MustLook;

    /// <summary>How far the reader has got among the messages; null: it has not followed the log.</summary>
    public LogPlace? Heard => _source.Feed?.Place;

    /// <summary>The current records. Only the last carries an id, so that a reader that was cut off before it begins anew.</summary>
    /// <param name="heard">The reader is owed the messages after this place; null: none before its records.</param>
    public async IAsyncEnumerable<ResourceEvent> BeginAsync(LogPlace? heard)
    {
        await _source.SettleAsync().ConfigureAwait(false);
        await _subscriber.RoomAsync().ConfigureAwait(false);
        var (reading, isEmpty) = (await StartAsync(null).ConfigureAwait(false), true);
        using var own = _source.BeginsWith(reading) ? null : reading;
        await foreach (var missed in MessagesSinceAsync(heard, isAnew: true).ConfigureAwait(false)) yield return missed;
        await foreach (var (record, isLast) in RunAsync(reading).ConfigureAwait(false))
        {
            isEmpty = false;
            _events.Note(reading.Writer, record);
            yield return new ResourceEvent(isLast ? Place() : null, RecordEvents.Put(reading.Writer, record, record.Version, record.Version));
        }

        await EndPassAsync(reading).ConfigureAwait(false);
        if (isEmpty) yield return Tell(null);
    }

    /// <summary>The place before so many of the last events.</summary>
    public Task<LogPlace> EarlierAsync(int count) => _rule is null ? _source.EarlierAsync(count)
        : throw OperationError.Forbidden("The log does not say whose a row was, so previousCount cannot apply the rule for the rows: subscribe without it");

    /// <summary>The id of a place in this log, for a reader that holds no records.</summary>
    public EventId IdOf(LogPlace place) => IdOf(place, 0, 0, _basis);

    /// <summary>An id after which a reader gets the messages since the place, and all records anew.</summary>
    public string VoidIdOf(LogPlace place) => $"{IdOf(place, 0, 0, EventMarks.Of(ulong.MaxValue))}";

    /// <summary>The messages between a place and the beginning of the feed, which a reader would miss whose records are read anew.</summary>
    /// <param name="isAnew">The reader has dropped its records.</param>
    public async IAsyncEnumerable<ResourceEvent> MessagesSinceAsync(LogPlace? heard, bool isAnew)
    {
        if (heard is null || !_query.TakesMessages) yield break;
        await foreach (var (write, after) in _source.MessagesSinceAsync(heard).ConfigureAwait(false))
        {
            yield return isAnew || _source.LacksMessages
                ? new(null, write) { VoidId = VoidIdOf(after) }
                : new($"{IdOf(after, Held.Next?.Due ?? 0, Held.Digest, _basis)}", write);
        }
    }

    /// <summary>Finds out what a reader holds that has seen the events up to a place.</summary>
    /// <returns>True: it goes on from now instead of from the place, because its records were compared.</returns>
    public async Task<bool> ResumeAsync(EventId place)
    {
        (var marks, _isResumed) = (place.Marks, true);
        var isCompared = _watch is not null && marks is not null;
        WhyAnew = marks is not null && marks.Basis != _basis && marks.Basis != _basis - _source.Rank
            ? "The rights, the schema or the table are not those of the last event that was seen"
            : isCompared ? null
            : await _source.WhyNotFromAsync(place).ConfigureAwait(false);
        if (WhyAnew is not null) return false;

        await _subscriber.RoomAsync().ConfigureAwait(false);
        using var reading = await StartAsync(isCompared ? null : place).ConfigureAwait(false);
        var expires = ExpiryRule.Of(_definition) is { LifeMs: not null } or { Field: not null };

        // Records can be compared without the log, but messages are nowhere else.
        if ((!isCompared || _query.TakesMessages) && !_source.StillReaches(place)) WhyAnew = ChangeSource.LogIsShort;
        else if (marks is { Due: > 0 } && marks.Due <= reading.View.Now) WhyAnew = "Records have expired since the last event that was seen";
        else if (_rule is not null && _watch is null) await FindHeldAsync(reading, marks).ConfigureAwait(false);
        else if (_watch is not null || (marks is null ? expires : marks.Due > 0))
        {
            await foreach (var (record, _) in RunAsync(reading).ConfigureAwait(false)) _events.Note(reading.Writer, record);
            if (isCompared && Held.Digest != marks!.Digest) WhyAnew = "The result has changed since the last event that was seen";
        }

        Held.MayHoldMore = !isCompared && _rule is null;
        await EndPassAsync(reading).ConfigureAwait(false);
        return isCompared;
    }

    /// <summary>The changes of the result. They end when the reader must begin anew.</summary>
    public async IAsyncEnumerable<ResourceEvent> FollowAsync()
    {
        var wait = new LogWait(_query.Table.Database, _cancellation);
        while (WhyAnew is null)
        {
            wait.Listen();
            var hasRead = _sorted is null ? await _source.ReadAsync().ConfigureAwait(false) : await _sorted.ReadAsync().ConfigureAwait(false);
            if ((WhyAnew = WhyChangesFail()) is not null) break;
            if (Held.Next?.Due is { } due && due <= Now())
            {
                await foreach (var expired in ExpireAsync().ConfigureAwait(false)) yield return expired;
            }

            if (hasRead)
            {
                await foreach (var changed in ChangesAsync().ConfigureAwait(false)) yield return changed;
            }

            if (_followed is { IsDue: true } && _watch is null)
            {
                await foreach (var moved in MoveAsync(_followed).ConfigureAwait(false)) yield return moved;
            }

            if (_followed is { IsDue: true }) _watch?.NoteChange();
            if (_watch?.IsDue(Now) == true)
            {
                await foreach (var moved in CompareAsync().ConfigureAwait(false)) yield return moved;
            }

            // An id from a time of doubt would make the reader begin anew at another node, so it is replaced at once.
            if (Environment.TickCount64 - _toldAt >= MarkEveryMs || (_toldGaps < 0 && _source.ToldGaps >= 0)) yield return Tell(null);
            _subscriber.EndTurn();
            var mostMs = MustLook ? LookMs : _toldAt + MarkEveryMs - Environment.TickCount64;
            wait.OtherBell = _watch is { HasChanged: true } ? null : _followed?.Bell;
            if (hasRead) _cancellation.ThrowIfCancellationRequested();
            else await (_sorted?.Bell is { } bell ? wait.UntilAsync(bell, mostMs) : _source.WaitAsync(wait, mostMs)).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _sorted?.Dispose();
        _followed?.Dispose();
        _source.Dispose();
        _watch?.Dispose();
        _subscriber.Reads(0);
        _subscriber.TryKeep(0);
    }

    /// <summary>A new attribute changes no record, but one that was dropped or has another type may.</summary>
    private static bool ShowsAlike(TableDefinition before, TableDefinition now) => before.Derived.Equals(now.Derived)
        && FullTextFields.Of(before).All(old => FullTextFields.Find(now, old.Name)?.Sources.SequenceEqual(old.Sources) == true)
        && before.Attributes.All(old => now.Find(old.Name) is { } kept && (kept.Type, kept.Elements) == (old.Type, old.Elements));

    private static EncodedRecord WithoutAdds(EncodedRecord patch) =>
        RecordBuilder.Only(patch, name => RecordReader.TryFind(patch, name, out var value) && !Counter.TryReadAdd(value, out _), new ShapeCache());

    /// <summary>All that tells of later changes is read before the records, so that nothing falls between the two.</summary>
    private async ValueTask<SubscribedQuery.Reading> StartAsync(EventId? place)
    {
        await _source.Ready.WaitAsync(_cancellation).ConfigureAwait(false);
        await _query.Table.Database.WaitForShownAsync(_cancellation).ConfigureAwait(false);
        if (_watch is not null) await _watch.BeginRunAsync(_cancellation).ConfigureAwait(false);
        _source.Start(place);
        return BeginPass();
    }

    /// <summary>Opens the reading of the whole result.</summary>
    private SubscribedQuery.Reading BeginPass()
    {
        _followed?.Begin();
        var reading = _query.Open(_watch?.Expiry);
        try
        {
            _followed?.Resolve(reading.Session, reading.Table);
            return reading;
        }
        catch
        {
            reading.Dispose();
            throw;
        }
    }

    private ValueTask EndPassAsync(SubscribedQuery.Reading reading) => _followed?.EndAsync(reading.Session, reading.Table, _cancellation) ?? default;

    /// <summary>
    /// The log does not say whose a deleted row was. So a reader under a rule goes on only if it holds the present records, perhaps without some of the newest.
    /// </summary>
    private async Task FindHeldAsync(SubscribedQuery.Reading reading, EventMarks? marks)
    {
        var newest = new PriorityQueue<RecordKey, double>();
        await foreach (var (record, _) in RunAsync(reading).ConfigureAwait(false))
        {
            _events.Note(reading.Writer, record);
            newest.Enqueue(record.Key, record.Version);
            if (newest.Count > HeldRecords.MostCandidates) newest.Dequeue();
        }
        List<RecordKey> candidates = [.. newest.UnorderedItems.Select(each => each.Element)];
        if (marks is not null && !Held.TryReduceTo(marks.Digest, candidates)) WhyAnew = "The result has changed since the last event that was seen";

        // The log does not name a record that came with a membership.
        foreach (var key in candidates.Where(key => !Held.Has(key))) _followed?.Doubt(key);
    }

    private string? WhyChangesFail()
    {
        var (before, now) = (_definition, _definition = _query.Definition);
        if (!Feed.IsWhole() || (_isResumed && _source.LacksMessages)) return ChangeSource.LogIsShort;

        // A rule depends on the definitions of the tables into which it looks, too.
        var isOther = !ReferenceEquals(_catalog, _catalog = _query.Table.Database.Engine.Catalog) || !ReferenceEquals(before, now);
        if (isOther && (!ShowsAlike(before, now) || RowRights.HashOf(_query.RuleUnder(now)) != RowRights.HashOf(_rule)))
            return "The schema of the table has changed";
        var why = _source.WhyEnded(now, out var placeHolds);
        if (why is not null && placeHolds) GoesOnAfter = Place();
        return why;
    }

    /// <summary>The records of the result, within the memory for subscribers. The cursor, its copy and the next record are held at once.</summary>
    private async IAsyncEnumerable<(VisibleRecord Record, bool IsLast)> RunAsync(SubscribedQuery.Reading reading)
    {
        var largest = 0L;
        await foreach (var found in reading.AllAsync(_cancellation).ConfigureAwait(false))
        {
            _subscriber.Reads(3 * (largest = Math.Max(largest, found.Record.Record.Values.Length)));
            yield return found;
            await _subscriber.RoomAsync().ConfigureAwait(false);
            reading.Session.RenewDeadline();
        }

        _subscriber.Reads(0);
    }

    private async IAsyncEnumerable<ResourceEvent> ExpireAsync()
    {
        _subscriber.Reads(Feed.Bytes);
        using var reading = _query.Open();
        while (Held.Next is var (due, key) && due <= reading.View.Now)
        {
            // A record that was renewed is told with its change.
            if (await _source.RenewalOfAsync(reading, key).ConfigureAwait(false) is (true, var expiresAt)) _events.Keep(key, expiresAt);
            else yield return Tell(_events.Delete(key, due, Feed.Position));
            _sorted?.Expired(key);
        }
    }

    private async IAsyncEnumerable<ResourceEvent> ChangesAsync()
    {
        SubscribedQuery.Reading? reading = null;
        try
        {
            while (true)
            {
                _subscriber.Reads(Feed.Bytes);
                if (!Feed.HasWaiting) break;
                await _subscriber.RoomAsync(isLight: true).ConfigureAwait(false);
                if (await NextEventAsync().ConfigureAwait(false) is not { } write) continue;
                _subscriber.Reads(Feed.Bytes);
                yield return Tell(write);
            }
        }
        finally
        {
            reading?.Dispose();
        }

        async ValueTask<Action<Utf8JsonWriter>?> NextEventAsync()
        {
            if (Feed.Next() is not { } next) return null;
            (reading ??= _query.Open(_watch?.Expiry)).Session.RenewDeadline();
            if (next.Change.Kind == ChangeKind.Message)
                return await MessageEvents.OfAsync(reading, next.Change, next.Stamp.Version, next.Position, _cancellation).ConfigureAwait(false);
            _followed?.NoteJudged(next.Change.Key);
            return await EventOfAsync(reading, next).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// A change is told as the record is now, whatever its kind: a delete may have lost against a patch. Only while the log has later changes of the record,
    /// it shows its own values: those of a put alone, those of a patch over the current record.
    /// </summary>
    /// <returns>Null: the change does not concern the reader.</returns>
    private async ValueTask<Action<Utf8JsonWriter>?> EventOfAsync(SubscribedQuery.Reading reading, FedChange fed)
    {
        if (_watch is { IsTold: true })
        {
            if (Held.Has(fed.Change.Key) || await reading.ReadAsync(fed.Change.Key, _cancellation).ConfigureAwait(false) is not null) _watch.NoteChange();
            return null;
        }
        var (change, row) = (fed.Change, _source.RowOf(reading, fed));
        var isPassing = _watch is null && row is not null && _source.AwaitsMoreOf(row, fed.Stamp);
        if (fed.IsStub && (isPassing || row is null || !FedChange.IsIn(row, fed.Stamp))) return null;
        if (isPassing && _rule is not null && change.Kind == ChangeKind.Patch && !Held.Has(change.Key)) return null;
        var record = fed.Found is null || _watch is not null ? await reading.ReadAsync(change.Key, _cancellation).ConfigureAwait(false)
            : new VisibleRecords(reading.View.Now).TrySee(reading.Definition, change.Key, fed.Found, out var seen) ? seen : null;

        // Under a rule a patch shows no values of its own, because the row may have been another's then.
        if (isPassing && !Referral.Is(change.Value) && (_rule is null || change.Kind != ChangeKind.Patch))
        {
            if (change.Kind == ChangeKind.Delete) record = null;
            else if (change.Kind == ChangeKind.Put) record = new VisibleRecord(change.Key, Placement.Hide(change.Value), 0, null);
            else if (record is not { } current) return null;
            else record = current with { Record = RecordBuilder.Overlay(current.Record, WithoutAdds(Placement.Hide(change.Value)), new ShapeCache()) };
        }

        if (await reading.IfFoundAsync(record, _cancellation).ConfigureAwait(false) is not { } found)
            return _events.Delete(change.Key, fed.Stamp.Version, fed.Position);
        _events.Note(reading.Writer, found);
        return RecordEvents.Put(reading.Writer, found, fed.Stamp.Version, fed.Position);
    }

    /// <summary>Tells of the records that a change of other tables, or the time, has brought or taken away.</summary>
    private async IAsyncEnumerable<ResourceEvent> MoveAsync(FollowedRule followed)
    {
        await _subscriber.RoomAsync(isLight: true).ConfigureAwait(false);
        var sortedBy = RowRights.HashOf(followed.Widest);
        followed.Begin();
        using var reading = _query.Open();
        var rows = followed.MoveAsync(reading.Session, reading.Table, reading.Condition, _query.OnlyKeys, _cancellation);
        await foreach (var (key, record) in rows.ConfigureAwait(false))
        {
            if (Held.Has(key) == record.HasValue) continue;
            if (record is null)
            {
                yield return Tell(_events.Delete(key, reading.View.Now, Feed.Position));
                _sorted?.Expired(key);
            }
            else if (await reading.IfFoundAsync(record, _cancellation).ConfigureAwait(false) is { } found)
            {
                _sorted?.Leave();
                _subscriber.Reads(3L * found.Record.Values.Length);
                _events.Note(reading.Writer, found);
                yield return Tell(RecordEvents.Put(reading.Writer, found, found.Version, Feed.Position));
                await _subscriber.RoomAsync().ConfigureAwait(false);
            }
        }

        _subscriber.Reads(Feed.Bytes);
        if (RowRights.HashOf(followed.Widest) != sortedBy) _sorted?.Leave();
    }

    private async IAsyncEnumerable<ResourceEvent> CompareAsync()
    {
        await _subscriber.RoomAsync().ConfigureAwait(false);
        _sorted?.Leave();
        var work = Stopwatch.StartNew();
        await _watch!.BeginRunAsync(_cancellation).ConfigureAwait(false);
        Held.BeginPass();
        using var reading = BeginPass();
        await foreach (var (record, _) in RunAsync(reading).ConfigureAwait(false))
        {
            if (!_events.Note(reading.Writer, record)) continue;
            work.Stop();
            yield return Tell(RecordEvents.Put(reading.Writer, record, record.Version, Feed.Position));
            work.Start();
        }

        await EndPassAsync(reading).ConfigureAwait(false);
        _watch.EndRun(work.Elapsed);
        foreach (var key in Held.Passed()) yield return Tell(_events.Delete(key, reading.View.Now, Feed.Position));
    }

    private double Now() => _query.Table.Database.Now;

    private ResourceEvent Tell(Action<Utf8JsonWriter>? write)
    {
        (_toldAt, _toldGaps) = (Environment.TickCount64, _source.ToldGaps);
        return new ResourceEvent(Place(), write);
    }

    private EventId IdOf(LogPlace place, double due, double digest, double basis) =>
        place.Seen with { Marks = new(place.Log, place.Position, _source.Gaps, due, digest, basis), Loose = place.Loose };

    private string Place() => (Feed.Seen with
    {
        Marks = new(Feed.Place.Log, Feed.Position, _source.ToldGaps, Held.Next?.Due ?? 0, Held.Digest, _basis),
        Loose = Feed.Loose,
    }).ToString();
}
