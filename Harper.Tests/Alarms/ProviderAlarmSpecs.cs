using Harper.Tests.Revocation;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Alarms;

public sealed class ProviderAlarmSpecs
{
    [Fact]
    [RaisesAlarm("has no key of RSA", "are not stored for a start without it")]
    public async Task Keys_that_cannot_be_used_or_stored_should_be_reported()
    {
        var prefix = Loopback.TakePrefix();
        using var provider = new ListServer($"{prefix}.1");
        provider.Serve("/keys", """{"keys":[{"kty":"oct","k":"AQAB"}]}"""u8.ToArray());
        await using var node = new LocalNode(
            $"{prefix}.2", ("AUTHENTICATION_OIDC_ISSUER", provider.Url), ("AUTHENTICATION_OIDC_KEYSURL", $"{provider.Url}/keys"),
            ("AUTHENTICATION_OIDC_AUDIENCE", "shop"), ("AUTHENTICATION_OIDC_ROLES", "[{value: staff, role: super_user}]"),
            ("AUTHENTICATION_OIDC_REFRESHINTERVAL", "1s"));
        var obstacle = Directory.CreateDirectory(Path.Combine(node.Root, "keys", "provider-keys.json"));
        await node.StartAgainAsync();

        await node.UntilRaisedAsync("has no key of RSA");
        await node.UntilRaisedAsync("are not stored");
        obstacle.Delete();
        await node.UntilClearedAsync("are not stored");
    }
}
