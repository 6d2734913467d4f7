using Harper.Core.Keys;
using Harper.Core.Routing;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>When a node may say that its rows have no twins.</summary>
public sealed class ArrivalSpecs
{
    [Fact]
    public void A_node_that_has_started_should_be_in_doubt_until_it_has_seen_all_nodes()
    {
        var arrivals = new Arrivals();
        arrivals.Clear(placedTo: 5, head: 5, areAllPresent: false, now: 1);
        Assert.True(arrivals.IsInDoubt);
        arrivals.Clear(placedTo: 5, head: 5, areAllPresent: true, now: 2);
        Assert.False(arrivals.IsInDoubt);
        arrivals.Clear(placedTo: 5, head: 6, areAllPresent: false, now: 3);
        Assert.False(arrivals.IsInDoubt);
    }

    [Fact]
    public void A_node_that_took_more_rows_than_it_can_list_should_be_in_doubt_until_it_has_seen_all_nodes()
    {
        var arrivals = new Arrivals();
        arrivals.Clear(placedTo: 5, head: 5, areAllPresent: true, now: 1);
        for (var number = 0; number < 5000; number++) arrivals.NoteTaken(KeyCodec.FromNumber(number));
        arrivals.ClearTaken(arrivals.Taken(), now: 2);
        arrivals.Clear(placedTo: 5, head: 5, areAllPresent: false, now: 2);
        Assert.True(arrivals.IsInDoubt);
        arrivals.Clear(placedTo: 5, head: 5, areAllPresent: true, now: 3);
        Assert.False(arrivals.IsInDoubt);
    }
}
