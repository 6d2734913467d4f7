using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>What <c>replication.confirmation</c> means where only some nodes get a write.</summary>
[Slow]
public sealed class DefaultConfirmationSpecs
{
    private const string First = "127.0.0.1", Second = "127.0.0.2", Third = "127.0.0.3";

    [Fact]
    public async Task A_write_should_be_on_two_machines_or_be_refused_before_it_is_stored()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, new { nodes = (string[])[First, Second] }, options: given => given with { IsBrisk = true });
        await cluster[0].CallAsync(new { operation = "create_table", table = "single", primary_key = "id", residency = new { copies = 1 } });
        await cluster.CreateAsync("vault", new { strict = true, nodes = (string[])[First, Second] });
        await cluster.UntilProvenAsync("single");
        await cluster.UntilStreamingAsync();
        var (holder, outside) = (cluster[0], cluster[2]);
        foreach (var node in cluster.Nodes) node.Data.Writes.Pipeline.Confirmations.ByDefault = 1;

        await holder.InsertAsync("dog", 1, "by a holder");
        Assert.NotNull(RoutedCluster.Stored(cluster[1], 1));
        await outside.InsertAsync("vault", 1, "passed on");
        Assert.All(cluster.Nodes[..2], node => Assert.NotNull(RoutedCluster.Stored(node, 1, "vault")));
        await RefusesAsync(outside, "single", 400, "only 1 would keep a record of 'data.single'");
        await RefusesAsync(outside, "probe", 400, "only 1 would keep", replicateTo: [Third]);

        // The third node is there, but does not get the records of this table.
        await cluster.StopAsync(cluster[1]);
        await Wait.UntilAsync(() => cluster.Nodes.TrueForAll(node => node.Board.Find(new NodeName(Second))!.AwaySinceMs is not null), "the holder is away");
        await outside.InsertAsync("dog", 2, "stays here until both holders have it");
        Assert.All(cluster.Nodes, node => Assert.NotNull(RoutedCluster.Stored(node, 2)));
        await RefusesAsync(holder, "dog", 503, $"away or paused: {Second}");
    }

    [Fact]
    public async Task A_repeat_that_changes_nothing_should_wait_for_the_first_attempt()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, residency: null, options: given => given with { IsBrisk = true });
        await cluster.UntilStreamingAsync();
        var (node, own) = (cluster[0], new NodeName(First));
        await node.InsertAsync("probe", 7, "first attempt");
        node.Data.Writes.Pipeline.Confirmations.ByDefault = 1;

        var repeat = await node.CallAsync(new { operation = "insert", table = "probe", records = new[] { new { id = 7 } } });

        Assert.Equal(1, repeat.GetProperty("skipped_hashes").GetArrayLength());
        var database = node.Databases.Find(DatabaseName.Data)!;
        Assert.True(database.Streams!.ConfirmedBy(new NodeName(Second)) >= database.Engine.Positions.Through[own]);
    }

    [Fact]
    public async Task A_repeat_in_a_routed_table_should_wait_for_a_holder_and_for_no_other_node()
    {
        await using var cluster = await RoutedCluster.StartAsync(3, new { nodes = (string[])[First, Second] }, options: given => given with { IsBrisk = true });
        await cluster.UntilStreamingAsync();
        var (node, insert) = (cluster[0], new { operation = "insert", table = "dog", records = new[] { new { id = 7 } } });
        await node.CallAsync(insert);
        node.Data.Writes.Pipeline.Confirmations.ByDefault = 1;

        Assert.Equal(1, (await node.CallAsync(insert)).GetProperty("skipped_hashes").GetArrayLength());
        Assert.NotNull(RoutedCluster.Stored(cluster[1], 7));

        await cluster.StopAsync(cluster[2]);
        await Wait.UntilAsync(() => node.Board.Find(new NodeName(Third))!.AwaySinceMs is not null, "the third node is away");
        Assert.Equal(1, (await node.CallAsync(insert)).GetProperty("skipped_hashes").GetArrayLength());
    }

    private static async Task RefusesAsync(ClusterNode node, string table, int status, string reason, string[]? replicateTo = null)
    {
        var (seen, body) = await node.TryCallAsync(new { operation = "upsert", table, records = new[] { new { id = 9 } }, replicateTo });
        Assert.True(seen == status && body.GetProperty("error").GetString()!.Contains(reason, StringComparison.Ordinal), $"{seen} {body}");
        Assert.Null(RoutedCluster.Stored(node, 9, table));
    }
}
