using System.Collections.Concurrent;
using System.Security.Claims;
using Harper.Actors.Users;
using Harper.Core.Operations;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Harper.Host.Security;

/// <summary>
/// Issues and reads tokens: JWTs signed with RS256, never another algorithm. They have the original's claims, and one more that ties a token to the password
/// for which it was issued.
/// </summary>
internal sealed class JwtTokens(TokenKeys keys, TimeSpan operationLife, TimeSpan refreshLife, TimeProvider time) : ITokenIssuer
{
    private const int MaxTokenChars = 8192;
    private const int MaxRemembered = 1024;
    private const string Credential = "cred";

    /// <summary>Tokens whose signature was checked, which costs more than the rest of a small request.</summary>
    private readonly ConcurrentDictionary<string, (object Keys, DateTime Expires, TokenClaims Claims)> _checked = new();

    /// <summary>Made on first use, so that a node without tokens does not load the library.</summary>
    private JsonWebTokenHandler Handler => field ??= new() { SetDefaultTimesOnTokenCreation = false, MaximumTokenSizeInBytes = MaxTokenChars };

    public string Issue(UserAccount account, UserRole? role, TokenUse use, TimeSpan? life = null, string? forRole = null)
    {
        var now = time.GetUtcNow();
        var claims = new Dictionary<string, object>
        {
            ["username"] = account.Username,
            ["super_user"] = role?.IsSuperUser is true,
            ["cluster_user"] = role?.Allows.ClusterUser is true,
        };
        if (forRole is not null) claims["role"] = forRole;
        claims["iat"] = now.ToUnixTimeSeconds();
        // The times of a token are whole seconds, so it can end up to one second early.
        claims["exp"] = now.Add(life ?? (use == TokenUse.Operation ? operationLife : refreshLife)).ToUnixTimeSeconds();
        claims["sub"] = SubjectOf(use);
        claims["jti"] = Guid.NewGuid().ToString("N");
        claims[Credential] = account.Credential;
        return Handler.CreateToken(new SecurityTokenDescriptor { Claims = claims, SigningCredentials = new SigningCredentials(KeyOf(keys.Get()), SecurityAlgorithms.RsaSha256) });
    }

    public async ValueTask<TokenClaims> ReadAsync(string token)
    {
        if (token.Length is 0 or > MaxTokenChars || keys.Find() is not { } pair) throw Invalid();
        if (Checked(token) is { } known) return known;
        var result = await Handler.ValidateTokenAsync(token, new TokenValidationParameters
        {
            ValidAlgorithms = [SecurityAlgorithms.RsaSha256],
            IssuerSigningKey = KeyOf(pair),
            // This node signs its tokens with its own keys, so there is no other issuer and no other audience to check.
            ValidateIssuer = false,
            ValidateAudience = false,
            RequireSignedTokens = true,
            RequireExpirationTime = true,
            LifetimeValidator = (_, expires, _, _) => expires > time.GetUtcNow().UtcDateTime
                ? true
                : throw new SecurityTokenExpiredException(),
        }).ConfigureAwait(false);
        if (result.Exception is SecurityTokenExpiredException) throw new OperationError(401, "token expired");
        if (!result.IsValid) throw Invalid();
        var claims = result.ClaimsIdentity;
        var read = Text(claims, "username") is { } username && UseOf(Text(claims, "sub") ?? Text(claims, ClaimTypes.NameIdentifier)) is { } use
            ? new TokenClaims(username, use, Text(claims, Credential), Text(claims, "role") ?? Text(claims, ClaimTypes.Role))
            : throw Invalid();
        if (_checked.Count >= MaxRemembered) _checked.Clear();
        _checked[token] = (pair, result.SecurityToken.ValidTo, read);
        return read;
    }

    public bool IsStillValid(string token) => Checked(token) is not null;

    private TokenClaims? Checked(string token) =>
        _checked.TryGetValue(token, out var known) && known.Keys == keys.Find() && known.Expires > time.GetUtcNow().UtcDateTime ? known.Claims : null;

    // Turns off the cache of signature providers, which would keep a key that was replaced.
    private static RsaSecurityKey KeyOf(System.Security.Cryptography.RSA pair) =>
        new(pair) { CryptoProviderFactory = new CryptoProviderFactory { CacheSignatureProviders = false } };

    private static string? Text(ClaimsIdentity claims, string name) => claims.FindFirst(name)?.Value;

    private static string SubjectOf(TokenUse use) => use == TokenUse.Operation ? "operation" : "refresh";

    private static TokenUse? UseOf(string? subject) => subject switch
    {
        "operation" => TokenUse.Operation,
        "refresh" => TokenUse.Refresh,
        _ => null,
    };

    private static OperationError Invalid() => new(401, "invalid token");
}
