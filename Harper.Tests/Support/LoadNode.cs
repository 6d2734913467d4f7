using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Jobs;
using Harper.Actors.Operations;
using Harper.Actors.Operations.BulkLoad;
using Harper.Actors.Operations.Search;
using Harper.Actors.Operations.Sql;
using Harper.Core.Operations;
using Harper.Core.Outside;
using Harper.Host.BulkLoad;
using Harper.Host.Sql;

namespace Harper.Tests.Support;

/// <summary>Files loaded by the real operations into databases in memory; a job has ended when its call is answered.</summary>
internal sealed class LoadNode : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Jobs _jobs = new();
    private int _tables;

    /// <param name="networks">Where loads and exports may connect to.</param>
    public LoadNode(params string[] networks)
    {
        var keys = Directory.CreateDirectory(_folder.Below("keys")).FullName;
        var outbound = new OutboundPolicy([.. networks.Select(IPNetwork.Parse)], "bulkLoad.allowedNetworks");
        Node = new OperationNode(more: (databases, writes) =>
        {
            var resumable = new ResumableJobs(_jobs, Path.Combine(keys, "jobs"));
            var searches = new OperationCatalog([new SearchOperations(databases, new OperationSettings())]);
            return
            [
                new BulkLoadOperations(databases, _jobs, new CsvHelperReader(), writes, outbound, keys, resumable, new S3ObjectStore()),
                new ExportOperations(resumable, searches.Find, new ExportWriter(), new S3ObjectStore(), outbound, keys, TimeProvider.System) { Databases = databases },
                new SqlOperation(writes.Alone(), new SqlSettings(new OperationSettings(), Folder, new PlaneShapes(), TimeProvider.System)),
            ];
        });
    }

    /// <summary>A folder of the specs' own.</summary>
    public string Folder => _folder.Path;

    public OperationNode Node { get; }

    /// <summary>Loads a text as a file into a new table with key <c>id</c>.</summary>
    /// <param name="options">More of the call, as JSON properties.</param>
    public Task<Load> LoadAsync(string file, string options = "") => LoadAsync(Encoding.UTF8.GetBytes(file), options);

    public async Task<Load> LoadAsync(byte[] file, string options = "")
    {
        var table = $"t{++_tables}";
        await Node.DoAsync($$"""{"operation":"create_table","table":"{{table}}","primary_key":"id"}""");
        return await LoadAsync(table, file, options);
    }

    public async Task<Load> LoadAsync(string table, byte[] file, string options = "")
    {
        var path = _folder.Below("file.csv");
        await File.WriteAllBytesAsync(path, file);
        return await CallAsync(table, $$"""{"operation":"csv_file_load","table":"{{table}}","file_path":{{JsonSerializer.Serialize(path)}}{{(options.Length == 0 ? "" : "," + options)}}}""");
    }

    /// <summary>Runs a job to its end, and reads the table.</summary>
    public async Task<Load> CallAsync(string table, string call)
    {
        var job = await RunAsync(call);
        var rows = await Node.DoAsync($$"""{"operation":"search_by_value","table":"{{table}}","search_attribute":"id","search_value":"*","get_attributes":["*"]}""");
        foreach (var row in rows.AsArray())
            foreach (var time in (string[])["__createdtime__", "__updatedtime__"]) row!.AsObject().Remove(time);
        return job with { Rows = rows.ToJsonString(new JsonSerializerOptions { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }) };
    }

    public async Task<Load> RunAsync(string call)
    {
        await Node.DoAsync(call);
        return await _jobs.Running!.WaitAsync(Wait.Deadline);
    }

    public void Dispose()
    {
        Node.Dispose();
        _folder.Dispose();
    }

    private sealed class Jobs : IJobs
    {
        public Task<Load>? Running { get; private set; }

        public Task<string> StartAsync(string type, string? user, Func<IJobProgress, CancellationToken, Task<string>> work)
        {
            var job = new Job(Guid.NewGuid().ToString());
            Running = Task.Run(() => job.RunAsync(work));
            return Task.FromResult(job.JobId);
        }
    }

    private sealed class Job(string id) : IJobProgress
    {
        private JsonNode? _result;

        public string JobId { get; } = id;

        public async Task<Load> RunAsync(Func<IJobProgress, CancellationToken, Task<string>> work)
        {
            try
            {
                var message = await work(this, CancellationToken.None);
                return new Load(true, message, _result);
            }
            catch (OperationError error)
            {
                return new Load(false, error.Message, _result);
            }
        }

        public void Report(string message)
        {
        }

        public void Keep(ReadOnlyMemory<byte> result) => _result = JsonNode.Parse(result.Span);
    }
}

/// <summary>What became of a load.</summary>
/// <param name="Result">What the job left behind beside its message.</param>
internal sealed record Load(bool IsComplete, string Message, JsonNode? Result)
{
    /// <summary>The records of the table as JSON, without their times.</summary>
    public string Rows { get; init; } = "";
}
