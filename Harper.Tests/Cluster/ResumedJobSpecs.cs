using System.Globalization;
using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>Proves that loads and exports go on after a node was killed (R-TXN-08, R-BLK-04), under their id and with every record once.</summary>
[StartsProcesses]
public sealed class ResumedJobSpecs : IAsyncDisposable
{
    private const int Records = 60_000;

    private readonly ObjectServer _objects = new("127.0.83.9");
    private readonly HostProcess _node = new("127.0.83.1", ("BULKLOAD_ALLOWEDNETWORKS", "[\"127.0.83.9\"]"));
    private readonly TemporaryFolder _folder = new();

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        await _objects.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_job_should_go_on_after_its_node_was_killed()
    {
        await Task.WhenAll(_objects.StartAsync(), _node.StartAndWaitAsync());
        var file = _folder.Below("large.csv");
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, Records + 1).Select(i => i == 0 ? "id,n,text" : $"{i},{i * 7},text of {i}"), TestContext.Current.CancellationToken);
        await LoadAsync("one", new { operation = "csv_file_load", table = "one", file_path = file });

        var search = new { operation = "search_by_value", table = "one", search_attribute = "id", search_value = "*", get_attributes = new[] { "id", "n", "text" } };
        var job = await StartAsync(new { operation = "export_to_s3", format = "csv", gzip = true, s3 = Place("out"), search_operation = search });
        await KillAsync();
        Assert.StartsWith("Successfully completed job", await EndAsync(job), StringComparison.Ordinal);

        await LoadAsync("two", new { operation = "import_from_s3", table = "two", s3 = Place("out.csv.gz") });
        Assert.False(Directory.EnumerateFileSystemEntries(Path.Combine(_node.Root, "keys", "jobs")).Any());
    }

    private JsonElement Place(string key) => JsonSerializer.Deserialize<JsonElement>(_objects.Place(key));

    private async Task LoadAsync(string table, object call)
    {
        await _node.CallAsync(new { operation = "create_table", table, primary_key = "id" });
        var job = await StartAsync(call);
        var state = Path.Combine(_node.Root, "keys", "jobs", job, "state.json");
        await Wait.UntilAsync(() => File.Exists(state) && File.ReadAllText(state).Contains("\"Batches\":", StringComparison.Ordinal) && !File.ReadAllText(state).Contains("\"Batches\":0", StringComparison.Ordinal), "some records are in");
        await KillAsync();
        Assert.Equal($"successfully loaded {Records} of {Records} records", await EndAsync(job));
        Assert.Equal(Records, (await _node.CallAsync(new { operation = "describe_table", table })).GetProperty("record_count").GetInt64());
        var last = await _node.CallAsync(new { operation = "search_by_id", table, ids = new[] { Records }, get_attributes = new[] { "n" } });
        Assert.Equal((Records * 7).ToString(CultureInfo.InvariantCulture), last[0].GetProperty("n").GetRawText());
    }

    private async Task<string> StartAsync(object call) => (await _node.CallAsync(call)).GetProperty("job_id").GetString()!;

    private async Task KillAsync()
    {
        await _node.KillAsync();
        await _node.StartAndWaitAsync();
    }

    private async Task<string> EndAsync(string id)
    {
        JsonElement job = default;
        await Wait.UntilAsync(async () => (job = (await _node.CallAsync(new { operation = "get_job", id }))[0]).GetProperty("status").GetString() is "COMPLETE" or "ERROR", "the job is done");
        return job.GetProperty("message").GetString()!;
    }
}
