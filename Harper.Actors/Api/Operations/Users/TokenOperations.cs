using Harper.Actors.Users;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Users;

/// <summary>
/// Operations on tokens and sessions (R-USR-05, R-USR-07). Callers need not have logged in, because each operation checks credentials itself.
/// </summary>
public sealed class TokenOperations(IUserStore users, UserChanges changes, ITokenIssuer tokens, ISessions sessions) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        new("create_authentication_tokens", OperationAccess.Open, CreateAsync),
        new("refresh_operation_token", OperationAccess.Open, RefreshAsync),
        new("login", OperationAccess.Open, LoginAsync),
        new("logout", OperationAccess.Open, LogoutAsync),
    ];

    private async ValueTask<OperationAnswer> CreateAsync(OperationCall call, CancellationToken cancellation)
    {
        var life = TokenLife.Parse(call.Fields);
        var role = call.Fields.Text("role");
        var account = CredentialsOf(call.Fields) is { } credentials
            ? await VerifyAsync(call.Caller, credentials, "invalid credentials", cancellation).ConfigureAwait(false)
            : OfCaller(call.Caller);
        var operation = tokens.Issue(account, users.FindRole(account.Role), TokenUse.Operation, life, role);
        // A new refresh token ends the user's last one and has to be stored. Without it a log-in disturbs no program, and needs no room on the disk.
        if (call.Fields.Flag("operation_token_only")) return Answer(operation);
        var refresh = tokens.Issue(account, users.FindRole(account.Role), TokenUse.Refresh, null, role);
        await changes.RunAsync(async () =>
        {
            // The password may have changed while the tokens were signed.
            if (users.Find(account.Username) is not { } now || now.Credential != account.Credential) throw new OperationError(401, "invalid credentials");
            await users.SaveAsync(now with { RefreshToken = UserAccount.HashToken(refresh) }, cancellation).ConfigureAwait(false);
            return OperationAnswer.Message("");
        }, cancellation).ConfigureAwait(false);
        return Answer(operation, refresh);
    }

    /// <summary>The fields that hold the name and password: those of the call, or those under <c>authorization</c>. Null: the call has none.</summary>
    private static OperationFields? CredentialsOf(OperationFields fields)
    {
        if (!fields.Has("username") && !fields.Has("password"))
            return fields.Raw("authorization") is { Span: [(byte)'{', ..] } inner ? CredentialsOf(OperationFields.ParseObject(inner)) : null;
        foreach (var name in (ReadOnlySpan<string>)["username", "password"])
            if (fields.Text(name) is "") throw OperationError.Bad($"'{name}' is not allowed to be empty");
        return fields;
    }

    private async ValueTask<OperationAnswer> RefreshAsync(OperationCall call, CancellationToken cancellation)
    {
        var token = call.Fields.Text("refresh_token") ?? call.Caller.Bearer;
        if (string.IsNullOrEmpty(token))
            throw call.Caller.IsNobody ? new OperationError(401, "Must login") : OperationError.Bad("'refresh_token' is required");
        var claims = await tokens.ReadAsync(token).ConfigureAwait(false);
        if (claims.Use != TokenUse.Refresh || claims.Role is not null) throw Invalid();
        var account = users.Find(claims.Username);
        if (account is not { Active: true } || account.Credential != claims.Credential || !account.HoldsRefreshToken(token)) throw Invalid();
        return Answer(tokens.Issue(account, users.FindRole(account.Role), TokenUse.Operation));
    }

    private static OperationAnswer Answer(string operation, string? refresh = null) => new(200, writer =>
    {
        writer.WriteStartObject();
        writer.WriteString("operation_token", operation);
        if (refresh is not null) writer.WriteString("refresh_token", refresh);
        writer.WriteEndObject();
    });

    private async ValueTask<OperationAnswer> LoginAsync(OperationCall call, CancellationToken cancellation)
    {
        var account = await VerifyAsync(call.Caller, call.Fields, "Login failed", cancellation).ConfigureAwait(false);
        var session = await sessions.BeginAsync(account, cancellation).ConfigureAwait(false);
        return OperationAnswer.Message("Login successful") with { Session = session };
    }

    private async ValueTask<OperationAnswer> LogoutAsync(OperationCall call, CancellationToken cancellation)
    {
        if (call.Caller.Session is { } session) await sessions.EndAsync(session, cancellation).ConfigureAwait(false);
        return OperationAnswer.Message("Logout successful") with { Session = "" };
    }

    /// <exception cref="OperationError">401, in the same words for a wrong user and a wrong password.</exception>
    private async ValueTask<UserAccount> VerifyAsync(Caller caller, OperationFields credentials, string refusal, CancellationToken cancellation)
    {
        if (caller.Acting) throw OperationError.Forbidden("Who acts for another user cannot log in");
        var account = credentials.Text("username") is { } username ? users.Find(username) : null;
        var password = credentials.Text("password") ?? "";
        var right = await users.VerifyAsync(account, password, cancellation).ConfigureAwait(false);

        // The check replaces an outdated hash, and tokens and sessions must be of the new one.
        if (right && users.Find(account!.Username) is { } now && now.PasswordHash != account.PasswordHash)
            (account, right) = (now, await users.VerifyAsync(now, password, cancellation).ConfigureAwait(false));
        if (!right || account is null) throw new OperationError(401, refusal);
        return account.Active ? account : throw new OperationError(401, "Cannot complete request: User is inactive");
    }

    /// <summary>A caller that acts for another user gets no token, neither its own nor the other's: it would allow more than the call does.</summary>
    private UserAccount OfCaller(Caller caller)
    {
        if (caller.Acting) throw OperationError.Forbidden("Who acts for another user cannot get tokens");
        if (caller.Pass is not null) throw OperationError.Forbidden("A key or a provider's token is not exchanged for other tokens: send it with each call");
        var account = caller.User is { } user ? users.Find(user) : caller is { SuperUser: true, Node: null } ? FirstAdministrator() : null;
        return account is { Active: true } ? account : throw new OperationError(401, "Must login");
    }

    /// <summary>Stands for the super_user without a name, who calls from the node's own machine.</summary>
    private UserAccount? FirstAdministrator() =>
        users.List().Where(account => account is { Active: true, IsKey: false } && users.FindRole(account.Role)?.IsSuperUser is true)
            .MinBy(account => account.CreatedTime);

    private static OperationError Invalid() => new(401, "invalid token");
}
