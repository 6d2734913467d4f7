using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Core.Permissions;

/// <summary>
/// Says what a role needs on tables for an operation of super_users that it lists. The list lets the role call the operation, and gives it no record that
/// its tables do not give.
/// </summary>
internal static class ListedOperations
{
    /// <summary>Null: allowed.</summary>
    /// <param name="operation">The operation's name in the catalogue.</param>
    /// <param name="tablesOf">Returns the tables that a database has now.</param>
    public static AccessRefusal? Decide(RolePermission role, string operation, OperationFields fields, Func<DatabaseName, IEnumerable<TableName>> tablesOf)
    {
        var database = fields.Text("database") is { } name ? new DatabaseName(name) : DatabaseName.Data;
        switch (operation)
        {
            case "add_node" or "update_node" or "configure_cluster" or "cluster_set_routes":
                return role.StructureUser ? null : Refuse(operation, "lets another node read and write every table, so it needs 'structure_user': true");
            case "read_log" when fields.Flag("replicated"):
                return role.StructureUser ? null : Refuse(operation, "of other nodes may quote any of their tables, so it needs 'structure_user': true");
            case "delete_audit_logs_before" or "delete_transaction_logs_before" or "clear_quarantine":
                return !database.IsSystem && role.Sees(database) && tablesOf(database).All(table => role.On(database, table).HasWhole(Grants.Delete))
                    ? null : Refuse(operation, $"reaches all tables of '{database}', so it needs 'delete' on each of them");
        }

        if (fields.Text("table") is not { } named) return null;
        if (database.IsSystem) return Refuse(operation, "on the tables of 'system' is restricted to 'super_user' roles");
        var (needed, isWhole) = NeededOnTable(operation, fields);
        var refusal = AccessDecision.Decide(role, AccessDemand.Of(database, new TableName(named), needed), default, static (_, _) => null);
        return refusal is not null || !isWhole || role.On(database, new TableName(named)).HasWhole(needed)
            ? refusal : Refuse(operation, $"reaches all attributes of '{database}.{named}', so it needs a role without 'attribute_permissions' there");
    }

    /// <summary>An operation that is not named here needs everything, so that a new one is closed until somebody has thought about it.</summary>
    private static (Grants Needed, bool IsWhole) NeededOnTable(string operation, OperationFields fields) => operation switch
    {
        "read_audit_log" or "read_transaction_log" or "get_conflicts" or "restore_conflict" => (Grants.Read, false),
        "residency_status" or "check_residency" => (Grants.None, false),
        "locate_records" => (Grants.Read, true),
        "table_digest" => (Grants.Read, true),
        "delete_records_before" => (Grants.Delete, true),
        // The columns of a file are known only when it has been fetched.
        "csv_url_load" or "import_from_s3" =>
            (fields.Text("action") switch { null or "insert" => Grants.Insert, "update" => Grants.Update, _ => Grants.Insert | Grants.Update }, true),
        _ => (Grants.All, true),
    };

    private static AccessRefusal Refuse(string operation, string reason) => new() { Texts = [$"Operation '{operation}' {reason}"] };
}
