using System.Collections.Immutable;
using System.Text.Json;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Histories;

/// <summary>Three processes with agreed tables and an ordinary one, behind links that can be cut. The specs of a class use them in turn.</summary>
public sealed class RecordedCluster : IAsyncLifetime
{
    private const string Schema = """
        type Agreed @table(consistency: "cluster") @export { id: ID @primaryKey value: String email: String @unique }
        type Leased @table(consistency: "cluster", readLeases: true) @export { id: ID @primaryKey value: String email: String @unique }
        type Ordinary @table @export { id: ID @primaryKey value: String }
        """;

    internal LinkedNodes<HostProcess> Nodes { get; } = new((address, settings) => new HostProcess(address, [("POSTGRES_PORT", "5432"), .. settings]));

    /// <summary>The nodes that clients use.</summary>
    internal ImmutableList<HostProcess> Members { get; set; } = [];

    public async ValueTask InitializeAsync()
    {
        Members = [Nodes.Start(), Nodes.Start(), Nodes.Start()];
        await Nodes.JoinAllAsync();
        var application = new Application { ["schema.graphql"] = Schema, ["config.yaml"] = "rest: true\ngraphqlSchema:\n  files: schema.graphql\n" };
        await Members[0].CallAsync(application.Deployment("history", replicated: true));
        await UntilAllServeAsync();
    }

    public ValueTask DisposeAsync() => Nodes.DisposeAsync();

    /// <summary>Waits until every member votes and takes agreed writes.</summary>
    internal async Task UntilAllServeAsync()
    {
        foreach (var node in Members) await UntilServesAsync(node);
        await Wait.UntilAsync(
            async () => (await ConsensusAsync(Members[0]))?.GetProperty("voters").EnumerateArray().Select(voter => voter.GetProperty("name").GetString()!)
                .ToHashSet().SetEquals(Members.Select(node => node.Address)) == true,
            "the members are the voters");
    }

    internal static async Task UntilServesAsync(TestNode node)
    {
        Exchange? last = null;
        await Wait.UntilAsync(
            async () => (last = await Exchange.PutAsync(node, "Agreed/probe", new { value = node.Address }, Wait.Deadline, null)).IsDone,
            $"{node.Address} takes agreed writes", seen: () => $"{last}");
    }

    /// <summary>Null: the first member knows of none.</summary>
    internal async Task<HostProcess?> LeaderAsync() =>
        (await ConsensusAsync(Members[0]))?.GetProperty("leader").GetString() is { } name ? Members.Find(node => node.Address == name) : null;

    private static async Task<JsonElement?> ConsensusAsync(TestNode node) =>
        (await node.CallAsync(new { operation = "cluster_status" })).TryGetProperty("consensus", out var consensus) ? consensus : null;
}
