using Harper.Actors.Admin;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>What keeps a node cheap among many: a newcomer restarts no stream between the others, and connections with nothing to do have no timers.</summary>
[Slow]
public sealed class ManyNodesSpecs : ClusterSpecBase
{
    /// <summary>A node stops serving while it takes its first copy, and may be relayed for that moment. So this one has copied before.</summary>
    [Fact]
    public async Task A_node_that_comes_should_restart_no_stream_between_the_others_and_be_relayed_by_none()
    {
        var (a, b) = (await StartAsync(1, 2, 3), await StartAsync(2, 1, 3));
        await a.InsertAsync("dog", 1, "a");
        await Wait.UntilAsync(() => b.Has("dog", 1), "the first write has come");
        await b.InsertAsync("dog", 2, "b");
        var c = await StartAsync(3, 1, 2);
        await Wait.UntilAsync(() => c.Has("dog", 2), "the newcomer has copied");
        await RestAsync(8, a, b, c);
        var direct = await StreamsAsync(a, b);
        await c.DisposeAsync();
        await Wait.UntilAsync(async () => await StreamsAsync(a, b) is { } stream && stream != direct, "the node that has gone is relayed");
        await RestAsync(4, a, b);
        var before = await StreamsAsync(a, b);

        c = await RestartAsync(c);
        await RestAsync(8, a, b, c);
        var sent = SentAsData(a, b);
        await c.InsertAsync("dog", 3, "c");
        await Wait.UntilAsync(() => a.Has("dog", 3) && b.Has("dog", 3), "the newcomer is heard");
        await RestAsync(8, a, b, c);
        Assert.NotNull(before);
        Assert.Equal(before, await StreamsAsync(a, b));
        Assert.Equal(sent, SentAsData(a, b));
    }

    [Fact]
    [RaisesAlarm("no longer has writes of this node that X lacks")]
    public async Task Connections_at_rest_should_show_and_store_the_next_write_and_notice_a_loss()
    {
        var (a, b) = (await StartAsync(1, 2), await StartAsync(2, 1));
        await a.InsertAsync("dog", 1, "a");
        await Wait.UntilAsync(() => b.Has("dog", 1), "the first write has come");
        await RestAsync(4, a, b);

        var sent = SentAsData(a, b);
        await a.InsertAsync("dog", 2, "a");
        var data = a.Databases.Find(Harper.Core.Identity.DatabaseName.Data)!;
        await Wait.UntilAsync(
            () => SentAsData(a, b) == sent + 1 && data.Engine.Positions.Confirmed.GetValueOrDefault(new(b.Name)) >= data.LogEnd,
            "the status shows the write, and its confirmation is stored");
        await RestAsync(4, a, b);

        await b.DisposeAsync();
        await Wait.UntilAsync(() => a.IsCutOff, "the loss is shown");

        async Task<bool> AlarmsAsync() => $"{await a.CallAsync(new { operation = "cluster_status" })}".Contains("no longer has writes of this node");
        await a.InsertAsync("dog", 3, "a");
        Assert.False(await AlarmsAsync());
        await data.CommitAsync(new Harper.Core.Commit.CommitRequest.TrimLog(data.LogEnd));
        await a.UntilRaisedAsync("no longer has writes of this node");
    }

    [Fact]
    public async Task A_newcomer_should_be_dialled_for_a_database_only_once_it_has_it()
    {
        var (a, b) = (await StartAsync(1), await StartAsync(2));
        await a.InsertAsync("dog", 1, "a");
        await b.CallAsync(new { operation = "add_node", url = a.Url, authorization = Credentials });
        await Wait.UntilAsync(() => b.Has("dog", 1), "the newcomer has copied");
        await RestAsync(4, a, b);
        Assert.DoesNotMatch("exists now|no hdb_nodes entry", a.Board.Find(new(b.Name))!.Databases["data"].LastError?.Reason ?? "");
    }

    [Fact]
    public async Task A_crowd_should_dial_a_newcomer_only_once_it_is_let_in_and_connections_of_bystanders_should_store_what_is_confirmed()
    {
        List<ClusterNode> nodes = [await StartAsync(1)];
        await nodes[0].InsertAsync("dog", 1, "a");
        while (nodes.Count < 5)
        {
            nodes.Add(await StartAsync(nodes.Count + 1));
            await nodes[^1].CallAsync(new { operation = "add_node", url = nodes[0].Url, authorization = Credentials });
            if (nodes.Count > 3) await RestAsync(4 * (nodes.Count - 1), [.. nodes]);
        }

        Assert.All(nodes[1..^1].SelectMany(member => member.Board.Find(new(nodes[^1].Name))!.Databases.Values), link => Assert.Null(link.LastError));

        await nodes[^1].InsertAsync("dog", 2, "e");
        await Wait.UntilAsync(() => nodes.TrueForAll(node => node.Has("dog", 2)), "the newcomer is heard");
        var data = nodes[1].Databases.Find(Harper.Core.Identity.DatabaseName.Data)!;
        await Wait.UntilAsync(() => data.Engine.Positions.Confirmed.Count(each => each.Value >= data.LogEnd) == 4, "all confirmations are stored");
    }

    private static long SentAsData(ClusterNode from, ClusterNode to) => from.Board.Find(new(to.Name))!.Databases["data"].Sending!.Transactions;

    /// <summary>Null: one stream is just replacing another.</summary>
    private static async Task<string?> StreamsAsync(ClusterNode from, ClusterNode to) =>
        (await FindAsync(from, $"node/peers/{to.Name}")).Children.Single(socket => socket.Path.Contains("sending-data")).Children is [var one]
            ? one.Path
            : null;

    private static async Task RestAsync(int connections, params ClusterNode[] nodes)
    {
        foreach (var node in nodes)
        {
            await Wait.UntilAsync(
                async () => (await FindAsync(node, "node/peers/~sessions")).Figures.Contains(new("~resting", connections)),
                $"all connections of {node.Name} rest");
        }
    }

    private static async Task<ActorTree> FindAsync(ClusterNode node, string path) =>
        (await node.Running.Admin.FindAsync(path, Wait.Deadline, TestContext.Current.CancellationToken))!;

    private Task<ClusterNode> StartAsync(int number, params int[] routes) => StartAsync(
        new ClusterNodeOptions($"127.0.0.{number}") { Network = Network, IsBrisk = true }.With([.. routes.Select(route => $"127.0.0.{route}")]));
}
