using Harper.Core.Membership;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Features that depend on the cluster version, on nodes that are not connected to every member (ADR 61).</summary>
[Slow]
public sealed class LeafFeatureSpecs
{
    [Theory]
    [InlineData("*")]
    [InlineData("data")]
    public async Task Features_should_stay_on_beside_a_leaf_and_after_a_restart_without_it(string databases)
    {
        var prefix = Loopback.TakePrefix();
        (string, string)[] common = [("POSTGRES_PORT", "5432"), ("REPLICATION_DATABASES", databases)];
        await using LocalNode hub = new($"{prefix}.1", common), member = new($"{prefix}.2", common);
        await using LocalNode leaf = new($"{prefix}.3", [.. common, ("REPLICATION_HUBS", hub.Address)]);
        LocalNode[] nodes = [hub, member, leaf];
        foreach (var node in nodes) node.GiveKey();
        await Task.WhenAll(nodes.Select(node => node.StartAndWaitAsync()));
        Assert.Equal("CREATE TABLE", await AskAsync(hub, "CREATE TABLE grid (cells int[])"));
        var authorization = new { username = "admin", password = SecuredNode.Password };
        foreach (var node in new[] { leaf, member })
        {
            await node.CallAsync(new { operation = "add_node", hostname = hub.Address, authorization });
            await UntilWritableAsync(node);
        }

        foreach (var node in nodes) await Wait.UntilAsync(async () => await VersionOnAsync(node) is not null, "the records have arrived");
        foreach (var node in nodes) Assert.Equal("INSERT 0 1", await AskAsync(node, "INSERT INTO grid VALUES ('{{1},{2}}')"));
        await leaf.StopAsync();
        await hub.StopAsync();
        await hub.StartAgainAsync();
        Assert.Equal(ClusterVersion.Own.ToString(), await VersionOnAsync(hub));
        await UntilWritableAsync(hub);
        Assert.Equal("CREATE FUNCTION", await AskAsync(hub, "CREATE FUNCTION one() RETURNS int LANGUAGE sql AS 'SELECT 1'"));
    }

    private static async Task<string?> VersionOnAsync(LocalNode node) =>
        (await node.CallAsync(new { operation = "cluster_status" })).GetProperty("cluster_version").GetString();

    private static Task UntilWritableAsync(LocalNode node) => Wait.UntilAsync(
        async () => await AskAsync(node, "INSERT INTO grid VALUES ('{1}')") == "INSERT 0 1", $"{node.Address} accepts writes");

    private static async Task<string> AskAsync(LocalNode node, string sql)
    {
        using var probe = await PgProbe.LogInAsync(node.Address);
        return await ConstraintSpecs.AnswerAsync(probe, sql);
    }
}
