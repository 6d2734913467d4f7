using Harper.Actors.Transport;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Sockets that carry no replication stand in the actor tree too, and end with their actors.</summary>
[Slow]
public sealed class SocketOwnerSpecs : ScriptedPeerSpecBase
{
    private const string Here = "127.0.0.2", There = "127.0.0.3", Calls = "node/peers/~calls";

    [Fact]
    public async Task A_call_to_another_node_should_show_in_the_tree_and_fail_with_its_actor()
    {
        var node = await StartAsync(Here);
        await UntilOwnerRunsAsync(node);
        Listen(There);
        var call = node.TryCallAsync(new { operation = "add_node", url = $"ws://{There}:9933" });
        await using var socket = await DialledAsync();
        var reading = ReadToEndAsync(socket);
        var path = await node.ChildAsync(Calls, $"calling-{There}-");

        node.Kill(path);
        await reading.WaitAsync(Wait.Deadline);
        Assert.Contains("Connection closed", (await call.WaitAsync(Wait.Deadline)).Body.ToString(), StringComparison.Ordinal);
        await UntilNoCallsAsync(node);
    }

    [Fact]
    public async Task A_socket_on_which_a_peer_runs_operations_should_show_in_the_tree_until_it_ends()
    {
        var node = await StartAsync(Here, There);
        await UntilOwnerRunsAsync(node);
        await using var socket = await Network.DialAsync(There, Here);
        await socket.SendAsync(new ControlFrame.OperationRequest(1, """{"operation":"node_time"}"""u8.ToArray()));
        await node.ChildAsync(Calls, $"answering-{There}-");

        await socket.CloseAsync(new PeerClose(PeerClose.Normal, ""));
        await UntilNoCallsAsync(node);
    }

    private static async Task ReadToEndAsync(IPeerSocket socket)
    {
        while (await socket.ReceiveAsync(default) is not null) { }
    }

    /// <summary>A socket that opens before then gets no actor.</summary>
    private static Task UntilOwnerRunsAsync(ClusterNode node) =>
        Wait.UntilAsync(async () => await node.Running.Admin.FindAsync(Calls, Wait.Deadline, default) is not null, "the owner of the sockets has started");

    private static Task UntilNoCallsAsync(ClusterNode node) => Wait.UntilAsync(async () => await node.ChildrenAsync(Calls) is [], "no call is left");
}
