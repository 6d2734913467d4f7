using System.Collections.Frozen;
using System.Text.Json;

namespace Harper.Core.Operations;

/// <summary>Says which operations leave an audit line, and which of their fields it shows.</summary>
internal static class AuditedOperations
{
    private const int MaxValueChars = 120;

    private static readonly FrozenSet<string> Changes = FrozenSet.Create(
        StringComparer.Ordinal,
        "add_user", "alter_user", "drop_user", "add_role", "alter_role", "drop_role", "create_api_key", "drop_api_key",
        "set_person_password", "set_person_role", "drop_person",
        "create_database", "create_table", "create_attribute", "create_index", "drop_index", "rename_attribute", "drop_attribute", "drop_table",
        "drop_database", "set_residency", "undo_table", "import_upload", "deploy_component", "add_component", "drop_component", "set_component_file",
        "set_configuration", "set_bucket", "add_certificate", "remove_certificate", "renew_certificates", "get_key",
        "add_ssh_key", "update_ssh_key", "delete_ssh_key", "set_ssh_known_hosts",
        "transfer_leadership", "set_preferred_leaders", "set_read_leases", "accept_data_loss",
        "create_join_token", "add_node", "add_node_back", "update_node", "remove_node", "replace_node", "move_node", "run_alone", "reset_consensus",
        "configure_cluster", "cluster_set_routes", "cluster_delete_routes", "set_link", "pause_link", "resume_link",
        "delete_audit_logs_before", "delete_transaction_logs_before", "export_local", "export_to_s3", "get_backup", "end_session",
        "create_csr", "sign_certificate", "get_ssh_key", "export_records", "create_backup", "csv_file_load", "csv_url_load", "import_from_s3",
        "package_component", "get_deployment_payload", "delete_deployment_payload", "restart", "restart_service", "remove_node_back",
        "delete_records_before", "resync_database", "hand_in_writes", "clear_quarantine");

    /// <summary>Only these fields show their values, so a new field with a secret is safe by default.</summary>
    private static readonly string[] Shown =
        ["username", "role", "id", "active", "database", "table", "attribute", "name", "project", "file", "hostname", "node_name", "pid"];

    public static bool IsLogin(string operation) => operation is "login" or "create_authentication_tokens" or "refresh_operation_token";

    /// <summary>Users and roles are rows of the system database, so a direct write to it counts too.</summary>
    public static bool IsChange(string operation, OperationFields fields) => Changes.Contains(operation)
        || (operation is "insert" or "update" or "upsert" or "delete" or "transaction" && fields.Text("database") == "system");

    /// <summary>Such as <c>username=ann role=super_user with password</c>.</summary>
    public static string TargetOf(OperationFields fields)
    {
        var shown = Shown.Where(name => fields.Element(name) is { ValueKind: not (JsonValueKind.Object or JsonValueKind.Array) }).ToList();
        var parts = shown.ConvertAll(name => $"{name}={Quote(fields.Text(name) ?? fields.Element(name)!.Value.GetRawText())}");
        var others = fields.All.Keys.Except([.. shown, "operation", "requestId"]).ToList();
        if (others.Count > 0) parts.Add($"with {string.Join(',', others.Select(name => Quote(name)))}");
        return string.Join(' ', parts);
    }

    /// <summary>Quotes a name as SQL does, if it could be mistaken for several names or for other fields.</summary>
    /// <param name="isInPath">A dot separates it from other names.</param>
    public static string Quote(string? name, bool isInPath = false)
    {
        name = Cut(name ?? "", MaxValueChars);
        return name.All(IsPlain) ? name : $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

        bool IsPlain(char letter) =>
            char.IsLetterOrDigit(letter) || letter is '_' or '-' or '@' or '/' or ':' or '+' || (letter == '.' && !isInPath);
    }

    public static string Cut(string text, int most) =>
        text.Length <= most ? text : $"{text.AsSpan(0, char.IsLowSurrogate(text[most]) ? most - 1 : most)}...";
}
