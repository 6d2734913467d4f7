using Xunit;

namespace Harper.Tests.Operations;

/// <summary>A DELETE whose client has chosen records in the body does not delete all records.</summary>
public sealed class DeleteBodySpecs(TransferNode shared) : IClassFixture<TransferNode>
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
}
