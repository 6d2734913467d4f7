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

    /// <exception cref="TokenRefusal">The claims name nobody.</exception>
    public string UserOf(JsonElement claims)
    {
        if (Text(claims, UserClaim) is not { Length: > 0 and <= MaxNameLength } user || user.Any(char.IsControl))
            throw new TokenRefusal($"its claim '{UserClaim}' is no name of 1 to {MaxNameLength} characters: see authentication.oidc.userClaim");
        if (UserClaim == "email" && !Flag(claims, "email_verified")) throw new TokenRefusal($"the provider has not verified the address '{user}'");
        return user.StartsWith(ApiKey.UserPrefix, StringComparison.Ordinal) ? throw new TokenRefusal($"names like '{user}' belong to API keys") : user;
    }

    /// <exception cref="TokenRefusal">No role matches.</exception>
    public string RoleOf(JsonElement claims)
    {
        var name = string.Join('.', RoleClaim);
        var claim = Follow(claims, RoleClaim) ?? (RoleClaim is [var dotted] ? Follow(claims, dotted.Split('.')) : null)
            ?? throw new TokenRefusal($"it has no claim '{name}': let the provider add it, or change authentication.oidc.roleClaim");
        List<string> values = claim.ValueKind == JsonValueKind.Array ? [.. claim.EnumerateArray().Select(TextOf)]
            : name is "scope" or "scp" ? [.. TextOf(claim).Split(' ')] : [TextOf(claim)];
        return Roles.FirstOrDefault(role => values.Contains(role.Value)).Role
            ?? throw new TokenRefusal($"authentication.oidc.roles has no role for its claim '{name}', which is {claim.GetRawText()}");
    }

    private static JsonElement? Follow(JsonElement claims, IEnumerable<string> path) =>
        path.Aggregate((JsonElement?)claims, (holder, name) => holder is { ValueKind: JsonValueKind.Object } found ? Find(found, name) : null);

    private static string TextOf(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();
}
