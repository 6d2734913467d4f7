using System.Security.Cryptography;
using Harper.Core.Identity;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Uploaded files on whole nodes, with bad sectors and with TCP connections that are reset.</summary>
[Slow]
public sealed class FileReplicationSpecs : IAsyncDisposable
{
    private const string Missing = "Blob contents are missing";

    private readonly string _prefix = Loopback.TakePrefix();
    private readonly CuttableLinks _links = new();
    private readonly List<LocalNode> _nodes = [];
    private readonly HttpClient _client = new() { DefaultRequestHeaders = { Authorization = TestNode.Basic("admin", "Abc1234!") } };
    private readonly byte[] _file = RandomNumberGenerator.GetBytes(6_000_000);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_file_with_a_bad_sector_should_return_to_all_nodes_with_its_last_intact_copy()
    {
        var (a, b) = (await AddAsync(), await AddAsync());
        await UploadAsync(a);
        await Wait.UntilAsync(() => ServesAsync(b), "the file is on both");
        await b.StopAsync();
        a.Databases.Find(DatabaseName.Data)!.Engine.Compact();
        await a.StopAsync();
        FileDamage.Flip(Directory.GetFiles(Path.Combine(a.Root, "database", "data"), "*.blob")[0], 0.5);
        await a.StartAgainAsync();
        var c = await AddAsync();
        await Wait.UntilAsync(() => SaysAsync(a, Missing), "the damaged node raises the alarm");

        await b.StartAgainAsync();
        foreach (var node in new[] { a, c })
            await Wait.UntilAsync(async () => await ServesAsync(node) && !await SaysAsync(node, Missing), $"{node.Address} has the file");
    }

    [Fact]
    public async Task A_file_and_a_large_row_should_reach_all_nodes_while_their_connections_are_reset()
    {
        var (a, b, c) = (await AddAsync(), await AddAsync(), await AddAsync());
        await InsertAsync("first", "");
        await Wait.UntilAsync(async () => await HasAsync(b, "first") && await HasAsync(c, "first"), "all nodes replicate");
        _links.HoldAfter(0);
        await UploadAsync(a);
        await InsertAsync("large", RandomNumberGenerator.GetHexString(5_000_000));
        await InsertAsync("last", "");

        await Wait.UntilAsync(async () =>
        {
            if (_links.IsHeld) Reset();
            return await HasAsync(b, "last") && await HasAsync(c, "last");
        }, "the last write arrives");
        Assert.True(await ServesAsync(b) && await ServesAsync(c));
        Assert.True(await SaysAsync(b, "keeps losing its connection"));
        _links.Release();

        Task InsertAsync(string id, string title) => a.CallAsync(new { operation = "insert", table = "Photo", records = new[] { new { id, title } } });

        void Reset()
        {
            (string, string)[] pairs = [(a.Address, b.Address), (a.Address, c.Address), (b.Address, c.Address)];
            foreach (var (one, other) in pairs) _links.Cut(one, other);
            _links.Release();
            _links.HoldAfter(2_000_000);
            foreach (var (one, other) in pairs) _links.Mend(one, other);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _links.DisposeAsync();
        foreach (var node in _nodes) await node.DisposeAsync();
        _client.Dispose();
    }

    private static async Task<bool> SaysAsync(LocalNode node, string words) =>
        (await node.RunAsync(new { operation = "cluster_status" })).Body.GetRawText().Contains(words, StringComparison.Ordinal);

    private static Uri UrlOf(LocalNode node, string path) => new($"http://{node.Address}:9926/Photo/{path}");

    private async Task<bool> HasAsync(LocalNode node, string id)
    {
        using var response = await _client.GetAsync(UrlOf(node, id), Cancellation);
        return response.IsSuccessStatusCode;
    }

    private async Task<bool> ServesAsync(LocalNode node)
    {
        using var response = await _client.GetAsync(UrlOf(node, "1.picture"), Cancellation);
        if (response.IsSuccessStatusCode) Assert.Equal(_file, await response.Content.ReadAsByteArrayAsync(Cancellation));
        return response.IsSuccessStatusCode;
    }

    private async Task UploadAsync(LocalNode node)
    {
        using var form = new MultipartFormDataContent { { new ByteArrayContent(_file), "picture", "picture.bin" } };
        using var response = await _client.PutAsync(UrlOf(node, "1"), form, Cancellation);
        response.EnsureSuccessStatusCode();
    }

    private async Task<LocalNode> AddAsync()
    {
        var address = $"{_prefix}.{_nodes.Count + 2}";
        var node = new LocalNode(address, ("REPLICATION_URL", CuttableLinks.UrlOf(address)));
        _nodes.Add(node);
        _links.Open(address);
        var application = Directory.CreateDirectory(Path.Combine(node.Root, "components", "album")).FullName;
        File.WriteAllText(Path.Combine(application, "schema.graphql"), "type Photo @table @export { id: ID @primaryKey title: String picture: Blob }");
        await node.StartAgainAsync();
        var authorization = new { username = "admin", password = "Abc1234!" };
        if (_nodes.Count > 1) await node.CallAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(_nodes[0].Address), authorization });
        return node;
    }
}
