using System.Collections.Frozen;
using Harper.Core.Identity;
using Harper.Core.Permissions;

namespace Harper.Core.Sql.Postgres;

/// <summary>The permissions of one user's code while another user's SECURITY DEFINER function runs it (ADR 53).</summary>
internal static class AuthorLimits
{
    /// <summary>Stands for an author who is no active stored user, but who was allowed to change this database.</summary>
    public static RolePermission OfUnknownAuthor(string database) => new() { StructureDatabases = [database] };

    /// <summary>What the definer may do in the databases whose schema the author may change.</summary>
    public static RolePermission Apply(RolePermission definer, RolePermission author)
    {
        if (definer.SuperUser) return author;
        var databases = definer.StructureDatabases.Union(author.StructureDatabases)
            .Where(name => MayChange(definer, name) && MayChange(author, name));
        var operations = (definer.Operations ?? author.Operations)?.Where(name => author.Operations?.Contains(name) != false);
        return definer with
        {
            ClusterUser = definer.ClusterUser && author.ClusterUser,
            StructureUser = definer.StructureUser && author.StructureUser,
            StructureDatabases = databases.ToFrozenSet(),
            Tables = definer.Tables.Where(table => MayChange(author, table.Key.Database)).ToFrozenDictionary(),
            Operations = operations?.ToFrozenSet(),
        };
    }

    private static bool MayChange(RolePermission role, string database) => role.MayStructure(new DatabaseName(database));
}
