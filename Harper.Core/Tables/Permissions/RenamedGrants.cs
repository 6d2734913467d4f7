using Harper.Core.Identity;

namespace Harper.Core.Permissions;

/// <summary>A role's permissions name tables, so a renamed table falls under the permissions of its new name.</summary>
internal static class RenamedGrants
{
    /// <summary>Whether a role could do anything with a table under its new name that it cannot do under the old one.</summary>
    public static bool WouldGrow(RolePermission role, DatabaseName database, TableName from, TableName to)
    {
        var (before, after) = (role.On(database, from), role.On(database, to));
        if (after.Granted == Grants.None) return false;
        if ((after.Granted & ~before.Granted) != Grants.None) return true;
        var policy = role.Rows.GetValueOrDefault((database.Value, from.Value));
        if (policy is not null && !TableRule.AreSame(policy, role.Rows.GetValueOrDefault((database.Value, to.Value)))) return true;
        if (after.Attributes is null) return before.Attributes is not null;
        return after.Attributes.Any(column => before.Missing(column.Key, isKey: false, column.Value) != Grants.None);
    }
}
