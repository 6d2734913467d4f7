using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Messages;

/// <summary>Version 0.1.0 knows no messages, and relays the changes of other nodes without them.</summary>
public sealed class EarlierRelaySpecs
{
    [LongRunFact]
    [StartsProcesses]
    public async Task A_message_should_follow_when_its_publisher_is_back_although_an_old_node_has_relayed_later_changes()
    {
        var prefix = Loopback.TakePrefixForOriginals();
        await using var publisher = await new LocalNode($"{prefix}.1").StartAndWaitAsync();
        await using var listener = await new LocalNode($"{prefix}.2").StartAndWaitAsync();
        await using var old = new HostProcess($"{prefix}.3") { Program = await ReleasedNode.BuildAsync("edfe713") };
        await old.StartAndWaitAsync();
        await publisher.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await AddAsync();
        var join = new { operation = "add_node", url = $"ws://{publisher.Address}:9933", authorization = new { username = "admin", password = "Abc1234!" } };
        await Wait.UntilAsync(async () => (await listener.RunAsync(join)).Status == 200, "the listener joins");
        await Wait.UntilAsync(async () => (await old.RunAsync(join)).Status == 200, "the old node joins");
        await old.CallAsync(new { operation = "create_table", table = "cat", primary_key = "id" });
        await Wait.UntilAsync(async () => await CountOnAsync(listener) == 1 && await CountOnAsync(old) == 1, "all have the record");
        await Wait.UntilAsync(async () => (await listener.RunAsync(new { operation = "describe_table", table = "cat" })).Status == 200, "all are linked");

        await listener.StopAsync();
        await PublishAsync("first");
        await AddAsync();
        await Wait.UntilAsync(async () => await CountOnAsync(old) == 2, "the old node has the later change");
        await Wait.UntilAsync(
            async () => (await publisher.CallAsync(new { operation = "cluster_status" })).ToString().Contains($"{old.Address} is too old for messages"),
            "the publisher names the old node");
        await publisher.StopAsync();
        await listener.StartAndWaitAsync();
        await Wait.UntilAsync(async () => await CountOnAsync(listener) == 2, "the old node has relayed it");

        await publisher.StartAndWaitAsync();
        await PublishAsync("second");
        await Wait.UntilAsync(async () => (await HeardAsync()).Contains("second"), "the publisher is heard again");
        Assert.Equal(["first", "second"], await HeardAsync());
        Assert.Equal(2, await CountOnAsync(listener));

        Task AddAsync() =>
            publisher.CallAsync(new { operation = "upsert", table = "dog", records = new[] { new { id = 1, n = new { __op__ = "add", value = 1 } } } });

        Task PublishAsync(string text) =>
            publisher.CallAsync(new { operation = "publish", table = "dog", messages = new[] { new { id = 1, value = new { text } } } });

        async Task<List<string?>> HeardAsync() =>
        [
            .. (await listener.CallAsync(new { operation = "read_messages", table = "dog", previous_count = 10 })).GetProperty("messages").EnumerateArray()
                .Select(message => message.GetProperty("value").GetProperty("text").GetString()),
        ];
    }

    private static async Task<int> CountOnAsync(TestNode node) =>
        await node.RunAsync(new { operation = "sql", sql = "SELECT n FROM data.dog" }) is (200, var rows) && rows.GetArrayLength() == 1
            ? rows[0].GetProperty("n").GetInt32() : 0;
}
