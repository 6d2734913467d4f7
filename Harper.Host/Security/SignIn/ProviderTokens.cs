using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.SignIn;
using Harper.Core.Time;
using Harper.Host.Configuration;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Host.Security.SignIn;

/// <summary>Proves that the provider has made a token for this cluster and for now. A key or a URL in the token itself is never used.</summary>
internal sealed class ProviderTokens(OidcConfig config, ProviderKeys keys, IClock clock)
{
    /// <summary>The provider's clock may be ahead, and a token is used as soon as it is made. Its end gets no such allowance.</summary>
    private const int AheadSeconds = 60;

    private const int MostWaiting = 2000;

    private readonly JsonWebTokenHandler _handler = new();
    private int _waiting;

    public OidcConfig Config => config;

    public ProviderKeys Keys => keys;

    /// <returns>The end of the token, and a test whether the provider still has its key.</returns>
    /// <exception cref="TokenRefusal">There is no such proof.</exception>
    public async Task<(DateTimeOffset Ends, Func<bool> HasKey)> ProveAsync(string token, JsonElement head, JsonElement claims, CancellationToken cancellation)
    {
        var (id, algorithm) = (Text(head, "kid"), Text(head, "alg") ?? "");
        if (Text(claims, "iss") is var issuer && issuer != config.Issuer) throw new TokenRefusal($"its issuer is '{issuer}', not '{config.Issuer}'");
        if (!config.Algorithms.Contains(algorithm))
            throw new TokenRefusal($"its algorithm is '{algorithm}', and allowed are {string.Join(", ", config.Algorithms)}");
        if (Find(head, "crit") is not null || Find(claims, "cnf") is not null)
            throw new TokenRefusal("it has 'crit' or 'cnf', whose demands this node cannot check: let the provider issue plain bearer tokens");
        var ends = EndOf(claims);
        await keys.Tried.WaitAsync(cancellation).ConfigureAwait(false);
        if (await SignerAsync(token, claims, id, algorithm).ConfigureAwait(false) is not { } signer)
        {
            await AwaitKeysAsync(cancellation).ConfigureAwait(false);
            signer = await SignerAsync(token, claims, id, algorithm).ConfigureAwait(false) ?? throw Unsigned(id, algorithm);
        }

        return (ends, Watch(signer));
    }

    private Func<bool> Watch(string signer)
    {
        KeySet? holder = null;
        return () => keys.Current is var now && (now == holder || (now!.ByContent.ContainsKey(signer) && (holder = now) is not null));
    }

    private DateTimeOffset EndOf(JsonElement claims)
    {
        var now = clock.NowMs / 1000;
        if (Number(claims, "exp") is not { } seconds) throw new TokenRefusal("it has no 'exp', and would hold for ever");
        var ends = DateTimeOffset.FromUnixTimeSeconds((long)Math.Clamp(seconds, 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds()));
        if (ends.ToUnixTimeSeconds() <= now) throw TokenRefusal.Expired(ends);
        return Find(claims, "nbf") is null || Number(claims, "nbf") <= now + AheadSeconds
            ? ends : throw new TokenRefusal("it does not hold yet ('nbf'): compare the clocks of the provider and of this node");
    }

    /// <summary>The content of the key that has signed the token; null: none that this node has.</summary>
    private async Task<string?> SignerAsync(string token, JsonElement claims, string? id, string algorithm)
    {
        // A token that has 'aud' is meant for that audience alone, whichever client has asked for it.
        var substitute = Find(claims, "aud") is null ? config.AudienceClaim : null;
        foreach (var (content, key) in keys.Current?.For(id, algorithm) ?? [])
        {
            var result = await _handler.ValidateTokenAsync(token, new TokenValidationParameters
            {
                IssuerSigningKey = key,
                ValidAlgorithms = config.Algorithms,
                ValidIssuer = config.Issuer,
                ValidAudience = config.Audience,
                AudienceValidator = substitute is null ? null : (_, _, _) => Text(claims, substitute) == config.Audience,
                IgnoreTrailingSlashWhenValidatingAudience = false,
                LifetimeValidator = (_, expires, _, _) => expires is not null,
            }).ConfigureAwait(false);
            if (result.IsValid) return content;
            if (result.Exception is SecurityTokenInvalidAudienceException) throw ForOthers(claims, substitute ?? "aud");
            if (result.Exception is not SecurityTokenInvalidSignatureException) throw new TokenRefusal($"it is malformed: {result.Exception.GetType().Name}");
        }

        return null;
    }

    private async Task AwaitKeysAsync(CancellationToken cancellation)
    {
        try
        {
            if (Interlocked.Increment(ref _waiting) > MostWaiting) throw Undecided("too many tokens wait for new keys");
            await keys.FetchAsync().WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private TokenRefusal ForOthers(JsonElement claims, string claim) => new(Find(claims, claim) is { } found
        ? $"its audience is {found.GetRawText()}, not '{config.Audience}': let the provider put that into '{claim}'"
        : $"its audience is missing, not '{config.Audience}': let the provider add '{claim}', or name another claim in authentication.oidc.audienceClaim");

    private TokenRefusal Unsigned(string? id, string algorithm) =>
        keys.Current?.For(id, algorithm).Any() == true ? new TokenRefusal("its signature is wrong")
        : keys.Problem is { } problem ? Undecided($"this node lacks its key '{id}', and cannot ask the provider: {problem}")
        : new TokenRefusal($"the provider has no key '{id}' for {algorithm}: it was withdrawn, is too weak, or never was the provider's");

    /// <summary>The token may be good, so its bearer is sent to another node, and not to the provider for a new one.</summary>
    private static TokenRefusal Undecided(string reason) => new(reason)
    {
        Answer = new OperationError(503, "This node cannot get the key of the token from the provider: try again, or at another node")
        {
            RetryAfterSeconds = 5,
            Case = WriteCase.Unavailable,
        },
    };
}
