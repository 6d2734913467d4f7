using System.Net.Http.Json;
using System.Text.Json;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.SignIn;

/// <summary>A provider, and two nodes in this process that take its tokens. The first fetches its keys each second, the second only when it must.</summary>
public sealed class SignInCluster : IAsyncLifetime
{
    private const string Schema = "type Parcel @table @export { id: ID @primaryKey note: String cost: Int } type Depot @table @export { id: ID @primaryKey }";

    private const string Code = """
        export class Mine extends tables.Parcel {
            async get(target) {
                const { username, claims, role } = this.getCurrentUser();
                const info = await server.operation({ operation: 'user_info' }, this.getContext(), true);
                const found = await super.get(target);
                return found && { seen: [username, role.id, claims.org, info.claims.org, found.id, found.cost].join() };
            }
        }
        """;

    private readonly HttpClient _client = new() { Timeout = Wait.Deadline };

    internal MovedClock Clock { get; } = new();

    internal OidcProvider Provider { get; private set; } = null!;

    internal LinkedNodes<LocalNode> Nodes { get; private set; } = null!;

    internal static JsonElement Permission => JsonElement.Parse("""
        {"data": {"tables": {"Parcel": {"read": true, "insert": true, "update": true, "delete": false, "attribute_permissions": [
            {"attribute_name": "note", "read": true, "insert": true, "update": true}]},
            "Depot": {"read": true, "insert": true, "update": true, "delete": false, "attribute_permissions": []}}}}
        """);

    public async ValueTask InitializeAsync()
    {
        Provider = await OidcProvider.StartAsync($"{Loopback.TakePrefix()}.1");
        Nodes = new(Make);
        Nodes.Start(("AUTHENTICATION_OIDC_REFRESHINTERVAL", "1s"));
        Nodes.Start(("AUTHENTICATION_OIDC_REFRESHINTERVAL", "1d"));
        await Nodes.JoinAllAsync();
        await Nodes[0].CallAsync(new { operation = "add_role", role = "customer", permission = Permission, replicated = true });
        foreach (var node in Nodes.All)
            await node.CallAsync(new { operation = "upsert", table = "Parcel", records = new[] { new { id = "p", note = "fragile", cost = 7 } } });
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await Nodes.DisposeAsync();
        await Provider.DisposeAsync();
    }

    /// <summary>The status and the body of an operation.</summary>
    internal Task<string> RunAsync(TestNode node, string token, object operation) => AskAsync(node, token, "9925/", operation);

    /// <summary>The user that the node takes the bearer for, or its refusal.</summary>
    internal async Task<string> WhoAsync(TestNode node, string token)
    {
        var answer = await RunAsync(node, token, new { operation = "user_info" });
        var body = JsonElement.Parse(answer[4..]);
        return answer[0] == '2' ? $"{body.GetProperty("username")}" : $"{answer[..3]} {body.GetProperty("error")}";
    }

    /// <param name="place">The port and the path.</param>
    internal async Task<string> AskAsync(TestNode node, string? token, string place, object? posted = null)
    {
        using var answer = await SendAsync(node, token, place, "application/json", posted);
        return $"{(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync()}";
    }

    internal async Task<HttpResponseMessage> SendAsync(TestNode node, string? token, string place, string accept, object? posted = null)
    {
        using var request = new HttpRequestMessage(posted is null ? HttpMethod.Get : HttpMethod.Post, $"http://{node.Address}:{place}");
        if (posted is not null) request.Content = JsonContent.Create(posted);
        if (token is not null) request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {token}");
        request.Headers.Accept.ParseAdd(accept);
        request.Headers.ConnectionClose = true;
        return await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    private LocalNode Make(string address, (string, string)[] settings)
    {
        (string, string)[] own = [("REPLICATION_USERSFROMPEERS", "true"), ("POSTGRES_PORT", "5432"), ("MQTT_NETWORK_PORT", "1883")];
        var node = new LocalNode(address, [.. settings, .. Provider.Settings, .. own, ("LOGGING_AUDITAUTHEVENTS_LOGFAILED", "true")]) { Clock = Clock };
        var application = Directory.CreateDirectory(Path.Combine(node.Root, "components", "app")).FullName;
        File.WriteAllText($"{application}/config.yaml", "rest: true\ngraphql: true\ngraphqlSchema: {files: schema.graphql}\njsResource: {files: mine.js}");
        File.WriteAllText($"{application}/schema.graphql", Schema);
        File.WriteAllText($"{application}/mine.js", Code);
        return node;
    }
}
