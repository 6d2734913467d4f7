using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Core.Sql;

/// <summary>What a statement can ask about the node and its caller, beyond records.</summary>
internal interface ISqlNode
{
    /// <summary>Decides which databases, tables and attributes exist for the caller.</summary>
    RolePermission Sight { get; }

    /// <summary>All of them, also those that the caller does not see.</summary>
    IEnumerable<DatabaseCatalog> Databases { get; }

    Guid NewId();

    /// <summary>Ends early, with an error, when the statement does.</summary>
    Task SleepAsync(double seconds);
}
