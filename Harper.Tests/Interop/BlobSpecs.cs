using System.Security.Cryptography;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Values;
using Harper.Storage.Rocks;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Interop;

/// <summary>Proves rule 24 with blobs of a running original: a row with one is a row here, its content is kept, sent on to ours and to another original, and none lies in quarantine.</summary>
[StartsProcesses]
public sealed class BlobSpecs : IAsyncDisposable
{
    /// <summary>Three that go in pieces, and one that 4.7 writes into the record.</summary>
    private static readonly int[] Sizes = [20_000, 300_000, 2_000_000, 50];

    private readonly CuttableLinks _links = new();
    private readonly MixedCluster _cluster = new();

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _links.DisposeAsync();
    }

    [Fact]
    public async Task Blobs_of_an_original_should_be_kept_and_sent_on_to_ours_and_to_another_original()
    {
        var original = _cluster.Original(1, [], _cluster.Behind(1));
        var (near, far) = (_cluster.Ours(2, [], _cluster.Behind(2)), _cluster.Ours(3, [], _cluster.Behind(3)));
        var second = _cluster.Original(4, [], _cluster.Behind(4));
        foreach (var node in (OriginalNode[])[original, second]) node.AddComponent("pictures",
            ("schema.graphql", "type picture @table @export {\n  id: ID @primaryKey\n  name: String\n  content: Blob\n}\n"),
            ("config.yaml", "rest: true\ngraphqlSchema:\n  files: '*.graphql'\njsResource:\n  files: '*.js'\n"),
            ("resources.js", """
                import { createHash } from 'node:crypto';
                export class seen extends Resource {
                	async post(data) {
                		const { id } = await data;
                		const row = await tables.picture.get(id);
                		const bytes = row?.content ? await row.content.bytes() : undefined;
                		return { length: bytes?.length ?? -1, digest: bytes ? createHash('sha256').update(bytes).digest('hex') : '' };
                	}
                }
                export class draw extends Resource {
                	async post(data) {
                		const { id, size } = await data;
                		const content = size > 0 ? createBlob(Buffer.from(Array.from({ length: size }, (_, i) => (i * 7 + size) & 255))) : undefined;
                		await tables.picture.put({ id, name: `row ${id}`, content }, this.getContext());
                		return { id };
                	}
                }
                """));
        foreach (var node in _cluster.Nodes) _links.Open(node.Address);
        _links.Cut(original.Address, far.Address);
        _links.Cut(original.Address, second.Address);
        _links.Cut(far.Address, second.Address);
        await _cluster.StartAsync();
        await near.CallAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(original.Address), authorization = new { username = "admin", password = "Abc1234!" } });
        await far.CallAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(near.Address), authorization = new { username = "admin", password = "Abc1234!" } });
        foreach (var node in (TestNode[])[near, far]) await _cluster.UntilAsync($"{node.Address} has the table", async () => await MixedCluster.CountAsync(node, "data", "picture") >= 0);
        await DrawAsync(original, "first", 0);
        foreach (var node in (TestNode[])[near, far]) await _cluster.UntilReadsAsync(node, "data", "picture", "first", "name", "row first");

        foreach (var size in Sizes) await DrawAsync(original, $"of {size}", size);
        await DrawAsync(original, "twin", Sizes[0]);
        await DrawAsync(original, "last", 0);
        foreach (var node in (TestNode[])[near, far])
        {
            await _cluster.UntilReadsAsync(node, "data", "picture", "last", "name", "row last");
            await _cluster.UntilCountsAsync(node, "picture", Sizes.Length + 3);
            Assert.DoesNotContain("quarantinedTransactions", (await node.CallAsync(new { operation = "cluster_status" })).GetRawText(), StringComparison.Ordinal);
        }

        // Another original, which sees the near one alone, copies them from there, and hears of what is written later.
        await near.CallAsync(new { operation = "add_node", url = CuttableLinks.UrlOf(second.Address), authorization = new { username = "admin", password = "Abc1234!" } });
        foreach (var size in Sizes) await SeenAsync(second, $"of {size}", size);
        await SeenAsync(second, "twin", Sizes[0]);
        await near.CallAsync(new { operation = "insert", database = "data", table = "picture", records = new[] { new { id = "ours", name = "row ours" } } });
        await _cluster.UntilReadsAsync(original, "data", "picture", "ours", "name", "row ours");
        await _cluster.UntilReadsAsync(second, "data", "picture", "ours", "name", "row ours");

        await near.StopAsync();
        await far.StopAsync();
        var (here, there) = (Kept(near), Kept(far));
        Assert.Equal(here, there);
        foreach (var size in Sizes[..3]) Assert.Contains($"of {size}: {size} {Digest(size)}", here);
    }

    private Task SeenAsync(OriginalNode node, string id, int size)
    {
        JsonElement? answer = null;
        return _cluster.UntilAsync($"{node.Address} has the content of {size} bytes", async () =>
        {
            answer = await node.RestAsync(HttpMethod.Post, "/seen", new { id });
            return answer.Value.GetProperty("length").GetInt32() == size && string.Equals(answer.Value.GetProperty("digest").GetString(), Digest(size), StringComparison.OrdinalIgnoreCase);
        }, () => Task.FromResult($"It says {answer?.GetRawText()}"));
    }

    private static string Digest(int size) => Convert.ToHexString(SHA256.HashData([.. Enumerable.Range(0, size).Select(i => (byte)((i * 7) + size))]));

    /// <summary>Length and digest of every content that a row speaks of.</summary>
    private static List<string> Kept(LocalNode node)
    {
        using var rocks = new RocksStoreFactory(RocksSettings.Default);
        using var store = rocks.Open(Path.Combine(node.Root, "database", "data"));
        using var database = new TestDatabase(store, self: new NodeName(node.Address), withTable: false);
        using var view = database.Engine.OpenView(database.Now);
        var kept = new List<string>();
        using var rows = view.Scan(view.Catalog.Find(new TableName("picture"))!);
        while (rows.MoveNext())
        {
            foreach (var file in BlobValue.Files(rows.Current.Record) ?? [])
            {
                var content = new MemoryStream();
                while (view.ReadBlob(file, content.Length) is { Content.IsEmpty: false } part) content.Write(part.Content.Span);
                RecordReader.TryFind(rows.Current.Record, "id", out var id);
                kept.Add($"{Records.Text(id)}: {content.Length} {Convert.ToHexString(SHA256.HashData(content.ToArray()))}");
            }
        }

        return kept;
    }

    private static Task DrawAsync(OriginalNode node, string id, int size) => node.RestAsync(HttpMethod.Post, "/draw", new { id, size });
}
