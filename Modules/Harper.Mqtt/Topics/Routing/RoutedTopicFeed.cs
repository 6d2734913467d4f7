using System.Collections.Immutable;
using Harper.Actors.Routing;
using Harper.Actors.Routing.Following;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>The feed of a routed table, which reads its <see cref="RoutedFeed"/> in place of the log.</summary>
internal sealed class RoutedTopicFeed : TopicFeed
{
    private readonly RoutedTable _routed;
    private readonly FeedUse _use;

    public RoutedTopicFeed(MqttBroker broker, RoutedTable routed)
        : this(broker, routed, new FeedUse(routed)) { }

    private RoutedTopicFeed(MqttBroker broker, RoutedTable routed, FeedUse use)
        : base(broker, routed.Table.Database, routed.Table.Name, use.Feed.End) =>
        (_routed, _use, Unlogged) = (routed, use, Unlogged.Add(routed.Table.Name, use.Feed.Gaps));

    public override object Source => _routed;

    public override Task Ready => _use.Feed.Ready;

    public override TableName? Returned => _routed.Table.Definition is { IsRouted: true } ? null : _routed.Table.Name;

    public override bool MayStoreKeys => _routed.Table.Definition?.Allows(TableFeature.StoredKeys) != false;

    public override LogCursor OpenCursor(LogPlace? resumed, Func<string, bool> wants, Action wake, StoredLateness? late = null)
    {
        var end = _use.Feed.End;
        return new Cursor(this, _use.Feed, resumed is null ? (end, end.Position) : (resumed, 0), wants, wake) { IsAhead = resumed is not null };
    }

    public override FeedStart StartAt(LogPlace? place) => new Start(place ?? _use.Feed.EndWithOwn);

    /// <summary>The feed of the database, which every subscriber follows too, notices when the table stops being routed.</summary>
    public override bool LookForNews() => Unlogged != (Unlogged = Unlogged.SetItem(_routed.Table.Name, _use.Feed.Gaps));

    protected override async ValueTask<ImmutableArray<LoggedTransaction>> NextAsync(LogPlace place, CancellationToken ended)
    {
        while (true)
        {
            var next = _use.Feed.Next;
            if (_use.Feed.Read(place) is not { } page) throw LogIsShort();
            if (!page.Entries.IsEmpty) return page.Entries;
            await next.WaitAsync(ended).ConfigureAwait(false);
        }
    }

    protected override void OnEnded() => _use.Dispose();

    /// <summary>Positions in the feed mean nothing in a later one, so versions decide.</summary>
    private sealed record Start(LogPlace Place) : FeedStart(Place)
    {
        public override bool IsAfter(LogPlace reached) => !reached.Seen.Covers(Place.Seen);

        public override bool IsAfter(Publication publication) => Place.Seen.Has(publication.Transaction!.Stamp, publication.Index);
    }

    private sealed class Cursor(TopicFeed feed, RoutedFeed routed, (LogPlace, double) start, Func<string, bool> wants, Action wake)
        : LogCursor(feed, start, wants, wake)
    {
        /// <summary>The page that the subscriber waits for while it is behind the feed.</summary>
        private Task<FeedPage>? _fetch;

        /// <summary>The subscriber may have had more at another node than the feed has.</summary>
        public bool IsAhead { get; set; }

        protected override void CatchUp()
        {
            try
            {
                if (_fetch is { IsCompleted: false }) return;
                (var fetched, _fetch) = (_fetch, null);
                if (fetched is { IsCompletedSuccessfully: false }) throw Feed.Broker.FaultOf(fetched.Exception?.InnerException);
                if ((fetched is null ? routed.Read(Reached) : fetched.Result) is not { } page)
                {
                    _fetch = routed.CatchUpAsync(Reached, Wanted(Feed.Broker.Space, [.. Interests]), CancellationToken.None);
                    _fetch.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(Wake);
                    return;
                }

                (Reached, After, HasGap) = (page.From, page.From.Position, HasGap || page.HasGap);
                IsAhead = IsAhead && !routed.End.Seen.Covers(Reached.Seen);
                if (fetched is not null || !page.Entries.IsEmpty) Hold(page.Entries);
                else if (!IsAhead) TryJoin();
                HasMissed |= page.HasGap;
                if (page.HasGap) Wake();
            }
            catch (OperationError failure)
            {
                throw MqttFault.Of(failure);
            }
        }

        private Func<Change, bool> Wanted(TopicSpace space, FeedInterest[] interests) => change =>
            space.Find(Database, change.Table) is { } table && space.TopicOf(table, change.Key) is { } topic
            && Array.Exists(interests, interest => interest.Filter.Matches(topic));
    }
}
