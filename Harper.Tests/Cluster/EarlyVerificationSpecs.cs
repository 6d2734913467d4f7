using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

[Slow]
public sealed class EarlyVerificationSpecs
{
    [Fact]
    public async Task A_node_that_has_not_joined_yet_should_not_report_a_successful_check()
    {
        var (prefix, verify) = (Loopback.TakePrefix(), new { operation = "verify_database" });
        await using LocalNode member = new($"{prefix}.2"), stranger = new($"{prefix}.3", ("REPLICATION_ROUTES", $"[\"ws://{prefix}.2:9933\"]"));
        await member.StartAgainAsync();
        await stranger.StartAgainAsync();

        await Consensus.VoterCluster.UntilAnsweredAsync(stranger, verify, "still joining the cluster");
        Assert.Equal(200, (await member.RunAsync(verify)).Status);
    }
}
