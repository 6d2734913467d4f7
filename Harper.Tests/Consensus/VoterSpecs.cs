using System.Net;
using Harper.Actors.Consensus;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Consensus.VoterCluster;

namespace Harper.Tests.Consensus;

/// <summary>Three voters: founded across a cut, without their leader, with a lost log and with an old one, and without a majority for good.</summary>
[Slow]
public sealed class VoterSpecs
{
    [Fact]
    [RaisesAlarm("Agreed tables and locks stand still")]
    public async Task A_lock_should_have_one_holder_whatever_befalls_the_voters()
    {
        await using var cluster = new VoterCluster(3);
        var (nodes, a) = (cluster.Nodes, cluster.Nodes[0]);
        await cluster.StartAsync();
        foreach (var node in nodes[1..]) await JoinAsync(node, a);
        foreach (var node in nodes)
            await Wait.UntilAsync(async () => (await StatusAsync(node)).GetProperty("connections").GetArrayLength() == 2, "all know each other");
        foreach (var node in nodes)
        {
            await Wait.UntilAsync(
                async () => !(await node.CallAsync(new { operation = "restart_status" })).TryGetProperty("waiting_for", out var why)
                    || why.ValueKind == System.Text.Json.JsonValueKind.Null,
                "all have replicated with each other");
        }

        cluster.Isolate(a);
        var refused = AssertRefusedAsync(a, "the first decision needs a majority");
        var first = await GrantAsync(nodes[2]);
        await refused;
        cluster.Mend(a);
        var leader = await UntilVotersAsync(nodes);
        await AssertHeldAsync(a, first);
        await RaceAsync(nodes);

        cluster.Isolate(leader);
        var rest = Array.FindAll(nodes, node => node != leader);
        var second = await GrantAsync(rest[0]);
        await AssertHeldAsync(rest[1], first);
        await UntilAlarmAsync(leader, "there is no majority");
        await AssertRefusedAsync(leader, "reaches 1 of 3 voters");
        await UntilProbeAsync(leader, "/ready?strict", HttpStatusCode.OK);
        await UntilProbeAsync(leader, "/ready?strict&quorum", HttpStatusCode.ServiceUnavailable);
        await UntilProbeAsync(rest[0], "/ready?strict&quorum", HttpStatusCode.OK);
        cluster.Mend(leader);
        await AssertHeldAsync(leader, second);
        await UntilProbeAsync(leader, "/ready?strict&quorum", HttpStatusCode.OK);

        var third = await SetBackAsync(rest[0], rest[1], nodes);
        Assert.True(first.Fence < second.Fence && second.Fence < third.Fence);
        await LoseMajorityAsync(nodes, third);
    }

    private static async Task RaceAsync(LocalNode[] nodes)
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 9).Select(
            client => DecideAsync(nodes[client % 3], () => new { operation = "acquire_lock", name = "seat", ttl = 3_600_000 })));
        Assert.InRange(answers.Count(answer => answer.Status == 409), 8, 9);
        Assert.Single(answers.Select(answer => answer.Body.GetProperty("fence").GetInt64()).Distinct());
    }

    /// <summary>Puts back an old copy of a node's log. Returns a lock that the copy does not know.</summary>
    private static async Task<Grant> SetBackAsync(LocalNode node, LocalNode witness, LocalNode[] nodes)
    {
        var (folder, copy) = (ConsensusFolder.In(node.Root), node.Root + "-copy");
        await node.StopAsync();
        TemporaryFolder.CopyAll(folder, copy);
        await node.StartAgainAsync();
        var grant = await GrantAsync(node);
        await Wait.UntilAsync(
            async () => (await StatusAsync(node)).GetProperty("consensus").GetProperty("committed").GetInt64() >= grant.Fence, "it has the lock");
        // The witness greets the node when it starts, and so hears how far that log reaches.
        await witness.StopAsync();
        await witness.StartAgainAsync();
        await UntilVotersAsync(nodes);
        await node.StopAsync();
        Directory.Delete(folder, recursive: true);
        Directory.Move(copy, folder);
        await node.StartAgainAsync();
        await node.UntilLoggedAsync("knows that its log had entries that it lacks now");
        await AssertHeldAsync(node, grant);
        await UntilVotersAsync(nodes);
        return grant;
    }

    private static Task UntilProbeAsync(LocalNode node, string path, HttpStatusCode expected) => Wait.UntilAsync(
        async () =>
        {
            using var probe = await node.Client.GetAsync(new Uri(path, UriKind.Relative));
            return probe.StatusCode == expected;
        },
        $"{path} on {node.Address} answers {expected}");

    /// <summary>One node is gone, and another comes back without its log. The two must not take themselves for a majority.</summary>
    private static async Task LoseMajorityAsync(LocalNode[] nodes, Grant held)
    {
        var (forgetful, gone, left) = (nodes[0], nodes[1], nodes[2]);
        var reset = new { operation = "reset_consensus", confirm = true };
        await AssertHeldAsync(left, held);
        await Task.WhenAll(forgetful.StopAsync(), gone.StopAsync());
        Directory.Delete(ConsensusFolder.In(forgetful.Root), recursive: true);
        await forgetful.StartAgainAsync();
        await UntilAlarmAsync(left, $"{forgetful.Address} (it has lost its log)");
        await AssertRefusedAsync(left, "there is no majority.*move_node.*reset_consensus");

        Assert.Contains("remove_node", (await left.RunAsync(reset)).Body.GetRawText(), StringComparison.Ordinal);
        await left.CallAsync(new { operation = "remove_node", hostname = gone.Address });
        await UntilAnsweredAsync(forgetful, reset, $"{left.Address} knows of decisions");
        await UntilAnsweredAsync(left, reset, "has founded a new group");
        await UntilVotersAsync(forgetful, left);
        await AssertHeldAsync(forgetful, held);
        Assert.True((await GrantAsync(forgetful)).Fence > held.Fence + 1_000_000);
    }
}
