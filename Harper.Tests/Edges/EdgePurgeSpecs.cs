using Harper.Core.Identity;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Edges;

/// <summary>An edge and a node that is not its hub exchange nothing, but each may still hold older writes for the other (rule 25).</summary>
[Slow]
public sealed class EdgePurgeSpecs : ClusterSpecBase
{
    private const string Hub = "127.0.0.2", Edge = "127.0.0.3", Third = "127.0.0.4";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_should_purge_nothing_while_a_member_behind_a_hub_is_cut_off(bool isEdgeAway)
    {
        var (hub, edge, third) = (await StartAsync(Hub), await StartAsync(Edge), await StartAsync(Third));
        var (away, present) = isEdgeAway ? (edge, third) : (third, edge);
        await hub.InsertAsync("dog", 1, "Penny");
        await hub.InsertAsync("cat", 1, "Tom");
        object[] entries = [new { database = "system" }, new { database = "data", edge = Edge, where = new { cat = new { name = "Tom" } } }];
        await third.CallAsync(new { operation = "add_node", hostname = Hub, authorization = Credentials });
        await edge.CallAsync(new { operation = "add_node", hostname = Hub, authorization = Credentials, sendsTo = entries, receivesFrom = entries });
        await Wait.UntilAsync(() => Nodes.All(node => node.Has("dog", 1) && node.Members.Length == 3), "all nodes have joined");

        await hub.CallAsync(new { operation = "pause_link", hostname = away.Name });
        await Wait.UntilAsync(async () => !await present.FarHaveAsync(), "the hub no longer answers for the absent node");
        await present.CallAsync(new { operation = "delete", table = "dog", ids = (int[])[1] });
        await Wait.UntilAsync(() => !hub.Has("dog", 1), "the hub has the delete");
        Assert.False(await present.FarHaveAsync());
        Assert.True(HasRowOrTombstone(present));

        await hub.CallAsync(new { operation = "resume_link", hostname = away.Name });
        var lastCat = 1;
        await Wait.UntilAsync(IsPurgedAsync, "all nodes have purged the tombstone");

        // A node purges up to the end of its log. If a first copy has brought the tombstone, that takes a later write.
        async Task<bool> IsPurgedAsync()
        {
            await hub.InsertAsync("cat", ++lastCat, "Tom");
            return !Nodes.Any(HasRowOrTombstone);
        }
    }

    private static bool HasRowOrTombstone(ClusterNode node)
    {
        using var view = node.Databases.Find(DatabaseName.Data)!.OpenView();
        using var rows = view.ScanRows(view.Catalog.Find(new TableName("dog"))!);
        return rows.MoveNext();
    }

    private Task<ClusterNode> StartAsync(string name) =>
        StartAsync(new ClusterNodeOptions(name) { Network = Network, IsBrisk = true, Hocon = "harper.log.settle-interval = 200ms" });
}
