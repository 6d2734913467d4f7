using Harper.Actors.Node;
using Harper.Actors.SignIn;
using Harper.Core.Configuration;
using Harper.Core.Outside;
using Harper.Host.Configuration;
using Harper.Host.Modules;
using Harper.Host.Security;
using Harper.Host.Security.People;
using Harper.Host.Security.SignIn;

namespace Harper.Host.Composition;

/// <summary>Connects a node to its provider, if it has one, and to the people who have signed up. The start does not wait for the provider.</summary>
internal static class SignInComposition
{
    public static async Task<Passes> StartAsync(HarperConfig config, NodeComposition node, UserStore users, ILoggerFactory loggers, CancellationToken stopping)
    {
        var clock = node.Running.Services.Clock;
        var people = new PersonSessions(new AccessDatabase(node.Running.Databases), config.Get<string>(ConfigCatalogue.SignUpRole), clock);
        var provider = config.Authentication.Oidc is null ? null : await ConnectAsync(config, node, loggers, stopping).ConfigureAwait(false);
        return new Passes(users, provider, people, clock);
    }

    public static void AddPeople(HarperConfig config, ModuleContext node, PersonPasswords passwords)
    {
        var passes = node.Authentication.Passes;
        passes.People.Database.Data = node.Data;
        var policy = new PasswordPolicy(
            passes.People.Database, config.Get<long>(ConfigCatalogue.MinPasswordLength), config.Get<bool?>(ConfigCatalogue.RefuseCommonPasswords));
        var accounts = new PersonAccounts(
            passes.People.Database, passwords, policy, node.Users, config.Get<long>(ConfigCatalogue.SignUpsPerHour), node.Running.Services.Clock);
        var check = config.Get<string>(ConfigCatalogue.SignUpCheck) is { } path ? new SignUpCheck(path, node.Components.Resources, node.Data) : null;
        node.Operations.Add(new PersonOperations(accounts, passes.People.Roles, node.Users));
        node.Paths.Add(new PeopleEndpoint(
            node.DataPort, node.Authentication, accounts, check, config.Get<TimeSpan>(ConfigCatalogue.PersonSessionLife), RootFolder.SpoolOf(config)));
    }

    /// <summary>Stands apart, so that a node without a provider loads none of its libraries.</summary>
    private static async Task<ProviderTokens> ConnectAsync(HarperConfig config, NodeComposition node, ILoggerFactory loggers, CancellationToken stopping)
    {
        var oidc = config.Authentication.Oidc!;
        var keys = new ProviderKeys(
            oidc.Issuer, oidc.KeysUrl, Path.Combine(RootFolder.KeysOf(config), "provider-keys.json"),
            new OutboundPolicy(config.LoadNetworks, ConfigCatalogue.LoadNetworks.Path), loggers.CreateLogger<ProviderKeys>(), stopping);
        await node.Running.AdoptAsync(SignInActor.Props(keys, oidc.RefreshInterval), NodePaths.SignIn).ConfigureAwait(false);
        return new ProviderTokens(oidc, keys, node.Running.Services.Clock);
    }
}
