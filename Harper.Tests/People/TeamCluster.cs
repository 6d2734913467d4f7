using System.Net.Http.Json;
using System.Text.Json;
using Harper.Tests.Components;
using Harper.Tests.Documents;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.People;

[CollectionDefinition(nameof(TeamCluster))]
public sealed class TeamClusters : ICollectionFixture<TeamCluster>;

/// <summary>Three nodes in this process at which people sign up. The last has the settings and the check of docs/guides/people.md.</summary>
public sealed class TeamCluster : IAsyncLifetime
{
    internal const string Password = "a long password";

    internal const int MostFileBytes = 9 << 20;

    private const string Schema = """
        type Task @table @export @rows(read: "$user IN members") {
          id: ID @primaryKey title: String size: Int members: [String] @indexed picture: Blob scan: Blob
        }
        type Team @table @export @rows(read: "$user IN members") { id: ID @primaryKey members: [String] @indexed }
        type Card @table @export @rows(read: "$user IN team.members", public: "isOpen = true") {
          id: ID @primaryKey teamId: ID @indexed isOpen: Boolean @indexed picture: Blob team: Team @relationship(from: "teamId")
        }
        type Photo @table @export { id: ID @primaryKey title: String picture: Blob }
        type Contract @table(database: "office", consistency: "cluster") @export { id: ID @primaryKey picture: Blob }
        type Sheet @table(database: "office", replicateTo: 0) @export { id: ID @primaryKey picture: Blob }
        """;

    private const string Roles = """
        person:
          data:
            Team: { read: true, insert: true, update: true, delete: true }
            Card: { read: true, insert: true, update: true, delete: true }
            Photo: { read: true, insert: true, update: true, delete: true }
            Task:
              read: true
              insert: true
              update: true
              delete: true
              attributes:
                title: { read: true, insert: true, update: true }
                size: { read: true, insert: true, update: true }
                members: { read: true, insert: true, update: true }
                picture: { read: true, insert: true, update: true }
        """;

    private const string Code = """
        export class Reset extends Resource {
          allowCreate() { return true; }
          post({ name, password }) { return server.operation({ operation: 'set_person_password', name, password }); }
        }
        export class Seen extends tables.Photo { get(target) { return super.get(target); } }
        export class Owned extends tables.Photo { put(record) { return super.put({ ...record, title: 'mine' }); } }
        export class Meddle extends Resource {
          post({ sql }) { return sql ? server.operation({ operation: 'sql', sql }) : databases.hdb_access.session.put({ id: '@joe/0' }); }
        }
        """;

    private readonly HttpClient _client = new() { Timeout = Wait.Deadline };

    internal MovedClock Clock { get; } = new();

    internal LinkedNodes<LocalNode> Nodes { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Nodes = new(Make);
        Nodes.Start(("AUTHENTICATION_SIGNUP_ROLE", "person"), ("MQTT_NETWORK_PORT", "1883"));
        Nodes.Start(("AUTHENTICATION_SIGNUP_ROLE", "person"));
        Nodes.Start(("HARPER_SET_CONFIG", SettingsOfGuide()));
        await Nodes.JoinAllAsync();
        // The first sign-up creates the database of people and starts Raft, which can take longer than a request waits.
        await SignUpAsync("founder");
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await Nodes.DisposeAsync();
    }

    /// <param name="token">Null: none. <c>admin</c>: the administrator's password.</param>
    internal async Task<Reply> SendAsync(
        TestNode node, string? token, string method, string path, HttpContent? body = null, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{node.Address}:9926{path}") { Content = body };
        if (token is not null) request.Headers.Authorization = token == "admin" ? TestNode.Basic("admin", SecuredNode.Password) : new("Bearer", token);
        foreach (var (name, value) in headers) request.Headers.TryAddWithoutValidation(name, value);
        using var answer = await _client.SendAsync(request, TestContext.Current.CancellationToken);
        var all = answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated)
            .ToDictionary(header => header.Key, header => header.Value.ToString(), StringComparer.OrdinalIgnoreCase);
        return new Reply((int)answer.StatusCode, await answer.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken), all);
    }

    internal Task<Reply> AskAsync(TestNode node, string call, object body, string? token = null) =>
        SendAsync(node, token, "POST", $"/.well-known/harper-people/{call}", JsonContent.Create(body));

    /// <summary>The token of a new person, once every node accepts it. A request waits only two seconds for a person or a session to arrive.</summary>
    internal async Task<string> SignUpAsync(string name)
    {
        var token = await SignUpAtFirstNodeAsync(name);
        await UntilAllAnswerAsync(200, token, "/Task/");
        return token;
    }

    /// <summary>The token of a new person, which other nodes may not have yet. The first one may have to wait for the voters.</summary>
    internal async Task<string> SignUpAtFirstNodeAsync(string name)
    {
        Reply reply = null!;
        await Wait.UntilAsync(async () => (reply = await AskAsync(Nodes[0], "sign-up", new { name, password = Password })).Status != 503, "the nodes decide");
        return reply.Expect(200)["token"];
    }

    internal async Task<string> SignInAsync(TestNode node, string name, string password = Password) =>
        (await AskAsync(node, "sign-in", new { name, password })).Expect(200)["token"];

    internal async Task UntilAllAnswerAsync(int status, string? token, string path)
    {
        foreach (var node in Nodes.All)
            await Wait.UntilAsync(async () => (await SendAsync(node, token, "GET", path)).Status == status, $"{node.Address} answers {status} for {path}");
    }

    private static string SettingsOfGuide()
    {
        var keys = Example.On("guides/people.md").Single(example => example.Language == "yaml").Text.Trim().Split('\n')
            .Select(line => line.Split('#')[0].Split(':', StringSplitOptions.TrimEntries)).ToList();
        return $$$"""{"{{{keys[0][0]}}}": {"{{{keys[1][0]}}}": {{{JsonSerializer.Serialize(keys.Skip(2).ToDictionary(key => key[0], key => key[1]))}}} }}""";
    }

    private LocalNode Make(string address, (string, string)[] settings)
    {
        var node = new LocalNode(address, [.. settings, ("HTTP_MAXFILESIZE", $"{MostFileBytes}")]) { Clock = Clock };
        var check = Example.On("guides/people.md").Single(example => example.Text.Contains("class CheckSignUp", StringComparison.Ordinal));
        new Application
        {
            ["config.yaml"] = "rest: true\ngraphqlSchema: {files: schema.graphql}\nroles: {files: roles.yaml}\n"
                + "jsResource: {files: code.js}\nstatic: {files: web/**}",
            ["schema.graphql"] = Schema,
            ["roles.yaml"] = Roles,
            ["code.js"] = check.Text + Code,
            ["web/index.html"] = """<!doctype html><input type="file"><img>""",
            ["web/client.js"] = File.ReadAllText(Path.Combine(Repository.Root, "Harper.Host", "Development", "Templates", "bundle", "index.js")),
        }.WriteTo(Path.Combine(node.Root, "components", "team"));
        return node;
    }
}

internal sealed record Reply(int Status, byte[] Bytes, Dictionary<string, string> Headers)
{
    public string Text => System.Text.Encoding.UTF8.GetString(Bytes);

    public JsonElement Json => JsonElement.Parse(Bytes);

    public string this[string member] => Json.GetProperty(member).ToString();

    public Reply Expect(int status, string words = "")
    {
        if (Status != status || (words.Length > 0 && !Text.Contains(words, StringComparison.Ordinal)))
            Assert.Fail($"Expected {status} {words}, but got {Status} {Text[..Math.Min(Text.Length, 400)]}");
        return this;
    }
}
