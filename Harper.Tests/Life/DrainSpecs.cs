using Harper.Core.Records;
using Harper.Tests.Routing;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Life;

/// <summary>Nodes leave with and without draining, over a network in memory.</summary>
public sealed class DrainSpecs
{
    private const int Rows = 60;

    private static readonly object Credentials = new { username = ClusterNode.Administrator, password = ClusterNode.Password };

    [Fact]
    public async Task A_removal_should_wait_for_writes_behind_a_paused_link_and_go_on_after_a_restart()
    {
        await using var cluster = await StartAsync(2, null);
        var (a, b) = (cluster[0], cluster[1]);
        await b.CallAsync(new { operation = "ok_to_stop", wait = Wait.Seconds });
        await a.CallAsync(new { operation = "pause_link", hostname = b.Name });
        await b.CallAsync(Upsert("probe", Rows));
        await RefusesAsync(b, new { operation = "ok_to_stop" }, 409, "its writes to 'data'");

        await RefusesAsync(a, new { operation = "remove_node", hostname = b.Name, wait = 0 }, 409, "is draining");
        await UntilSaysAsync(b, "resume_link");
        await RefusesAsync(b, Upsert("probe", 1), 503, "is draining");
        await a.CallAsync(new { operation = "remove_node", hostname = b.Name, cancel = true });
        await b.CallAsync(Upsert("probe", Rows + 1));
        await Wait.UntilAsync(() => !a.Records.Find(new(b.Name))!.IsLeaving, "the member knows that it stays");

        await RefusesAsync(b, new { operation = "remove_node", hostname = b.Name, wait = 0 }, 409, "is draining");
        await Wait.UntilAsync(() => a.Records.Find(new(b.Name))!.IsLeaving, "the member knows of the drain");
        await cluster.StopAsync(b);
        await RefusesAsync(a, new { operation = "remove_node", hostname = b.Name, wait = 0 }, 409, "was draining");
        await a.CallAsync(new { operation = "resume_link", hostname = b.Name });
        await UntilSaysAsync(await cluster.StartAgainAsync(b), "\"removed\"");
        await Wait.UntilAsync(() => a.Members.Length == 1, "the member has let it go");
        await a.CallAsync(new { operation = "remove_node", hostname = b.Name });
        Assert.Equal(Rows + 1, await CountAsync(a, "probe"));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task Nodes_that_leave_together_should_hand_over_records_of_which_they_have_the_only_copy(bool routes)
    {
        await using var cluster = await StartAsync(3, routes ? new { copies = 1 } : null, routes);
        if (!routes) await cluster[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id", residency = new { copies = 1 } });
        await cluster[0].CallAsync(Upsert("dog", Rows));
        await Wait.UntilAsync(
            async () => (await cluster[0].CallAsync(new { operation = "residency_status", exact_count = true })).GetProperty("tables")[0]
                .GetProperty("held").GetInt32() < Rows,
            "other nodes hold records");

        var leaving = cluster.Nodes[1..];
        var answers = await Task.WhenAll(leaving.Select(node => node.CallAsync(new { operation = "remove_node", hostname = node.Name })));
        Assert.All(answers, answer => Assert.False(answer.TryGetProperty("warning", out _)));
        foreach (var node in leaving) await cluster.StopAsync(node);
        await Wait.UntilAsync(async () => !(await cluster[0].CallAsync(new { operation = "cluster_status" })).TryGetProperty("alarms", out _), "no alarm");
        Assert.Equal(Rows, await CountAsync(cluster[0], "dog"));
    }

    [Fact]
    public async Task Nodes_that_were_removed_while_away_should_stop_and_hand_in_once_what_only_they_have()
    {
        await using var cluster = await StartAsync(4, new { copies = 1 });
        var (a, b, c, d) = (cluster[0], cluster[1], cluster[2], cluster[3]);
        await a.CallAsync(Upsert("dog", Rows));
        await Wait.UntilAsync(
            () => Enumerable.Range(0, Rows).All(id =>
                cluster.Nodes.Select(node => RoutedCluster.Stored(node, id)).OfType<Row>().ToList() is [{ IsPassing: false }]),
            "each record is on one node");
        await c.CallAsync(new { operation = "pause_link", hostname = "*" });
        await c.CallAsync(new { operation = "upsert", table = "probe", records = new[] { new { id = 1, visits = new { __op__ = "add", value = 5 } } } });
        foreach (var node in new[] { c, d }) await cluster.StopAsync(node);
        var forced = await a.CallAsync(new { operation = "remove_node", hostname = c.Name, force = true });
        Assert.Contains("the records of data.dog", forced.GetProperty("warning").GetString());
        await a.CallAsync(new { operation = "remove_node", hostname = d.Name, force = true });

        await Wait.UntilAsync(() => b.Members.Length == 2 && RoutedCluster.Routed(a).Layout.Nodes.Length == 2, "the others go on");
        await cluster.UntilProvenAsync();
        c = await cluster.StartAgainAsync(c, options => options with { Network = new() });
        await c.WriteAsync("late", "news", 7);
        (c, d) = (await cluster.StartAgainAsync(c, options => options with { Network = cluster.Network }), await cluster.StartAgainAsync(d));
        foreach (var node in new[] { c, d, c })
        {
            await UntilSaysAsync(node, "\"removed\"");
            await RefusesAsync(node, Upsert("probe", 1), 503, "was removed from its cluster");
            await node.CallAsync(new { operation = "hand_in_writes", hostname = a.Name, authorization = Credentials });
        }

        var counter = new { operation = "sql", sql = "SELECT * FROM data.probe" };
        await Wait.UntilAsync(async () => b.Has("late", "news", 7) && $"{await b.CallAsync(counter)}".Contains("\"visits\":5"), "the writes are relayed");
        Assert.Equal((5, Rows), ((await a.CallAsync(counter))[0].GetProperty("visits").GetInt32(), await CountAsync(b, "dog")));
        await RefusesAsync(c, new { operation = "hand_in_writes", hostname = a.Name, authorization = "Basic eDp5" }, 502, "Unauthorized");
        await RefusesAsync(a, new { operation = "take_writes", origin = b.Name, database = "data" }, 409, "not known as removed");
        await c.CallAsync(new { operation = "add_node", url = a.Url, authorization = Credentials });
        await Wait.UntilAsync(() => c.Has("probe", 1), "the pause has ended with the removal, and the node is copied");
        await RefusesAsync(await cluster.StartAgainAsync(d, options => options with { Network = new() }), Upsert("probe", 1), 503, "was removed");
    }

    [Fact]
    public async Task The_last_node_of_a_strict_place_should_stay_and_go_on_serving()
    {
        await using var cluster = await StartAsync(2, new { strict = true, nodes = new[] { "127.0.0.2" } });
        await RefusesAsync(cluster[0], new { operation = "remove_node", hostname = cluster[1].Name }, 409, "add one in their place");
        await RefusesAsync(cluster[1], new { operation = "run_alone" }, 409, "was not removed");
        await cluster[1].CallAsync(Upsert("dog", 1));
    }

    private static async Task<RoutedCluster> StartAsync(int nodes, object? residency, bool routes = true)
    {
        var settings = RoutedCluster.Quick with { RouteToHolders = routes };
        var cluster = await RoutedCluster.StartAsync(nodes, residency, settings, options => options with { IsBrisk = true });
        await cluster.UntilStreamingAsync();
        return cluster;
    }

    private static object Upsert(string table, int rows) =>
        new { operation = "upsert", table, records = Enumerable.Range(0, rows).Select(id => new { id, name = $"dog {id}" }) };

    private static async Task<int> CountAsync(ClusterNode node, string table) =>
        (await node.CallAsync(new { operation = "sql", sql = $"SELECT * FROM data.{table}" })).EnumerateArray()
            .Count(record => record.GetProperty("name").ValueEquals($"dog {record.GetProperty("id")}"));

    private static Task UntilSaysAsync(ClusterNode node, string words) => Wait.UntilAsync(
        async () => (await node.CallAsync(new { operation = "node_state" })).GetRawText().Contains(words, StringComparison.Ordinal), $"{node.Name}: {words}");

    private static async Task RefusesAsync(ClusterNode node, object operation, int status, string words)
    {
        var answer = await node.TryCallAsync(operation);
        Assert.True(answer.Status == status && answer.Body.GetProperty("error").GetString()!.Contains(words, StringComparison.Ordinal), $"{answer}");
    }
}
