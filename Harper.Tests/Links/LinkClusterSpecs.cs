using System.Text.Json;
using Harper.Core.Identity;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Links;

/// <summary>Proves pauses, limits and compression between whole nodes, over a network in memory.</summary>
[Slow]
public sealed class LinkClusterSpecs : ClusterSpecBase
{
    [Fact]
    [RaisesAlarm("is paused: no changes cross it")]
    public async Task A_pause_should_stop_changes_both_ways_over_a_restart_show_on_both_nodes_and_lose_nothing()
    {
        var (a, b) = await PairAsync();
        await a.CallAsync(new { operation = "pause_link", hostname = b.Name });
        await a.WriteAsync("data", "dog", 2);
        await b.WriteAsync("data", "dog", 3);
        await Wait.UntilAsync(async () => Text(await LinkAsync(b, a), "pausedBy") == "the peer", "the other node knows why nothing comes");
        var (status, refusal) = await a.TryCallAsync("""{"operation":"insert","table":"dog","records":[{"id":9}],"replicatedConfirmation":1}""");
        Assert.Equal((503, false), (status, a.Has("dog", 9)));
        Assert.Contains("resume_link", refusal.GetRawText());

        a = await RestartAsync(a);
        await a.WriteAsync("later", "cat", 1);
        await Wait.UntilAsync(() => b.Databases.Find(new DatabaseName("later")) is not null, "system goes on");
        Assert.Equal("this node", Text(await LinkAsync(a, b), "pausedBy"));
        Assert.Contains($"resume_link on {a.Name}", (await a.CallAsync(new { operation = "cluster_status" })).GetProperty("alarms").GetRawText());
        Assert.False(b.Has("dog", 2) || a.Has("dog", 3) || b.Has("later", "cat", 1));

        await a.CallAsync(new { operation = "resume_link", hostname = "*" });
        await Wait.UntilAsync(() => b.Has("dog", 2) && a.Has("dog", 3) && b.Has("later", "cat", 1), "what waited arrives");
        await Wait.UntilAsync(async () => Text(await LinkAsync(b, a), "pausedBy") is null && Text(await LinkAsync(a, b), "pausedBy") is null, "no pause shows");
    }

    [Fact]
    public async Task Changes_should_go_around_a_link_that_a_route_pauses()
    {
        var route = JsonSerializer.SerializeToElement(new { host = "127.0.0.3", paused = true });
        var (a, b, c) = (await StartAsync("127.0.0.2"), await StartAsync("127.0.0.3"), await StartAsync("127.0.0.4"));
        await a.CallAsync(new { operation = "cluster_set_routes", routes = new[] { route } });
        foreach (var node in (ClusterNode[])[a, b]) await node.CallAsync(new { operation = "add_node", hostname = c.Name, authorization = Credentials });
        await a.WriteAsync("data", "dog", 1);
        await Wait.UntilAsync(() => b.Has("dog", 1), "the third node relays");
        await b.WriteAsync("data", "dog", 2);
        await Wait.UntilAsync(() => a.Has("dog", 2), "and the other way");
        Assert.Equal(0, Figure(await SocketAsync(a, b), "bytesSent") + Figure(await SocketAsync(a, b), "bytesReceived"));
        await a.CallAsync(new { operation = "resume_link", hostname = b.Name });
        await Wait.UntilAsync(() => a.Connected.Contains(b.Name), "the operation counts more than the route");
    }

    [Fact]
    public async Task A_limit_of_the_receiver_should_hold_the_sender_back_until_it_is_lifted_and_compression_should_follow_both_wishes()
    {
        var (a, b) = await PairAsync();
        await b.CallAsync(new { operation = "set_link", hostname = a.Name, compression = "always" });
        await Wait.UntilAsync(async () => (await SocketAsync(a, b)).TryGetProperty("compressing", out _), "the sender hears the wish");
        await InsertAsync(a, 2, string.Concat(Enumerable.Repeat("woof ", 600_000)));
        await Wait.UntilAsync(async () => b.Has("dog", 2) && Figure(await SocketAsync(b, a), "bytesSaved") > 2_900_000, "three megabytes come packed");

        await b.CallAsync(new { operation = "set_link", hostname = a.Name, rate_limit = "10kB" });
        await a.CallAsync(new { operation = "set_link", hostname = b.Name, compression = "never" });
        await Wait.UntilAsync(async () => Figure(await LinkAsync(a, b), "rateLimitOfPeer") == 10_000, "the sender hears the limit");
        await Wait.UntilAsync(async () => !(await SocketAsync(a, b)).TryGetProperty("compressing", out _), "the sender compresses no longer");
        await InsertAsync(a, 3, new string('x', 4_000_000));
        await Wait.UntilAsync(() => a.Board.Find(new NodeName(b.Name))!.Throttled > TimeSpan.Zero, "the sender waits");
        Assert.False(b.Has("dog", 3));
        await b.CallAsync(new { operation = "set_link", hostname = a.Name, rate_limit = 0 });
        await SameAsync();

        Assert.Equal(404, (await a.TryCallAsync(new { operation = "pause_link", hostname = "127.0.0.9" })).Status);
        Assert.Equal(400, (await a.TryCallAsync(new { operation = "set_link", hostname = b.Name })).Status);
        Assert.Contains("set_link", (await a.TryCallAsync(new { operation = "update_node", hostname = b.Name, paused = true })).Body.GetRawText());
    }

    private static Task<JsonElement> InsertAsync(ClusterNode node, int id, string text) =>
        node.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id, text } } });

    private static string? Text(JsonElement holder, string name) => holder.TryGetProperty(name, out var value) ? value.GetString() : null;

    private static long Figure(JsonElement holder, string name) =>
        holder.ValueKind == JsonValueKind.Object && holder.TryGetProperty(name, out var value) ? value.GetInt64() : 0;

    private static async Task<JsonElement> LinkAsync(ClusterNode node, ClusterNode peer) =>
        (await node.CallAsync(new { operation = "cluster_status", peer = peer.Name })).GetProperty("connections")[0];

    private static async Task<JsonElement> SocketAsync(ClusterNode node, ClusterNode peer) =>
        (await LinkAsync(node, peer)).GetProperty("database_sockets").EnumerateArray().First(socket => Text(socket, "database") == "data");

    private Task<ClusterNode> StartAsync(string name) => StartAsync(new ClusterNodeOptions(name) { Network = Network, IsBrisk = true });

    private async Task<(ClusterNode, ClusterNode)> PairAsync()
    {
        var (a, b) = (await StartAsync("127.0.0.2"), await StartAsync("127.0.0.3"));
        await a.WriteAsync("data", "dog", 1);
        await b.CallAsync(new { operation = "add_node", hostname = a.Name, authorization = Credentials });
        await Wait.UntilAsync(() => b.Has("dog", 1) && a.Connected.Contains(b.Name) && b.Connected.Contains(a.Name), "the two are connected");
        return (a, b);
    }
}
