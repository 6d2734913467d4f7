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

    /// <summary>
    /// These operations read logs, files and whole tables, where no rule by row applies. One that is not named here is closed to a caller with rules.
    /// </summary>
    /// <param name="ruled">The tables of which the caller may use only some rows.</param>
    public static AccessRefusal? DecideForRows(
        string operation, OperationFields fields, IEnumerable<(DatabaseName Database, TableName Table, RowRights Rights)> ruled)
    {
        var named = ruled.Where(
            each => fields.Text("table") is not { } table || (each.Table.Value, each.Database.Value) == (table, fields.Text("database") ?? "data"));
        var reached = operation switch
        {
            "cluster_status" or "get_status" or "set_status" or "clear_status" or "list_users" or "list_roles" => [],
            "set_person_password" or "drop_person" or "get_constraint_violations" => [],
            "read_audit_log" or "read_transaction_log" or "get_conflicts" or "restore_conflict" or "table_digest" or "locate_records" =>
                named.Where(each => each.Rights.Shown is not null),
            "clear_conflicts" or "delete_records_before" or "csv_url_load" or "import_from_s3" or "drop_table" or "drop_attribute" => named,
            "drop_database" => ruled.Where(each => each.Database.Value == (fields.Text("database") ?? "data")),
            _ => ruled,
        };
        return reached.Select(
            each => Refuse(operation, $"cannot apply the rule for the rows of '{each.Database}.{each.Table}': use a role that has all of them"))
            .FirstOrDefault();
    }

    /// <summary>An operation that is not named here needs everything, so that a new one is closed until somebody has thought about it.</summary>
    private static (Grants Needed, bool IsWhole) NeededOnTable(string operation, OperationFields fields) => operation switch
    {
        "read_audit_log" or "read_transaction_log" or "get_conflicts" or "restore_conflict" or "get_constraint_violations" => (Grants.Read, false),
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
