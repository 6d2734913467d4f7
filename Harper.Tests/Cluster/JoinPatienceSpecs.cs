using Harper.Actors.Transport;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Proves that a node which joins a cluster tries again when it is told to, and that a clone says when it is whole.</summary>
[Slow]
public sealed class JoinPatienceSpecs : ScriptedPeerSpecBase
{
    [Fact]
    public async Task An_introduction_should_be_repeated_when_the_other_node_is_busy_or_starting()
    {
        const string other = "127.0.0.12";
        Listen(other);
        var node = await StartAsync("127.0.0.14");
        var joining = node.TryCallAsync(new { operation = "add_node", url = $"ws://{other}:9933" });
        async Task<IPeerSocket> CalledAsync()
        {
            var dialled = DialledAsync();
            Assert.True(await Task.WhenAny(dialled, joining) == dialled, "it gave up");
            var socket = await dialled;
            await socket.ReceiveAsync(TestContext.Current.CancellationToken);
            return socket;
        }

        await using (var busy = await CalledAsync()) await busy.CloseAsync(new PeerClose(PeerClose.Transient, "the node is busy: try again"));
        await using var ready = await CalledAsync();
        await ready.SendAsync(new ControlFrame.OperationResponse(1, """{"emptied":false}"""u8.ToArray(), null));

        Assert.Equal(200, (await joining).Status);
    }

    [Fact]
    public async Task A_clone_should_be_unavailable_until_its_copy_is_whole()
    {
        var prefix = Loopback.TakePrefix();
        var cloning = SecuredNode.StartAsync(
            prefix + ".3", ("HDB_LEADER_URL", $"http://{prefix}.2:9925"), ("HDB_LEADER_USERNAME", "admin"), ("HDB_LEADER_PASSWORD", SecuredNode.Password));
        using var client = new HttpClient { Timeout = Wait.Deadline };
        async Task<int> HealthAsync()
        {
            try
            {
                using var answer = await client.GetAsync($"http://{prefix}.3:9925/health", TestContext.Current.CancellationToken);
                return (int)answer.StatusCode;
            }
            catch (HttpRequestException)
            {
                return 0;
            }
        }

        await Wait.UntilAsync(async () => await HealthAsync() != 0, "the clone answers while it waits for its leader");
        var waiting = await HealthAsync();
        await using var leader = await SecuredNode.StartAsync(prefix + ".2");
        await using var clone = await cloning;
        Assert.Equal(503, waiting);
        await Wait.UntilAsync(
            async () => (string?)(await clone.DoAsync("""{"operation":"get_status","id":"availability"}"""))["status"] == "Available", "the clone is whole");
        Assert.Equal(200, await HealthAsync());
    }
}
