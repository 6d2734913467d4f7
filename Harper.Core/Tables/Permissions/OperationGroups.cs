using System.Collections.Frozen;

namespace Harper.Core.Permissions;

/// <summary>The groups that a role may name in its <c>operations</c> list, and the operations that no such list can allow.</summary>
public static class OperationGroups
{
    /// <summary>Operations that change no data, and show nothing that only operators should see.</summary>
    private static readonly string[] ReadOnly =
    [
        "describe_all", "describe_database", "describe_table", "search_by_id", "search_by_value", "search_by_conditions", "get_job", "user_info", "registration_info",
        "create_authentication_tokens", "refresh_operation_token", "login", "logout", "sql", "read_messages", "describe_operation", "cluster_members",
        "read_blob",
    ];

    private static readonly FrozenDictionary<string, string[]> Groups = new Dictionary<string, string[]>
    {
        ["read_only"] = ReadOnly,
        ["standard_user"] = [.. ReadOnly, "insert", "update", "upsert", "delete", "transaction", "publish", "csv_data_load", "cancel_job", "create_attribute",
            "upload_file", "describe_upload", "import_upload", "delete_upload"],
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>
    /// Only super_users may call these, whatever a role lists, because a caller could become a super_user by each of them. Loading and exporting files gives
    /// access to the node's files, which include the keys of its tokens. An export reads any table. A backup holds the hashes of all passwords. An authority that is added can sign a client
    /// certificate for any user. The hosts of ssh say where the code of components comes from, and that code may do anything. Its payload may hold secrets.
    /// </summary>
    private static readonly FrozenSet<string> NeverDelegated = FrozenSet.ToFrozenSet(
        ["add_user", "alter_user", "drop_user", "add_role", "alter_role", "drop_role", "set_configuration", "add_certificate", "csv_file_load", "export_local", "export_to_s3", "get_backup", "add_ssh_key",
            "set_ssh_known_hosts", "deploy_component", "add_component", "set_component_file", "drop_component", "get_deployment_payload",
            "export_records", "create_join_token", "replace_node", "hand_in_writes", "take_writes", "set_bucket", "undo_table",
            "create_api_key", "drop_api_key", "set_person_password", "set_person_role"], StringComparer.Ordinal);

    public static bool IsGroup(string name) => Groups.ContainsKey(name);

    public static bool MayDelegate(string operation) => !NeverDelegated.Contains(operation);

    public static FrozenSet<string> Resolve(IEnumerable<string> listed) =>
        listed.SelectMany(name => Groups.TryGetValue(name, out var group) ? group : [name]).ToFrozenSet(StringComparer.Ordinal);
}
