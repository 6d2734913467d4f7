using System.Collections.Immutable;
using System.Text.Json;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.SignIn;

/// <summary>Decides which user and which role the claims of a provider stand for.</summary>
/// <param name="RoleClaim">The names that lead to the claim. A single name is tried as it is, and then as a path with dots.</param>
/// <param name="Roles">The first whose value the claim has gives the role.</param>
internal sealed record ClaimRules(string UserClaim, ImmutableArray<string> RoleClaim, ImmutableArray<(string Value, string Role)> Roles)
{
    private const int MaxNameLength = 255;

    /// <summary>The user's claim, if it is a text or a whole number. The number 7 and the text "7" name the same user.</summary>
    public string? NameIn(JsonElement claims) => Find(claims, UserClaim) is { ValueKind: JsonValueKind.Number } number
        && number.GetRawText() is var digits && digits.All(char.IsAsciiDigit) ? digits : Text(claims, UserClaim);

    /// <exception cref="TokenRefusal">The claims name nobody.</exception>
    public string UserOf(JsonElement claims)
    {
        if (NameIn(claims) is not { Length: > 0 and <= MaxNameLength } user || user.Any(char.IsControl))
            throw new TokenRefusal(
                $"its claim '{UserClaim}' is no name of 1 to {MaxNameLength} characters and no whole number: see authentication.oidc.userClaim");
        if (UserClaim == "email" && !Flag(claims, "email_verified")) throw new TokenRefusal($"the provider has not verified the address '{user}'");
        return user.StartsWith(ApiKey.UserPrefix, StringComparison.Ordinal) ? throw new TokenRefusal($"names like '{user}' belong to API keys") : user;
    }

    /// <exception cref="TokenRefusal">No role matches.</exception>
    public string RoleOf(JsonElement claims)
    {
        var name = string.Join('.', RoleClaim);
        var claim = Follow(claims, RoleClaim) ?? (RoleClaim is [var dotted] ? Follow(claims, dotted.Split('.')) : null)
            ?? throw Missing(claims, name);
        List<string> values = claim.ValueKind switch
        {
            JsonValueKind.Array => [.. claim.EnumerateArray().Select(TextOf)],
            JsonValueKind.Object => [.. claim.EnumerateObject().Where(IsGranted).Select(role => role.Name)],
            _ => name is "scope" or "scp" ? [.. TextOf(claim).Split(' ')] : [TextOf(claim)],
        };
        return Roles.FirstOrDefault(role => values.Contains(role.Value)).Role
            ?? throw new TokenRefusal($"authentication.oidc.roles has no role for its claim '{name}', which is {claim.GetRawText()}");
    }

    /// <summary>Zitadel writes <c>{"staff": {"ORGANIZATION": "DOMAIN"}}</c>. Any other value but true grants nothing.</summary>
    private static bool IsGranted(JsonProperty role) => role.Value.ValueKind == JsonValueKind.True
        || (role.Value.ValueKind == JsonValueKind.Object && role.Value.EnumerateObject().ToList() is [_, ..] grants
            && grants.TrueForAll(grant => grant.Value.ValueKind == JsonValueKind.String));

    private static TokenRefusal Missing(JsonElement claims, string name)
    {
        // Above 200 groups, Entra ID sends only a pointer to them.
        var isLeftOut = Follow(claims, ["_claim_names", name]) is not null || (name == "groups" && Flag(claims, "hasgroups"));
        return new TokenRefusal(isLeftOut
            ? $"the provider has left out its claim '{name}', as it does for a person with too many groups: use application roles, with the claim 'roles'"
            : $"it has no claim '{name}': let the provider add it, or change authentication.oidc.roleClaim");
    }

    private static JsonElement? Follow(JsonElement claims, IEnumerable<string> path) =>
        path.Aggregate((JsonElement?)claims, (holder, name) => holder is { ValueKind: JsonValueKind.Object } found ? Find(found, name) : null);

    private static string TextOf(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();
}
