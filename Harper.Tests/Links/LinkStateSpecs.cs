using Harper.Core.Identity;
using Harper.Core.Links;
using Harper.Core.Membership;
using Xunit;

namespace Harper.Tests.Links;

public sealed class LinkStateSpecs
{
    private static readonly NodeName Relay = new("relay");

    [Fact]
    public void A_flapping_link_should_stay_in_its_tunnel_longer_each_time()
    {
        var state = LinkState.Direct;
        foreach (var (nowMs, expected) in new[] { (0, 2), (1, 4), (2, 8), (3, 16), (4, 32), (5, 32), (100_000, 2) })
        {
            state = state.Tunneled(Relay, "refused", nowMs).DirectProbed(true, nowMs).DirectProbed(false, nowMs);
            var probes = 0;
            for (; state.Relay is not null; probes++) state = state.DirectProbed(true, nowMs);
            Assert.Equal(expected, probes);
        }
    }

    [Fact]
    public void A_peer_that_is_down_should_cost_one_search_a_minute()
    {
        var state = LinkState.Direct.SearchFailed(0);
        Assert.True(state.MaySearch(0));
        for (var i = 0; i < 2000; i++) state = state.SearchFailed(0);
        Assert.Equal((false, true, true), (state.MaySearch(59_999), state.MaySearch(60_000), state.WithoutBackoff().MaySearch(0)));
    }

    [Fact]
    public void A_relay_should_not_forward_for_a_node_with_more_access_than_its_own()
    {
        var (writer, reader) = (Peer(receives: TableFilter.All), Peer(receives: TableFilter.None));
        Assert.True(TunnelRules.MayForwardFor(writer, reader));
        Assert.False(TunnelRules.MayForwardFor(reader, writer));

        static PeerPlan Peer(TableFilter receives) =>
            new(Relay, "ws://relay:9933", [new(DatabaseName.Data, new(DatabaseName.Data, receives, TableFilter.All))], null, null, null, null);
    }
}
