using Harper.Core.Operations;

namespace Harper.Actors.Users;

/// <summary>Finds the role that a request means. A role that was renamed keeps its first name as its id.</summary>
internal static class RoleNames
{
    /// <exception cref="OperationError">409: the word stands for several roles.</exception>
    public static UserRole? RoleCalled(this IUserStore users, string word)
    {
        var found = users.ListRoles().Where(role => role.Id == word || role.Name == word).ToList();
        return found.Count <= 1 ? found.FirstOrDefault() : throw new OperationError(409,
            $"'{word}' stands for the roles {string.Join(" and ", found.Select(role => $"{role.Name} (id {role.Id})"))}: rename one with alter_role");
    }
}
