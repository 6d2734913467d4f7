using System.Collections.Frozen;
using Harper.Core.Identity;

namespace Harper.Core.Permissions;

/// <summary>
/// What a role allows, read from its permission object (R-USR-03). What the object does not name is forbidden. The database <c>system</c> is for super_users
/// only, whatever a role says (R-INS-05).
/// </summary>
public sealed record RolePermission
{
    /// <summary>Allows nothing. A role that cannot be read has these permissions too.</summary>
    public static readonly RolePermission None = new();

    public static readonly RolePermission Super = new() { SuperUser = true };

    public bool SuperUser { get; init; }

    /// <summary>
    /// Whether the role is a <c>cluster_user</c>. Tokens carry this and answers show it. By itself it only allows the role to see the schema.
    /// </summary>
    public bool ClusterUser { get; init; }

    /// <summary>Whether the role may create and drop databases, tables and attributes everywhere, and write everywhere.</summary>
    public bool StructureUser { get; init; }

    /// <summary>The databases in which the role may create and drop tables and attributes, and write.</summary>
    public FrozenSet<string> StructureDatabases { get; init; } = [];

    /// <summary>
    /// The only operations that the role may call, with groups resolved. The list also allows operations for super_users, except those that
    /// <see cref="OperationGroups.MayDelegate"/> excludes. Null: there is no list.
    /// </summary>
    public FrozenSet<string>? Operations { get; init; }

    public FrozenDictionary<(string Database, string Table), TablePermission> Tables { get; init; } =
        FrozenDictionary<(string, string), TablePermission>.Empty;

    internal bool MayCreateTemporary { get; init; } = true;

    /// <summary>Whether the role may create, read and drop replication slots.</summary>
    internal bool MayReplicate { get; init; }

    /// <summary>The role as rules by row name it; null: it is no stored one.</summary>
    internal string? Id { get; init; }

    /// <summary>It is the <see cref="PublicRole"/>, which has only the public rows of its tables.</summary>
    internal bool IsPublic { get; init; }

    internal FrozenDictionary<(string Database, string Table), TableRule> Rows { get; init; } = FrozenDictionary<(string, string), TableRule>.Empty;

    /// <summary>Whether another role's permissions allow the same.</summary>
    public bool IsSameAs(RolePermission other) =>
        (SuperUser, ClusterUser, StructureUser) == (other.SuperUser, other.ClusterUser, other.StructureUser) && StructureDatabases.SetEquals(other.StructureDatabases)
        && (Operations is null ? other.Operations is null : other.Operations is { } listed && Operations.SetEquals(listed))
        && MayCreateTemporary == other.MayCreateTemporary && MayReplicate == other.MayReplicate
        && Id == other.Id && Rows.Count == other.Rows.Count && Rows.All(rule => TableRule.AreSame(rule.Value, other.Rows.GetValueOrDefault(rule.Key)))
        && Tables.Count == other.Tables.Count && Tables.All(table => other.Tables.TryGetValue(table.Key, out var same) && same.IsSameAs(table.Value));

    public bool MayStructure(DatabaseName database) => !database.IsForSuperUsers && (StructureUser || StructureDatabases.Contains(database.Value));

    public TablePermission On(DatabaseName database, TableName table)
    {
        if (SuperUser) return TablePermission.Everything;
        if (database.IsForSuperUsers) return TablePermission.Nothing;
        return MayStructure(database) ? TablePermission.Everything : Tables.GetValueOrDefault((database.Value, table.Value), TablePermission.Nothing);
    }

    /// <summary>Whether the role may see anything in a database. Otherwise the database does not exist for it.</summary>
    public bool Sees(DatabaseName database)
    {
        if (SuperUser) return true;
        if (database.IsForSuperUsers) return false;
        return ClusterUser || MayStructure(database) || Tables.Any(table => table.Key.Database == database.Value && table.Value.Visible);
    }

    /// <summary>Whether descriptions show a table to the role. A <c>cluster_user</c> sees it even without a grant on its records.</summary>
    public bool Sees(DatabaseName database, TableName table) => SuperUser || !database.IsForSuperUsers && ClusterUser || On(database, table).Visible;
}
