using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Consensus.VoterCluster;

namespace Harper.Tests.Consensus;

[Slow]
public sealed class LearnerSpecs
{
    /// <summary>The larger log has been compacted, and so begins with a snapshot.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(36)]
    public async Task A_node_should_have_the_log_before_commits_depend_on_it(int megabytes)
    {
        var prefix = Loopback.TakePrefix();
        await using LocalNode first = new($"{prefix}.1", ("LOGGING_LEVEL", "info")), second = new($"{prefix}.2");
        await Task.WhenAll(first.StartAgainAsync(), second.StartAgainAsync());
        await first.CallAsync(new { operation = "create_table", table = "page", primary_key = "id", consistency = "cluster" });
        for (var count = 0; count < megabytes; count++) await WriteAsync(first, count + new string('x', 1 << 20));
        var grant = await GrantAsync(first);

        var authorization = new { username = "admin", password = "Abc1234!" };
        await second.CallAsync(new { operation = "add_node", url = $"ws://{first.Address}:9933", authorization });
        await UntilVotersAsync(first, second);

        await first.UntilLoggedAsync($"{second.Address} has received the Raft log");
        Assert.DoesNotMatch("(?s)The voters are.*has received the Raft log", first.Output);
        await AssertHeldAsync(second, grant);
        await WriteAsync(first, "with two voters");
    }

    private static async Task WriteAsync(TestNode node, string text)
    {
        var answer = await DecideAsync(node, () => new { operation = "upsert", table = "page", records = new[] { new { id = 1, text } } });
        Assert.Equal(200, answer.Status);
    }
}
