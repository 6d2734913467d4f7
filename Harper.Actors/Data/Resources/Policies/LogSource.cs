using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Subscribers;
using Harper.Actors.TransactionLog;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Resources;

/// <summary>The source of a table whose changes are all in the log of this node.</summary>
internal sealed class LogSource(SubscribedQuery query, Subscriber subscriber) : ChangeSource
{
    private const string NotLogged = "Records have changed without the log, as by a comparison or 'delete_records_before'";

    /// <summary>Changes without the log come in many commits. Those within this time share one new beginning.</summary>
    private const long GatherMs = 500;

    /// <summary>How long a reader waits for this node to get what the reader has seen at another.</summary>
    private static readonly TimeSpan CatchUp = TimeSpan.FromSeconds(5);

    private readonly long _storedGap = (long)query.Table.Database.Engine.UnloggedAt(query.Table.Definition);
    private ChangeFeed? _feed;
    private long _unloggedAt;

    public override IChangeFeed? Feed => _feed;

    /// <summary>The node counts such changes since its start. Until the first of these, the time of the last earlier one stands in.</summary>
    public override long Gaps => Counted is > 0 and var counted ? counted : _storedGap;

    public override bool MustLook => _feed!.HoldsView || _unloggedAt != 0;

    public override object Identity { get; } = (query.Table.Database, query.Table.Definition.Incarnation);

    public override double ReadThrough => _feed!.Log.After;

    private long Counted => query.Table.Database.Engine.Counts.Unlogged.GetValueOrDefault(query.Table.Definition.Name);

    private ReplicationPositions Positions => query.Table.Database.Engine.Positions;

    public override void Start(EventId? place) => (GapsAtStart, _feed) = (Gaps, new ChangeFeed(query, Positions, place) { SkipsRecords = SkipsRecords });

    public override bool BeginsWith(SubscribedQuery.Reading first)
    {
        _feed!.BeginsWith(first);
        return true;
    }

    public override Task<LogPlace> EarlierAsync(int count) => EarlierEvents.PlaceAsync(query, count, withChanges: true, subscriber.Ended);

    public override async IAsyncEnumerable<(Action<Utf8JsonWriter> Write, LogPlace After)> MessagesSinceAsync(LogPlace heard)
    {
        if (LacksMessages = !heard.IsWithin(Positions)) yield break;
        for (var missed = new MessageFeed(query, heard); !missed.IsDrained; await subscriber.RoomAsync().ConfigureAwait(false))
        {
            await foreach (var write in missed.ReadAsync(_feed!.Position, subscriber, subscriber.Ended).ConfigureAwait(false))
                yield return (write, missed.Place);
        }
    }

    /// <summary>A node that lacks a change which the reader has seen would send records without it.</summary>
    public override async Task<string?> WhyNotFromAsync(EventId place)
    {
        if (!place.IsWithin(Positions)) return LogIsShort;
        var isOwn = ChangeFeed.IsOwn(place, Positions);
        if (isOwn && Gaps == place.Marks!.Unlogged) return null;
        if (isOwn && Counted > 0) return NotLogged;

        // The marks of another node, or of this one before its start, do not tell. A database that was made anew has a log of its own.
        var (table, seenTo) = (query.Definition, place.Seen.Values.DefaultIfEmpty(double.PositiveInfinity).Max());
        if (place.Marks is not null && _storedGap > seenTo) return NotLogged;
        if (isOwn) return null;
        if (place.Marks is not null && table.Born > seenTo) return "The table is newer than the last event";
        var isReached = await query.Table.Database.WaitUntilAsync(() => place.IsReachedBy(Positions), CatchUp, subscriber.Ended).ConfigureAwait(false);
        return isReached ? null : "This node lacks changes that were seen at another";
    }

    public override bool StillReaches(EventId place) => place.IsWithin(Positions);

    /// <summary>While large events fill the memory, a reader still gets past changes that are small or not for it.</summary>
    public override async ValueTask<bool> ReadAsync()
    {
        if (subscriber.TryRoom()) return _feed!.Read();
        await subscriber.RoomAsync(isLight: true).ConfigureAwait(false);
        if (_feed!.Read(Subscriber.FreeBytes)) return true;
        if (!_feed.IsHeldUp) return false;
        await subscriber.RoomAsync().ConfigureAwait(false);
        return _feed.Read();
    }

    public override ChangeSorter NewSorter() => new Sorter(query, Positions);

    public override void Take(SortedPage page) => _feed!.Take(page);

    public override Task WaitAsync(LogWait wait, long mostMs) => wait.UntilAsync(_feed!.Log, mostMs);

    public override string? WhyEnded(TableDefinition table, out bool placeHolds)
    {
        placeHolds = Gaps == GapsAtStart;
        if (table.IsRouted) return OtherWay;
        if (placeHolds || Positions.Copy is not null) return null;
        if (_unloggedAt == 0) _unloggedAt = Environment.TickCount64;
        return Environment.TickCount64 - _unloggedAt >= GatherMs ? NotLogged : null;
    }

    public override ValueTask<(bool IsThere, double? ExpiresAt)> RenewalOfAsync(SubscribedQuery.Reading reading, RecordKey key) =>
        new(reading.View.ReadRow(reading.Definition, key) is { } row && row.IsSeen(reading.View.Now) ? (true, row.ExpiresAt) : (false, null));

    public override Row? RowOf(SubscribedQuery.Reading reading, in FedChange fed) => reading.View.ReadRow(reading.Definition, fed.Change.Key);

    public override bool AwaitsMoreOf(Row row, Stamp change) => _feed!.Seen.AwaitsMoreOf(row, query.Table.Database.Engine.Readable);

    private sealed class Sorter(SubscribedQuery first, ReplicationPositions start)
        : ChangeSorter(first, LogPlace.AtEnd(start) with { Seen = new(start.Through) })
    {
        private readonly LogFollower _log = new(first.Table.Database, start, start.Head);
        private LogWait? _wait;

        protected override async ValueTask<ImmutableArray<LoggedTransaction>> NextAsync(LogPlace place, CancellationToken ended)
        {
            for (_log.After = place.Position; ;)
            {
                (_wait ??= new LogWait(Table.Database, ended)).Listen();
                var entries = _log.ReadEvents().Transactions;
                if (!_log.IsWhole(place.Seen, static (seen, positions) => seen.IsWithin(positions))) return [];
                if (!entries.IsEmpty) return entries;
                await _wait.UntilAsync(_log, int.MaxValue).ConfigureAwait(false);
            }
        }
    }
}
