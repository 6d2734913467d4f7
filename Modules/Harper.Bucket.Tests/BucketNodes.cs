using System.Text.Json;
using Harper.Core.Buckets;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Buckets;

/// <summary>A folder as a bucket, and the nodes of one spec in this process.</summary>
public abstract class BucketNodes : IAsyncDisposable
{
    private readonly List<LocalNode> _nodes = [];

    private protected string Prefix { get; } = Loopback.TakePrefix();

    private protected TemporaryFolder Folder { get; } = new();

    private protected string Objects => field ??= Directory.CreateDirectory(Folder.Below("bucket")).FullName;

    private protected TestBucket Bucket => field ??= new TestBucket("file://" + Objects);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
        Folder.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static async Task<string> SqlAsync(TestNode node, string sql) => await node.RunAsync(new { operation = "sql", sql }) switch
    {
        (200, { ValueKind: JsonValueKind.Array } rows) =>
            string.Join(' ', rows.EnumerateArray().Select(row => string.Join(':', row.EnumerateObject().Select(cell => cell.Value)))),
        var (status, body) => $"{status} {body}",
    };

    private protected static async Task UntilAsync(TestNode node, string sql, string expected) =>
        await Wait.UntilAsync(async () => await SqlAsync(node, sql) == expected, $"{sql} gives {expected}", ask: () => SqlAsync(node, sql));

    private protected static Task WriteAsync(TestNode node, string sql) => node.CallAsync(new { operation = "sql", sql });

    private protected static Task CreateAsync(TestNode node, string table, object? residency = null, string database = "data") =>
        node.CallAsync(new { operation = "create_table", database, table, primary_key = "id", residency });

    private protected static async Task RefusesAsync(string words, Task restore) =>
        Assert.Contains(words, (await Assert.ThrowsAnyAsync<Exception>(() => restore)).Message, StringComparison.Ordinal);

    /// <summary>Waits until the bucket has the present moment of these nodes.</summary>
    private protected static Task ReachAsync(params IEnumerable<LocalNode> nodes) =>
        Task.WhenAll(nodes.Select(node => node.Running.Bucket.ReachAsync(TestBucket.Now, TestContext.Current.CancellationToken))).WaitAsync(Wait.Deadline);

    /// <summary>A stop by itself waits only briefly for the bucket, which a busy machine may miss.</summary>
    private protected static async Task StopAsync(params IReadOnlyList<LocalNode> nodes)
    {
        await Wait.UntilAsync(
            () => nodes.All(node => nodes.All(other => other == node || HeadOf(node).Known.Contains(HeadOf(other).Chain))), "the chains know each other");
        await ReachAsync(nodes);
        await Task.WhenAll(nodes.Select(node => node.StopAsync()));
    }

    private protected static ChainHead HeadOf(LocalNode node) => node.Running.Bucket.Writer!.Sent!;

    private protected LocalNode Node(params (string, string)[] keys) => NodeAt($"{Prefix}.{_nodes.Count + 2}", keys);

    private protected LocalNode NodeAt(string address, params (string, string)[] keys)
    {
        _nodes.Add(new LocalNode(address, [("STORAGE_BUCKET_INTERVAL", "100"), ("REPLICATION_URL", $"ws://{address}:9933"), .. keys]));
        return _nodes[^1];
    }

    /// <summary>Starts a node from the bucket, asks it, and stops it.</summary>
    private protected async Task<string> RestoredAsync(double? until, params string[] questions)
    {
        var node = Node();
        await Bucket.RestoreAsync(node, until);
        await node.StartAgainAsync();
        var answers = await Task.WhenAll(questions.Select(sql => SqlAsync(node, sql)));
        await node.StopAsync();
        return string.Join(" | ", answers);
    }
}
