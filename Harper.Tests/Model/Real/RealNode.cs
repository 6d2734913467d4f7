using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Harper.Actors.Buckets;
using Harper.Actors.Databases;
using Harper.Actors.Routing;
using Harper.Client;
using Harper.Core.Buckets;
using Harper.Core.Identity;
using Harper.Host.Buckets;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Storage.Rocks;
using Harper.Tests.Buckets;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;

namespace Harper.Tests.Model.Real;

/// <summary>A node's answer that is no success, or a write that it skipped.</summary>
internal sealed class Refusal(int status, string request, string answer) : Exception($"{request} answered {status} {answer}")
{
    public int Status { get; } = status;

    public string Answer { get; } = answer;

    /// <summary>The queue of writes was full, so nothing was done.</summary>
    public bool IsCrowded => Status == 503 && Answer.Contains("more writes waiting", StringComparison.Ordinal);
}

/// <summary>A whole node in this process, asked over HTTP as its users ask it. It keeps its files over a restart.</summary>
internal sealed class RealNode(char name, string address, MovedClock clock, bool routes = true) : IAsyncDisposable
{
    private const int CrowdedTries = 50;

    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };
    private static readonly JsonSerializerOptions WithoutNulls =
        new(JsonSerializerOptions.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };
    private readonly Dictionary<string, RealNode> _ofUsers = [];
    private HarperHost? _host;
    private HttpClient _http = null!;

    public char Name => name;

    public string Address => address;

    public TemporaryFolder Folder { get; } = new();

    public string User { get; private set; } = "admin";

    /// <summary>The API keys that stand as the passwords of some users.</summary>
    public Dictionary<string, string> Keys { get; } = [];

    public HarperClient Client { get; private set; } = null!;

    public DatabaseDirectory Databases => (DatabaseDirectory)_host!.Databases!;

    public IDatabaseHandle? Data => _host!.Databases!.Find(new DatabaseName("data"));

    /// <summary>Null: the table is not routed here.</summary>
    public RoutedTable? Routed(Table table) => Data is { } data ? _host!.Data!.RoutedOf(data, new TableName(table.Name)) : null;

    /// <summary>Stands for <c>replication.confirmation</c>, so that a history needs no restart.</summary>
    public int DefaultConfirmations
    {
        get => _host!.Data!.Writes.Pipeline.Confirmations.ByDefault;
        set => _host!.Data!.Writes.Pipeline.Confirmations.ByDefault = value;
    }

    public TimeSpan PatienceOfRounds
    {
        get => _host!.RoundHolders!.Patience;
        set => _host!.RoundHolders!.Patience = value;
    }

    public BucketFeature Bucket => _host!.Bucket;

    /// <summary>Null: it dials all nodes.</summary>
    public string? Hubs { get; init; }

    public void ForgetWhatSearchesLearnt(Table table)
    {
        using var view = Data!.OpenView();
        var store = view.StoreOf(view.Catalog.Find(new(table.Name))!)!;
        store.State.Columns.ForgetUpTo(long.MaxValue);
        foreach (var attribute in store.Table.Attributes)
            if (store.State.Surveys.Known(attribute, long.MaxValue) is { } survey) store.State.Surveys.Forget(survey);
    }

    public async Task StartAsync()
    {
        _host = await HarperHost.StartAsync(new HarperConfigLoader(Settings(), []) { Clock = clock }, TextWriter.Null, TextWriter.Null, default);
        _http = new HttpClient(new SocketsHttpHandler { UseCookies = false, UseProxy = false, MaxResponseDrainSize = 0 }) { Timeout = Wait.Deadline };
        Connect();
    }

    /// <summary>A node answers a moment before it finds that it has caught up.</summary>
    public Task UntilServingAsync() => Wait.UntilAsync(() => _host!.Life.Facts.StateName == "serving", $"{address} serves");

    /// <summary>Throws the files of the stopped node away, and fills its folder from a bucket.</summary>
    public async Task RestoreAsync(string url, double until, string cluster)
    {
        Directory.Delete(Folder.Below("hdb"), recursive: true);
        var settings = Settings();
        settings["STORAGE_BUCKET_PASSPHRASE"] = TestBucket.Passphrase;
        using var stores = new RocksStoreFactory(RocksSettings.Default);
        var tools = new RebuildTools(stores, BucketModule.OpenReplica, (_, _, _) => { });
        var wish = new RestoreWish(new NodeName(address), Shop.ShardOf(name)) { Until = until, Cluster = cluster, CrossesBorders = true };
        await new BucketRestore(new HarperConfigLoader(settings, []).Load().Config!, tools, [url], wish, joins: false, TextWriter.Null).RunAsync(default);
    }

    private Dictionary<string, string> Settings()
    {
        var environment = new Dictionary<string, string>
        {
            ["ROOTPATH"] = Folder.Below("hdb"),
            ["HDB_ADMIN_USERNAME"] = "admin",
            ["HDB_ADMIN_PASSWORD"] = SecuredNode.Password,
            ["NODE_HOSTNAME"] = address,
            ["OPERATIONSAPI_NETWORK_DOMAINSOCKET"] = "null",
            ["MQTT_NETWORK_PORT"] = "1883",
            ["POSTGRES_PORT"] = "5432",
            ["STORAGE_BUCKET_INPLACE"] = "true",
            ["STORAGE_BUCKET_INTERVAL"] = "100",
            ["REPLICATION_PORT"] = "9933",
            ["REPLICATION_SHARD"] = $"{Shop.ShardOf(name)}",
            ["REPLICATION_ROUTETOHOLDERS"] = routes ? "true" : "false",
            ["REPLICATION_ASKHUBS"] = routes ? "true" : "false",
            ["REPLICATION_URL"] = CuttableLinks.UrlOf(address),
        };
        if (Hubs is not null) environment["REPLICATION_HUBS"] = Hubs;
        return environment;
    }

    /// <summary>The same node as another user asks it, until it stops.</summary>
    public RealNode As(string? user)
    {
        if (user is null) return this;
        if (_ofUsers.TryGetValue(user, out var other)) return other;
        (other = _ofUsers[user] = (RealNode)MemberwiseClone()).User = user;
        other.Connect();
        return other;
    }

    public string PasswordOf(string user) => Keys.GetValueOrDefault(user, SecuredNode.Password);

    private void Connect()
    {
        Client = new(new HarperClientOptions
        {
            Urls = [$"http://{address}:9925"],
            LearnMembers = false,
            Username = User,
            Password = PasswordOf(User),
            Json = WithoutNulls,
        });
    }

    public async Task StopAsync()
    {
        if (_host is null) return;
        foreach (var each in _ofUsers.Values.Append(this)) each.Client.Dispose();
        _ofUsers.Clear();
        _http.Dispose();
        await _host.DisposeAsync();
        _host = null;
    }

    /// <summary>Comes again while the queue of writes is full, which a history may have made tiny.</summary>
    public async Task<JsonElement> DoAsync(object operation, string? user = null)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return JsonElement.Parse(await ReadAsync(Request("POST", 9925, "/", operation, user), CancellationToken.None));
            }
            catch (Refusal refusal) when (refusal.IsCrowded && tries < CrowdedTries)
            {
                await Wait.PassAsync(TimeSpan.FromMilliseconds(tries));
            }
        }
    }

    /// <summary>Waits until the node reaches a leader, and has all that was decided.</summary>
    public async Task UntilCurrentAsync()
    {
        var last = "";
        await Wait.UntilAsync(IsCurrentAsync, $"{name} answers a current read", seen: () => last);

        async Task<bool> IsCurrentAsync()
        {
            try
            {
                await DoAsync(new { operation = "sql", sql = "SELECT 1", consistency = "cluster" });
                return true;
            }
            catch (Refusal refusal) when (refusal.Status == 503)
            {
                last = refusal.Answer;
                return false;
            }
        }
    }

    /// <summary>Waits until the node knows of so many voters. Before that, the loss of one node may cost the others their majority.</summary>
    public async Task UntilAllVoteAsync(int nodes)
    {
        await UntilCurrentAsync();
        await Wait.UntilAsync(
            async () => (await DoAsync(new { operation = "cluster_status" })).Member("consensus").Member("voters").GetArrayLength() == nodes, "all nodes vote");
    }

    /// <summary>Sends an operation with a header, and gives any answer.</summary>
    public async Task<(int Status, string Body, string? Session, string? Outcome)> ExchangeAsync(string path, object operation, (string, string?) header)
    {
        using var request = Request("POST", 9925, path, operation, "admin", header);
        using var answer = await _http.SendAsync(request);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(), Header("X-Harper-Session"), Header("X-Harper-Outcome"));

        string? Header(string header) => answer.Headers.TryGetValues(header, out var values) ? values.Single() : null;
    }

    /// <summary>Runs an operation that starts a job, and gives the job once it is complete.</summary>
    public async Task<JsonElement> JobAsync(object operation)
    {
        var (id, job) = ((await DoAsync(operation)).GetProperty("job_id"), Json.Null);
        await Wait.UntilAsync(
            async () => (job = (await DoAsync(new { operation = "get_job", id }))[0]).Member("status").ToString() is "COMPLETE" or "ERROR", "the job ends");
        return job.Member("status").ToString() == "COMPLETE" ? job : throw new Refusal(400, Json.Text(operation), job.Member("message").ToString());
    }

    public Task<string> RestAsync(string method, string path, object? body = null, string? user = null, string accept = "application/json") =>
        ReadAsync(Request(method, 9926, path, body, user, ("Accept", accept)), CancellationToken.None);

    public async Task<int> CountAsync(string path)
    {
        using var request = Request("HEAD", 9926, path, null, User, ("Prefer", "count=exact"));
        using var answer = await _http.SendAsync(request);
        return answer.IsSuccessStatusCode ? (int)answer.Content.Headers.ContentRange!.Length! : throw new Refusal((int)answer.StatusCode, $"HEAD {path}", "");
    }

    /// <summary>Sends a request of REST whose status is not known before.</summary>
    public async Task<(int Status, string Text, string? Tag)> TryRestAsync(string method, string path, object? body, params (string, string?)[] headers)
    {
        using var request = Request(method, 9926, path, body, "admin", headers);
        using var answer = await _http.SendAsync(request);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(), answer.Headers.ETag?.ToString());
    }

    public async Task<Stream> EventsAsync(string path, string? after, string user, CancellationToken cancellation)
    {
        using var request = Request("GET", 9926, path, null, user, ("Accept", "text/event-stream"), ("Last-Event-ID", after));
        var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (answer.IsSuccessStatusCode) return await answer.Content.ReadAsStreamAsync(cancellation);
        using (answer) throw new Refusal((int)answer.StatusCode, $"events of {path}", await answer.Content.ReadAsStringAsync(cancellation));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Folder.Dispose();
    }

    private HttpRequestMessage Request(string method, int port, string path, object? body, string? user, params (string Name, string? Value)[] headers)
    {
        var request = new HttpRequestMessage(new HttpMethod(method), new Uri($"http://{address}:{port}{path}", AsWritten));
        if (body is not null) request.Content = body as HttpContent ?? new StringContent(Json.Text(body), Encoding.UTF8, "application/json");
        request.Headers.Authorization = AuthenticationHeaderValue.Parse(SecuredNode.Basic(user ?? User, PasswordOf(user ?? User)));
        foreach (var (header, value) in headers.Where(header => header.Value is not null)) request.Headers.TryAddWithoutValidation(header, value);
        return request;
    }

    /// <summary>A node that has begun its answer can report a failure only by breaking the connection. That counts as the 502 that it would have sent.</summary>
    private async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        try
        {
            return await _http.SendAsync(request, cancellation);
        }
        catch (HttpRequestException broken) when (broken.InnerException is IOException)
        {
            throw new Refusal(502, $"{request.Method} {request.RequestUri!.PathAndQuery}", $"and broke off: {broken.InnerException.Message}");
        }
    }

    private async Task<string> ReadAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        using (request)
        {
            using var answer = await SendAsync(request, cancellation);
            var text = await answer.Content.ReadAsStringAsync(cancellation);
            if (answer.IsSuccessStatusCode) return text;
            var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellation);
            throw new Refusal((int)answer.StatusCode, $"{request.Method} {request.RequestUri!.PathAndQuery} {body}", text);
        }
    }
}
