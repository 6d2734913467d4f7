using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Security;

[Slow]
public sealed class LocalTokenSpecs
{
    [Fact]
    public async Task Tokens_should_be_for_the_credentials_under_authorization_and_else_for_the_first_administrator_of_a_trusted_machine()
    {
        await using var node = await SecuredNode.StartAsync(Loopback.TakePrefix() + ".2", ("AUTHENTICATION_AUTHORIZELOCAL", "true"));
        await node.DoAsync("""{"operation":"add_user","role":"super_user","username":"aaron","password":"his","active":true}""");
        async Task<string?> OwnerAsync(string fields)
        {
            var tokens = await node.CallAsync($$"""{"operation":"create_authentication_tokens"{{fields}}}""", null);
            if (tokens.Status != 200) return tokens.Error;
            return (string?)(await node.CallAsync("""{"operation":"user_info"}""", $"Bearer {tokens.Body["operation_token"]}")).Body["username"];
        }

        Assert.Equal("aaron", await OwnerAsync(""","authorization":{"username":"aaron","password":"his"}"""));
        Assert.Equal("invalid credentials", await OwnerAsync(""","authorization":{"username":"aaron","password":"wrong"}"""));
        Assert.Equal("admin", await OwnerAsync(""));
    }
}
