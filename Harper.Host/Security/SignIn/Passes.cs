using System.Collections.Concurrent;
using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Users;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.SignIn;
using Harper.Core.Time;
using Harper.Host.Security.People;

namespace Harper.Host.Security.SignIn;

/// <summary>Turns tokens of the provider or of people, and keys of programs, into callers, each with a <see cref="Pass"/>. Safe for any thread.</summary>
/// <param name="provider">Null: none is named.</param>
internal sealed class Passes(UserStore users, ProviderTokens? provider, PersonSessions people, IClock clock)
{
    /// <summary>A signature costs more than the rest of a small request, so some thousand callers are remembered.</summary>
    private const int MostRememberedChars = 8 << 20, CharsOfCaller = 500;

    private readonly ConcurrentDictionary<string, Caller> _remembered = new();
    private readonly ConcurrentDictionary<string, (JsonElement Permission, RolePermission Allows)> _roles = new();
    private int _rememberedChars;

    public ProviderTokens? Provider => provider;

    public PersonSessions People => people;

    public RefusedTokens Refused { get; } = new(clock);

    public Caller? Recall(string token) => _remembered.TryGetValue(token, out var caller) && caller.Pass!.Holds() ? caller : null;

    /// <summary>Null: the token names no issuer, so it may be one of this node's own.</summary>
    /// <exception cref="TokenRefusal">It lets nobody in.</exception>
    public async ValueTask<Caller?> ReadAsync(string token, CancellationToken cancellation)
    {
        if (ApiKey.UserOf(token) is { } user) return Remember(token, OfKey(user, token));
        if (SessionTicket.OfToken(token) is { } session) return Remember(token, await OfSessionAsync(session, cancellation).ConfigureAwait(false));
        var (head, claims) = ClaimJson.OfToken(token)
            ?? throw new TokenRefusal("it is neither an API key nor a signed JWT: a provider may give opaque tokens unless it is asked for an audience");
        if (JsonMembers.Find(claims, "iss") is null) return null;
        if (provider is null) throw new TokenRefusal("it comes from a provider, and this node has no authentication.oidc");
        var (ends, hasKey) = await provider.ProveAsync(token, head, claims, cancellation).ConfigureAwait(false);
        return Remember(token, OfClaims(provider.Config.Rules, claims, ends, hasKey));
    }

    /// <summary>Whose a token says that it is, which proves nothing.</summary>
    public string? NameIn(string token) =>
        ApiKey.UserOf(token) ?? SessionTicket.OfToken(token)?.User ?? (ClaimJson.OfToken(token) is var (_, claims) ? NameIn(claims) : null);

    private string? NameIn(JsonElement claims) => provider is null ? JsonMembers.Text(claims, "sub") : provider.Config.Rules.NameIn(claims);

    /// <summary>One who was let in earlier, with the role that it would get now; null: it would get none. The token may have ended since.</summary>
    public Caller? FindAgain(string user, string claims)
    {
        try
        {
            return user.StartsWith(ApiKey.UserPrefix, StringComparison.Ordinal) ? OfKey(user, null)
                : user.StartsWith(PersonName.Mark) && people.IsOwned(user) ? OfPerson(user, people.Roles.Of(user), null, null, null)
                : provider is not null && OfClaims(provider.Config.Rules, JsonElement.Parse(claims), null, null) is var caller && caller.User == user ? caller
                : null;
        }
        catch (TokenRefusal)
        {
            return null;
        }
    }

    /// <summary>The person of a session; null: it lets nobody in any more.</summary>
    public async ValueTask<Caller?> FindAgainAsync(SessionTicket session, CancellationToken cancellation)
    {
        try
        {
            return await OfSessionAsync(session, cancellation).ConfigureAwait(false);
        }
        catch (TokenRefusal)
        {
            return null;
        }
    }

    /// <summary>Null: this node lets people in.</summary>
    public string? WhyNoPeople() =>
        people.Role is not { } role ? "this node has no authentication.signUp.role"
        : RightsOf(role) is not { } rights ? $"this node lacks the role '{role}', which authentication.signUp.role names"
        : Person.MayHave(rights) ? null
        : $"the role '{role}' allows more than work on records: name another in authentication.signUp.role";

    private async ValueTask<Caller> OfSessionAsync(SessionTicket session, CancellationToken cancellation)
    {
        if (WhyNoPeople() is { } reason) throw new TokenRefusal(reason);
        var (ends, role, holds) = await people.ProveAsync(session, cancellation).ConfigureAwait(false);
        return OfPerson(session.User, role, session, ends, holds);
    }

    private Caller OfPerson(string user, string? role, SessionTicket? session, DateTimeOffset? ends, Func<bool>? holds)
    {
        if (users.Find(user) is not null) throw new TokenRefusal($"'{user}' is also the name of a user of this node: drop that user");
        if (WhyNoPeople() is { } reason) throw new TokenRefusal(reason);
        var caller = Admit(user, role!, null, ends, account => account is null, holds, session);

        // The rights are judged as they were given, since the role may have changed meanwhile.
        return Person.MayHave(caller.Role!) ? caller
            : throw new TokenRefusal($"the role '{role}' allows more than work on records: assign another with set_person_role");
    }

    private Caller OfClaims(ClaimRules rules, JsonElement claims, DateTimeOffset? ends, Func<bool>? hasKey)
    {
        var user = rules.UserOf(claims);
        if (user.StartsWith(PersonName.Mark) && people.IsInUse) throw new TokenRefusal($"names like '{user}' belong to people who have signed up");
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
    /// <param name="isBacked">Whether the signing key or the session is still there.</param>
    private Caller Admit(
        string user, string role, JsonElement? claims, DateTimeOffset? ends, Func<UserAccount?, bool> fits, Func<bool>? isBacked = null,
        SessionTicket? session = null)
    {
        var allows = RightsOf(role) ?? throw new TokenRefusal($"it stands for the role '{role}', which this node lacks: add the role here");
        var (endsMs, checkedAt) = (ends?.ToUnixTimeMilliseconds() ?? long.MaxValue, new object());
        return new Caller(user, allows.SuperUser) { Role = allows, Claims = claims, Pass = new Pass(role, ends, Holds) { Session = session } };

        bool Holds() => clock.NowMs < endsMs && isBacked?.Invoke() != false && (users.IsAt(checkedAt) || IsUnchanged());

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
