using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Harper.Core.Membership;
using Xunit;

namespace Harper.Tests.Support;

/// <summary>A node of any kind on a loopback address or a number of its own, with a folder that goes with it, and a client for it.</summary>
internal abstract class TestNode : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly ConcurrentQueue<string> _lines = new();

    protected TestNode(string address)
    {
        Address = address;
        Root = _folder.Below("hdb");
        Wait.Witness(this, StateAsync);
        // A node that was killed resets its connections: what a pool would keep of them is good for nothing.
        Client = new HttpClient(new SocketsHttpHandler { PooledConnectionIdleTimeout = TimeSpan.FromSeconds(2) })
        {
            BaseAddress = new Uri($"http://{NumberedNodes.Resolve(address)}:{9925 + NumberedNodes.PortShiftOf(address)}/"),
            Timeout = TimeSpan.FromSeconds(120),
        };
    }

    public string Address { get; }

    public string Root { get; }

    public HttpClient Client { get; }

    public abstract bool IsRunning { get; }

    public string Output => string.Join('\n', _lines);

    protected string Folder => _folder.Path;

    public static AuthenticationHeaderValue Basic(string user, string password) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));

    /// <summary>Either kind takes the key that it finds. Making one of the real length takes seconds.</summary>
    public void GiveKey() => GiveKey(Root);

    public static void GiveKey(string root)
    {
        Directory.CreateDirectory(Path.Combine(root, "keys"));
        File.WriteAllText(Path.Combine(root, "keys", "privateKey.pem"), TestCertificates.NewKey());
    }

    public abstract void Start(params string[] arguments);

    /// <summary>An orderly stop, to its end.</summary>
    public abstract Task StopAsync();

    /// <summary>Waits until the operations API answers.</summary>
    public Task WaitUntilAnsweringAsync(string user = "admin", string password = "Abc1234!") => Wait.UntilAsync(async () =>
    {
        if (!IsRunning) Assert.Fail($"The node {Address} ended while it started:\n{Output}");
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "health");
            request.Headers.Authorization = Basic(user, password);
            using var answer = await Client.SendAsync(request);
            return answer.IsSuccessStatusCode && IsReady;
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            // Not yet.
            return false;
        }
    }, $"the node {Address} answers", seconds: 120);

    /// <summary>A node writes its log on a thread of its own, so a line may come after the effect that it reports.</summary>
    public Task UntilLoggedAsync(string text) => Wait.UntilAsync(() => Output.Contains(text, StringComparison.Ordinal), $"{Address} logs \"{text}\"");

    protected virtual bool IsReady => true;

    /// <summary>The same node again over the same folder.</summary>
    public async Task StartAgainAsync()
    {
        Start();
        await WaitUntilAnsweringAsync();
    }

    public async Task<(int Status, JsonElement Body)> RunAsync(object operation, string user = "admin", string password = "Abc1234!")
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "")
        {
            Content = new StringContent(operation as string ?? JsonSerializer.Serialize(operation), Encoding.UTF8, "application/json"),
        };
        request.Headers.Authorization = Basic(user, password);
        using var answer = await SendAsync(request);
        using var document = JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
        return ((int)answer.StatusCode, document.RootElement.Clone());
    }

    /// <summary>Runs an operation that must succeed.</summary>
    public async Task<JsonElement> CallAsync(object operation)
    {
        var (status, body) = await RunAsync(operation);
        if (status == (int)HttpStatusCode.ServiceUnavailable) MissedDeadlineException.ThrowIfConsensusWasLate(body.GetRawText());
        if (status == (int)HttpStatusCode.BadGateway) MissedDeadlineException.ThrowIfHolderWasLate(body.GetRawText());
        if (status == (int)HttpStatusCode.OK) return body;

        // The summary of a run keeps only the first lines of a failure.
        var sent = operation as string ?? JsonSerializer.Serialize(operation);
        var said = status == 500 ? _lines.SelectMany(lines => lines.Split('\n')).ToList() : [];
        var last = said.Where(line => !line.TrimStart().StartsWith("at ", StringComparison.Ordinal)).TakeLast(20).Concat(said.TakeLast(60));
        throw Xunit.Sdk.FailException.ForFailure(
            string.Join('\n', [$"{Address} answers {status}: {body.GetRawText()}", $"to {sent[..Math.Min(sent.Length, 280)]}", .. last]));
    }

    /// <summary>Runs an operation that must succeed, in bytes of any content type, and takes the answer in the same.</summary>
    public async Task<byte[]> CallAsync(byte[] operation, string contentType)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "") { Content = new ByteArrayContent(operation) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue(contentType);
        request.Headers.Accept.ParseAdd(contentType);
        request.Headers.Authorization = Basic("admin", "Abc1234!");
        using var answer = await SendAsync(request);
        var body = await answer.Content.ReadAsByteArrayAsync();
        if (answer.StatusCode != HttpStatusCode.OK) Assert.Fail($"{Address} answers {(int)answer.StatusCode}: {Encoding.UTF8.GetString(body)}");
        return body;
    }

    /// <summary>A page of the admin endpoint of a node of ours.</summary>
    public async Task<string> AdminAsync(string page)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"admin/{page}");
        request.Headers.Authorization = Basic("admin", "Abc1234!");
        using var answer = await SendAsync(request);
        return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    public virtual async ValueTask DisposeAsync()
    {
        Wait.Forget(this);
        SpecOutput.Attach(Address, _lines);
        Client.Dispose();
        await EndNowAsync();
        _folder.Dispose();
    }

    /// <summary>A broken connection alone does not tell which node broke it, nor whether that node still runs.</summary>
    protected async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request)
    {
        try
        {
            return await Client.SendAsync(request);
        }
        catch (HttpRequestException broken)
        {
            throw new HttpRequestException(broken.HttpRequestError, Silence(), broken);
        }
        catch (TaskCanceledException late) when (late.InnerException is TimeoutException)
        {
            throw new MissedDeadlineException(Silence());
        }

        string Silence() => $"{GetType().Name} {Address} gave no answer. It said last:\n{string.Join('\n', _lines.TakeLast(30))}";
    }

    /// <summary>Ends the node in the quickest way, because its spec is over.</summary>
    protected abstract Task EndNowAsync();

    /// <summary>What it says of the cluster, and what it said last.</summary>
    private async Task<string> StateAsync()
    {
        var lines = Output.Split('\n').Where(line => !line.Contains("Operation", StringComparison.Ordinal)).TakeLast(30);
        var status = IsRunning ? (await RunAsync(new { operation = "cluster_status" })).Body.GetRawText() : "not running";
        return $"{GetType().Name} {Address}: {status}\n{await ActorsAsync()}{string.Join('\n', lines)}";
    }

    /// <summary>What each actor below the root does: a line each.</summary>
    protected virtual async Task<string> ActorsAsync()
    {
        if (!IsRunning) return "";
        using var tree = JsonDocument.Parse(await AdminAsync("actors"));
        return Lines(tree.RootElement);
    }

    private static string Lines(JsonElement actor)
    {
        string Text(string name) => actor.TryGetProperty(name, out var value) ? value.GetRawText() : "";
        var line = $"  {Text("path")} {Text("state")} queued {Text("queued")} {Text("figures")}\n";
        return actor.TryGetProperty("children", out var children) ? line + string.Concat(children.EnumerateArray().Select(Lines)) : line;
    }

    protected void Keep(string? line)
    {
        if (line is not null) _lines.Enqueue(line);
    }
}
