using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.TransactionLog;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Mqtt.Topics;

/// <summary>The feed of a database, from its log.</summary>
internal sealed class LogTopicFeed : TopicFeed
{
    private readonly LogFollower _log;
    private LogWait? _wait;
    private ImmutableHashSet<TableName> _routedTables = [];
    private DatabaseCatalog? _catalog;

    public LogTopicFeed(MqttBroker broker, IDatabaseHandle database)
        : this(broker, database, database.Engine.Positions) { }

    private LogTopicFeed(MqttBroker broker, IDatabaseHandle database, ReplicationPositions positions)
        : base(broker, database, null, LogPlace.AtEnd(positions)) =>
        (_log, Unlogged) = (new LogFollower(database, positions, positions.Head), database.Engine.Counts.Unlogged);

    public override object Source => Database;

    public override LogCursor OpenCursor(LogPlace? resumed, Func<string, bool> wants, Action wake, StoredLateness? late = null) =>
        new Cursor(this, resumed, resumed is null ? null : LateChanges.Of(resumed, late, Database.Engine.Positions), wants, wake);

    public override FeedStart StartAt(LogPlace? place)
    {
        var (here, after) = Open(place);
        return new Start(place ?? here, after);
    }

    /// <summary>What a copy has changed is told only when it has ended.</summary>
    public override bool LookForNews() =>
        (Database.Engine.Positions.Copy is null && Unlogged != (Unlogged = Database.Engine.Counts.Unlogged)) | HasOtherRoutedTables();

    protected override async ValueTask<ImmutableArray<LoggedTransaction>> NextAsync(LogPlace place, CancellationToken ended)
    {
        var stretch = await _log.NextAsync(_wait ??= new LogWait(Database, ended), Broker.Databases).ConfigureAwait(false);
        return _log.IsWhole(place, static (reached, positions) => reached.IsWithin(positions)) ? stretch.Transactions : throw LogIsShort();
    }

    /// <summary>A place of any node in this log, or for none the end of what readers see, and the position from which it goes on.</summary>
    private (LogPlace Place, double After) Open(LogPlace? place)
    {
        if (place is not null) return place.OpenIn(Database.Engine.Positions, Database.ReadLog);
        var shown = Database.Engine.Shown;
        return (LogPlace.AtEnd(shown), shown.Head);
    }

    private bool HasOtherRoutedTables() => !ReferenceEquals(_catalog, _catalog = Database.Engine.Catalog)
        && !_routedTables.SetEquals(_routedTables = [.. _catalog.Tables.Values.Where(table => table.IsRouted).Select(table => table.Name)]);

    private sealed record Start(LogPlace Place, double Position) : FeedStart(Place)
    {
        public override bool IsAfter(LogPlace reached) => reached.Position < Position;

        public override bool IsAfter(Publication publication) => publication.Transaction!.Position <= Position;
    }

    private sealed class Cursor : LogCursor
    {
        private const int StretchBytes = 64 << 10;

        private bool _isAhead;

        public Cursor(LogTopicFeed feed, LogPlace? resumed, LateChanges? late, Func<string, bool> wants, Action wake)
            : base(feed, feed.Open(resumed), wants, wake) =>
            (_isAhead, Late, After) = (resumed is not null, late, Math.Min(After, late?.StartIn(feed.Database.Engine.Positions) ?? After));

        public override bool TakeNewCatalog() => base.TakeNewCatalog() && Feed.Database.Engine.Catalog.HasRoutedTables;

        protected override void CatchUp()
        {
            var (stretch, positions) = (Feed.Database.ReadEvents(After, StretchBytes), Feed.Database.Engine.Positions);
            HasMissed |= !Reached.IsWithin(positions);
            if (HasMissed && !TakesWhatIsLeft) throw LogIsShort();
            if (!stretch.Transactions.IsEmpty)
            {
                Hold(stretch.Transactions);
                return;
            }

            // The feed knows nothing of what the subscriber has had at another node, so such a subscriber reads by itself until this node has all of that.
            _isAhead = _isAhead && (positions.Head > After || !Reached.Seen.IsReachedBy(positions with { Through = positions.CopyVector }));
            if (_isAhead) return;
            Late = null;
            TryJoin();
        }
    }
}
