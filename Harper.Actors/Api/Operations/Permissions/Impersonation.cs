using System.Text.Json;
using Harper.Actors.Users;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Actors.Operations.Permissions;

/// <summary>
/// Lets a super_user act for another user or role, to see what they may do (R-USR-09). The result never has the rights of a super_user, so the call can do less
/// than its caller could without it. (Version 4.7 of the original ignores the field and runs the call as the caller.)
/// </summary>
internal static class Impersonation
{
    private const string Forms = "'impersonate' must be an object with 'username', 'role_name' or 'role': {'permission': {...}}";

    public static Caller Resolve(Caller caller, JsonElement wanted, IUserStore? users)
    {
        if (!caller.SuperUser || caller.Node is not null) throw OperationError.Forbidden("Only 'super_user' roles may impersonate");
        if (wanted.ValueKind != JsonValueKind.Object) throw OperationError.Bad(Forms);
        var hasClaims = wanted.TryGetProperty("claims", out var claims);
        if (hasClaims && claims.ValueKind != JsonValueKind.Object) throw OperationError.Bad("'claims' of 'impersonate' must be an object");
        var other = Find(caller, wanted, users);
        return (other with { User = Text(wanted, "user") ?? other.User, Claims = hasClaims ? claims.Clone() : null, Pass = caller.Pass }).HeldTo(caller.Rules);
    }

    private static Caller Find(Caller caller, JsonElement wanted, IUserStore? users)
    {
        if (Text(wanted, "username") is { } username)
        {
            var account = users?.Find(username) ?? throw OperationError.NotFound($"User {username} does not exist");
            if (!account.Active) throw new OperationError(403, $"User {username} is inactive");
            return As(account.Username, users.FindRole(account.Role)?.Allows ?? RolePermission.None);
        }
        if (Text(wanted, "role_name") is { } role)
            return As(caller.User, (users?.RoleCalled(role) ?? throw OperationError.NotFound($"{role} role not found")).Allows);
        if (wanted.TryGetProperty("role", out var given) && given.ValueKind == JsonValueKind.Object && given.TryGetProperty("permission", out var permission))
            return As(caller.User, RolePermissionReader.Read(permission));
        throw OperationError.Bad(Forms);
    }

    private static Caller As(string? user, RolePermission role) => new(user, SuperUser: false) { Acting = true, Role = role with { SuperUser = false } };
}
