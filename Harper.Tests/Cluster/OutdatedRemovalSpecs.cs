using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>After each start 4.7 gets the last minute of node records again, and would obey a removal among them that no longer holds.</summary>
public sealed class OutdatedRemovalSpecs : ClusterSpecBase
{
    private const string Original = "127.0.0.5", Here = "127.0.0.9", Back = "127.0.0.10", Gone = "127.0.0.11";

    [Fact]
    public async Task An_original_that_starts_again_should_get_only_the_removals_of_nodes_that_are_still_out()
    {
        var node = await StartAsync(new ClusterNodeOptions(Here) { Network = Network }.With(Original));
        var back = await StartAsync(new ClusterNodeOptions(Back) { Network = Network });
        var gone = await StartAsync(new ClusterNodeOptions(Gone) { Network = Network });
        await AddAsync(back);
        await AddAsync(gone);
        await RemoveAsync(back);
        await AddAsync(back);
        await RemoveAsync(gone);
        await PatchAsync(node, Gone);
        var position = await CopyAsync(node);

        await using var again = await DialAsync();
        await again.AskAsync(Here, position);
        await again.UntilAsync(() => again.Position >= position);

        Assert.Empty(again.Frames.OfType<ControlFrame.CopyComplete>());
        Assert.Contains(KeyCodec.FromText(Back), again.Rows);
        Assert.Equal([KeyCodec.FromText(Gone)], again.Deleted);

        async Task AddAsync(ClusterNode other)
        {
            await other.CallAsync(new { operation = "add_node", url = node.Url, authorization = Credentials });
            await Wait.UntilAsync(() => node.Connected.Contains(other.Name), $"{other.Name} is connected");
        }

        async Task RemoveAsync(ClusterNode other)
        {
            await node.CallAsync(new { operation = "remove_node", hostname = other.Name });
            await Wait.UntilAsync(() => other.Board.All.IsEmpty, $"{other.Name} has left");
        }
    }

    /// <summary>Writes what a member writes that has not heard of the removal yet.</summary>
    private static Task PatchAsync(ClusterNode node, string name) => node.WriteNodeRecordAsync($$"""{"name":"{{name}}","note":"late"}""");

    /// <summary>Returns the position that the original has confirmed after its copy.</summary>
    private async Task<double> CopyAsync(ClusterNode node)
    {
        await using var first = await DialAsync();
        await first.AskAsync(Here, 0);
        await first.UntilAsync(() => first.Frames.OfType<ControlFrame.CopyComplete>().Any());
        var position = first.Position!.Value;
        await first.SendAsync(new ControlFrame.CommittedUpdate(position));
        var system = node.Databases.Find(DatabaseName.System)!;
        await Wait.UntilAsync(() => system.Engine.Positions.Confirmed.GetValueOrDefault(new NodeName(Original)) == position, "the confirmation is stored");
        return position;
    }

    private async Task<ScriptedSubscriber> DialAsync()
    {
        var subscriber = new ScriptedSubscriber(await Network.DialAsync(Original, Here));
        await subscriber.SendAsync(new ControlFrame.PeerName(new NodeName(Original), DatabaseName.System, []));
        return subscriber;
    }
}
