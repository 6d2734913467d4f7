using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>What a subscriber sees of a table: the records, then each change of each node once, also when it goes on at another node.</summary>
public sealed class SubscriptionSpecs
{
    private const string Schema = "type Dog @table @export { id: ID @primaryKey name: String @indexed age: Int }";

    /// <summary>The acceptance of the long form is 1,000 moves.</summary>
    private static readonly int Moves = LongRun.Amount(60, 1000);

    [Fact]
    public async Task A_subscriber_that_is_moved_from_node_to_node_should_see_each_write_once()
    {
        await using var one = new RestNode(new LocalNode("127.0.50.11"), Schema);
        await using var other = new RestNode(new LocalNode("127.0.50.12"), Schema);
        await Task.WhenAll(one.StartAsync(), other.StartAsync());
        await one.Server.CallAsync(new { operation = "add_node", url = "ws://127.0.50.12:9933", authorization = new { username = "admin", password = "Abc1234!" } });
        await one.DoAsync("PUT", "/Dog/first", """{"name":"Ada"}""");
        await Wait.UntilAsync(async () => (await other.SendAsync("GET", "/Dog/first")).Status == 200, "the first record has crossed");
        foreach (var node in (RestNode[])[one, other]) await new NodeAt(node.Server.Address).UntilInStepAsync(1);

        using var ended = new CancellationTokenSource();
        var written = new List<string> { "first" };
        var seen = new List<string>();
        Task? writing = null;
        string? place = null;
        for (var move = 0; move < Moves; move++)
        {
            await using var events = await EventReader.OpenAsync(move % 2 == 0 ? one : other, "/Dog/", place);
            // Some moves come in the midst of a burst.
            for (var take = 1 + move % 7; take > 0; take--)
            {
                var happened = await events.NextAsync();
                Assert.NotEqual("reset", happened["type"]!.GetValue<string>());
                seen.Add(happened["id"]!.GetValue<string>());
                place = events.Place ?? place;
            }
            // Of the first records only the last has a place, so the writes begin behind them.
            writing ??= WriteAsync(one, other, written, seen, ended.Token);
        }
        await ended.CancelAsync();
        await writing!;
        await using (var rest = await EventReader.OpenAsync(one, "/Dog/", place))
            while (seen.Count < written.Count) seen.Add((await rest.NextAsync())["id"]!.GetValue<string>());
        Assert.Equal(written.Order(StringComparer.Ordinal), seen.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Subscriptions_should_tell_what_concerns_them()
    {
        await using var node = await RestNode.StartAsync("127.0.50.13", Schema);
        await node.DoAsync("PUT", "/Dog/1", """{"name":"Rex","age":1}""");
        await node.DoAsync("PUT", "/Dog/2", """{"name":"Ada","age":1}""");
        await using var query = await EventReader.OpenAsync(node, "/Dog/?name=Rex&select(age,)", null);
        Assert.Equal("""{"age":1}""", (await query.NextAsync())["value"]!.ToJsonString());
        await using var record = await EventReader.OpenAsync(node, "/Dog/1", null);
        Assert.Equal("Rex", (await record.NextAsync())["value"]!["name"]!.GetValue<string>());

        await node.DoAsync("PATCH", "/Dog/2", """{"age":2}""");
        await node.DoAsync("PATCH", "/Dog/1", """{"age":2}""");
        // A reader that lags is told less (TableEventSpecs), so each change is read before the next is made.
        Assert.Equal("""{"age":2}""", (await query.NextAsync())["value"]!.ToJsonString());
        Assert.Equal("2", (await record.NextAsync())["value"]!["age"]!.ToString());
        await node.DoAsync("PATCH", "/Dog/1", """{"name":"Max"}""");
        Assert.Equal("delete", (await query.NextAsync())["type"]!.GetValue<string>());
        Assert.Equal("Max", (await record.NextAsync())["value"]!["name"]!.ToString());
        await node.DoAsync("DELETE", "/Dog/1");
        Assert.Equal("delete", (await record.NextAsync())["type"]!.ToString());

        // What the log does not have is told.
        await using var stranger = await EventReader.OpenAsync(node, "/Dog/", "nonsense", expected: 400);
        await SocketAsync(node);

        // A node that stops ends its streams in order, and that is no failure.
        await node.Server.StopAsync();
        await Assert.ThrowsAsync<EndOfStreamException>(record.NextAsync);
    }

    private static async Task SocketAsync(RestNode node)
    {
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Authorization", NodeProcess.Basic("admin", "Abc1234!").ToString());
        await socket.ConnectAsync(new Uri($"ws://{node.Server.Address}:9926/Dog/"), TestContext.Current.CancellationToken);
        Assert.Equal("2", (await MessageAsync(socket))["id"]!.GetValue<string>());
        await node.DoAsync("PUT", "/Dog/3", """{"name":"Bob"}""");
        var message = await MessageAsync(socket);
        Assert.Equal(("3", "put"), (message["id"]!.GetValue<string>(), message["type"]!.GetValue<string>()));
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, TestContext.Current.CancellationToken);

        using var nobody = new ClientWebSocket();
        await nobody.ConnectAsync(new Uri($"ws://{node.Server.Address}:9926/Dog/"), TestContext.Current.CancellationToken);
        await nobody.ReceiveAsync(new byte[1000], TestContext.Current.CancellationToken);
        Assert.Equal((3000, "AccessViolation: Must login"), ((int)nobody.CloseStatus!.Value, nobody.CloseStatusDescription));
    }

    private static async Task<JsonNode> MessageAsync(ClientWebSocket socket)
    {
        var buffer = new byte[4096];
        var received = await socket.ReceiveAsync(buffer, TestContext.Current.CancellationToken);
        return JsonNode.Parse(Encoding.UTF8.GetString(buffer, 0, received.Count))!;
    }

    private static async Task WriteAsync(RestNode one, RestNode other, List<string> written, List<string> seen, CancellationToken ended)
    {
        for (var number = 0; !ended.IsCancellationRequested; number++)
        {
            var key = $"k{number}";
            await (number % 3 == 0 ? other : one).DoAsync("PUT", $"/Dog/{key}", $"{{\"age\":{number}}}");
            written.Add(key);
            if (number % 10 == 0) await Wait.UntilAsync(() => written.Count - seen.Count < 100 || ended.IsCancellationRequested, "the subscriber follows");
        }
    }
}
