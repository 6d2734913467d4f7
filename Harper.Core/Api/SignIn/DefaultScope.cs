namespace Harper.Core.SignIn;

/// <summary>What pages ask for if the configuration names no scope. Entra ID, Auth0 and Okta give a refresh token only for <c>offline_access</c>.</summary>
internal static class DefaultScope
{
    private const string Offline = "offline_access";

    /// <param name="supported">The provider's <c>scopes_supported</c>. Empty: it does not say.</param>
    public static string Of(string issuer, IReadOnlyCollection<string> supported)
    {
        // Keycloak renews without that scope. With it, the refresh token would outlast the person's session and sign-out.
        var isKeycloak = new Uri(issuer).AbsolutePath.TrimEnd('/').Split('/') is [.., "realms", _];

        // Cognito refuses the whole sign-in for a scope that it does not list.
        var isUnlisted = supported.Count > 0 && !supported.Contains(Offline);
        return isKeycloak || isUnlisted ? "openid profile" : $"openid profile {Offline}";
    }
}
