using Harper.Core.Permissions;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>
/// What binding depends on besides the statement and its parameter types. Row-level security is no part of it, because each
/// execution applies the policies of its own caller.
/// </summary>
/// <param name="SchemaVersion">Changes with the schema of any database.</param>
internal readonly record struct BindingScope(long SchemaVersion, RolePermission Role, PgSettings Settings)
{
    public bool IsSameAs(in BindingScope other) => SchemaVersion == other.SchemaVersion && ReferenceEquals(Role, other.Role)
        && Settings.Database == other.Settings.Database && Settings.BindingKey == other.Settings.BindingKey;
}
