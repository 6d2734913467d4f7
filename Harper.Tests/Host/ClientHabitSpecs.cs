using System.Text;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>Proves that what browsers and HTTP libraries usually send is understood on both ports, and that they get the headers that they rely on.</summary>
public sealed class ClientHabitSpecs(KennelNode kennel) : IClassFixture<KennelNode>
{
    private const string Search = """{"operation":"search_by_value","table":"Dog","attribute":"name","value":"Rex"}""";
    private const string Origin = "Origin: http://page.test\r\n";

    [Theory]
    [InlineData("application/json; charset=utf-8", "application/json")]
    [InlineData("Application/JSON;charset=UTF-8;q=0.9, text/html", "application/json")]
    [InlineData("text/csv; header=present", "text/csv")]
    [InlineData("*/*; charset=utf-8", "application/json")]
    public async Task Parameters_of_an_accepted_type_should_not_hide_it(string accept, string type)
    {
        var headers = $"Accept: {accept}\r\n";
        RawAnswer[] answers = [await kennel.AskAsync("GET /Dog/", headers: headers), await kennel.AskAsync("POST /", "admin", headers, Search, 9925)];
        Assert.All(answers, answer => Assert.Equal(200, answer.Status));
        Assert.All(answers, answer => Assert.Contains($"Content-Type: {type}", answer.Head, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(9925)]
    [InlineData(9926)]
    public async Task Events_should_be_served_to_a_client_that_names_a_charset(int port)
    {
        using var client = new HttpClient { Timeout = Wait.Deadline };
        using var request = port == 9925
            ? new HttpRequestMessage(HttpMethod.Post, $"http://{kennel.Address}:9925/") { Content = new StringContent(Search) }
            : new HttpRequestMessage(HttpMethod.Get, $"http://{kennel.Address}:9926/Dog/");
        request.Headers.Add("Authorization", SecuredNode.Basic("admin"));
        request.Headers.Add("Accept", "text/event-stream; charset=utf-8");
        using var answer = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
        Assert.Equal("text/event-stream", answer.Content.Headers.ContentType?.MediaType);
        Assert.True(answer.Headers.CacheControl is { NoStore: true, NoTransform: true });
    }

    [Theory]
    [InlineData("GET /Dog/?age=lt=(", "admin", "", 400)]
    [InlineData("GET /Dog/", null, "", 401)]
    [InlineData("GET /Dog/", "bob", "", 403)]
    [InlineData("GET /Dog/rex@home", "admin", "If-Match: \"other\"\r\n", 412)]
    public async Task An_error_should_be_readable_for_a_page_of_another_origin(string request, string? user, string headers, int status)
    {
        var answer = await kennel.AskAsync(request, user, Origin + headers);
        Assert.Equal(status, answer.Status);
        Assert.Contains("Access-Control-Allow-Origin: http://page.test", answer.Head, StringComparison.Ordinal);
        Assert.Contains("Access-Control-Allow-Credentials: true", answer.Head, StringComparison.Ordinal);
        Assert.Contains("Vary: Origin", answer.Head, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_page_of_another_origin_should_be_able_to_search_and_to_write_on_a_condition()
    {
        var asked = "Access-Control-Request-Method: QUERY\r\nAccess-Control-Request-Headers: authorization,if-match,x-mine\r\n";
        var allowed = (await kennel.AskAsync("OPTIONS /Dog/", null, Origin + asked)).Head;
        Assert.Matches("Access-Control-Allow-Methods: .*QUERY", allowed);
        Assert.Matches("Access-Control-Allow-Headers: .*Authorization, if-match, x-mine", allowed);
        Assert.Contains("Access-Control-Max-Age: 600", allowed, StringComparison.Ordinal);
        Assert.Matches("Access-Control-Expose-Headers: ETag, Location", (await kennel.AskAsync("GET /Dog/rex@home", headers: Origin)).Head);
    }

    [Theory]
    [InlineData(9925, "GET /health")]
    [InlineData(9926, "GET /Dog/")]
    public async Task Headers_in_Latin1_and_many_headers_should_be_taken_and_the_idle_time_be_told(int port, string request)
    {
        var many = string.Concat(Enumerable.Range(0, 200).Select(number => $"x-{number}: a\r\n"));
        var answer = await kennel.AskAsync(request, headers: "Cookie: name=Ren\u00e9\r\n" + many, port: port);
        Assert.Equal(200, answer.Status);
        Assert.Contains("Keep-Alive: timeout=30", answer.Head, StringComparison.Ordinal);
        Assert.Equal(400, (await kennel.AskAsync(request, headers: "Cookie: name=a\0b\r\n", port: port)).Status);
    }

    [Theory]
    [InlineData("caf\u00e9")]
    [InlineData("caf\u00c3\u00a9")]
    public async Task A_header_should_be_read_as_UTF8_where_it_is_and_else_as_Latin1(string bytes)
    {
        var refused = await kennel.AskAsync("POST /", "admin", $"Content-Encoding: {bytes}\r\n", Search, 9925);
        Assert.Contains("'caf\u00e9'", Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(refused.Body)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("vtt", "text/vtt")]
    [InlineData("yaml", "text/yaml")]
    [InlineData("jsonld", "application/ld+json")]
    [InlineData("m3u8", "application/vnd.apple.mpegurl")]
    [InlineData("opus", "audio/ogg")]
    [InlineData("flac", "audio/flac")]
    public async Task A_static_file_should_have_the_type_that_browsers_need(string ending, string type) =>
        Assert.Contains($"Content-Type: {type}", (await kennel.AskAsync("GET /a." + ending, null)).Head, StringComparison.Ordinal);
}
