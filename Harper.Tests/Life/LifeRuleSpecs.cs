using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Xunit;

namespace Harper.Tests.Life;

public sealed class LifeRuleSpecs
{
    private static readonly TableName Dog = new("dog"), Cat = new("cat");

    [Theory]
    [InlineData(2000, true, 1000, 8500)]
    [InlineData(10_000, true, 1000, 15_000)]
    [InlineData(2000, false, 1000, 8500)]
    [InlineData(100, false, 10, 0)]
    [InlineData(2000, true, 9000, 0)]
    [InlineData(100_000, true, 10, 0)]
    public void A_stop_should_wait_for_a_balancer_but_not_for_a_script_or_a_prober_that_has_gone(double gap, bool wasReady, double since, double notice) =>
        Assert.Equal(notice, new ProbeRhythm(0, wasReady).After(gap, isReady: true).NoticeMs(gap + since));

    [Theory]
    [InlineData("true", "")]
    [InlineData("""{"sendsTo":[{"target":"a"}],"receivesFrom":[{"source":"a"}]}""", "b c")]
    public void The_middle_of_a_chain_should_know_whom_it_would_strand(string replicatesOfC, string stranded)
    {
        var (settings, data) = (new MembershipSettings { Self = new NodeName("a"), Url = "ws://a:9933" }, new LocalDatabase(DatabaseName.Data, []));
        var records = NodeRecords.Empty with { All = [Record("a", "true"), Record("b", "true"), Record("c", replicatesOfC)] };
        var peers = DialPlanner.Plan(settings, records, RouteList.Empty, [data]).Peers.Values;
        Assert.Equal(stranded, string.Join(' ', LogHandOver.Stranded(settings, records, [.. peers], data)));

        static NodeRecord Record(string name, string replicates) =>
            NodeRecord.FromJson(JsonElement.Parse($$"""{"name":"{{name}}","url":"ws://{{name}}:9933","replicates":{{replicates}} }"""))!;
    }

    [Fact]
    public void A_log_should_be_safe_when_all_connected_peers_have_it_and_each_table_is_with_one_that_stays()
    {
        var has = new LogReceiver(new NodeName("a"), TableFilter.All, IsConnected: true, HasAll: true);
        var away = new LogReceiver(new NodeName("b"), TableFilter.All, IsConnected: false, HasAll: false);
        Assert.Null(Awaited(has, away));
        Assert.Null(Awaited(has with { Tables = TableFilter.None }));
        Assert.Contains("on their way to b", Awaited(has, away with { IsConnected = true }));
        Assert.Contains("a leaves too", Awaited(has with { IsLeaving = true }, away));
        Assert.Contains("b is not connected", Awaited(has with { Tables = TableFilter.Only([Dog]) }, away));
        Assert.Contains("b is not connected", Awaited(has with { Returns = TableFilter.None }, away));

        static string? Awaited(params LogReceiver[] receivers) => LogHandOver.Awaited(DatabaseName.Data, [Dog, Cat], receivers);
    }
}
