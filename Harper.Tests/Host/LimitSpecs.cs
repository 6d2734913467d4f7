using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>Goes past the limits of requests and names in docs/reference/limits.md, and sees a refusal that names each.</summary>
public sealed class LimitSpecs(KennelNode kennel) : IClassFixture<KennelNode>
{
    /// <summary>Only the length is claimed, so the refusal comes before any of the body.</summary>
    [Theory]
    [InlineData("POST /", 9925, 1L << 30, "larger than 1 GB")]
    [InlineData("PUT /Dog/big", 9926, 1L << 30, "larger than 1 GB")]
    [InlineData("QUERY /Dog/", 9926, 16L << 20, "body of a QUERY is larger than")]
    public async Task A_body_that_can_never_fit_should_be_413(string request, int port, long most, string named)
    {
        var answer = await kennel.AskAsync(request, headers: $"Content-Type: application/json\r\nContent-Length: {most + 1}\r\n", port: port);
        Assert.Equal(413, answer.Status);
        Assert.Contains(named, answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_body_should_need_a_log_in_before_it_is_read() =>
        Assert.Equal(401, (await kennel.AskAsync("POST /", null, $"Content-Length: {(64 << 10) + 1}\r\n", port: 9925)).Status);

    [Theory]
    [InlineData(9925)]
    [InlineData(9926)]
    public async Task A_head_past_its_limits_should_get_the_status_that_names_them(int port)
    {
        var filling = new string('a', 32 << 10);
        Assert.Equal(414, (await kennel.AskAsync("GET /Dog/?name=" + filling, port: port)).Status);
        Assert.Equal(431, (await kennel.AskAsync("GET /Dog/", headers: $"x: {filling}\r\n", port: port)).Status);
        Assert.Equal(431, (await kennel.AskAsync("GET /Dog/", headers: string.Concat(Enumerable.Repeat("x: a\r\n", 1000)), port: port)).Status);
    }

    /// <summary>A <c>#</c> stands for a text that is one letter longer than the limit.</summary>
    [Theory]
    [InlineData("""{"operation":"create_database","database":"#"}""", 250)]
    [InlineData("""{"operation":"create_table","table":"#","primary_key":"id"}""", 250)]
    [InlineData("""{"operation":"create_attribute","table":"Dog","attribute":"#"}""", 250)]
    [InlineData("""{"operation":"add_role","role":"#","permission":{}}""", 250)]
    [InlineData("""{"operation":"add_user","role":"bob","username":"#","password":"a","active":true}""", 250)]
    [InlineData("""{"operation":"add_user","role":"bob","username":"a","password":"#","active":true}""", 4096)]
    [InlineData("""{"operation":"insert","table":"Dog","records":[{"id":"#"}]}""", 1976)]
    [InlineData("""{"operation":"set_status","status":"#"}""", 512)]
    public async Task A_name_or_key_past_its_limit_should_be_refused_with_the_limit(string body, int most) =>
        await AssertRefusedAsync(body.Replace("#", new string('a', most + 1), StringComparison.Ordinal), most);

    [Fact]
    public async Task Nesting_the_life_of_a_token_and_lines_of_the_log_should_be_refused_with_their_limits()
    {
        await AssertRefusedAsync($$"""{"operation":"user_info","a":{{new string('[', 64)}}{{new string(']', 64)}}}""", 64);
        await AssertRefusedAsync("""{"operation":"create_authentication_tokens","expires_in":"3651d"}""", 3650);
        await AssertRefusedAsync("""{"operation":"read_log","limit":100001}""", 100_000);
    }

    private async Task AssertRefusedAsync(string body, int most)
    {
        var answer = await kennel.Node.CallAsync(body, SecuredNode.Basic("admin"));
        Assert.Equal(400, answer.Status);
        Assert.Matches($@"\b{most}\b", answer.Body.ToJsonString());
    }
}
