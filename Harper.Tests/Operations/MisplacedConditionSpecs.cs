using Xunit;

namespace Harper.Tests.Operations;

/// <summary>A condition in a place where its method reads none is refused, and not ignored.</summary>
public sealed class MisplacedConditionSpecs(TransferNode shared) : IClassFixture<TransferNode>
{
    [Theory]
    [InlineData("/Person/", """{"conditions":[{"attribute":"phone","value":"none"}]}""", "400", """["a"]""")]
    [InlineData("/Person/?limit(5)", """["b"]""", "400", """["a"]""")]
    [InlineData("/Person/", "[]", "400", """["a"]""")]
    [InlineData("/Person/", "{}", "200", "[]")]
    [InlineData("/Person/?id=a", """{"reason":"left"}""", "200", "[]")]
    public async Task A_delete_without_a_condition_should_refuse_a_body_that_says_something(string path, string body, string status, string left)
    {
        await shared.DoAsync("""{"operation":"upsert","table":"Person","records":[{"id":"a","phone":"x55"}]}""");
        Assert.StartsWith(status, await shared.Node.AskAsync(path, "DELETE", body), StringComparison.Ordinal);
        Assert.Equal("200 " + left, await shared.Node.AskAsync("/Person/?select(id)"));
    }

    [Theory]
    [InlineData("search_by_value")]
    [InlineData("search_by_id")]
    public Task A_search_that_reads_no_conditions_should_refuse_them(string operation) => shared.Node.RefusesAsync(
        new
        {
            operation,
            table = "Note",
            attribute = "id",
            value = "*",
            ids = new[] { "1" },
            get_attributes = new[] { "*" },
            conditions = new[] { new { attribute = "text", value = "other" } },
        },
        400,
        "search_by_conditions");

    [Theory]
    [InlineData("PUT", "/Note/1?text=other", """{"text":"new"}""", "400", "old")]
    [InlineData("PATCH", "/Note/1?text=other", """{"text":"new"}""", "400", "old")]
    [InlineData("QUERY", "/Note/?id=other", "{}", "400", "old")]
    [InlineData("PATCH", "/Note/1?id=1&_=123", """{"text":"new"}""", "204", "new")]
    [InlineData("QUERY", "/Note/?_=123", "{}", "200", "old")]
    public async Task A_url_should_compare_no_attribute_that_its_method_would_ignore(string method, string path, string body, string status, string text)
    {
        await shared.DoAsync("""{"operation":"upsert","table":"Note","records":[{"id":"1","text":"old"}]}""");
        Assert.StartsWith(status, await shared.Node.AskAsync(path, method, body), StringComparison.Ordinal);
        Assert.Equal($"200 \"{text}\"", await shared.Node.AskAsync("/Note/1.text"));
    }
}
