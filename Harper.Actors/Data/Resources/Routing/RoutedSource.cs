using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Routing;
using Harper.Actors.Routing.Following;
using Harper.Actors.Subscribers;
using Harper.Actors.TransactionLog;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Records;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Resources;

/// <summary>The source of a routed table: its <see cref="RoutedFeed"/>, which asks the nodes that wrote.</summary>
internal sealed class RoutedSource(SubscribedQuery query, Subscriber subscriber, RoutedTable routed) : ChangeSource
{
    private const string NotFed = "Records may have changed unseen";

    /// <summary>An id has this for its gaps while its feed is in doubt. Those of a feed that stands in for a node count down from below it.</summary>
    private const long InDoubt = -1;

    private readonly FeedUse _use = new(routed);
    private RoutedChanges? _changes;
    private Task _bell = Task.CompletedTask;

    public override IChangeFeed? Feed => _changes;

    public override long Gaps => Shared.Gaps;

    public override long ToldGaps => Shared.IsInDoubt || Gaps != GapsAtStart ? InDoubt : Shared.StandsIn ? InDoubt - 1 - GapsAtStart : GapsAtStart;

    /// <summary>A place in the feed does not hold in a log, which lacks some of the changes after it.</summary>
    public override int Rank => 1;

    public override Task Ready => Shared.Ready;

    public override object Identity => Shared;

    public override double ReadThrough => _changes!.Place.Log == Shared.End.Log && _changes.Position <= Shared.End.Position ? _changes.Position : -1;

    private RoutedFeed Shared => _use.Feed;

    public override Task SettleAsync() => Shared.SettleAsync(subscriber.Ended);

    public override void Start(EventId? place) => (GapsAtStart, _changes) = (Gaps, new RoutedChanges(
        query, Shared, place is null ? Shared.End : new(place, Shared.End.Loose, place.Marks?.Log ?? 0, place.Marks?.Position ?? 0))
    { SkipsRecords = SkipsRecords });

    public override bool BeginsWith(SubscribedQuery.Reading first)
    {
        Shared.BeginsWithRecords();
        return false;
    }

    public override async Task<LogPlace> EarlierAsync(int count)
    {
        var (keys, isExact) = await query.KeysAsync(subscriber.Ended).ConfigureAwait(false);
        return await LatestEvents.PlaceAsync(Shared, keys, isExact, count, found => EarlierEvents.Warn(query, found, count), subscriber.Ended)
            .ConfigureAwait(false);
    }

    public override async IAsyncEnumerable<(Action<Utf8JsonWriter> Write, LogPlace After)> MessagesSinceAsync(LogPlace heard)
    {
        // The feed gives the later messages, so no place may lie behind one of them.
        var (ended, until) = (subscriber.Ended, _changes!.Seen.With(heard.Seen));
        using var missed = new RoutedChanges(query, Shared, heard) { SkipsRecords = true };
        using var reading = query.Open();
        while (!missed.Seen.Covers(_changes.Seen) && await missed.ReadAsync(ended).ConfigureAwait(false))
        {
            LacksMessages = !missed.IsWhole();
            while (missed.Next() is { } next)
            {
                reading.Session.RenewDeadline();
                if (_changes.Seen.Has(next.Stamp, 0)
                    && await MessageEvents.OfAsync(reading, next.Change, next.Stamp.Version, next.Position, ended).ConfigureAwait(false) is { } write)
                    yield return (write, missed.Place with { Seen = missed.Seen.UpTo(until) });
            }
        }
    }

    /// <summary>A reader that may lack changes of a silent node goes on only in a feed that will tell it to begin anew if it does.</summary>
    public override async Task<string?> WhyNotFromAsync(EventId place)
    {
        await Ready.WaitAsync(subscriber.Ended).ConfigureAwait(false);
        var goesOn = place.Marks is not { } marks || (marks.Log != Shared.End.Log || marks.Unlogged == InDoubt
            ? marks.Unlogged >= 0 || Shared.TakesDoubt()
            : (marks.Unlogged < 0 ? InDoubt - 1 - marks.Unlogged : marks.Unlogged) == Gaps);
        return goesOn ? null : $"{NotFed}, as while a node was out of reach";
    }

    public override async ValueTask<bool> ReadAsync()
    {
        _bell = Shared.Next;
        await subscriber.RoomAsync(isLight: true).ConfigureAwait(false);
        return query.Definition.IsRouted && await _changes!.ReadAsync(subscriber.Ended).ConfigureAwait(false);
    }

    public override ChangeSorter NewSorter() => new Sorter(query, Shared);

    public override void Take(SortedPage page) => _changes!.Take(page);

    public override Task WaitAsync(LogWait wait, long mostMs) => wait.UntilAsync(_bell, mostMs);

    public override string? WhyEnded(TableDefinition table, out bool placeHolds)
    {
        placeHolds = false;
        return !table.IsRouted ? OtherWay : Gaps == GapsAtStart ? null : $"{NotFed}, because {Shared.Cause}";
    }

    public override async ValueTask<(bool IsThere, double? ExpiresAt)> RenewalOfAsync(SubscribedQuery.Reading reading, RecordKey key) =>
        await reading.ReadAsync(key, subscriber.Ended).ConfigureAwait(false) is { } kept ? (true, kept.ExpiresAt) : (false, null);

    public override Row? RowOf(SubscribedQuery.Reading reading, in FedChange fed) => fed.Found;

    public override bool AwaitsMoreOf(Row row, Stamp change) => RoutedFeed.IsPassing(row, change, _changes!.Seen);

    public override void Dispose()
    {
        base.Dispose();
        _use.Dispose();
    }

    private sealed class Sorter(SubscribedQuery first, RoutedFeed feed) : ChangeSorter(first, feed.End)
    {
        private (long, bool, bool) _doubts = (-1, false, false);

        protected override async ValueTask<ImmutableArray<LoggedTransaction>> NextAsync(LogPlace place, CancellationToken ended)
        {
            for (var next = feed.Next; feed.Read(place) is { } page; next = feed.Next)
            {
                if (_doubts != (_doubts = (feed.Gaps, feed.IsInDoubt, feed.StandsIn))) WakeAll();
                if (!page.Entries.IsEmpty) return page.Entries;
                await next.WaitAsync(ended).ConfigureAwait(false);
            }
            return [];
        }
    }
}
