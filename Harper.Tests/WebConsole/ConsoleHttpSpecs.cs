using System.Net;
using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.WebConsole;

/// <summary>What the operations port gives the console, as a script sees it.</summary>
[Slow]
public sealed class ConsoleHttpSpecs : IDisposable
{
    private const string Address = "127.16.1.1";

    private readonly HttpClient _client = new(new SocketsHttpHandler { AutomaticDecompression = DecompressionMethods.GZip }) { BaseAddress = new Uri($"http://{Address}:9925/") };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _client.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Browsers_should_get_the_console_unless_it_is_switched_off(bool served)
    {
        await using var node = await SecuredNode.StartAsync(Address, served ? [] : [("OPERATIONSAPI_CONSOLE", "false")]);
        using var page = await GetAsync("", "Accept", "text/html");
        Assert.Equal(served, (await page.Content.ReadAsStringAsync(Cancellation)).Contains("console/console.js", StringComparison.Ordinal));
        Assert.DoesNotContain("console.js", await _client.GetStringAsync("", Cancellation), StringComparison.Ordinal);
        using var script = await _client.GetAsync("console/console.js", Cancellation);
        Assert.Equal(served ? HttpStatusCode.OK : HttpStatusCode.NotFound, script.StatusCode);
        if (!served) return;

        Assert.StartsWith("default-src 'none'", page.Headers.GetValues("Content-Security-Policy").Single(), StringComparison.Ordinal);
        using var again = await GetAsync("console/console.js", "If-None-Match", script.Headers.ETag!.ToString());
        Assert.Equal(HttpStatusCode.NotModified, again.StatusCode);
        Assert.Contains("preact", await _client.GetStringAsync("console/notices.txt", Cancellation), StringComparison.Ordinal);
        using var missing = await _client.GetAsync("console/harper.hocon", Cancellation);
        Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
    }

    [Fact]
    public async Task A_user_should_learn_what_the_role_allows_and_sign_in_without_ending_a_refresh_token()
    {
        await using var node = await SecuredNode.StartAsync(Address);
        await node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        await node.DoAsync("""
            {"operation":"add_role","role":"reader","permission":{"data":{"tables":{"dog":{"read":true,"insert":false,"update":false,"delete":false,"attribute_permissions":[]}}}}}
            """);
        await node.DoAsync("""{"operation":"add_user","username":"reader","password":"Abc1234!","role":"reader","active":true}""");
        var ofProgram = await node.CallAsync("""{"operation":"create_authentication_tokens"}""", SecuredNode.Basic("reader"));
        var ofConsole = await node.CallAsync("""{"operation":"create_authentication_tokens","operation_token_only":true}""", SecuredNode.Basic("reader"));
        Assert.Null(ofConsole.Body["refresh_token"]);
        Assert.Equal(200, (await node.CallAsync("""{"operation":"refresh_operation_token"}""", $"Bearer {ofProgram.Body["refresh_token"]}")).Status);

        var bearer = $"Bearer {ofConsole.Body["operation_token"]}";
        var access = await ReadAsync("admin/access?table=dog", bearer);
        Assert.Equal("""["read"]""", access["grants"]!.ToJsonString());
        Assert.Contains("search_by_value", access["operations"]!.AsArray().GetValues<string>());
        Assert.DoesNotContain("cluster_overview", access["operations"]!.AsArray().GetValues<string>());
        Assert.Empty((await ReadAsync("admin/access?database=system&table=hdb_user", bearer))["grants"]!.AsArray());
        await ReadAsync("admin/actors", bearer, HttpStatusCode.Forbidden);
        using var stranger = await _client.GetAsync("admin/access", Cancellation);
        Assert.Equal(HttpStatusCode.Unauthorized, stranger.StatusCode);
    }

    [Fact]
    public async Task A_tree_of_bounded_depth_should_count_the_children_that_it_leaves_out()
    {
        await using var node = await SecuredNode.StartAsync(Address);
        var admin = SecuredNode.Basic("admin");
        var whole = await ReadAsync("admin/actors/node/databases/system", admin);
        var cut = (await ReadAsync("admin/actors/node/databases?depth=1", admin))["children"]!.AsArray().Single(child => (string?)child!["name"] == "system")!;
        Assert.Empty(cut["children"]!.AsArray());
        Assert.Equal(whole["children"]!.AsArray().Count, (int)cut["figures"]!["childrenLeftOut"]!);
        Assert.Null(whole["figures"]!["childrenLeftOut"]);
        await ReadAsync("admin/actors?depth=-1", admin, HttpStatusCode.BadRequest);
        await ReadAsync("admin/actors/node/nobody?depth=1", admin, HttpStatusCode.NotFound);
    }

    private async Task<JsonNode> ReadAsync(string path, string authorization, HttpStatusCode expected = HttpStatusCode.OK)
    {
        using var answer = await GetAsync(path, "Authorization", authorization);
        Assert.Equal(expected, answer.StatusCode);
        return JsonNode.Parse(await answer.Content.ReadAsStringAsync(Cancellation))!;
    }

    private async Task<HttpResponseMessage> GetAsync(string path, string header, string value)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { { header, value } } };
        return await _client.SendAsync(request, Cancellation);
    }
}
