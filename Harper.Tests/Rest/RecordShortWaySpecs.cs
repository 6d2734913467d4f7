using System.Text.Json;
using System.Text.RegularExpressions;
using Harper.Tests.Host;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>A repeated request for a record skips Kestrel. It must be allowed, run and answered as if it had not.</summary>
[Slow]
public sealed partial class RecordShortWaySpecs(RecordShortWaySpecs.Running running) : IClassFixture<RecordShortWaySpecs.Running>
{
    private static readonly string[] Keys = ["1", "2", "007", "a-b", "-", "1.n", "1.json", "%31", "a/b", "2?select(n)", ""];

    private static readonly string[] OddBodies =
    [
        "[]", "7", "{", "\u00ef\u00bb\u00bf{}", """{"id":"other"}""", """{"n":"text"}""", """{"n":{"__op__":"add","value":2}}""", "{\"n\":\"\u00ff\"}",
        """{"contentType":"text/plain","data":"abc"}""", $$"""{"fresh":"{{new string('x', 20_000)}}"}""",
    ];

    [Theory]
    [InlineData("Text")]
    [SlowData("Whole")]
    [SlowData("Loose")]
    [Sampled]
    public async Task Any_sequence_of_requests_should_get_the_answers_of_the_long_way(string table)
    {
        using RawClient repeating = await ConnectAsync(), varying = await ConnectAsync();
        var (random, prepared) = (new Random(table.Length), new HashSet<string>());
        for (var step = 0; step < 400 || (prepared.Count < 4 && step < 20_000); step++)
        {
            var method = random.GetItems(["GET", "GET", "GET", "PUT", "PATCH", "DELETE"], 1)[0];
            var key = Keys[random.Next(random.Next(4) == 0 ? Keys.Length : 3)];
            var body = method[0] != 'P' ? null : random.Next(5) == 0 ? OddBodies[random.Next(OddBodies.Length)] : $$"""{"n":{{step}}}""";
            var got = await repeating.AskAsync(Request(method, $"/{table}A/{key}", body));
            var wanted = await varying.AskAsync(Request(method, $"/{table}B/{key}", body, $"X-Step: {step}\r\n"));
            Assert.Equal(Comparable(wanted, table), Comparable(got, table));
            if (got.IsPrepared) prepared.Add($"{method} {got.Status}");
        }

        Assert.Equal(["GET 200", "GET 404", "PATCH 204", "PUT 204"], prepared.Order());
    }

    [Theory]
    [InlineData("GET", "If-None-Match: *", 304), InlineData("GET", "Accept: text/csv", 200), InlineData("GET", "Origin: http://a", 200)]
    [InlineData("PUT", "If-Match: *", 204), InlineData("PUT", "X-Replicate-To: *", 204), InlineData("PUT", "Accept: application/problem+json", 204)]
    public async Task A_header_that_asks_for_more_should_keep_a_request_on_the_long_way(string method, string header, int status)
    {
        using var client = await ConnectAsync();
        await client.PrepareAsync(Request("PUT", "/Other/asked", "{}"));
        for (var step = 0; step < 5; step++)
        {
            var answer = await client.AskAsync(Request(method, "/Other/asked", method == "PUT" ? "{}" : null, header + "\r\n"));
            Assert.Equal((status, false), (answer.Status, answer.IsPrepared));
        }
    }

    [Fact]
    public async Task A_caller_should_get_only_what_its_own_role_allows_now()
    {
        static string Role(string operation, string read, string attributes) => $$"""
            {"operation":"{{operation}}","role":"reader","id":"reader","permission":{"data":{"tables":{"Other":
              {"read":{{read}},"insert":false,"update":false,"delete":false,"attribute_permissions":[{{attributes}}]} } } } }
            """;
        await DoAsync(Role("add_role", "true", ""));
        await DoAsync($$"""{"operation":"add_user","role":"reader","username":"reader","password":"{{SecuredNode.Password}}","active":true}""");
        using var client = await ConnectAsync();
        await client.PrepareAsync(Request("PUT", "/Other/kept", """{"n":1,"secret":"x"}"""));
        Assert.Equal(403, (await client.AskAsync(Request("PUT", "/Other/kept", "{}", user: "reader"))).Status);
        var read = Request("GET", "/Other/kept", user: "reader");
        Assert.Contains("secret", (await client.PrepareAsync(read)).Body, StringComparison.Ordinal);

        await DoAsync(Role("alter_role", "true", """{"attribute_name":"n","read":true,"insert":false,"update":false}"""));
        for (var step = 0; step < 5; step++) Assert.Equal("""{"id":"kept","n":1}""", (await client.AskAsync(read)).Body);
        Assert.Equal("[null,1]", (await client.AskAsync(Request("GET", "/Other/kept?select([secret,n])", user: "reader"))).Body);
        await DoAsync(Role("alter_role", "false", ""));
        Assert.Equal(403, (await client.AskAsync(read)).Status);
    }

    [Fact]
    public async Task A_long_record_should_still_be_compressed()
    {
        using var client = await ConnectAsync();
        await client.AskAsync(Request("PUT", "/Other/long", $$"""{"secret":"{{new string('x', 9000)}}"}"""));
        await client.PrepareAsync(Request("GET", "/Other/none", headers: "Accept-Encoding: gzip\r\n"));
        var answer = await client.AskAsync(Request("GET", "/Other/long", headers: "Accept-Encoding: gzip\r\n"));
        Assert.Contains("Content-Encoding: gzip", answer.Head, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_resource_below_the_path_of_a_table_should_not_be_taken_for_a_record()
    {
        using var client = await ConnectAsync();
        await client.PrepareAsync(Request("GET", "/Other/none"));
        Assert.Contains("\"name\":\"Other/below\"", (await client.AskAsync(Request("GET", "/Other/below"))).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_subscriber_should_hear_of_each_write_without_a_later_one()
    {
        using var client = await ConnectAsync();
        await client.AskAsync(Request("PUT", "/Other/heard", """{"n":0}"""));
        await using var events = await EventReader.OpenAsync(running.Node, "/Other/heard", after: null);
        await events.NextAsync();
        var (n, prepared) = (0, 0);
        await Wait.UntilAsync(async () =>
        {
            var answer = await client.AskAsync(Request("PUT", "/Other/heard", $$"""{"n":{{++n}}}"""));
            Assert.Equal(n, (int)(await events.NextAsync())["value"]!["n"]!);
            return answer.IsPrepared && ++prepared == 20;
        }, "twenty writes took the short way and were heard");
    }

    [Fact]
    public async Task A_request_within_the_body_of_a_read_should_stay_a_body()
    {
        using var client = await ConnectAsync();
        var hidden = Request("PUT", "/Other/hidden", "{}");
        await client.PrepareAsync(Request("PUT", "/Other/open", "{}"));
        Assert.Equal(404, (await client.AskAsync(Request("GET", "/Other/none", headers: $"Content-Length: {hidden.Length}\r\n"))).Status);
        Assert.Equal(404, (await client.AskAsync(hidden + Request("GET", "/Other/hidden"))).Status);
    }

    private static string Request(string method, string path, string? body = null, string headers = "", string user = "admin") =>
        $"{method} {path} HTTP/1.1\r\nHost: a\r\nAuthorization: {SecuredNode.Basic(user)}\r\n{headers}"
        + (body is null ? "\r\n" : $"Content-Type: application/json\r\nContent-Length: {body.Length}\r\n\r\n{body}");

    private static RawAnswer Comparable(RawAnswer answer, string table) =>
        new(answer.Status, Modified().Replace(answer.Head, "Last-Modified"), answer.Body.Replace(table + "B", table + "A", StringComparison.Ordinal), false);

    [GeneratedRegex(@"Last-Modified: \w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT")]
    private static partial Regex Modified();

    private Task<JsonElement> DoAsync(string operation) => running.Node.Server.CallAsync(JsonElement.Parse(operation));

    private Task<RawClient> ConnectAsync() => RawClient.ConnectAsync(running.Node.Server.Address, 9926);

    public sealed class Running : IAsyncLifetime
    {
        internal RestNode Node { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Node = await RestNode.StartAsync($"{Loopback.TakePrefix()}.1", """
            type TextA @table @export { id: ID @primaryKey n: Int }
            type TextB @table @export { id: ID @primaryKey n: Int }
            type WholeA @table @export @sealed { id: Int @primaryKey n: Int! }
            type WholeB @table @export @sealed { id: Int @primaryKey n: Int! }
            type LooseA @table @export { id: Any @primaryKey }
            type LooseB @table @export { id: Any @primaryKey }
            type Other @table @export { id: ID @primaryKey n: Int secret: String }
            type Below @table @export(name: "Other/below") { id: ID @primaryKey }
            """);

        public ValueTask DisposeAsync() => Node.DisposeAsync();
    }
}
