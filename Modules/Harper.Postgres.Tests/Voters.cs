using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Three nodes in this process that all vote, with the agreed table <c>job</c>.</summary>
public sealed class Voters : IAsyncLifetime
{
    private readonly string _prefix = Loopback.TakePrefix();

    internal List<LocalNode> Nodes { get; } = [];

    /// <summary>An address that no node has.</summary>
    internal string Spare => _prefix + ".9";

    internal static async Task JoinAsync(IReadOnlyList<TestNode> nodes)
    {
        var authorization = new { username = "admin", password = SecuredNode.Password };
        foreach (var node in nodes.Skip(1)) await node.CallAsync(new { operation = "add_node", url = $"ws://{nodes[0].Address}:9933", authorization });
        await Kennel.CreateAsync(nodes[0], "job", "id:Int n:Int", "\"consistency\": \"cluster\",");
        foreach (var node in nodes)
        {
            await Wait.UntilAsync(
                async () => await ConsensusAsync(node) is { } consensus && consensus.GetProperty("voters").GetArrayLength() == nodes.Count
                    && (await node.RunAsync(new { operation = "delete", table = "job", ids = (int[])[0] })).Status == 200,
                $"{node.Address} writes with all voters");
        }
    }

    internal static async Task<T> LeaderAsync<T>(IReadOnlyList<T> nodes) where T : TestNode
    {
        T? leader = null;
        await Wait.UntilAsync(
            async () => (await ConsensusAsync(nodes.First(node => node.IsRunning)))?.GetProperty("leader").ToString() is var name
                && (leader = nodes.FirstOrDefault(node => node.Address == name && node.IsRunning)) is not null,
            "a node leads");
        return leader!;
    }

    public async ValueTask InitializeAsync()
    {
        Nodes.AddRange(Enumerable.Range(1, 3).Select(number => new LocalNode($"{_prefix}.{number}", ("POSTGRES_PORT", "5432"))));
        Nodes.ForEach(node => node.GiveKey());
        await Task.WhenAll(Nodes.Select(node => node.StartAndWaitAsync()));
        await JoinAsync(Nodes);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));

    private static async Task<JsonElement?> ConsensusAsync(TestNode node) =>
        (await node.CallAsync(new { operation = "cluster_status" })).TryGetProperty("consensus", out var consensus) && consensus.TryGetProperty("voters", out _)
            ? consensus : null;
}
