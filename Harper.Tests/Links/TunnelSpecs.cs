using System.Net;
using Harper.Actors.Peers.Tunnels;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Links;

[Slow]
public sealed class TunnelSpecs : IAsyncDisposable
{
    /// <summary>Generous for a busy machine, but less than the ping timeout.</summary>
    private const int RecoverySeconds = 40;

    private readonly LinkedNodes<LocalNode> _nodes = new((address, settings) =>
    {
        var node = new LocalNode(address, settings);
        node.GiveKey();
        return node;
    });

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    [Fact]
    public async Task A_leaf_should_reach_one_hub_through_the_other()
    {
        var (hub, other) = (_nodes.Start(), _nodes.Start());
        var leaf = _nodes.Start(("REPLICATION_HUBS", $"{hub.Address},{other.Address}"));
        await JoinAsync();
        _nodes.Links.Drop(hub.Address, leaf.Address);
        _nodes.Links.Drop(leaf.Address, hub.Address);
        await UntilReplicatedAsync(round: 2);
        await leaf.UntilLoggedAsync($"to {hub.Address} is down, and its traffic is routed through {other.Address}");

        // Neither a leaf nor a node outside the cluster may name a source.
        using var transport = new WebSocketTransport();
        foreach (var from in new[] { leaf.Address, leaf.Address + "0" })
        {
            var refusal = await Assert.ThrowsAsync<PeerTransportException>(
                () => transport.ConnectForAsync(new NodeName(hub.Address), Dial(from, other), Cancellation));
            Assert.Contains("403", refusal.Message);
        }

        // A relay connects only to members that accept connections.
        await using var socket = await transport.DialAsync(Dial(hub.Address, other), Cancellation);
        await socket.SendAsync(new TunnelRequest(new NodeName(leaf.Address), false, "/").Write(), Cancellation);
        Assert.Null(await socket.ReceiveAsync(Cancellation));
        Assert.Contains("no direct connection", (await socket.Ended).Reason);
    }

    [Fact]
    public async Task A_stalled_node_and_dead_connections_should_not_count_as_a_failed_link()
    {
        for (var i = 0; i < 3; i++) _nodes.Start();
        await JoinAsync();

        // Long enough for the others to be probing through a relay when the node answers again.
        _nodes.Links.Silence(_nodes[2].Address);
        await Wait.PassAsync(TimeSpan.FromSeconds(7));
        _nodes.Links.Release();
        await UntilReplicatedAsync(round: 2);

        _nodes.Links.Forget(_nodes[0].Address, _nodes[1].Address);
        await UntilReplicatedAsync(round: 3);
        Assert.All(_nodes.All, node => Assert.DoesNotContain("is routed through", node.Output));
    }

    private static PeerDial Dial(string from, LocalNode to) =>
        new(new Uri(CuttableLinks.UrlOf(to.Address) + TunnelRequest.Path), IPAddress.Parse(from), [], Wait.Deadline, new());

    private async Task JoinAsync()
    {
        await _nodes.JoinAllAsync();
        await _nodes[0].CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await UntilReplicatedAsync(round: 1);
        await _nodes.UntilInStepAsync();
    }

    private async Task UntilReplicatedAsync(int round)
    {
        foreach (var node in _nodes.All)
        {
            var records = new[] { new { id = node.Address, n = round, note = new string('x', 10 * TunnelStream.ChunkBytes) } };
            await Wait.UntilAsync(async () => (await node.RunAsync(new { operation = "upsert", table = "dog", records })).Status == 200, "the write");
        }

        var query = new { operation = "sql", sql = $"SELECT id FROM data.dog WHERE n = {round}" };
        await Task.WhenAll(_nodes.All.Select(node => Wait.UntilAsync(
            async () => (await node.CallAsync(query)).GetArrayLength() == _nodes.All.Count,
            $"{node.Address} has all writes of round {round}",
            RecoverySeconds)));
    }
}
