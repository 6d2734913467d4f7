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
    [InlineData("keysUrl", "http://id.example/keys"), InlineData("keysUrl", "http://8.8.8.8/keys"), InlineData("keysUrl", "keycloak")]
    [InlineData("audienceClaim", "iss")]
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
    [InlineData("urn:zitadel:iam:org:project:1:roles", """{"urn:zitadel:iam:org:project:1:roles": {"staff": {"2": "shop.example"}}}""", "reader")]
    [InlineData("roles", """{"roles": {"007": false, "staff": true}}""", "reader")]
    [InlineData("roles", """{"roles": {"guest": {"staff": "staff"}, "staff": null, "007": "no"}}""", null)]
    [InlineData("roles", """{"roles": {"staff": {}, "007": {"granted": false}}}""", null)]
    public void The_first_listed_value_of_the_claim_should_give_the_role(string claim, string claims, string? role)
    {
        var rules = Load("roleClaim", claim).Config!.Authentication.Oidc!.Rules;
        if (role is null) Assert.Throws<TokenRefusal>(() => rules.RoleOf(JsonElement.Parse(claims)));
        else Assert.Equal(role, rules.RoleOf(JsonElement.Parse(claims)));
    }

    [Theory]
    [InlineData("10.0.0.7", true), InlineData("::ffff:172.18.0.2", true), InlineData("93.184.216.34", false)]
    public void Keys_in_clear_text_should_come_only_from_a_private_address(string address, bool isAllowed) =>
        Assert.Equal(isAllowed, new Harper.Core.Outside.OutboundPolicy([], "") { IsPrivateOnly = true }.Allows(System.Net.IPAddress.Parse(address)));

    [Theory]
    [InlineData("""{"_claim_names": {"groups": "src1"}}""", "too many groups"), InlineData("""{"hasgroups": true}""", "too many groups")]
    [InlineData("""{"_claim_names": {"address": "src1"}}""", "let the provider add it")]
    public void Groups_that_the_provider_has_left_out_should_be_named_as_the_cause(string claims, string reason)
    {
        var rules = Load("roleClaim", "groups").Config!.Authentication.Oidc!.Rules;
        Assert.Contains(reason, Assert.Throws<TokenRefusal>(() => rules.RoleOf(JsonElement.Parse(claims))).Message);
    }

    [Theory]
    [InlineData("7", "7"), InlineData("12345678901234567891", "12345678901234567891")]
    [InlineData("7.0", null), InlineData("7e0", null), InlineData("[7]", null)]
    public void A_whole_number_should_name_a_user_with_all_its_digits(string sub, string? user)
    {
        var (rules, claims) = (Load("userClaim", "sub").Config!.Authentication.Oidc!.Rules, JsonElement.Parse($$"""{"sub": {{sub}}}"""));
        if (user is null) Assert.Throws<TokenRefusal>(() => rules.UserOf(claims));
        else Assert.Equal(user, rules.UserOf(claims));
    }

    [Theory]
    [InlineData("https://id.example/keys"), InlineData("http://keycloak:8080/certs"), InlineData("http://10.0.0.7/keys"), InlineData("http://id.auth.svc/keys")]
    public void Keys_should_come_by_https_or_from_a_private_host(string url) => Assert.Equal(url, Load("keysUrl", url).Config!.Authentication.Oidc!.KeysUrl);

    [Theory]
    [InlineData("https://id.example/realms/shop", "openid offline_access", false), InlineData("https://id.example/auth/realms/shop/", "", false)]
    [InlineData("https://id.example/pool", "openid email phone profile", false)]
    [InlineData("https://id.example/tenant/v2.0", "openid offline_access", true), InlineData("https://id.example", "", true)]
    public void Pages_should_ask_for_offline_access_only_where_renewals_need_it(string issuer, string listed, bool asks)
    {
        var scope = DefaultScope.Of(issuer, listed.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(asks ? "openid profile offline_access" : "openid profile", scope);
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
