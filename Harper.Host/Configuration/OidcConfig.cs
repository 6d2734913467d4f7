using System.Collections.Immutable;
using System.Net;
using Harper.Core.Configuration;
using Harper.Core.Outside;
using Harper.Core.SignIn;
using static Harper.Core.Configuration.ConfigCatalogue;

namespace Harper.Host.Configuration;

/// <summary>The section <c>authentication.oidc</c>: the provider whose tokens this node takes.</summary>
internal sealed record OidcConfig(string Issuer, string Audience, ClaimRules Rules, ImmutableArray<string> Algorithms, TimeSpan RefreshInterval)
{
    private static readonly ImmutableArray<string> Asymmetric = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];
    private static readonly string[] PrivateDomains = [".internal", ".svc", ".cluster.local"];

    /// <summary>The claim that has the audience in a token without <c>aud</c>. Null: such a token is refused.</summary>
    public string? AudienceClaim { get; init; }

    /// <summary>Null: the issuer says where its keys are.</summary>
    public string? KeysUrl { get; init; }

    public string? ClientId { get; init; }

    /// <summary>Null: <see cref="DefaultScope"/> decides.</summary>
    public string? Scope { get; init; }

    /// <summary>What pages add when they send people to the provider.</summary>
    public required Dictionary<string, string> Parameters { get; init; }

    /// <summary>Null: no provider is named.</summary>
    public static OidcConfig? Read(ConfigValues values, List<string> errors)
    {
        var (issuer, audience, roles) = (values.Get<string>(OidcIssuer), values.Get<string>(OidcAudience), NodeOf(OidcRoles));
        if (Array.Find([OidcIssuer, OidcAudience, OidcRoles, OidcClientId], key => NodeOf(key) is not null) is not { } given) return null;
        var (algorithms, claim) = (values.Get<ImmutableArray<string>?>(OidcAlgorithms) ?? Asymmetric, values.Get<ImmutableArray<string>>(OidcRoleClaim));
        var rules = new ClaimRules(values.Get<string>(OidcUserClaim)!, claim, roles is ConfigNode.List list ? [.. list.Items.Select(RoleOf)] : []);
        var parameters = (NodeOf(OidcParameters) ?? ConfigNode.Map.Empty) as ConfigNode.Map;
        var (audienceClaim, keysUrl) = (values.Get<string>(OidcAudienceClaim), values.Get<string>(OidcKeysUrl));
        Demand(OidcIssuer, issuer is not null && IsSafe(issuer) && !issuer.AsSpan().ContainsAny('?', '#') && !issuer.Contains("/.well-known/"),
            "the https: URL that the provider's tokens have as 'iss'; http: only on this machine");
        Demand(OidcAudience, !string.IsNullOrEmpty(audience), "what tokens for this cluster have as 'aud'");
        Demand(OidcAudienceClaim, audienceClaim is not "iss", "a claim that tells clients apart, such as client_id");
        Demand(OidcKeysUrl, keysUrl is null || IsSafe(keysUrl) || IsPrivate(keysUrl),
            $"an https: URL; http: only for a private address, a name without dots, or one that ends in {string.Join(", ", PrivateDomains)}");
        Demand(OidcRoles, !rules.Roles.IsEmpty && !rules.Roles.Contains(default), "a list such as [{value: staff, role: reader}]");
        Demand(OidcRoleClaim, !claim.IsEmpty, "the name of a claim, or the names that lead to it");
        Demand(OidcAlgorithms, !algorithms.IsEmpty && algorithms.All(Asymmetric.Contains), $"a list out of {string.Join(", ", Asymmetric)}");
        Demand(OidcParameters, parameters?.Entries.All(entry => entry.Value is ConfigNode.Scalar) == true, "names with texts, such as {audience: shop}");
        return new OidcConfig(issuer ?? "", audience ?? "", rules, algorithms, values.Get<TimeSpan>(OidcRefreshInterval))
        {
            AudienceClaim = audienceClaim,
            KeysUrl = keysUrl,
            ClientId = values.Get<string>(OidcClientId),
            Scope = values.Get<string>(OidcScope),
            Parameters = (parameters?.Entries ?? []).ToDictionary(entry => entry.Key, entry => TextOf(entry.Value) ?? ""),
        };

        ConfigNode? NodeOf(ConfigKey key) => values.NodeOf(key) switch
        {
            ConfigNode.Scalar { Text: ['[' or '{', ..] quoted } => YamlText.ParseValue(quoted),
            { IsNullScalar: false } node => node,
            _ => null,
        };

        void Demand(ConfigKey key, bool holds, string allowed)
        {
            if (holds) return;
            var found = NodeOf(key) is { } node ? $"'{node.Display()}' ({values.SourceOf(key)})" : $"missing beside {given.Path} ({values.SourceOf(given)})";
            errors.Add($"{key.Path} is {found}; allowed is {allowed}");
        }
    }

    /// <summary>Whoever can answer for such a URL can sign in as anybody.</summary>
    public static bool IsSafe(string url) => OutboundPolicy.ProblemOf(url) is null && new Uri(url) is { Scheme: "https" } or { IsLoopback: true };

    /// <summary>Whether the host lies in the operator's own network, as the container in <c>http://keycloak:8080</c> does.</summary>
    private static bool IsPrivate(string url)
    {
        if (OutboundPolicy.ProblemOf(url) is not null) return false;
        var host = new Uri(url).IdnHost;
        if (IPAddress.TryParse(host, out var address)) return !new OutboundPolicy([], "").Allows(address);
        return !host.Contains('.', StringComparison.Ordinal) || PrivateDomains.Any(domain => host.EndsWith(domain, StringComparison.Ordinal));
    }

    private static (string Value, string Role) RoleOf(ConfigNode item) =>
        item is ConfigNode.Map { Entries.Length: 2 } map && (TextOf(map.Find("value")), TextOf(map.Find("role"))) is ({ } value, { } role)
            ? (value, role) : default;

    private static string? TextOf(ConfigNode? node) => node is ConfigNode.Scalar { IsNull: false, Text: { Length: > 0 } text } ? text : null;
}
