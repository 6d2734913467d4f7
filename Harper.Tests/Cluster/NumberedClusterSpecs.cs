using System.Text.Json;
using Harper.Client;
using Harper.Core.Membership;
using Harper.Host.Embedding;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Nodes that share 127.0.0.1 are a cluster like any other.</summary>
[Slow]
public sealed class NumberedClusterSpecs
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Seeds_and_an_embedded_node_with_a_token_should_become_one_cluster_by_their_names_alone()
    {
        var names = Enumerable.Range(Loopback.TakeNumbers(), 3).Select(NumberedNodes.NameOf).ToList();
        await using var one = Seed(names[0]);
        await using var two = Seed(names[1]);
        await Task.WhenAll(one.StartAndWaitAsync(), two.StartAndWaitAsync());
        await one.CallAsync(new { operation = "create_table", database = "data", table = "dog", primary_key = "id" });

        using var folder = new TemporaryFolder();
        TestNode.GiveKey(folder.Path);
        var settings = new Dictionary<string, string?>
        {
            ["node.hostname"] = names[2],
            ["replication.securePort"] = "9933",
            ["HDB_JOIN_TOKEN"] = (await two.CallAsync(new { operation = "create_join_token" })).GetProperty("token").GetString(),
        };
        await using var embedded = (EmbeddedNode)await EmbeddedNode.StartAsync(folder.Path, settings, null, Cancellation);
        using var three = new HarperClient(embedded, new HarperClientOptions());
        await Wait.UntilAsync(async () => await ConnectedAsync(one) == 2 && await ConnectedAsync(two) == 2, "all three are connected");

        // A socket also counts as connected while it waits for the peer to have the database.
        await Wait.UntilAsync(
            async () => (await three.RunAsync(new { operation = "describe_all" }, Cancellation)).GetRawText().Contains("\"dog\"", StringComparison.Ordinal),
            "the embedded node has the table");

        await three.RunAsync(new { operation = "insert", table = "dog", records = new[] { new { id = "rex" } }, replicatedConfirmation = 2 }, Cancellation);
        Assert.Equal(1, (await one.CallAsync(new { operation = "sql", sql = "SELECT id FROM data.dog" })).GetArrayLength());

        var forwarded = await one.CallAsync(new { operation = "set_configuration", logging_level = "error", replicated = true });
        Assert.Equal(names[1..], forwarded.GetProperty("replicated").EnumerateArray().Select(answer => answer.GetProperty("node").GetString()).Order());
        Assert.DoesNotContain("failed", forwarded.GetRawText(), StringComparison.Ordinal);

        // Clients and browsers get addresses that need no lookup of a name.
        var members = (await one.CallAsync(new { operation = "cluster_members" })).GetProperty("members");
        Assert.Equal(two.Client.BaseAddress, new Uri(members[1].GetProperty("urls")[0].GetString()!));
        var dataPort = (await two.CallAsync(new { operation = "get_configuration" })).GetProperty("http").GetProperty("port");
        Assert.Equal($"127.0.0.1:{two.Client.BaseAddress!.Port + 1}", dataPort.GetString());

        LocalNode Seed(string name)
        {
            var node = new LocalNode(name, ("REPLICATION_PORT", ""), ("HDB_SEEDS", $"{names[0]},{names[1]}"));
            node.GiveKey();
            return node;
        }
    }

    /// <summary>The peers to which a node is connected for <c>data</c> and <c>system</c>.</summary>
    private static async Task<int> ConnectedAsync(LocalNode node) =>
        (await node.CallAsync(new { operation = "cluster_status" })).GetProperty("connections").EnumerateArray().Count(peer =>
            peer.GetProperty("database_sockets").EnumerateArray().Count(socket => socket.GetProperty("connected").ValueKind == JsonValueKind.True) >= 2);
}
