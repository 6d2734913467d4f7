using System.Text.Json;
using Harper.Actors.Consensus;
using Harper.Tests.Components;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Agreement;

/// <summary>Three nodes in this process that run an application with agreed tables. Each has a clock of its own, and their links can be cut.</summary>
public sealed class BoxOffice : IAsyncLifetime
{
    private const string Schema = """
        type Seat @table(consistency: "cluster") @export { id: ID @primaryKey  holder: String @unique  sold: Int }
        type Ticket @table(consistency: "cluster") @export { id: Int @primaryKey  note: String }
        type Visit @table @export { id: ID @primaryKey }
        """;

    private const string Script = """
        export class Book extends Resource {
          async post({ id, holder, visit }) {
            await tables.Seat.create({ id, holder });
            if (visit) await tables.Visit.put({ id });
          }
        }
        """;

    private readonly Dictionary<RealNode, MovedClock> _clocks = [];

    internal static Application Application => new() { ["schema.graphql"] = Schema, ["resources.js"] = Script };

    internal List<RealNode> Nodes { get; } = [];

    internal CuttableLinks Links { get; } = new();

    internal MovedClock ClockOf(RealNode node) => _clocks[node];

    public async ValueTask InitializeAsync()
    {
        var prefix = Loopback.TakePrefix();
        foreach (var name in "abc")
        {
            var clock = new MovedClock();
            var node = new RealNode(name, $"{prefix}.{Nodes.Count + 2}", clock);
            Nodes.Add(node);
            _clocks[node] = clock;
            Links.Open(node.Address);
            await node.StartAsync();
            var authorization = new { username = "admin", password = SecuredNode.Password };
            if (node != Nodes[0]) await node.DoAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(Nodes[0].Address), authorization });
        }

        foreach (var node in Nodes)
            await Wait.UntilAsync(async () => (await StatusAsync(node)).Member("connections").GetArrayLength() == 2, $"{node.Name} knows all");
        foreach (var node in Nodes) await node.DoAsync(Application.Deployment("office", replicated: false));
        foreach (var node in Nodes) await node.UntilAllVoteAsync(Nodes.Count);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
        await Links.DisposeAsync();
    }

    internal static Task<JsonElement> StatusAsync(RealNode node) => node.DoAsync(new { operation = "cluster_status" });

    /// <summary>Sends a request again while it is certain that nothing was written, because a busy machine may cause an election at any time.</summary>
    /// <returns>The status; 503 only if the outcome is unknown.</returns>
    internal static async Task<int> SendAsync(RealNode node, string method, string path, object? body, params (string, string?)[] headers)
    {
        (int Status, string Text, string? Tag) answer = (0, "", null);
        await Wait.UntilAsync(
            async () => (answer = await node.TryRestAsync(method, path, body, headers)).Status != 503
                || answer.Text.Contains(UndecidedException.Words, StringComparison.Ordinal),
            $"{node.Name} has an outcome for {method} {path}", seen: () => answer.Text);
        return answer.Status;
    }

    /// <summary>Puts a record, which does no harm when it is done twice.</summary>
    internal static Task PutAsync(RealNode node, string path, object record) =>
        Wait.UntilAsync(async () => await SendAsync(node, "PUT", path, record) == 204, $"{node.Name} takes {path}");

    internal static async Task<(JsonElement Record, string? Tag)> ReadCurrentAsync(RealNode node, string path)
    {
        (int Status, string Text, string? Tag) answer = (0, "", null);
        await Wait.UntilAsync(
            async () => (answer = await node.TryRestAsync("GET", path, null, ("X-Harper-Read", "current"))).Status != 503,
            $"{node.Name} answers a current read", seen: () => answer.Text);
        return (answer.Status == 404 ? Json.Null : JsonElement.Parse(answer.Text), answer.Tag);
    }

    internal async Task<RealNode> LeaderAsync()
    {
        RealNode? leader = null;
        await Wait.UntilAsync(
            async () => (await StatusAsync(Nodes[0])).Member("consensus").Member("leader").ToString() is var name
                && (leader = Nodes.Find(node => node.Address == name)) is not null,
            "a node leads");
        return leader!;
    }
}
