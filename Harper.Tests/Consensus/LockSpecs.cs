using System.Text.Json;
using Harper.Actors.Consensus;
using Harper.Host.CommandLine;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Consensus.VoterCluster;

namespace Harper.Tests.Consensus;

/// <summary>Locks on a node that stands alone, and what becomes of them when it meets another.</summary>
public sealed class LockSpecs
{
    [Fact]
    public async Task Locks_should_work_on_one_node_and_stand_still_when_two_groups_meet()
    {
        await using var cluster = new VoterCluster(2);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        await cluster.StartAsync();
        await RefuseBadInputAsync(a);
        Assert.False((await StatusAsync(a)).TryGetProperty("consensus", out _));
        Assert.False(Directory.Exists(ConsensusFolder.In(a.Root)));
        Assert.DoesNotContain("consensus", await a.AdminAsync("actors"), StringComparison.Ordinal);

        var held = await GrantAsync(a);
        await UseAsync(a);
        await a.StopAsync();
        await a.StartAgainAsync();
        await AssertHeldAsync(a, held);
        Assert.Matches($"^Voters: {a.Address}; {a.Address} leads in term \\d+$", StatusPicture.Of(await StatusAsync(a)).Voters);
        Assert.Contains("consensus", await a.AdminAsync("actors"), StringComparison.Ordinal);
        Assert.Equal(409, (await a.RunAsync(new { operation = "reset_consensus", confirm = true })).Status);

        await GrantAsync(b);
        await JoinAsync(b, a);
        foreach (var node in cluster.Nodes) await UntilAlarmAsync(node, "Send reset_consensus");
        foreach (var node in cluster.Nodes) await AssertRefusedAsync(node, "a group of their own");
        await UntilAnsweredAsync(a, new { operation = "reset_consensus", confirm = true }, "has founded a new group");
        await UntilVotersAsync(a, b);
        await AssertHeldAsync(b, held);

        // Of two voters, the one that is left could not decide alone that the other has gone.
        await b.CallAsync(new { operation = "remove_node", hostname = a.Address });
        await UntilVotersAsync(b);
        await AssertHeldAsync(b, held);
        await UntilAlarmAsync(a, "this node was removed");
        await AssertRefusedAsync(a, "this node was removed");
    }

    private static async Task RefuseBadInputAsync(LocalNode node)
    {
        (object Request, string Field)[] bad =
        [
            (new { operation = "acquire_lock" }, "'name'"),
            (new { operation = "acquire_lock", name = new string('x', 257) }, "'name'"),
            (new { operation = "acquire_lock", name = "x", ttl = 0 }, "'ttl'"),
            (new { operation = "acquire_lock", name = "x", wait = "soon" }, "'wait'"),
            (new { operation = "release_lock", name = "x", token = "mine" }, "'token'"),
            (new { operation = "reset_consensus" }, "'confirm'"),
        ];
        foreach (var (request, field) in bad)
        {
            var (status, body) = await node.RunAsync(request);
            Assert.Equal(400, status);
            Assert.Contains(field, body.GetProperty("error").GetString(), StringComparison.Ordinal);
        }
    }

    private static async Task UseAsync(LocalNode node)
    {
        var first = await GrantAsync(node);
        var name = first.Name;
        Assert.Equal(409, (await node.RunAsync(new { operation = "release_lock", name, token = Guid.NewGuid() })).Status);
        Assert.Equal(first.Fence, FenceOf(await node.CallAsync(new { operation = "renew_lock", name, token = first.Token, ttl = 200 })));

        var second = await node.CallAsync(new { operation = "acquire_lock", name, wait = 60_000, ttl = 3_600_000, holder = "nightly" });
        Assert.True(FenceOf(second) > first.Fence);
        Assert.Equal(409, (await node.RunAsync(new { operation = "renew_lock", name, token = first.Token })).Status);
        var listed = (await node.CallAsync(new { operation = "list_locks" })).GetProperty("locks").EnumerateArray()
            .Single(each => each.GetProperty("name").GetString() == name);
        Assert.Equal(("nightly", FenceOf(second), false), (listed.GetProperty("holder").GetString(), FenceOf(listed), listed.TryGetProperty("token", out _)));

        await node.CallAsync(new { operation = "release_lock", name, token = second.GetProperty("token") });
        Assert.True(FenceOf(await node.CallAsync(new { operation = "acquire_lock", name })) > FenceOf(second));
    }

    private static long FenceOf(JsonElement held) => held.GetProperty("fence").GetInt64();
}
