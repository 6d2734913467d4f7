using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>A node with an application's schema, and a client for its data port that sends URLs as they are written.</summary>
internal sealed class RestNode : IAsyncDisposable
{
    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly HttpClient _client = new(new SocketsHttpHandler { UseCookies = false, AllowAutoRedirect = false });

    public RestNode(TestNode server, string schema)
    {
        Server = server;
        var application = Path.Combine(Server.Root, "components", "app");
        Directory.CreateDirectory(application);
        File.WriteAllText(Path.Combine(application, "schema.graphql"), schema);
    }

    public TestNode Server { get; }

    public HostProcess Process => (HostProcess)Server;

    /// <summary>Starts one in this process.</summary>
    public static Task<RestNode> StartAsync(string address, string schema) => new RestNode(new LocalNode(address), schema).StartAsync();

    public async Task<RestNode> StartAsync()
    {
        await Server.StartAgainAsync();
        return this;
    }

    public static string ReadTranscript(string name) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Transcripts", name));

    /// <param name="auth">User and password with a colon; null: none.</param>
    public async Task<RestAnswer> SendAsync(
        string method, string path, string? body = null, string? auth = "admin:Abc1234!", string contentType = "application/json", params (string Name, string Value)[] headers) =>
        await SendAsync(method, path, body is null ? null : Encoding.UTF8.GetBytes(body), auth, contentType, headers);

    public async Task<RestAnswer> SendAsync(
        string method, string path, byte[]? body, string? auth, string? contentType, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri($"http://{Server.Address}:9926{path}", AsWritten));
        if (auth is not null) request.Headers.Authorization = NodeProcess.Basic(auth.Split(':')[0], auth.Split(':')[1]);
        if (body is not null)
        {
            request.Content = new ByteArrayContent(body);
            if (contentType is not null) request.Content.Headers.ContentType = MediaTypeHeaderValue.Parse(contentType);
        }
        foreach (var (name, value) in headers)
        {
            if (name.Equals("Authorization", StringComparison.OrdinalIgnoreCase)) request.Headers.Authorization = null;
            Assert.True(request.Headers.TryAddWithoutValidation(name, value), name);
        }
        using var answer = await _client.SendAsync(request, TestContext.Current.CancellationToken);
        return new RestAnswer(
            (int)answer.StatusCode, answer.Headers.Concat(answer.Content.Headers).ToDictionary(header => header.Key, header => string.Join(", ", header.Value), StringComparer.OrdinalIgnoreCase),
            await answer.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken));
    }

    /// <summary>A request that must succeed.</summary>
    public async Task<RestAnswer> DoAsync(string method, string path, string? body = null)
    {
        var answer = await SendAsync(method, path, body);
        Assert.True(answer.Status is >= 200 and < 300, $"{method} {path} answered {answer.Status} {answer.Text}");
        return answer;
    }

    public async Task<string> ReadAsync(string path) => (await DoAsync("GET", path)).Text;

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await Server.DisposeAsync();
    }
}

internal sealed record RestAnswer(int Status, IReadOnlyDictionary<string, string> Headers, byte[] Body)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public JsonNode? Json => JsonNode.Parse(Body);

    public string? Header(string name) => Headers.GetValueOrDefault(name);
}
