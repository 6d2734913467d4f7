using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Snapshots;

/// <summary>Real processes join by snapshot, with the default settings.</summary>
[StartsProcesses]
[Slow]
public sealed partial class SnapshotJoinSpecs
{
    private const int Rows = 52_000, Patience = 240;

    private readonly HashSet<int> _written = [], _deleted = [];
    private int _next = Rows;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_join_under_writes_should_resume_after_kills_on_both_sides_and_leave_no_difference()
    {
        var prefix = Loopback.TakePrefix();
        await using HostProcess a = Node(prefix, 2), b = Node(prefix, 3), joiner = Node(prefix, 4, rateLimit: 10_000);
        await a.StartAgainAsync();
        await a.CallAsync(new { operation = "create_table", database = "data", table = "dog", primary_key = "id" });
        foreach (var ids in Enumerable.Range(0, Rows).Chunk(4000)) await a.CallAsync(Upsert("dog", ids));
        await b.StartAgainAsync();
        await Wait.UntilAsync(() => b.Output.Contains("installed a snapshot", StringComparison.Ordinal), "the second node has the database", Patience);
        await a.CallAsync(new { operation = "create_table", database = "data", table = "seat", primary_key = "id", consistency = "cluster" });
        await UntilAcceptedAsync(a, Upsert("seat", 1, 2));

        var application = Directory.CreateDirectory(Path.Combine(joiner.Root, "components", "dogs")).FullName;
        File.WriteAllText(Path.Combine(application, "schema.graphql"), "type dog @table @export { id: Int @primaryKey age: Int @indexed }");
        await joiner.StartAgainAsync();
        var authorization = new { username = "admin", password = "Abc1234!" };
        await joiner.CallAsync(new { operation = "add_node", url = $"ws://{a.Address}:9933", authorization });
        var (name, bytes) = await WriteUntilReceivedAsync(joiner, 50_000, a, b);
        var (source, other) = name == a.Address ? (a, b) : (b, a);
        foreach (var victim in (HostProcess[])[joiner, source])
        {
            await victim.KillAsync();
            await victim.StartAgainAsync();
            (_, bytes) = await WriteUntilReceivedAsync(joiner, bytes + 50_000, a, b);
        }

        await UntilAcceptedAsync(a, Upsert("seat", 3));
        using var subscriber = new HttpClient { DefaultRequestHeaders = { Authorization = TestNode.Basic("admin", "Abc1234!") } };
        subscriber.DefaultRequestHeaders.Accept.ParseAdd("text/event-stream");
        var subscribing = subscriber.GetStreamAsync($"http://{joiner.Address}:9926/dog/{Rows - 1}", Cancellation);
        await joiner.CallAsync(new { operation = "set_link", hostname = source.Address, rate_limit = 0 });
        await Wait.UntilAsync(async () =>
        {
            await WriteAsync(a, b, joiner);
            return joiner.Output.Contains("installed a snapshot", StringComparison.Ordinal);
        }, "the snapshot is installed", Patience);
        await UntilAcceptedAsync(joiner, Upsert("seat", 4));

        foreach (var node in (HostProcess[])[a, b, joiner]) await UntilCompleteAsync(node);
        var verified = await HarperCommand.RunAsync(joiner.Root, "verify");
        Assert.True(verified.Code == 0, verified.Output + verified.Error);
        Assert.Contains($"data.seat with {other.Address}", verified.Output, StringComparison.Ordinal);
        Assert.Equal([0], Starts(source).Where(offset => offset == 0));
        Assert.True(Starts(source).Count >= 3, source.Output);
        Assert.Empty(Starts(other));
        Assert.DoesNotContain("row by row", a.Output + b.Output + joiner.Output, StringComparison.Ordinal);
        await Wait.UntilAsync(() => !HasSnapshots(source) && !HasSnapshots(joiner), "both nodes delete the snapshot");
        using var events = new StreamReader(await subscribing);
        while (await events.ReadLineAsync(Cancellation).AsTask().WaitAsync(Wait.Deadline, Cancellation) is var line
            && line?.Contains($"\"age\":{Rows - 1}", StringComparison.Ordinal) != true)
        {
            Assert.True(line is not null, "the subscription ended without the copied row");
        }

        List<long> Starts(TestNode node) =>
            [.. Start().Matches(node.Output).Where(line => line.Groups[1].Value == joiner.Address).Select(line => long.Parse(line.Groups[2].Value, null))];
    }

    private static HostProcess Node(string prefix, int number, int rateLimit = 0)
    {
        var routes = Enumerable.Range(2, 2).Where(other => other != number)
            .Select(other => new { url = $"ws://{prefix}.{other}:9933", rateLimit, compression = "never" });
        return new HostProcess($"{prefix}.{number}", ("REPLICATION_ROUTES", JsonSerializer.Serialize(routes)), ("LOGGING_LEVEL", "info"));
    }

    private static bool HasSnapshots(TestNode node) => Directory.GetDirectories(Path.Combine(node.Root, "database", "data", "snapshots")).Length > 0;

    private static object Upsert(string table, params int[] ids) =>
        new { operation = "upsert", database = "data", table, records = ids.Select(id => new { id, age = id < Rows ? id : -1, chip = Guid.NewGuid() }) };

    private static Task UntilAcceptedAsync(TestNode node, object write) =>
        Wait.UntilAsync(async () => (await node.RunAsync(write)).Status == 200, "a quorum takes the write", Patience);

    private static async Task<long> CountAsync(TestNode node, string table) =>
        (await node.CallAsync(new { operation = "describe_table", database = "data", table })).GetProperty("record_count").GetInt64();

    [GeneratedRegex(@"sends a snapshot of \d+ bytes to (\S+), from byte (\d+)")]
    private static partial Regex Start();

    /// <summary>Every node adds a row, and the first one deletes a row that the snapshot has.</summary>
    private async Task WriteAsync(params TestNode[] nodes)
    {
        foreach (var node in nodes)
        {
            await node.CallAsync(Upsert("dog", ++_next));
            _written.Add(_next);
        }

        int[] ids = [_deleted.Count];
        await nodes[0].CallAsync(new { operation = "delete", database = "data", table = "dog", ids });
        _deleted.Add(ids[0]);
    }

    private async Task<(string Source, long Bytes)> WriteUntilReceivedAsync(TestNode joiner, long bytes, params TestNode[] members)
    {
        (string Source, long Bytes) progress = default;
        await Wait.UntilAsync(async () =>
        {
            var status = await joiner.CallAsync(new { operation = "cluster_status" });
            progress = (
                from peer in status.GetProperty("connections").EnumerateArray()
                from socket in peer.GetProperty("database_sockets").EnumerateArray()
                where socket.TryGetProperty("copyProgress", out var copy) && copy.TryGetProperty("snapshotBytes", out _)
                select (peer.GetProperty("name").GetString()!, socket.GetProperty("copyProgress").GetProperty("bytes").GetInt64())).FirstOrDefault();
            if (progress.Bytes > 0) await WriteAsync([.. members, joiner]);
            return progress.Bytes >= bytes;
        }, $"the status shows {bytes} bytes of a snapshot", Patience);
        return progress;
    }

    private async Task UntilCompleteAsync(TestNode node)
    {
        const string byIndex = """{"operation":"sql","sql":"SELECT id FROM data.dog WHERE age = -1"}""";
        await Wait.UntilAsync(
            async () => _written.SetEquals((await node.CallAsync(byIndex)).EnumerateArray().Select(row => row.GetProperty("id").GetInt32()))
                && await CountAsync(node, "dog") == Rows + _written.Count - _deleted.Count && await CountAsync(node, "seat") == 4,
            $"{node.Address} has every acknowledged write", Patience);
    }
}
