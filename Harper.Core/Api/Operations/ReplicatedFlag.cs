using System.Collections.Frozen;

namespace Harper.Core.Operations;

/// <summary>Decides what <c>replicated: true</c> means for an operation. An operation that cannot carry it out refuses it, so it is never ignored.</summary>
internal static class ReplicatedFlag
{
    public const string Name = "replicated";

    /// <summary>These operations read the flag themselves.</summary>
    private static readonly FrozenSet<string> Own = FrozenSet.Create(
        StringComparer.Ordinal, "deploy_component", "drop_component", "restart", "restart_service", "get_analytics");

    /// <summary>These operations work on what replicates, on all nodes or on their own caller, with and without the flag.</summary>
    private static readonly FrozenSet<string> ForAllAnyway = FrozenSet.Create(
        StringComparer.Ordinal,
        "insert", "update", "upsert", "delete", "transaction", "sql", "csv_data_load", "csv_file_load", "csv_url_load", "import_from_s3", "import_upload",
        "search_by_id", "search_by_value", "search_by_conditions", "describe_all", "describe_database", "describe_table",
        "read_blob", "list_people", "count_people", "set_person_password", "set_person_role", "drop_person",
        "publish", "read_messages", "create_database", "create_table", "create_attribute", "set_residency",
        "add_node", "update_node", "remove_node", "cluster_network", "cluster_overview", "component_status", "verify_database",
        "get_conflicts", "restore_conflict",
        "undo_table", "check_bucket", "clear_conflicts", "list_sessions", "end_session",
        "configure_cluster", "replace_node", "move_node", "cluster_status", "registration_info",
        "user_info", "get_job", "login", "logout", "create_authentication_tokens", "refresh_operation_token");

    /// <param name="operation">The operation's name in the catalogue.</param>
    /// <param name="reachesAll">The operation can be sent on to the other nodes as it is, or there are none.</param>
    /// <exception cref="OperationError">400: the flag is no boolean, or asks for what the operation cannot do.</exception>
    public static void Check(string operation, bool reachesAll, OperationFields fields)
    {
        if (!fields.Has(Name) || ForAllAnyway.Contains(operation) || fields.Number(Name) == 0 || fields.Text(Name) == "") return;
        var check = new FieldCheck(fields);
        var isAsked = check.Flag(Name) == true;
        check.Throw();
        if (!isAsked || reachesAll || Own.Contains(operation)) return;
        throw OperationError.Bad(
            $"'{Name}' is not served for {operation}, because it concerns the node that is asked. "
            + "Nothing was done: leave it out, and send the operation to each node");
    }

    /// <summary>Whether the call changes, on the node that is asked, what a user would expect to be the same on all.</summary>
    public static bool StaysHere(string operation, OperationFields fields) =>
        (ChangesAccounts(operation) || operation is "drop_database" or "drop_table" or "drop_attribute" or "create_index" or "drop_index")
        && !fields.Flag(Name);

    public static bool ChangesAccounts(string operation) =>
        ChangesKeys(operation) || operation is "add_user" or "alter_user" or "drop_user" or "add_role" or "alter_role" or "drop_role";

    /// <summary>These are for all nodes unless the call says otherwise.</summary>
    public static bool ChangesKeys(string operation) => operation is "create_api_key" or "drop_api_key";
}
