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
        foreach (var node in new TestNode[] { original, first, leaf }) await MixedCluster.IntroduceAsync(node, second);
        await cluster.CreateTableAsync(second, "sale");
        await MixedCluster.InsertAsync(leaf, "sale", 1);
        await cluster.UntilHasAsync(original, "sale", 1);

        links.Cut(first.Address, original.Address);
        await leaf.CallAsync(new { operation = "delete", table = "sale", ids = (int[])[1] });
        await cluster.UntilCountsAsync(second, "sale", 0);
        var (engine, members) = (second.Databases.Find(DatabaseName.Data)!.Engine, second.Running.Life.Parts.View);
        var head = engine.Positions.Head;
        await MixedCluster.InsertAsync(second, "sale", 2);
        await Wait.UntilAsync(() => engine.Positions.Confirmed.GetValueOrDefault(new NodeName(original.Address)) > head, "the original has confirmed");
        await AssertNotEarlyAsync();

        // The first hub still waits for the original after a start.
        await first.StopAsync();
        await first.StartAndWaitAsync();
        await MixedCluster.InsertAsync(first, "sale", 3);
        await cluster.UntilHasAsync(leaf, "sale", 3);
        await Wait.UntilAsync(() => first.Running.Life.Parts.View.Of(DatabaseName.Data)!.Value.Count(member => member.InStep) >= 2, "the hub is back");
        await AssertNotEarlyAsync();

        links.Mend(first.Address, original.Address);
        await cluster.UntilAsync("the second hub may settle", () => members.FarHaveAsync(DatabaseName.Data));
        Assert.Null(await MixedCluster.ReadAsync(original, "data", "sale", 1));

        // The cut does not keep the delete from the original in every run, and then the hub may settle.
        async Task AssertNotEarlyAsync()
        {
            if (await members.FarHaveAsync(DatabaseName.Data)) Assert.Null(await MixedCluster.ReadAsync(original, "data", "sale", 1));
        }
    }
}
