using System.Net.Sockets;
using System.Text;
using Harper.Actors.Resources;
using Harper.Actors.Subscribers;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Tests.Rest;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Live;

/// <summary>Subscribers that stop reading cost bounded memory. The node is a process, because only a process has a heap of its own.</summary>
public sealed class StalledSubscriberSpecs
{
    [Fact]
    public async Task A_subscription_beyond_the_limit_should_be_refused_by_name_until_another_has_ended()
    {
        var room = new SubscriberRoom(MemoryBudget.Unbounded) { Most = 1 };
        await using (var first = Subscribe())
        {
            Assert.True(await first.MoveNextAsync());
            var refusal = await Assert.ThrowsAsync<OperationError>(async () => await Subscribe().MoveNextAsync());
            Assert.Equal(503, refusal.Status);
            Assert.Contains("at most 1 subscriptions", refusal.Message, StringComparison.Ordinal);
        }

        await using var next = Subscribe();
        Assert.True(await next.MoveNextAsync());

        IAsyncEnumerator<ResourceEvent> Subscribe() =>
            room.RunAsync(OperationNode.Admin, "dog", _ => AsyncEnumerable.Repeat(new ResourceEvent(null, null), 2), default).GetAsyncEnumerator();
    }

    [Fact]
    public async Task A_subscriber_of_small_changes_should_not_wait_behind_the_large_events_of_others()
    {
        var room = new SubscriberRoom(new MemoryBudget(300 << 20));
        using var stalled = new Subscriber(room, null, "page", () => true, default);
        using var healthy = new Subscriber(room, null, "dog", () => true, default);
        stalled.Sends(room.EventShare);

        Assert.False(healthy.TryRoom());
        var turn = healthy.RoomAsync(isLight: true);
        Assert.True(turn.IsCompletedSuccessfully);
        await turn;
    }

    [Fact]
    [StartsProcesses]
    public async Task Hundreds_of_subscribers_that_read_nothing_should_be_cut_off_while_a_small_node_goes_on()
    {
        const string Schema = "type Page @table @export { id: ID @primaryKey, text: String }";
        await using var node = await new RestNode(new HostProcess($"{Loopback.TakePrefix()}.1", ("DOTNET_GCHeapHardLimit", "10000000")), Schema).StartAsync();
        await node.DoAsync("PUT", "/Page/small", "{}");
        var stalled = new List<TcpClient>();
        try
        {
            for (var count = 0; count < 400; count++) stalled.Add(await SubscribeAsync(node.Server.Address));
            foreach (var id in Enumerable.Range(0, 5)) await node.DoAsync("PUT", $"/Page/{id}", $$"""{"text":"{{new string('x', 1 << 20)}}"}""");
            await Wait.UntilAsync(() => Log().Contains("was cut off", StringComparison.Ordinal), "a subscriber is cut off", seen: Log);
            Assert.Equal("""{"id":"small"}""", await node.ReadAsync("/Page/small"));
        }
        finally
        {
            stalled.ForEach(client => client.Dispose());
        }

        await using var reader = await EventReader.OpenAsync(node, "/Page/4", null);
        Assert.Equal(1 << 20, ((string)(await reader.NextAsync())["value"]!["text"]!).Length);
        var failures = Log().Split("OutOfMemory")[1..];
        Assert.True(failures.Length == 0, $"The memory ran out: {string.Join('\n', failures.Select(rest => rest[..Math.Min(900, rest.Length)]))}");

        string Log() => node.Server.Output + string.Concat(Directory.GetFiles(Path.Combine(node.Server.Root, "log")).Select(File.ReadAllText));
    }

    private static async Task<TcpClient> SubscribeAsync(string address)
    {
        var client = new TcpClient { ReceiveBufferSize = 4096 };

        // Small segments keep the node's kernel from taking megabytes in the subscriber's place (TCP_MAXSEG).
        client.Client.SetRawSocketOption(6, 2, BitConverter.GetBytes(1000));
        await client.ConnectAsync(address, 9926);
        var request = $"GET /Page/ HTTP/1.1\r\nHost: {address}\r\nAuthorization: {SecuredNode.Basic("admin")}\r\nAccept: text/event-stream\r\n\r\n";
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));
        var status = new byte[12];
        await client.GetStream().ReadExactlyAsync(status);
        Assert.Equal("HTTP/1.1 200", Encoding.ASCII.GetString(status));
        return client;
    }
}
