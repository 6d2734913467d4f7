using System.Collections.Concurrent;
using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Users;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.SignIn;
using Harper.Core.Time;

namespace Harper.Host.Security.SignIn;

/// <summary>Turns tokens of the provider and keys of programs into callers, each with a <see cref="Pass"/>. Safe for any thread.</summary>
/// <param name="provider">Null: none is named.</param>
internal sealed class Passes(UserStore users, ProviderTokens? provider, IClock clock)
{
    /// <summary>A signature costs more than the rest of a small request, so some thousand callers are remembered.</summary>
    private const int MostRememberedChars = 8 << 20, CharsOfCaller = 500;

    private readonly ConcurrentDictionary<string, Caller> _remembered = new();
    private readonly ConcurrentDictionary<string, (JsonElement Permission, RolePermission Allows)> _roles = new();
    private int _rememberedChars;

    public ProviderTokens? Provider => provider;

    public RefusedTokens Refused { get; } = new(clock);

    public Caller? Recall(string token) => _remembered.TryGetValue(token, out var caller) && caller.Pass!.Holds() ? caller : null;

    /// <summary>Null: the token names no issuer, so it may be one of this node's own.</summary>
    /// <exception cref="TokenRefusal">It lets nobody in.</exception>
    public async ValueTask<Caller?> ReadAsync(string token, CancellationToken cancellation)
    {
        if (ApiKey.UserOf(token) is { } user) return Remember(token, OfKey(user, token));
        var (head, claims) = ClaimJson.OfToken(token)
            ?? throw new TokenRefusal("it is neither an API key nor a signed JWT: a provider may give opaque tokens unless it is asked for an audience");
        if (JsonMembers.Find(claims, "iss") is null) return null;
        if (provider is null) throw new TokenRefusal("it comes from a provider, and this node has no authentication.oidc");
        var (ends, hasKey) = await provider.ProveAsync(token, head, claims, cancellation).ConfigureAwait(false);
        return Remember(token, OfClaims(provider.Config.Rules, claims, ends, hasKey));
    }

    /// <summary>Whose a token says that it is, which proves nothing.</summary>
    public string? NameIn(string token) =>
        ApiKey.UserOf(token) ?? (ClaimJson.OfToken(token) is var (_, claims) ? NameIn(claims) : null);

    private string? NameIn(JsonElement claims) => provider is null ? JsonMembers.Text(claims, "sub") : provider.Config.Rules.NameIn(claims);

    /// <summary>One who was let in earlier, with the role that it would get now; null: it would get none. The token may have ended since.</summary>
    public Caller? FindAgain(string user, string claims)
    {
        try
        {
            return user.StartsWith(ApiKey.UserPrefix, StringComparison.Ordinal) ? OfKey(user, null)
                : provider is not null && OfClaims(provider.Config.Rules, JsonElement.Parse(claims), null, null) is var caller && caller.User == user ? caller
                : null;
        }
        catch (TokenRefusal)
        {
            return null;
        }
    }

    private Caller OfClaims(ClaimRules rules, JsonElement claims, DateTimeOffset? ends, Func<bool>? hasKey)
    {
        var user = rules.UserOf(claims);
        if (users.Find(user) is not null) throw new TokenRefusal($"'{user}' is also the name of a user of this node: drop that user");
        return Admit(user, rules.RoleOf(claims), claims, ends, account => account is null, hasKey);
    }

    /// <param name="text">Null: the key was shown earlier.</param>
    private Caller OfKey(string user, string? text)
    {
        if (users.Find(user) is not { } account || ApiKey.Read(account.PasswordHash) is not { } key)
            throw new TokenRefusal("this node has no key of that name: it was withdrawn, or has not come here (replication.usersFromPeers)");
        if (text is not null && !key.Fits(text)) throw new TokenRefusal("the key of that name has another secret");
        if (!account.Active) throw new TokenRefusal("the key is not active");
        if (key.Ends is { } ends && ends.ToUnixTimeMilliseconds() <= clock.NowMs) throw TokenRefusal.Expired(ends);
        return Admit(
            user, account.Role, key.Claims, key.Ends, now => now is { Active: true } && (now.Role, now.PasswordHash) == (account.Role, account.PasswordHash));
    }

    /// <param name="fits">Whether the account of that name, or the lack of one, still lets the caller in.</param>
    private Caller Admit(string user, string role, JsonElement? claims, DateTimeOffset? ends, Func<UserAccount?, bool> fits, Func<bool>? hasKey = null)
    {
        var allows = RightsOf(role) ?? throw new TokenRefusal($"it stands for the role '{role}', which this node lacks: add the role here");
        var (endsMs, checkedAt) = (ends?.ToUnixTimeMilliseconds() ?? long.MaxValue, new object());
        return new Caller(user, allows.SuperUser) { Role = allows, Claims = claims, Pass = new Pass(role, ends, Holds) };

        bool Holds() => clock.NowMs < endsMs && hasKey?.Invoke() != false && (users.IsAt(checkedAt) || IsUnchanged());

        bool IsUnchanged()
        {
            try
            {
                var version = users.Version;
                if (!fits(users.Find(user)) || RightsOf(role) is not { } now || !(ReferenceEquals(now, allows) || now.IsSameAs(allows))) return false;
                checkedAt = version;
                return true;
            }
            catch (OperationError)
            {
                // The users cannot be read, as while the node stops.
                return false;
            }
        }
    }

    /// <summary>Thousands may have one role, so they share what is read from it.</summary>
    public RolePermission? RightsOf(string name) => users.FindRole(name) is not { Permission.ValueKind: JsonValueKind.Object } role ? null
        : _roles.TryGetValue(name, out var known) && JsonElement.DeepEquals(known.Permission, role.Permission) ? known.Allows
        : (_roles[name] = (role.Permission, role.Allows)).Allows;

    private Caller Remember(string token, Caller caller)
    {
        if (Interlocked.Add(ref _rememberedChars, token.Length + CharsOfCaller) > MostRememberedChars)
        {
            _rememberedChars = 0;
            _remembered.Clear();
        }

        return _remembered[token] = caller;
    }
}
