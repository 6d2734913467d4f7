using Akka.Actor;
using Harper.Actors.Routing.Following;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>What runs for a spread table stands below that table in the tree of actors, and lives no longer than it.</summary>
public sealed class PlacementActorSpecs
{
    private const string Table = "node/databases/data/tables/dog";

    [Fact]
    public async Task Moves_should_go_on_after_the_actor_has_failed_and_a_feed_should_end_with_its_table()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 1 });
        var (node, routed) = (cluster[0], RoutedCluster.Routed(cluster[0]));
        using var first = new FeedUse(routed);
        await first.Feed.Ready.WaitAsync(Wait.Deadline, TestContext.Current.CancellationToken);
        var placement = (await node.Running.Admin.FindAsync($"{Table}/placement", Wait.Deadline, default))!;
        Assert.Equal($"{Table}/placement/feed-1", Assert.Single(placement.Children).Path);
        Assert.Equal($"{routed.Layout}", placement.Figures.Single(figure => figure.Key == "layout").Value);

        node.Spread.Actors.Of(routed.Table)!.Tell(Kill.Instance);
        await Wait.UntilAsync(() => first.Feed.HasEnded, "the readers hear that their feed has ended");
        await node.CallAsync(new { operation = "insert", table = "dog", records = Enumerable.Range(0, 20).Select(id => new { id }) });
        await node.CallAsync(new { operation = "set_residency", table = "dog", residency = new { nodes = new[] { cluster[1].Name } } });
        await Wait.UntilAsync(
            () => Enumerable.Range(0, 20).All(id => RoutedCluster.Stored(node, id) is null && RoutedCluster.Stored(cluster[1], id) is not null), "rows move");

        using var second = new FeedUse(routed);
        await node.CallAsync(new { operation = "drop_table", table = "dog" });
        using var late = new FeedUse(routed);
        await Wait.UntilAsync(() => second.Feed.HasEnded && late.Feed.HasEnded, "no feed outlives its table");
    }
}
