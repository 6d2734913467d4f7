using System.Text.Json.Nodes;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.WebConsole;

/// <summary><c>cluster_overview</c>: one node tells how all are doing.</summary>
public sealed class OverviewSpecs : ClusterSpecBase
{
    [Fact]
    public async Task A_node_should_report_its_peer_and_what_waits_for_it_while_it_is_away()
    {
        var (here, there) = await PairAsync(clockAheadMs: 0);
        await UntilAsync(here, there, "the peer reports the record", member =>
            member["report"] is { } report && (int)report["records"]! == 1 && (string?)report["links"]![0]!["state"] == "connected");
        await here.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 2 } }, replicatedConfirmation = 1 });
        Assert.Equal(1, (await here.CallAsync(new { operation = "cluster_status", peer = there.Name })).GetProperty("connections").GetArrayLength());
        Assert.Equal(0, (await here.CallAsync(new { operation = "cluster_status", peer = "nobody" })).GetProperty("connections").GetArrayLength());

        await there.DisposeAsync();
        await here.InsertAsync("dog", 3, "while the peer is away");
        await UntilAsync(here, there, "no old report is shown", member => member["report"] is null && member["error"] is not null);
        await UntilAsync(here, here, "the link is down, with what waits", member =>
            member["report"]!["links"]![0] is { } link && (string?)link["state"] == "down" && (int)link["pending_transactions"]! >= 1);
    }

    [Fact]
    public async Task The_alarms_of_one_node_should_be_seen_from_another()
    {
        var (right, fast) = await PairAsync(clockAheadMs: 3_600_000);
        await fast.InsertAsync("dog", 2, "from the future");
        await UntilAsync(fast, right, "the clock and the quarantine are named", member =>
            member["report"]?["alarms"]!.AsArray().Select(alarm => (string?)alarm!["kind"]).ToHashSet().IsSupersetOf(["clock", "quarantine"]) == true);
    }

    private async Task<(ClusterNode, ClusterNode)> PairAsync(double clockAheadMs)
    {
        var first = await StartAsync(new ClusterNodeOptions("127.16.2.1") { Network = Network });
        var second = await StartAsync(new ClusterNodeOptions("127.16.2.2") { Network = Network, ClockAheadMs = clockAheadMs });
        await second.CallAsync(new { operation = "add_node", hostname = first.Name, authorization = Credentials });
        await first.InsertAsync("dog", 1, "Rex");
        await Wait.UntilAsync(() => second.Has("dog", 1), "the record arrives");
        return (first, second);
    }

    private static Task UntilAsync(ClusterNode asked, ClusterNode about, string what, Func<JsonNode, bool> holds)
    {
        var last = "";
        return Wait.UntilAsync(async () =>
        {
            last = (await asked.CallAsync(new { operation = "cluster_overview" })).GetRawText();
            return JsonNode.Parse(last)!["nodes"]!.AsArray().Any(member => (string?)member!["name"] == about.Name && holds(member));
        }, what, seen: () => last);
    }
}
