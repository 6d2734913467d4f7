using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Consensus;

/// <summary>Nodes in this process whose links can be cut. A busy machine may cost them their leader, so requests are repeated after a 503.</summary>
internal sealed class VoterCluster : IAsyncDisposable
{
    public VoterCluster(int nodes)
    {
        var prefix = Loopback.TakePrefix();
        Nodes = [.. Enumerable.Range(1, nodes).Select(number => $"{prefix}.{number}").Select(Open)];
    }

    public CuttableLinks Links { get; } = new();

    public LocalNode[] Nodes { get; }

    public static Task JoinAsync(TestNode node, TestNode member) => node.CallAsync(
        new { operation = "add_node", url = CuttableLinks.UrlOf(member.Address), authorization = new { username = "admin", password = "Abc1234!" } });

    public static async Task<(int Status, JsonElement Body)> DecideAsync(TestNode node, Func<object> operation)
    {
        (int Status, JsonElement Body) answer = default;
        await Wait.UntilAsync(async () => (answer = await node.RunAsync(operation())).Status != 503, $"{node.Address} decides", seen: () => $"{answer}");
        return answer;
    }

    /// <summary>Takes a new lock for an hour.</summary>
    public static async Task<Grant> GrantAsync(TestNode node)
    {
        var (status, body) = await DecideAsync(node, () => new { operation = "acquire_lock", name = $"{Guid.NewGuid()}", ttl = 3_600_000 });
        Assert.True(status == 200, body.GetRawText());
        return new Grant(body.GetProperty("name").GetString()!, body.GetProperty("token").GetString()!, body.GetProperty("fence").GetInt64());
    }

    public static async Task AssertHeldAsync(TestNode node, Grant grant)
    {
        var (status, body) = await DecideAsync(node, () => new { operation = "acquire_lock", name = grant.Name });
        Assert.Equal((409, grant.Fence), (status, body.GetProperty("fence").GetInt64()));
    }

    /// <summary>Every answer must be a 503, and one must give the reason.</summary>
    public static Task AssertRefusedAsync(TestNode node, string reason) => Wait.UntilAsync(
        async () =>
        {
            var (status, body) = await node.RunAsync(new { operation = "acquire_lock", name = "refused" });
            Assert.Equal(503, status);
            return Regex.IsMatch(body.GetProperty("error").GetString()!, $"nothing was changed: .*{reason}");
        },
        $"{node.Address} says \"{reason}\"");

    public static Task UntilAnsweredAsync(TestNode node, object operation, string words) => Wait.UntilAsync(
        async () => (await node.RunAsync(operation)).Body.GetRawText().Contains(words, StringComparison.Ordinal), $"{node.Address} answers \"{words}\"");

    public static Task<JsonElement> StatusAsync(TestNode node) => node.CallAsync(new { operation = "cluster_status" });

    public static Task UntilAlarmAsync(TestNode node, string words) => Wait.UntilAsync(
        async () => (await StatusAsync(node)).TryGetProperty("alarms", out var alarms) && alarms.GetRawText().Contains(words, StringComparison.Ordinal),
        $"{node.Address} raises an alarm with \"{words}\"");

    /// <summary>Waits until each of the nodes says that just these vote, and that it reaches them. Returns the leader.</summary>
    public static async Task<LocalNode> UntilVotersAsync(params LocalNode[] nodes)
    {
        string? leader = null;
        foreach (var node in nodes)
        {
            await Wait.UntilAsync(
                async () => (await StatusAsync(node)).TryGetProperty("consensus", out var consensus) && consensus.GetProperty("majority").GetBoolean()
                    && (leader = consensus.GetProperty("leader").GetString()) is not null && nodes.Any(each => each.Address == leader)
                    && consensus.GetProperty("voters").EnumerateArray().Select(voter => $"{voter.GetProperty("name")} {voter.GetProperty("reachable")}")
                        .SequenceEqual(nodes.Select(each => $"{each.Address} True").Order(StringComparer.Ordinal)),
                $"{node.Address} has {nodes.Length} voters");
        }

        return nodes.Single(node => node.Address == leader);
    }

    public Task StartAsync() => Task.WhenAll(Nodes.Select(node => node.StartAgainAsync()));

    /// <summary>A node can become a voter before it has heard of the table that made the others start Raft.</summary>
    public async Task UntilAllHaveTableAsync(string table)
    {
        foreach (var node in Nodes) await UntilAnsweredAsync(node, new { operation = "describe_all" }, $"\"{table}\"");
    }

    public void Isolate(LocalNode node)
    {
        foreach (var other in Nodes) Links.Cut(node.Address, other.Address);
    }

    public void Mend(LocalNode node)
    {
        foreach (var other in Nodes) Links.Mend(node.Address, other.Address);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
        await Links.DisposeAsync();
    }

    private LocalNode Open(string address)
    {
        Links.Open(address);
        var node = new LocalNode(address, ("REPLICATION_URL", CuttableLinks.UrlOf(address)));
        node.GiveKey();
        return node;
    }

    internal sealed record Grant(string Name, string Token, long Fence);
}
