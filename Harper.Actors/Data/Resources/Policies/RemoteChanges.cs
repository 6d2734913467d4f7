using Harper.Actors.Data;
using Harper.Actors.Routing.Following;

namespace Harper.Actors.Resources;

/// <summary>Counts the changes of some tables that this node's log lacks: those of routed tables, in records that only other nodes hold.</summary>
internal sealed class RemoteChanges(DataAccess access, IReadOnlyCollection<TableAccess> tables) : IDisposable
{
    private readonly Dictionary<TableAccess, FeedUse> _feeds = [];

    /// <summary>Differs from its last value after any such change.</summary>
    public long Count => _feeds.Count == 0 ? 0 : _feeds.Values.Sum(use => use.Feed.HasEnded ? -1 : use.Feed.Changes + use.Feed.Gaps);

    /// <summary>Follows the tables that are routed now, and waits until it gets all their further changes.</summary>
    public async ValueTask FollowAsync(CancellationToken cancellation)
    {
        foreach (var table in tables)
        {
            _feeds.Remove(table, out var before);
            using (before)
            {
                if (access.RoutedOf(table.Database, table.Definition.Name) is { } routed) _feeds[table] = new FeedUse(routed);
            }
        }

        foreach (var use in _feeds.Values)
        {
            await use.Feed.Ready.WaitAsync(cancellation).ConfigureAwait(false);
            use.Feed.BeginsWithRecords();
        }
    }

    public void Dispose()
    {
        foreach (var use in _feeds.Values) use.Dispose();
    }
}
