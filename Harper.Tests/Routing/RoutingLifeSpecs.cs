using Harper.Actors.Routing;
using Harper.Core.Identity;
using Harper.Core.Routing;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>How a table becomes routed and stops being so, and how its layout follows the nodes.</summary>
public sealed class RoutingLifeSpecs
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_new_table_should_become_routed_and_stay_so_through_a_restart_and_a_join()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, new { replicateTo = 1 });
        var routed = RoutedCluster.Routed(cluster[0]);
        var (answer, failure) = await routed.AskAsync(new NodeName(cluster[1].Name), RoutedAnswers.Header, default, TimeSpan.FromSeconds(30), Cancellation);
        Assert.Null(failure);
        Assert.True(Completeness.OfTable([routed.Header(), answer!.Header], areAll: false));
        Assert.False(Completeness.OfTable([routed.Header()], areAll: false));

        Assert.Equal(routed.Layout, RoutedCluster.Routed(await cluster.StartAgainAsync(cluster[2])).Layout);
        await cluster.AddAsync();
        await cluster.UntilProvenAsync();
        Assert.Equal(4, routed.Layout.Nodes.Length);
    }
}
