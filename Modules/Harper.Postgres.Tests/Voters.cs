using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Records;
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

    /// <summary>How many sessions and writes wait in the leader's lock table.</summary>
    internal int LockWaiters => Nodes.Where(node => node.IsRunning).Sum(node => node.Running.Data!.Writes.Agreed!.LockWaiters);

    /// <summary>Starts an operation, and returns once it waits for a lock. The inner task gives its status.</summary>
    internal async Task<Task<int>> BlockedAsync(Func<Task<(int Status, JsonElement Body)>> operation)
    {
        var running = RunAsync();
        await Wait.UntilAsync(() => running.IsCompleted || LockWaiters > 0, "the operation waits for a lock");
        Assert.False(running.IsCompleted);
        return running;

        // An operation waits only for a few seconds, which a busy machine may exceed.
        async Task<int> RunAsync()
        {
            var status = 0;
            await Wait.UntilAsync(async () => (status = (await operation()).Status) != 503, "the operation gets its lock");
            return status;
        }
    }

    /// <summary>Returns when every node has the commits that any node has.</summary>
    internal async Task UntilReplicatedAsync()
    {
        var databases = Nodes.ConvertAll(node => node.Databases.Find(DatabaseName.Data)!);
        foreach (var (origin, version) in databases.SelectMany(one => one.Engine.Positions.Through).Where(one => AgreedOrigin.Is(one.Key)))
        {
            foreach (var database in databases)
                Assert.True(await database.WaitForVersionAsync(new Stamp(version, origin), Wait.Deadline, TestContext.Current.CancellationToken));
        }
    }

    internal static async Task JoinAsync(IReadOnlyList<TestNode> nodes)
    {
        var authorization = new { username = "admin", password = SecuredNode.Password };
        foreach (var node in nodes.Skip(1))
        {
            // A busy node may not check the password in time.
            var join = new { operation = "add_node", url = $"ws://{nodes[0].Address}:9933", authorization };
            (int Status, JsonElement Body) answer = default;
            await Wait.UntilAsync(async () => (answer = await node.RunAsync(join)).Status < 500, $"{node.Address} joins", seen: () => $"{answer.Body}");
            Assert.True(answer.Status == 200, $"{answer.Body}");
        }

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
        await Wait.UntilAsync(() => Nodes.TrueForAll(node => node.Running.Data!.ClusterRuns(ClusterVersion.V050)), "all nodes know the cluster version");
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));

    private static async Task<JsonElement?> ConsensusAsync(TestNode node) =>
        (await node.CallAsync(new { operation = "cluster_status" })).TryGetProperty("consensus", out var consensus) && consensus.TryGetProperty("voters", out _)
            ? consensus : null;
}
