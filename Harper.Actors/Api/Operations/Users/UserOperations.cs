using System.Text.Json;
using Harper.Actors.Users;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.SignIn;

namespace Harper.Actors.Operations.Users;

/// <summary>Operations on the users of this node (R-USR-01, R-USR-06). A change holds from the next request on (R-OPS-12).</summary>
public sealed class UserOperations(IUserStore users, UserChanges changes) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("add_user", OperationAccess.SuperUser, AddUserArguments.Parse, AddAsync),
        OperationEntry.Of("alter_user", OperationAccess.SuperUser, AlterUserArguments.Parse, AlterAsync),
        OperationEntry.Of("drop_user", OperationAccess.SuperUser, ParseUsername, DropAsync),
        OperationEntry.Of("list_users", OperationAccess.SuperUser, _ => 0, (_, _, _) => List()),
        OperationEntry.Of("user_info", OperationAccess.Anyone, call => call.Caller, (caller, _, _) => Info(caller)),
    ];

    private static string ParseUsername(OperationCall call) =>
        call.Fields.Text("username") is { Length: > 0 } username ? username : throw OperationError.Bad("Username can't be blank");

    private async ValueTask<OperationAnswer> AddAsync(AddUserArguments arguments, OperationCall call, CancellationToken cancellation)
    {
        Require(arguments);
        var hash = await users.HashPasswordAsync(arguments.Password, cancellation).ConfigureAwait(false);
        return await changes.RunAsync(async () =>
        {
            await users.SaveAsync(new UserAccount(arguments.Username, Require(arguments).Id, arguments.Active, hash), cancellation).ConfigureAwait(false);
            string?[] warnings = [PasswordWarning(arguments.Username, arguments.Password), PrivilegeWarning(arguments.Username)];
            var warning = string.Join(". ", warnings.OfType<string>());
            return new OperationAnswer(200, writer =>
            {
                writer.WriteStartObject();
                writer.WriteString("message", $"{arguments.Username} successfully added");
                if (warning is not "") writer.WriteString("warning", warning);
                writer.WriteEndObject();
            });
        }, cancellation).ConfigureAwait(false);
    }

    /// <summary>Existing programs set weak passwords, so these are accepted.</summary>
    private string? PasswordWarning(string username, string? password) =>
        password is null ? null : PasswordRules.WhyWeak(password, username, changes.IsCommonPassword);

    /// <summary>That is intended after a restore, or if the user exists on other nodes, so it is no error.</summary>
    private string? PrivilegeWarning(string username) => changes.SqlPrivileges?.DatabasesNaming(username).ToList() is [_, ..] names
        ? $"This name already has SQL grants or owns objects in {string.Join(", ", names)}: "
            + "if they were meant for someone else, drop the user and add it again"
        : null;

    /// <summary>Called before the slow hashing, to refuse early, and again when no other change can come in between.</summary>
    private UserRole Require(AddUserArguments arguments)
    {
        var role = users.RoleCalled(arguments.Role) ?? throw OperationError.NotFound($"{arguments.Role} role not found");
        return users.Find(arguments.Username) is null ? role : throw new OperationError(409, $"User {arguments.Username} already exists");
    }

    private async ValueTask<OperationAnswer> AlterAsync(AlterUserArguments arguments, OperationCall call, CancellationToken cancellation)
    {
        var hash = arguments.Password is null ? null : await users.HashPasswordAsync(arguments.Password, cancellation).ConfigureAwait(false);
        return await changes.RunAsync(async () =>
        {
            var role = arguments.Role is null ? null : users.RoleCalled(arguments.Role);
            if (arguments.Role is not null && role is null) throw OperationError.NotFound($"Update failed.  Requested '{arguments.Role}' role not found.");
            if (users.Find(arguments.Username) is not { } account) return Updated(arguments.Username, false);
            if (account.IsKey && hash is not null) throw OperationError.Bad("A key has no password: drop it, and create another");
            if (arguments.Active is false || role is { IsSuperUser: false })
                changes.RequireAnotherSuperUser(users, other => other.Username == account.Username, $"change {account.Username}");
            await users.SaveAsync(account with
            {
                Role = role?.Id ?? account.Role,
                Active = arguments.Active ?? account.Active,
                PasswordHash = hash ?? account.PasswordHash,
                // A new password also ends the refresh token, to lock out anyone who knows the old password.
                RefreshToken = hash is null ? account.RefreshToken : null,
            }, cancellation).ConfigureAwait(false);
            return Updated(arguments.Username, true, PasswordWarning(arguments.Username, arguments.Password));
        }, cancellation).ConfigureAwait(false);
    }

    private async ValueTask<OperationAnswer> DropAsync(string username, OperationCall call, CancellationToken cancellation) =>
        await changes.RunAsync(async () =>
        {
            changes.RequireAnotherSuperUser(users, other => other.Username == username, $"drop {username}");
            if (users.Find(username) is { IsKey: false } && changes.SqlPrivileges is { } privileges)
            {
                await privileges.RevokeAsync(call.Caller, schema => AccountReferences.WithoutUser(schema, username), cancellation)
                    .ConfigureAwait(false);
            }

            return await users.RemoveAsync(username, cancellation).ConfigureAwait(false)
                ? OperationAnswer.Message($"{username} successfully deleted")
                : throw OperationError.NotFound($"User {username} does not exist");
        }, cancellation).ConfigureAwait(false);

    private ValueTask<OperationAnswer> List() => ValueTask.FromResult(new OperationAnswer(200, writer =>
    {
        writer.WriteStartArray();
        foreach (var account in users.List().Where(account => !account.IsKey)) UserJson.Write(writer, account, users.FindRole(account.Role));
        writer.WriteEndArray();
    }));

    private ValueTask<OperationAnswer> Info(Caller caller)
    {
        if (caller.Pass is { } pass && !(caller.Acting && users.Find(caller.User!) is not null))
            return ValueTask.FromResult(new OperationAnswer(200, writer => UserJson.Write(writer, caller, users.FindRole(pass.Role))));
        if (caller.User is not { } username || users.Find(username) is not { } account) throw OperationError.NotFound("user not found");
        return ValueTask.FromResult(new OperationAnswer(200, writer => UserJson.Write(writer, account, users.FindRole(account.Role))));
    }

    private static OperationAnswer Updated(string username, bool found, string? warning = null) => new(200, writer =>
    {
        writer.WriteStartObject();
        writer.WriteString("message", found ? "updated 1 of 1 records" : "updated 0 of 1 records");
        writer.WriteNumber("txn_time", 0);
        WriteNames(writer, "update_hashes", found ? username : null);
        WriteNames(writer, "skipped_hashes", found ? null : username);
        if (warning is not null) writer.WriteString("warning", warning);
        writer.WriteEndObject();
    });

    private static void WriteNames(Utf8JsonWriter writer, string name, string? only)
    {
        writer.WriteStartArray(name);
        if (only is not null) writer.WriteStringValue(only);
        writer.WriteEndArray();
    }
}
