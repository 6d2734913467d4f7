using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>A node on a small disk of its own that fills up, or turns read-only: it is read all the time, says what is the matter, and goes on by itself.</summary>
[StartsProcesses]
public sealed class FullDiskSpecs : IAsyncDisposable
{
    private const string Table = "dog";
    private static readonly string[] All = ["*"];
    private readonly SmallDisk _disk = new(megabytes: 100);
    private HostProcess? _node;

    public async ValueTask DisposeAsync()
    {
        if (_node is not null) await _node.DisposeAsync();
        _disk.Dispose();
    }

    [Fact]
    public async Task A_node_on_a_full_disk_should_be_readable_and_take_writes_again_when_there_is_room()
    {
        _node = await new HostProcess("127.0.54.1", ("ROOTPATH", Path.Combine(_disk.Path, "root"))) { Launcher = _disk.Inside }.StartAndWaitAsync();
        foreach (var table in (string[])[Table, "old"]) await _node.CallAsync(new { operation = "create_table", table, primary_key = "id" });
        for (var id = 0; id < 20; id++) await _node.CallAsync(Insert(id));
        var ballast = Path.Combine(_disk.PathFromOutside, "ballast");
        // Writes while the disk fills up: one of them meets its end within the store.
        var written = 20;
        var filling = Task.Run(() => Fill(ballast), TestContext.Current.CancellationToken);
        while (!filling.IsCompleted)
            if ((await _node.RunAsync(Insert(written))).Status == 200)
                written++;
        await filling;
        await Wait.UntilAsync(async () =>
        {
            var (status, body) = await _node.RunAsync(Insert(written));
            if (status == 200) written++;
            else Assert.True(status == 507, $"{status} {body}");
            return status == 507 && body.GetRawText().Contains("full", StringComparison.Ordinal);
        }, "writes are refused");
        Assert.Equal(written, await CountAsync());
        Assert.Contains("takes no writes", await _node.Client.GetStringAsync(new Uri($"http://{_node.Address}:9925/health"), TestContext.Current.CancellationToken), StringComparison.Ordinal);
        Assert.Equal("data", (await _node.CallAsync(new { operation = "cluster_status" })).GetProperty("refused_writes")[0].GetProperty("database").GetString());

        // With a little room the store can write. It takes what frees more, and nothing else.
        using (var shorter = File.OpenWrite(ballast)) shorter.SetLength(shorter.Length - (4 << 20));
        await Wait.UntilAsync(async () => (await _node.RunAsync(new { operation = "drop_table", table = "old" })).Status == 200, "a table is dropped");
        Assert.Equal(507, (await _node.RunAsync(new { operation = "create_table", table = "new", primary_key = "id" })).Status);

        File.Delete(ballast);
        await Wait.UntilAsync(async () => (await _node.RunAsync(Insert(written))).Status == 200, "writes are taken again");
        // One that was refused while the disk filled up may be there or not.
        Assert.InRange(await CountAsync(), written + 1, written + 2);
        await _node.StopAsync();
        await _node.StartAgainAsync();
        Assert.InRange(await CountAsync(), written + 1, written + 2);
        await _node.StopAsync();

        _disk.MakeReadOnly();
        var before = _node.Output.Length;
        _node.Start();
        var (code, error) = (await _node.EndAsync(), _node.Output[before..]);
        Assert.True(code == 77 && error.Contains("Read-only file system", StringComparison.Ordinal), error);
        Assert.DoesNotContain("another node", error, StringComparison.Ordinal);
    }

    private static object Insert(int id) => new { operation = "upsert", table = Table, records = new[] { new { id, text = new string('x', 1000) } } };

    private async Task<int> CountAsync() =>
        (await _node!.CallAsync(new { operation = "search_by_value", table = Table, attribute = "id", value = "*", get_attributes = All })).GetArrayLength();

    /// <summary>To the last byte.</summary>
    private static void Fill(string file)
    {
        using var open = new FileStream(file, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        foreach (var bytes in new[] { 1 << 20, 1 << 12 })
        {
            try
            {
                while (true) open.Write(new byte[bytes]);
            }
            catch (IOException)
            {
                // Full.
            }
        }
    }
}
