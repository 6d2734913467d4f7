using System.Text.Json;
using Harper.Core.SignIn;
using Harper.Host.Configuration;
using Harper.Host.Security.SignIn;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.SignIn;

/// <summary>The section <c>authentication.oidc</c>, and the forms in which providers write roles and keys. No node starts, so nothing is fetched.</summary>
public sealed class ProviderSettingSpecs
{
    [Theory]
    [InlineData("issuer", "null"), InlineData("issuer", "http://id.example"), InlineData("issuer", "https://id.example/.well-known/openid-configuration")]
    [InlineData("audience", "null"), InlineData("roles", "null"), InlineData("roles", "{staff: reader}"), InlineData("roles", "[{value: staff}]")]
    [InlineData("algorithms", "[RS256, HS256]"), InlineData("algorithms", "[]"), InlineData("roleClaim", "[]"), InlineData("parameters", "text")]
    public void A_section_that_is_incomplete_or_unsafe_should_stop_the_start(string key, string value) =>
        Assert.Contains($"authentication.oidc.{key} is ", Load(key, value).ErrorMessage);

    [Theory]
    [InlineData("roles", """{"roles": ["staff", "007"]}""", "agent")]
    [InlineData("realm_access.roles", """{"realm_access": {"roles": ["staff"]}}""", "reader")]
    [InlineData("https://shop.example/roles", """{"https://shop.example/roles": "staff"}""", "reader")]
    [InlineData("[access, shop.example, roles]", """{"access": {"shop.example": {"roles": ["staff"]}}}""", "reader")]
    [InlineData("scope", """{"scope": "openid staff"}""", "reader")]
    [InlineData("roles", """{"roles": "former staff"}""", null)]
    [InlineData("realm_access.roles", """{"realm_access": ["staff"], "roles": "staff"}""", null)]
    public void The_first_listed_value_of_the_claim_should_give_the_role(string claim, string claims, string? role)
    {
        var rules = Load("roleClaim", claim).Config!.Authentication.Oidc!.Rules;
        if (role is null) Assert.Throws<TokenRefusal>(() => rules.RoleOf(JsonElement.Parse(claims)));
        else Assert.Equal(role, rules.RoleOf(JsonElement.Parse(claims)));
    }

    [Fact]
    public void The_section_of_the_guide_should_be_read_as_it_stands()
    {
        using var folder = new TemporaryFolder();
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs/guides/sign-in.md"));
        File.WriteAllText(folder.Below("harperdb-config.yaml"), page.Split("```")[1].Split('\n', 2)[1]);
        var report = new HarperConfigLoader(new Dictionary<string, string> { ["ROOTPATH"] = folder.Path }, []).Load();
        Assert.DoesNotContain(report.Warnings, warning => warning.Contains("oidc"));
        Assert.Equal("customer", report.Config!.Authentication.Oidc!.Rules.RoleOf(JsonElement.Parse("""{"realm_access": {"roles": ["customers"]}}""")));
    }

    [Fact]
    public void An_address_should_name_a_user_only_if_it_is_verified()
    {
        var rules = Load("userClaim", "email").Config!.Authentication.Oidc!.Rules;
        Assert.Equal("a@b", rules.UserOf(JsonElement.Parse("""{"email": "a@b", "email_verified": true}""")));
        Assert.Throws<TokenRefusal>(() => rules.UserOf(JsonElement.Parse("""{"email": "a@b"}""")));
    }

    [Fact]
    public void Only_strong_public_keys_for_signatures_should_count_and_an_error_should_withdraw_none()
    {
        var keys = new KeySet("""{"keys": [{"kty": "oct", "k": "AAAA"}, {"kty": "RSA", "n": "AAAA", "e": "AQAB"}, {"kty": "EC", "use": "enc"}]}""");
        Assert.Empty(keys.ByContent);
        Assert.Throws<InvalidDataException>(() => new KeySet("""{"error": "busy"}"""));
    }

    private static ConfigReport Load(string key, string value)
    {
        using var folder = new TemporaryFolder();
        var environment = new Dictionary<string, string>
        {
            ["ROOTPATH"] = folder.Path,
            ["AUTHENTICATION_OIDC_ISSUER"] = "https://id.example",
            ["AUTHENTICATION_OIDC_AUDIENCE"] = "shop",
            ["AUTHENTICATION_OIDC_ROLES"] = "[{value: 007, role: agent}, {value: staff, role: reader}]",
            [$"AUTHENTICATION_OIDC_{key.ToUpperInvariant()}"] = value,
        };
        return new HarperConfigLoader(environment, []).Load();
    }
}
