using System.Text.Json;
using Harper.Core.Json;

namespace Harper.Core.Operations;

/// <summary>A node on which an operation with <c>replicated: true</c> was not carried out.</summary>
internal sealed record NodeFailure(string Node, string Reason)
{
    /// <summary>The member of an answer that says where the operation was not carried out. An answer for which all went well lacks it.</summary>
    public const string Member = "incomplete";

    /// <summary>Why a node's entry in <c>replicated</c> says that nothing was done there; null: it was done.</summary>
    public static string? ReasonIn(JsonElement result) =>
        result.ValueKind != JsonValueKind.Object ? null
        : JsonMembers.Text(result, "status") == "failed" ? JsonMembers.Text(result, "reason") ?? "no reason is given"
        : !JsonMembers.Flag(result, "skipped") ? null
        : JsonMembers.Text(FirstRowOf(result) ?? result, "message") ?? "it was skipped";

    /// <param name="results">Entries of <c>replicated</c>, each with its <c>node</c>.</param>
    public static List<NodeFailure> In(IEnumerable<JsonElement> results) =>
    [
        .. from result in results
           let reason = ReasonIn(result)
           where reason is not null
           select new NodeFailure(JsonMembers.Text(result, "node") ?? "a node without a name", reason),
    ];

    /// <param name="peers">How many nodes were asked beside the one that answers.</param>
    /// <returns>Null: there is no failure.</returns>
    public static string? Summary(IReadOnlyList<NodeFailure> failures, int peers) =>
        failures.Count == 0 ? null : $"Done on {peers + 1 - failures.Count} of {peers + 1} nodes. {string.Join(". ", failures)}";

    public override string ToString() => $"Not on {Node}: {Reason.TrimEnd('.')}";

    /// <summary>A node that does not show its log gives the reason as the only line.</summary>
    private static JsonElement? FirstRowOf(JsonElement result) =>
        JsonMembers.Find(result, "results") is { ValueKind: JsonValueKind.Array } rows && rows.GetArrayLength() > 0 && rows[0].ValueKind == JsonValueKind.Object
            ? rows[0]
            : null;
}
