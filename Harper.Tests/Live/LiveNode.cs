using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Live;

/// <summary>A whole node in this process with an application to subscribe to, and a clock that the specs move.</summary>
public sealed class LiveNode : IAsyncLifetime
{
    private const string Schema = """
        type Session @table(expiration: 100) @export { id: ID @primaryKey, user: String }
        type Note @table @export { id: ID @primaryKey, rank: Int, text: String }
        type Old @table @export { id: ID @primaryKey, made: Float @createdTime }
        type Team @table @export { id: ID @primaryKey, league: String @indexed, players: [Player] @relationship(to: teamId) }
        type Player @table @export {
          id: ID @primaryKey, name: String, teamId: ID @indexed, team: Team @relationship(from: teamId)
          passId: ID @indexed, pass: Pass @relationship(from: passId)
        }
        type Fan @table @export { id: ID @primaryKey, teamId: ID @indexed, team: Team @relationship(from: teamId) @enumerable }
        type Pass @table(database: "gate", expiration: 100) @export { id: ID @primaryKey, kind: String }
        """;

    private const string Code = """
        export class Named extends Resource {
          async *connect() {
            yield { event: 'tick', data: 'one', id: 7, retry: 500 };
            yield 'two\nlines';
            yield { data: { count: 3 } };
            yield { event: 'tick', data: 'four', more: true };
            yield { event: 'tick\ndata: forged' };
          }
        }
        export class Failing extends Resource {
          connect() { throw Object.assign(new Error('é'.repeat(80)), { statusCode: 400 }); }
        }
        export class Scripted extends tables.Note {
          subscribe(target) { return super.subscribe(target); }
        }
        export class Open extends Resource {
          allowRead(user) { return Boolean(user); }
          subscribe() { return tables.Note.subscribe({}); }
        }
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _client = new(new SocketsHttpHandler { UseCookies = false });
    private HarperHost _host = null!;

    public string Address { get; } = $"{Loopback.TakePrefix()}.1";

    internal MovedClock Clock { get; } = new();

    public async ValueTask InitializeAsync()
    {
        var application = Directory.CreateDirectory(Path.Combine(_folder.Below("hdb"), "components", "app")).FullName;
        await File.WriteAllTextAsync(Path.Combine(application, "schema.graphql"), Schema);
        await File.WriteAllTextAsync(Path.Combine(application, "resources.js"), Code);
        var environment = new Dictionary<string, string>
        {
            ["ROOTPATH"] = _folder.Below("hdb"),
            ["HDB_ADMIN_USERNAME"] = "admin",
            ["HDB_ADMIN_PASSWORD"] = SecuredNode.Password,
            ["NODE_HOSTNAME"] = Address,
            ["OPERATIONSAPI_NETWORK_DOMAINSOCKET"] = "null",
            ["REPLICATION_PORT"] = "9933",
        };
        _host = await HarperHost.StartAsync(new HarperConfigLoader(environment, []) { Clock = Clock }, TextWriter.Null, TextWriter.Null, default);
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _host.DisposeAsync();
        _folder.Dispose();
    }

    /// <summary>A request to the data port, or with <paramref name="port"/> to another one, that must succeed.</summary>
    public async Task<string> DoAsync(string method, string path, object? body = null, int port = 9926)
    {
        using var answer = await SendAsync(method, path, body, port, "admin");
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{method} {path} answered {answer.StatusCode} {text}");
        return text;
    }

    public Task<string> CallAsync(object operation) => DoAsync("POST", "/", operation, 9925);

    /// <summary>Completes when the head of the answer is there.</summary>
    public async Task<HttpResponseMessage> SendAsync(string method, string path, object? body, int port, string user, params (string, string?)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{Address}:{port}{path}");
        request.Headers.Authorization = AuthenticationHeaderValue.Parse(SecuredNode.Basic(user));
        if (body is not null) request.Content = new StringContent(JsonSerializer.Serialize(body), Encoding.UTF8, "application/json");
        foreach (var (name, value) in headers)
        {
            if (value is not null) request.Headers.TryAddWithoutValidation(name, value);
        }

        return await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    public Task<HttpResponseMessage> SubscribeAsync(string path, string? after = null, string user = "admin") =>
        SendAsync("GET", path, null, 9926, user, ("Accept", "text/event-stream"), ("Last-Event-ID", after));
}
