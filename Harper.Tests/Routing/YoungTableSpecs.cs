using Harper.Actors.Routing;
using Harper.Core.Identity;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>A request waits while the nodes have yet to hear of a table or of each other, but not for a replica that is away.</summary>
[Slow]
public sealed class YoungTableSpecs
{
    private static readonly object Count = new { operation = "sql", sql = "SELECT COUNT(*) AS n FROM data.dog" };

    [Fact]
    public async Task Reads_and_writes_should_wait_for_a_node_that_has_not_heard_of_the_table()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, null, options: given => given with { IsBrisk = true, Faults = new TransportFaults() });
        await cluster.UntilStreamingAsync();
        var (first, late) = (cluster[0], cluster[1]);

        // The late node still answers questions, but gets no changes.
        await late.Faulty!.CutAsync(first.Name);
        await Wait.UntilAsync(() => late.IsCutOff, "its sockets are closed");
        var residency = new { strict = true, nodes = (string[])[first.Name, late.Name] };
        await first.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency });

        // Until then a read rightly finds nothing here.
        await Wait.UntilAsync(() => RoutedCluster.Routed(first).Table.Definition is { IsRouted: true }, "the table is routed");
        Task[] requests =
        [
            first.CallAsync(Insert(1)),
            first.CallAsync(Count),
            first.CallAsync(new { operation = "search_by_id", table = "dog", ids = (int[])[2], get_attributes = (string[])["id"] }),
        ];
        await Wait.PassAsync(TimeSpan.FromMilliseconds(300), requests);
        Assert.DoesNotContain(requests, request => request.IsCompleted);
        late.Faulty.Mend(first.Name);

        await Task.WhenAll(requests);
        Assert.Equal("""[{"n":1}]""", (await first.CallAsync(Count)).GetRawText());
    }

    [Fact]
    public async Task Nodes_that_join_together_should_refuse_no_request_on_the_way()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 2 }, options: options => options with { IsBrisk = true });
        ClusterNode[] joiners = [await cluster.AddAsync(joins: false), await cluster.AddAsync(joins: false)];
        var (written, authorization) = (0, new { username = ClusterNode.Administrator, password = ClusterNode.Password });
        var joining = Task.Run(async () =>
        {
            await Task.WhenAll(joiners.Select(node => node.CallAsync(new { operation = "add_node", url = cluster[0].Url, authorization })));
            await cluster.UntilProvenAsync();
        }, TestContext.Current.CancellationToken);

        await Task.WhenAll(cluster.Nodes.Select(async node =>
        {
            while (!joining.IsCompleted)
            {
                await Wait.PassAsync(TimeSpan.FromMilliseconds(10));
                if (node.Databases.Find(DatabaseName.Data)?.Engine.Catalog.Find(new TableName("dog")) is not { IsRouted: true }) continue;
                await node.CallAsync(Insert(Interlocked.Increment(ref written)));
                await node.CallAsync(Count);
            }
        }));

        await joining;
        await Wait.UntilAsync(async () => (await joiners[1].CallAsync(Count))[0].GetProperty("n").GetInt32() == written, "all records are there");
    }

    [Fact]
    public async Task A_request_should_not_wait_for_the_only_replica_while_that_is_away()
    {
        await using var cluster = await RoutedCluster.StartAsync(2, new { copies = 1 });
        var (routed, away) = (RoutedCluster.Routed(cluster[0]), new NodeName(cluster[1].Name));

        Assert.True(await WaitsAsync("it is starting"));
        Assert.False(await WaitsAsync("it cannot be reached: Connection refused"));
        Assert.False(await WaitsAsync("it does not share the table"));
        Assert.False(await WaitsAsync("it is starting", waitedMs: 21_000));

        // The node had no share when it was asked, so it has not dropped the table.
        var alone = new Layout(ResidencyRule.Unset, 0, [new LayoutNode(routed.Self, null, routed.Table.Life)]);
        Assert.True(await WaitsAsync("it does not share the table", askedUnder: alone));

        Task<bool> WaitsAsync(string failure, double waitedMs = 0, Layout? askedUnder = null) => TransientStates.PauseAsync(
            routed, askedUnder ?? routed.Layout, [routed.Header()], new() { [away] = failure }, routed.Table.Now - waitedMs, null, CancellationToken.None);
    }

    private static object Insert(int id) => new { operation = "insert", table = "dog", records = new[] { new { id } } };
}
