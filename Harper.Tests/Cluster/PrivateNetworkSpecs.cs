using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Two nodes of one private network. Each has two ways to it: its replication port, and a link that the spec can cut.</summary>
[Slow]
public sealed class PrivateNetworkSpecs : IAsyncLifetime
{
    private readonly string _prefix = Loopback.TakePrefix();
    private readonly CuttableLinks _links = new();
    private LocalNode _one = null!, _two = null!;

    private string One => $"{_prefix}.2";

    private string Two => $"{_prefix}.3";

    public ValueTask InitializeAsync()
    {
        _links.Open(One);
        _links.Open(Two);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
        await _links.DisposeAsync();
    }

    [Fact]
    public async Task Every_kind_of_socket_should_do_without_the_public_addresses()
    {
        await StartAsync(node => [("NODE_URL", Link(node)), ("REPLICATION_PRIVATEURLS", Private(Direct(node)))]);
        _links.Cut(One, Two);

        await UntilPathAsync(_one, "private");
        await UntilPathAsync(_two, "private");
        await InsertConfirmedAsync(_one, "rex");
        var forwarded = new { operation = "set_configuration", logging_level = "error", replicated = true };
        await Wait.UntilAsync(
            async () => (await _one.CallAsync(forwarded)).GetProperty("replicated")[0].TryGetProperty("message", out _), "the peer runs a forwarded operation");
        await Wait.UntilAsync(async () => (await _two.RunAsync(new { operation = "acquire_lock", name = "door" })).Status == 200, "the voters give a lock");
        Assert.Contains("~private", await _one.AdminAsync($"actors?node={Two}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_should_fall_back_and_return_and_believe_no_other_node_at_the_private_address()
    {
        await StartAsync(node => [node == One ? ("REPLICATION_NETWORK", "vpc") : ("REPLICATION_PRIVATEURLS", Private(Link(node)))]);
        await UntilPathAsync(_one, "private");
        await UntilPathAsync(_two, "public");

        _links.Silence(Two);
        await _two.StopAsync();
        await _two.StartAgainAsync();
        _links.Cut(One, Two);
        _links.Mend(One, Two);
        await UntilPathAsync(_one, "public-fallback", error: "did not answer within 2 s");
        await InsertConfirmedAsync(_two, "rex");
        await _one.UntilLoggedAsync($"{Two} is dialled at its public address until {Link(Two)} works");

        _links.Release();
        await UntilPathAsync(_one, "private");
        await InsertConfirmedAsync(_two, "penny");

        // The new address leads to the dialling node itself, whose certificate is trusted but has another name.
        await _two.StopAsync();
        _two.Start("--REPLICATION_PRIVATEURLS", Private(Direct(One)));
        await _two.WaitUntilAnsweringAsync();
        await UntilPathAsync(_one, "public-fallback", error: "certificate");
        Assert.Equal(Direct(One), (await PeerOfAsync(_one)).GetProperty("privateUrl").GetString());
    }

    private static string Direct(string node) => $"wss://{node}:9933";

    private static string Link(string node) => $"wss://{node}:{CuttableLinks.Port}";

    private static string Private(string url) => JsonSerializer.Serialize(new[] { new { url, network = "vpc" } });

    private static Task<JsonElement> InsertConfirmedAsync(LocalNode node, string id) =>
        node.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id } }, replicatedConfirmation = 1 });

    private static async Task<JsonElement> PeerOfAsync(LocalNode node) =>
        (await node.CallAsync(new { operation = "cluster_status" })).GetProperty("connections")[0];

    private static Task UntilPathAsync(LocalNode node, string path, string? error = null) => Wait.UntilAsync(async () =>
    {
        var peer = await PeerOfAsync(node);
        var paths = peer.GetProperty("database_sockets").EnumerateArray()
            .Select(socket => socket.TryGetProperty("path", out var used) ? used.GetString() : null);
        var fault = peer.TryGetProperty("privateError", out var shown) ? shown.GetString() : null;
        return paths.SequenceEqual([path, path]) && (error is null ? fault is null : fault?.Contains(error, StringComparison.Ordinal) == true);
    }, $"both sockets of {node.Address} are {path}");

    private async Task StartAsync(Func<string, (string, string)[]> settingsOf)
    {
        (_one, _two) = (Node(One), Node(Two));
        await Task.WhenAll(_one.StartAndWaitAsync(), _two.StartAndWaitAsync());
        await _one.CallAsync(new { operation = "create_table", database = "data", table = "dog", primary_key = "id" });
        var token = (await _one.CallAsync(new { operation = "create_join_token" })).GetProperty("token").GetString();
        await _two.CallAsync(new { operation = "add_node", join_token = token });

        LocalNode Node(string address)
        {
            var node = new LocalNode(address, [("REPLICATION_PORT", ""), .. settingsOf(address)]);
            node.GiveKey();
            return node;
        }
    }
}
