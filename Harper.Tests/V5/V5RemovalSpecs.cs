using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Identity;
using Harper.Core.Wire.Control;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.V5;

/// <summary>Before 5.5 removes a node, it asks each peer over a socket of replication how far it has the writes of that node.</summary>
public sealed class V5RemovalSpecs : ClusterSpecBase
{
    private const string Leaving = "127.0.0.5", Here = "127.0.0.9";

    private readonly V5Node _peer = new(Leaving);

    [Fact]
    public async Task The_answer_should_name_a_floor_only_once_its_origin_has_closed_it_and_all_below_is_here()
    {
        _peer.Listen(Network).Put("dog", 1, new JsonObject { ["id"] = 1 });
        var node = await StartAsync(new ClusterNodeOptions(Here) { IsBrisk = true, Network = Network, Databases = ["data"] }.With(Leaving));
        var last = _peer.Put("dog", 2, new JsonObject { ["id"] = 2 });
        await Wait.UntilAsync(
            () => node.Has("dog", 2) && node.Connected.Contains(Leaving) && node.Databases.Find(DatabaseName.Data)!.Engine.Positions.Copy is null,
            "it streams");
        Assert.All(_peer.All<ControlFrame.PeerName>(), name => Assert.True(name.V5!.TakesFloors));
        Assert.Equal("""{"data":{"closedFloor":null},"other":{"closedFloor":null,"receives":false}}""", await AskAsync("data", "other"));

        var floor = Math.Ceiling(last) + 1;
        await CloseAsync(to =>
        {
            to.Array(3);
            to.Number(floor);
            to.Text("first");
            to.Boolean(true);
        });
        await UntilAnswerAsync(
            new { closedFloor = floor, originGeneration = "first", fullCoverage = true, partialHistory = false, hole = false, floorRevoked = false });

        await CloseAsync(to => to.Number(0));
        await UntilAnswerAsync(new { closedFloor = (double?)null, fullCoverage = false, partialHistory = false, hole = false, floorRevoked = true });

        await CloseAsync(to => to.Text("what no version has sent"));
        _peer.Put("dog", 3, new JsonObject { ["id"] = 3 });
        await Wait.UntilAsync(() => node.Has("dog", 3), "the stream goes on");
        Assert.Single(_peer.All<ControlFrame.PeerName>(), name => name.Database == DatabaseName.Data);
        Assert.Equal(400, (await node.TryCallAsync(new { operation = "get_received_origin_floors", origin = Leaving, databases = "data" })).Status);
    }

    private Task UntilAnswerAsync(object data) => Wait.UntilAsync(
        async () => JsonNode.DeepEquals(JsonNode.Parse(await AskAsync("data")), JsonSerializer.SerializeToNode(new { data })),
        $"the answer is {data}", ask: () => AskAsync("data"));

    private ValueTask CloseAsync(Action<ControlWriter> floor)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new ControlWriter(bytes);
        to.Message(ControlCommand.SequenceIdUpdate, 2);
        to.Undefined();
        to.Map(1);
        to.Text(Leaving);
        floor(to);
        return _peer.Subscribed.Single(socket => socket.Database == DatabaseName.Data).SendAsync(bytes.WrittenSpan.ToArray());
    }

    private async Task<string> AskAsync(params string[] databases)
    {
        await using var socket = new V5Receiving(_peer, new NodeName(Here), await Network.DialAsync(Leaving, Here));
        _ = socket.ListenAsync();
        var question = new { operation = "get_received_origin_floors", origin = Leaving, databases };
        await socket.SendAsync(new ControlFrame.OperationRequest(1, JsonSerializer.SerializeToUtf8Bytes(question)));
        await Wait.UntilAsync(() => socket.All<ControlFrame.OperationResponse>().Any(), "it is answered");
        var answer = socket.All<ControlFrame.OperationResponse>().Single();
        return answer.Error ?? JsonNode.Parse(answer.Json.Span)!.ToJsonString();
    }
}
