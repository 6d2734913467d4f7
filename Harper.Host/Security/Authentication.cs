using System.Net;
using System.Text;
using Harper.Actors.Operations;
using Harper.Actors.Peers;
using Harper.Actors.Users;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.SignIn;
using Harper.Host.Configuration;
using Harper.Host.Logging;
using Harper.Host.Security.SignIn;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Security;

/// <summary>
/// Finds out who calls (R-OPS-05), by password, token, session or client certificate, each checked against the users as they are now. Refusals are thrown as
/// 401. For passwords and tokens they have the original's texts, which do not say whether a user exists.
/// </summary>
internal sealed class Authentication(
    UserStore users, ITokenIssuer tokens, ISessions sessions, Passes passes, AuthenticationConfig config, ILogger<Authentication> log) : IPeerCredentials
{
    public const int MaxHeaderChars = 16 * 1024;
    private const int MaxLoggedChars = 250;

    /// <summary>The caller who is super_user without a name: on the domain socket, and from this machine if the operator allows it.</summary>
    public static readonly Caller Local = new(null, SuperUser: true);

    private readonly RecentLogIns _recent = new(config.CacheTtl);

    public Passes Passes => passes;

    public AuditLog Audit { get; init; } = AuditLog.Off;

    /// <summary>Identifies an HTTP caller.</summary>
    /// <param name="remote">Null for the domain socket, whose callers are super_user.</param>
    /// <param name="session">The content of the session's cookie.</param>
    /// <param name="certified">The user that the client's certificate names; null if there is no certificate or it names no user.</param>
    /// <exception cref="OperationError">401: the caller shows no credentials, or wrong ones.</exception>
    public async ValueTask<Caller> AuthenticateAsync(
        string? authorization, IPAddress? remote, CancellationToken cancellation, string? session = null, string? certified = null, string api = "http")
    {
        var caller = await IdentifyAsync(authorization, remote, cancellation, session, certified, api).ConfigureAwait(false);
        return caller.IsNobody ? throw new OperationError(401, "Must login") : caller;
    }

    /// <summary>Identifies an HTTP caller; gives <see cref="Caller.Nobody"/> if the caller shows no credentials.</summary>
    public ValueTask<Caller> IdentifyAsync(
        string? authorization, IPAddress? remote, CancellationToken cancellation, string? session = null, string? certified = null, string api = "http")
    {
        if (!string.IsNullOrEmpty(authorization))
            return FindRecent(authorization) is { } known ? new(known.Caller) : FromHeaderAsync(authorization, AuditSource.Of(api, remote), cancellation);
        if (session is not null && FromSession(session) is { } caller) return new ValueTask<Caller>(caller);
        if (certified is not null) return new ValueTask<Caller>(FromCertificate(certified, AuditSource.Of(api, remote)));
        if (remote is null || config.AuthorizeLocal && IsLoopback(remote)) return new ValueTask<Caller>(Local);
        return new ValueTask<Caller>(Caller.Nobody);
    }

    /// <summary>A user with the rights that it has now; null: it is gone, or not active.</summary>
    public Caller? Find(string username) => users.Find(username) is { Active: true, IsKey: false } account ? CallerOf(account) : null;

    /// <inheritdoc cref="LastingRights"/>
    public Func<bool> RightsOf(Caller caller) => LastingRights.Of(users, sessions, caller);

    /// <inheritdoc cref="RecentLogIns"/>
    public RecentLogIn? FindRecent(string header) => _recent.Find(header);

    /// <summary>Identifies a peer on a socket between nodes, never by its address (D28).</summary>
    ValueTask<Caller?> IPeerCredentials.AuthenticateAsync(string authorization, CancellationToken cancellation) =>
        ((IPeerCredentials)this).AuthenticateAsync(authorization, remote: null, cancellation);

    async ValueTask<Caller?> IPeerCredentials.AuthenticateAsync(string authorization, IPAddress? remote, CancellationToken cancellation)
    {
        var source = AuditSource.Of("replication", remote);
        try
        {
            // Such a socket would outlast a pass.
            return await FromHeaderAsync(authorization, source, cancellation).ConfigureAwait(false) is { Pass: null } user
                ? user with { PeerAddress = remote } : null;
        }
        catch (OperationError refused) when (refused.Status is 401 or 403)
        {
            return null;
        }
    }

    /// <summary>The token in a header, under each of the names that clients give it; null if the header holds no token.</summary>
    public static string? TokenOf(string header)
    {
        var space = header.IndexOf(' ', StringComparison.Ordinal);
        if (space < 0) return header.StartsWith("eyJ", StringComparison.Ordinal) ? header : null;
        var scheme = header.AsSpan(0, space);
        return scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase) || scheme.Equals("Token", StringComparison.OrdinalIgnoreCase)
            ? header[(space + 1)..].Trim()
            : null;
    }

    /// <summary>Whether a password has the form of a token or a key.</summary>
    public static bool IsToken(string password) => (TokenOf(password) == password && password.AsSpan().Count('.') == 2) || ApiKey.UserOf(password) is not null
        || SessionTicket.OfToken(password) is not null;

    private async ValueTask<Caller> FromHeaderAsync(string header, AuditSource source, CancellationToken cancellation)
    {
        if (header.Length > MaxHeaderChars) throw new OperationError(401, "Login failed");
        if (TokenOf(header) is { } token)
            return await FromPassAsync(header, token, source, cancellation).ConfigureAwait(false)
                ?? await FromTokenAsync(header, token, source).ConfigureAwait(false);
        if (header.Trim().Equals("Bearer", StringComparison.OrdinalIgnoreCase)) throw new OperationError(401, "invalid token");
        if (!header.StartsWith("Basic ", StringComparison.OrdinalIgnoreCase)) throw new OperationError(401, "Must login");
        var (username, password) = ReadBasic(header.AsSpan("Basic ".Length).Trim());
        if (ApiKey.UserOf(password) is not null) return (await FromPassAsync(header, password, source, cancellation).ConfigureAwait(false))!;

        var version = users.Version;
        var account = users.Find(username);
        // The password is checked first, because only the owner of an account may learn that it is inactive.
        if (!await users.VerifyAsync(account, password, cancellation).ConfigureAwait(false)) throw Refused(username, source, "Login failed");
        if (!account!.Active) throw Refused(username, source, "Cannot complete request: User is inactive");
        var caller = CallerOf(account);
        if (config.LogSuccessful) log.Log(LogLevel.Information, LogSeverity.Notify, "User {Username} logged in", username);
        else _recent.Add(header, caller, () => users.IsAt(version));
        return caller;
    }

    /// <summary>Null: the token is not a provider's, a person's or a key.</summary>
    private async ValueTask<Caller?> FromPassAsync(string header, string token, AuditSource source, CancellationToken cancellation)
    {
        try
        {
            if (passes.Recall(token) is not { } caller)
            {
                if (tokens.IsStillValid(token) || await passes.ReadAsync(token, cancellation).ConfigureAwait(false) is not { } read) return null;
                caller = read;
                if (config.LogSuccessful) log.Log(LogLevel.Information, LogSeverity.Notify, "User {Username} logged in", caller.User);
            }
            _recent.Add(header, caller, caller.Pass!.Holds);
            return caller;
        }
        catch (TokenRefusal refusal)
        {
            if (passes.Refused.Note(passes.NameIn(token), refusal.Message) is { Name: { } name } noted) LogRefusal(name, noted.Reason);
            Audit.WriteFailedLogin(passes.NameIn(token), source);
            throw refusal.Answer;
        }
    }

    /// <summary>A token is valid while its user exists, is active, and has the password for which the token was issued.</summary>
    private async ValueTask<Caller> FromTokenAsync(string header, string token, AuditSource source)
    {
        var version = users.Version;
        TokenClaims claims;
        try
        {
            claims = await tokens.ReadAsync(token).ConfigureAwait(false);
        }
        catch (OperationError refusal) when (refusal.Status is 401 or 403)
        {
            Audit.WriteFailedLogin(null, source);
            throw;
        }

        if (claims.Use != TokenUse.Operation || claims.Role is not null) throw new OperationError(401, "invalid token");
        if (users.Find(claims.Username) is not { } account || account.Credential != claims.Credential) throw Refused(claims.Username, source, "invalid token");
        var caller = account.Active ? CallerOf(account) : throw Refused(claims.Username, source, "Cannot complete request: User is inactive");
        _recent.Add(header, caller, () => users.IsAt(version) && tokens.IsStillValid(token));
        return caller;
    }

    /// <summary>The user of a session; null for an old cookie. That is no failed log-in, only a caller who is not logged in.</summary>
    private Caller? FromSession(string session) =>
        sessions.Find(session) is { } found && users.Find(found.Username) is { Active: true } account && account.Credential == found.Credential
            ? CallerOf(account) with { Session = session }
            : null;

    private Caller FromCertificate(string username, AuditSource source)
    {
        if (users.Find(username) is not { IsKey: false } account)
            throw Refused(username, source, $"The client certificate stands for '{username}', who is no user of this node");
        if (!account.Active) throw Refused(username, source, "Cannot complete request: User is inactive");
        return CallerOf(account);
    }

    private Caller CallerOf(UserAccount account)
    {
        var role = passes.RightsOf(account.Role) ?? RolePermission.None;
        return new Caller(account.Username, role.SuperUser) { Role = role };
    }

    /// <summary>Records a failed login. Some clients send a token as the user name, which must not reach the audit line.</summary>
    public OperationError Refused(string username, AuditSource source, string reason)
    {
        LogRefusal(username, reason);
        Audit.WriteFailedLogin(IsToken(username) ? null : username, source);
        return new OperationError(401, reason);
    }

    /// <summary>Logs a refusal, if the operator has asked for that.</summary>
    private void LogRefusal(string username, string reason)
    {
        if (config.LogFailed) log.Log(LogLevel.Warning, LogSeverity.Notify, "User {Username} was refused: {Reason}", username[..Math.Min(username.Length, MaxLoggedChars)], reason);
    }

    private static (string Username, string Password) ReadBasic(ReadOnlySpan<char> encoded)
    {
        Span<byte> bytes = new byte[encoded.Length];
        if (!Convert.TryFromBase64Chars(encoded, bytes, out var length)) throw new OperationError(401, "Invalid character");
        var text = Encoding.UTF8.GetString(bytes[..length]);
        var colon = text.IndexOf(':');
        if (colon < 0) throw new OperationError(401, "Login failed");
        return (text[..colon], text[(colon + 1)..]);
    }

    private static bool IsLoopback(IPAddress address) => IPAddress.IsLoopback(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);
}
