using System.Text.Json.Nodes;
using Harper.Core.Identity;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.V5;

/// <summary>Rules 35 and 36 between a whole node of ours and a scripted one of v5.</summary>
public sealed class V5MessageSpecs : ClusterSpecBase
{
    private const string V5 = "127.0.0.5", Here = "127.0.0.9";

    [Fact]
    public async Task Messages_should_pass_both_ways_and_what_v5_repeats_should_count_once()
    {
        var peer = new V5Node(V5);
        peer.Put("dog", 1, new JsonObject { ["id"] = 1 });
        peer.Listen(Network);
        var node = await StartAsync(new ClusterNodeOptions(Here) { Network = Network, Databases = ["data"] }.With(V5));
        await Wait.UntilAsync(() => node.Databases.Find(DatabaseName.Data) is not null, "the database is made");
        var data = node.Databases.Find(DatabaseName.Data)!;
        await Wait.UntilAsync(() => data.Engine.Positions.Cursors.ContainsKey(peer.Name), "the copy ends");

        var first = new V5Change(peer.Tick(), peer.Name, peer.Table("dog"), ScriptedNode.KeyOf(1), V5Change.MessageAction, new JsonObject { ["n"] = 1 });
        peer.Take(first);
        await Wait.UntilAsync(() => Heard().Count == 1, "the first message comes");
        foreach (var socket in peer.Sockets.Keys) await socket.CutAsync();
        peer.Take(first with { Version = peer.Tick() });
        peer.Take(first with { Version = peer.Tick(), Value = new JsonObject { ["n"] = 2 } });
        await Wait.UntilAsync(() => Heard().Contains(2), "the last message comes");
        Assert.Equal([1, 1, 2], Heard());

        await using var receiving = new V5Receiving(peer, new NodeName(Here), await Network.DialAsync(V5, Here));
        await receiving.AskAsync(0);
        await Wait.UntilAsync(() => receiving.Cursor > 0, "the copy to v5 ends");
        await node.CallAsync(new { operation = "publish", table = "dog", messages = new[] { new { id = 1, value = new { n = 3 } } } });
        await Wait.UntilAsync(() => peer.Messages.Any(message => message.Origin.Value == Here), "v5 has the message");
        Assert.Equal("""{"n":3}""", peer.Messages.Last().Value!.ToJsonString());
        Assert.Equal("""{"id":1}""", peer.Row("dog", 1)!.ToJsonString());

        List<int> Heard() =>
            Messages.MessageScenes.Numbers(Messages.MessageScenes.Heard(data.Engine.ReadLog(0, int.MaxValue).Transactions.SelectMany(entry => entry.Changes)));
    }
}
