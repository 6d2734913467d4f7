using System.Runtime.CompilerServices;

namespace Harper.Actors.Routing.Following;

/// <summary>One reader's hold on the feed of a routed table. The feed begins with its first reader and ends with its last.</summary>
internal sealed class FeedUse : IDisposable
{
    private static readonly ConditionalWeakTable<RoutedTable, RoutedFeed> Feeds = [];
    private static readonly Lock Gate = new();

    private bool _hasEnded;

    public FeedUse(RoutedTable routed)
    {
        lock (Gate)
        {
            if (!Feeds.TryGetValue(routed, out var feed) || feed.HasEnded) Feeds.AddOrUpdate(routed, feed = new RoutedFeed(routed));
            (Feed = feed).Users++;
        }
    }

    public RoutedFeed Feed { get; }

    /// <summary>Whether the table has readers on this node.</summary>
    public static bool Has(RoutedTable routed) => Feeds.TryGetValue(routed, out var feed) && !feed.HasEnded;

    public void Dispose()
    {
        lock (Gate)
        {
            if (_hasEnded) return;
            _hasEnded = true;
            if (--Feed.Users > 0) return;
            if (Feeds.TryGetValue(Feed.Routed, out var known) && known == Feed) Feeds.Remove(Feed.Routed);
            Feed.Stop();
        }
    }
}
