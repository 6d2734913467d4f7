using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Interop;

[StartsProcesses]
public sealed class FirstHubSpecs
{
    [LongRunFact]
    public async Task An_original_should_get_the_writes_of_a_leaf_that_its_lost_first_hub_has_not_carried()
    {
        await using var cluster = new MixedCluster();
        var (original, first, second) = (cluster.Original(1), cluster.Ours(2), cluster.Ours(3));
        var leaf = cluster.Ours(4, [], ("REPLICATION_HUBS", $"{first.Address},{second.Address}"));
        await cluster.StartAsync();
        foreach (var node in new TestNode[] { original, first, leaf }) await MixedCluster.IntroduceAsync(node, second);
        await cluster.CreateTableAsync(second, "sale");
        await MixedCluster.InsertAsync(leaf, "sale", 1);
        await MixedCluster.InsertAsync(second, "sale", 2);
        await cluster.UntilCountsAsync(original, "sale", 2);
        var engine = second.Databases.Find(DatabaseName.Data)!.Engine;
        await UntilConfirmedAsync(3);

        await first.StopAsync();
        await MixedCluster.InsertAsync(leaf, "sale", 4);
        await cluster.UntilHasAsync(second, "sale", 4);
        await UntilConfirmedAsync(5);
        await second.CallAsync(new { operation = "remove_node", hostname = first.Address, force = true });
        await cluster.UntilCountsAsync(original, "sale", 5);
        await Wait.UntilAsync(() => engine.Positions.Given.IsEmpty, "no further copy is owed");

        // The last write of a leaf must not leave with it.
        await original.StopAsync();
        await MixedCluster.InsertAsync(leaf, "sale", 6);
        await cluster.UntilHasAsync(second, "sale", 6);
        await leaf.StopAsync();
        await second.CallAsync(new { operation = "remove_node", hostname = leaf.Address, force = true });
        await original.StartAgainAsync();
        await cluster.UntilHasAsync(original, "sale", 6);

        async Task UntilConfirmedAsync(int id)
        {
            var head = engine.Positions.Head;
            await MixedCluster.InsertAsync(second, "sale", id);
            await Wait.UntilAsync(() => engine.Positions.Confirmed.GetValueOrDefault(new NodeName(original.Address)) > head, "the original has confirmed");
        }
    }

    [LongRunFact]
    public async Task A_second_hub_should_keep_the_tombstone_of_a_leaf_until_an_original_has_the_delete()
    {
        await using var links = new CuttableLinks();
        await using var cluster = new MixedCluster();
        var (original, first, second) = (cluster.Original(1), cluster.Ours(2, [], cluster.Behind(2)), cluster.Ours(3));
        var leaf = cluster.Ours(4, [], ("REPLICATION_HUBS", $"{first.Address},{second.Address}"));
        links.Open(first.Address);
        await cluster.StartAsync();
        await JoinAfterOriginalAsync(cluster, original, second, first, leaf);
        await MixedCluster.InsertAsync(leaf, "sale", 1);
        await cluster.UntilHasAsync(original, "sale", 1);

        links.Cut(first.Address, original.Address);
        await leaf.CallAsync(new { operation = "delete", table = "sale", ids = (int[])[1] });
        await cluster.UntilCountsAsync(second, "sale", 2);
        var (engine, members) = (second.Databases.Find(DatabaseName.Data)!.Engine, second.Running.Life.Parts.View);
        var head = engine.Positions.Head;
        await MixedCluster.InsertAsync(second, "sale", 2);
        await Wait.UntilAsync(() => engine.Positions.Confirmed.GetValueOrDefault(new NodeName(original.Address)) > head, "the original has confirmed");
        Assert.False(await members.FarHaveAsync(DatabaseName.Data));

        // The first hub still waits for the original after a start.
        await first.StopAsync();
        await first.StartAndWaitAsync();
        await MixedCluster.InsertAsync(first, "sale", 3);
        await cluster.UntilHasAsync(leaf, "sale", 3);
        await Wait.UntilAsync(
            () => first.Running.Life.Parts.View.Of(DatabaseName.Data)!.Value.Where(member => member.InStep).Select(member => member.Name.Value)
                .ToHashSet().SetEquals([second.Address, leaf.Address]),
            "the hub is back, and still cut off from the original");
        Assert.False(await members.FarHaveAsync(DatabaseName.Data));

        links.Mend(first.Address, original.Address);
        await cluster.UntilAsync("the second hub may settle", () => members.FarHaveAsync(DatabaseName.Data));
        Assert.Null(await MixedCluster.ReadAsync(original, "data", "sale", 1));
    }

    [LongRunFact]
    public async Task An_original_that_gave_the_first_copy_should_count_the_additions_of_later_nodes_once()
    {
        await using var cluster = new MixedCluster();
        var (original, first, second) = (cluster.Original(1), cluster.Ours(2), cluster.Ours(3));
        var leaf = cluster.Ours(4, [], ("REPLICATION_HUBS", $"{first.Address},{second.Address}"));
        await cluster.StartAsync();
        await JoinAfterOriginalAsync(cluster, original, second, first, leaf);
        await MixedCluster.InsertAsync(leaf, "sale", 1);
        foreach (var node in cluster.Nodes) await cluster.UntilHasAsync(node, "sale", 1);

        var add = new { operation = "update", table = "sale", records = new[] { new { id = 1, n = new { __op__ = "add", value = 1 } } } };
        for (var round = 0; round < 50; round++) await Task.WhenAll(first.CallAsync(add), leaf.CallAsync(add));

        // Each stream has brought its additions once it has brought a later row.
        foreach (var (node, id) in new[] { (first, 2), (leaf, 3), (second, 4) })
        {
            await MixedCluster.InsertAsync(node, "sale", id);
            foreach (var reader in cluster.Nodes) await cluster.UntilHasAsync(reader, "sale", id);
        }

        Assert.Equal(100, (await MixedCluster.ReadAsync(original, "data", "sale", 1))!.Value.GetProperty("n").GetInt32());
    }

    /// <summary>A hub that has all its rows from the original answers it from the log, on a stream that lasts while the others join.</summary>
    private static async Task JoinAfterOriginalAsync(MixedCluster cluster, OriginalNode original, LocalNode hub, params LocalNode[] others)
    {
        await original.CallAsync(new { operation = "create_table", table = "sale", primary_key = "id" });
        await MixedCluster.InsertAsync(original, "sale", 100);
        await MixedCluster.IntroduceAsync(original, hub);
        await cluster.UntilHasAsync(hub, "sale", 100);
        await MixedCluster.InsertAsync(hub, "sale", 101);
        await cluster.UntilHasAsync(original, "sale", 101);
        foreach (var node in others) await MixedCluster.IntroduceAsync(node, hub);
        foreach (var node in others) await cluster.UntilHasAsync(node, "sale", 101);
    }
}
