using System.Text.Json;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>
/// Proves R-NRP-05 between whole nodes: what was dropped stays away from the node that dropped it as long as others still have it, and comes back to everybody once it was made again, whoever
/// dropped it and whoever made it.
/// </summary>
[Slow]
public sealed class DroppedNameSpecs : ClusterSpecBase
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_table_that_was_dropped_everywhere_and_made_again_on_one_node_should_reach_all(bool restarts)
    {
        await MeshAsync(3);
        for (var life = 0; life < 3; life++)
        {
            await Nodes[life].InsertAsync("dog", life, "of this life");
            await Nodes[(life + 1) % 3].InsertAsync("dog", 10 + life, "of this life");
            await Wait.UntilAsync(() => Nodes.All(node => node.Has("dog", life) && node.Has("dog", 10 + life)), $"life {life} is everywhere");
            await SameAsync();
            Assert.Equal("2 2 2", string.Join(' ', Nodes.Select(node => Rows(node, "dog"))));
            foreach (var node in Nodes) await DropAsync(node, "dog");
            if (!restarts) continue;
            for (var i = 0; i < 3; i++) await RestartAsync(Nodes[i]);
        }
    }

    [Fact]
    public async Task A_table_that_was_made_again_while_a_node_was_away_should_come_to_it()
    {
        await MeshAsync(2);
        await Nodes[0].InsertAsync("dog", 1, "before");
        await Wait.UntilAsync(() => Nodes[1].Has("dog", 1), "the row is on both");
        foreach (var node in Nodes) await DropAsync(node, "dog");
        await Nodes[1].DisposeAsync();
        await Nodes[0].InsertAsync("dog", 2, "after");
        await RestartAsync(Nodes[1]);
        await Wait.UntilAsync(() => Nodes[1].Has("dog", 2), "the new one arrives");
        Assert.Equal("1 1", string.Join(' ', Nodes.Select(node => Rows(node, "dog"))));
    }

    [Fact]
    public async Task A_table_that_was_dropped_on_one_node_alone_should_stay_away_until_somebody_makes_it_again()
    {
        await MeshAsync(3);
        await Nodes[0].InsertAsync("dog", 1, "before");
        await Wait.UntilAsync(() => Nodes.All(node => node.Has("dog", 1)), "the row is everywhere");
        await DropAsync(Nodes[2], "dog");
        await Nodes[0].InsertAsync("dog", 2, "others go on");
        await RestartAsync(Nodes[2]);
        await RestartAsync(Nodes[0]);
        await Nodes[0].InsertAsync("cat", 1, "comes after it");
        await Wait.UntilAsync(() => Nodes[1].Has("dog", 2) && Nodes[2].Has("cat", 1), "the others have it, and the link stands");
        Assert.Equal(-1, Rows(Nodes[2], "dog"));

        // The second drops it and wants it back; the third hears of that from both.
        await DropAsync(Nodes[1], "dog");
        await Nodes[1].InsertAsync("dog", 3, "of the new life");
        await Wait.UntilAsync(() => Nodes.All(node => node.Has("dog", 3)), "the new row is everywhere");
    }

    [Fact]
    public async Task An_attribute_that_was_dropped_everywhere_and_made_again_on_one_node_should_reach_all()
    {
        await MeshAsync(3);
        await Nodes[0].InsertAsync("dog", 1, "before");
        await Wait.UntilAsync(() => Nodes.All(node => node.Has("dog", 1) && HasAttribute(node, "name")), "the attribute is everywhere");
        foreach (var node in Nodes) await node.CallAsync(new { operation = "drop_attribute", database = "data", table = "dog", attribute = "name" });
        await RestartAsync(Nodes[2]);
        await Nodes[1].CallAsync(new { operation = "insert", database = "data", table = "dog", records = new[] { new { id = 2 } } });
        await Wait.UntilAsync(() => Nodes.All(node => node.Has("dog", 2)), "the links stand");
        Assert.DoesNotContain(Nodes, node => HasAttribute(node, "name"));

        await Nodes[1].CallAsync(new { operation = "create_attribute", database = "data", table = "dog", attribute = "name" });
        await Wait.UntilAsync(() => Nodes.All(node => HasAttribute(node, "name")), "it is back everywhere");
    }

    /// <summary>A node that dropped a table has nothing of it to give, though it has seen all that was written to it.</summary>
    [Fact]
    public async Task A_node_that_was_copied_to_by_one_that_dropped_a_table_should_get_it_from_the_others()
    {
        await MeshAsync(2);
        for (var i = 1; i <= 20; i++) await Nodes[0].InsertAsync("dog", i, "before");
        await Wait.UntilAsync(() => Nodes[1].Has("dog", 20), "the rows are on both");
        await Nodes[0].DisposeAsync();
        await DropAsync(Nodes[1], "dog");
        await Nodes[1].InsertAsync("cat", 1, "what is copied");
        var third = await StartAsync(4);
        await third.CallAsync(new { operation = "add_node", hostname = Nodes[1].Name, authorization = Credentials });
        await Wait.UntilAsync(() => third.Has("cat", 1), "the copy is there");
        await RestartAsync(Nodes[0]);
        await Wait.UntilAsync(() => third.Has("dog", 1) && third.Has("dog", 20), "the rows come from the one that has them");
        Assert.Equal(-1, Rows(Nodes[1], "dog"));
    }

    private async Task MeshAsync(int count)
    {
        for (var i = 2; i < count + 2; i++)
        {
            var node = await StartAsync(i);
            if (i > 2) await node.CallAsync(new { operation = "add_node", hostname = Nodes[0].Name, authorization = Credentials });
        }

        await Wait.UntilAsync(() => Nodes.All(node => node.Connected.Length == count - 1), "every node is connected to every other");
    }

    private static Task DropAsync(ClusterNode node, string table) => node.CallAsync(new { operation = "drop_table", database = "data", table });

    /// <summary>-1: there is no such table.</summary>
    private static long Rows(ClusterNode node, string table)
    {
        // The statistics count a row only after it has become readable.
        using var view = node.Databases.Find(DatabaseName.Data)!.OpenView();
        return view.Catalog.Find(new TableName(table)) is { } found ? Declaring.Rows(view, found).Count : -1;
    }

    private static bool HasAttribute(ClusterNode node, string attribute) =>
        node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new TableName("dog"))?.Find(attribute) is not null;

    private Task<ClusterNode> StartAsync(int number) => StartAsync(new ClusterNodeOptions($"127.0.0.{number}") { Network = Network });
}
