using Harper.Actors.Node;
using Harper.Actors.SignIn;
using Harper.Core.Configuration;
using Harper.Core.Outside;
using Harper.Host.Configuration;
using Harper.Host.Security;
using Harper.Host.Security.SignIn;

namespace Harper.Host.Composition;

/// <summary>Connects a node to its provider, if it has one. The start does not wait for the provider.</summary>
internal static class SignInComposition
{
    public static async Task<Passes> StartAsync(HarperConfig config, NodeComposition node, UserStore users, ILoggerFactory loggers, CancellationToken stopping)
    {
        var clock = node.Running.Services.Clock;
        if (config.Authentication.Oidc is not { } oidc) return new Passes(users, null, clock);
        var keys = new ProviderKeys(
            oidc.Issuer, oidc.KeysUrl, Path.Combine(RootFolder.KeysOf(config), "provider-keys.json"),
            new OutboundPolicy(config.LoadNetworks, ConfigCatalogue.LoadNetworks.Path), loggers.CreateLogger<ProviderKeys>(), stopping);
        await node.Running.AdoptAsync(SignInActor.Props(keys, oidc.RefreshInterval), NodePaths.SignIn).ConfigureAwait(false);
        return new Passes(users, new ProviderTokens(oidc, keys, clock), clock);
    }
}
