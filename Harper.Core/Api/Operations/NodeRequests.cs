using System.Text.Json;
using Harper.Core.Configuration;
using Harper.Core.Operations;

namespace Harper.Core.Permissions;

/// <summary>
/// Decides which operations this node refuses when another node forwards them. Nodes forward operations for their operators (<c>replicated: true</c>), but
/// nothing proves that an operator asked. A node in the wrong hands could use the refused ones to make its owner a super_user on every node (invariant 9). The
/// refusal says why, and the operator can run the operation on this node itself.
/// </summary>
public static class NodeRequests
{
    private const string ForPeers = "replication";

    /// <param name="operation">The operation's name in the catalogue.</param>
    /// <returns>Why the operation is refused; null: it is not refused.</returns>
    public static string? ProblemOf(string operation, OperationFields fields) => operation switch
    {
        "add_certificate" when fields.Element("is_authority") is { ValueKind: not JsonValueKind.False } && !IsForPeersAlone(fields.Element("uses")) =>
            "An authority by which clients are believed is not taken from another node: add it on this node itself, or with 'uses': ['replication']",
        "set_configuration" when fields.All.Keys.FirstOrDefault(key => key is not ("operation" or "replicated") && !IsHarmless(key)) is { } key =>
            $"'{key}' is not set by another node, since it could let others in: set it on this node itself",
        "set_ssh_known_hosts" or "add_ssh_key" when fields.Has("known_hosts") =>
            "The hosts from which components may come are not set by another node: set them on this node itself",
        "add_ssh_key" when fields.Has("host") && !IsBelow(fields.Text("host"), fields.Text("hostname")) =>
            "'host' from another node must be a name below 'hostname', such as mine.github.com for github.com, so that no address of a component leads elsewhere",
        "read_log" => "The log may name data that is not replicated, and is not shown to another node: read it on this node itself",
        _ => null,
    };

    private static bool IsBelow(string? host, string? hostName) => host?.EndsWith("." + hostName, StringComparison.OrdinalIgnoreCase) == true;

    private static bool IsForPeersAlone(JsonElement? uses) =>
        uses is { ValueKind: JsonValueKind.Array } list && list.GetArrayLength() > 0 && list.EnumerateArray().All(use => use.ValueKind == JsonValueKind.String && use.GetString() == ForPeers);

    private static bool IsHarmless(string key) => ConfigCatalogue.ByFlatName.TryGetValue(key.Replace('.', '_'), out var known) && known.SetByNodes;
}
