using Harper.Actors.Agreement;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Three voters in this process with delay between them, each with its own clock.</summary>
public sealed class Regions : IAsyncLifetime
{
    internal LinkedNodes<LocalNode> Nodes { get; } = new((address, settings) =>
    {
        var node = new LocalNode(address, [("POSTGRES_PORT", "5432"), .. settings]) { Clock = new MovedClock() };
        node.GiveKey();
        return node;
    });

    internal IReadOnlyList<LocalNode> Voting => [.. Nodes.All.Take(3)];

    public async ValueTask InitializeAsync()
    {
        for (var i = 0; i < 3; i++) Nodes.Start();
        await Nodes.JoinAllAsync();
        Nodes.Links.RoundTripMs = 24;
        await Kennel.CreateAsync(Nodes[0], "job", "id:Int n:Int", "\"consistency\": \"cluster\",");
        var (leader, _, _) = await RolesAsync();

        // The leader would otherwise follow the work.
        await leader.CallAsync(new { operation = "set_preferred_leaders", nodes = new[] { leader.Address } });
    }

    public ValueTask DisposeAsync() => Nodes.DisposeAsync();

    internal static AgreedTables TablesOf(LocalNode node) => node.Running.Data!.Writes.Agreed!;

    /// <summary>How many requests a node sends to the leader during some work.</summary>
    internal static async Task<long> CountRequestsAsync(LocalNode node, Func<Task> work)
    {
        var before = TablesOf(node).Locks.Requests;
        await work();
        return TablesOf(node).Locks.Requests - before;
    }

    internal static async Task RunAsync(PgProbe probe, string sql)
    {
        var answer = await probe.AskAsync(sql);
        Assert.False(answer.Contains("error", StringComparison.OrdinalIgnoreCase), $"{sql}: {answer} {probe.Complaint}");
    }

    /// <summary>Waits until all nodes take writes, and the followers know that the leader is distant.</summary>
    internal async Task<(LocalNode Leader, LocalNode Follower, LocalNode Other)> RolesAsync()
    {
        foreach (var node in Voting)
        {
            await Wait.UntilAsync(
                async () => (await node.RunAsync(new { operation = "delete", table = "job", ids = (int[])[0] })).Status == 200, $"{node.Address} writes");
        }

        await Wait.UntilAsync(() => Voting.Count(node => TablesOf(node).Locks.IsLeaderDistant) == 2, "two nodes are far from the leader");
        var leader = await Voters.LeaderAsync(Voting);
        var followers = Voting.Where(node => node != leader).ToList();
        return (leader, followers[0], followers[1]);
    }
}
