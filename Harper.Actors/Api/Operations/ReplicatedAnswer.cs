using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Operations;

namespace Harper.Actors.Operations;

/// <summary>Joins the answer of this node with those of the nodes to which the operation was forwarded.</summary>
internal static class ReplicatedAnswer
{
    public static void Write(Utf8JsonWriter output, string self, JsonElement local, IReadOnlyList<ForwardedResult> results)
    {
        if (local.ValueKind == JsonValueKind.Array) WriteRows(output, self, local, results);
        else WriteObject(output, local, results);
    }

    /// <summary>Writes this node's answer with the list <c>replicated</c>, and a sentence about the nodes where nothing was done.</summary>
    private static void WriteObject(Utf8JsonWriter output, JsonElement local, IReadOnlyList<ForwardedResult> results)
    {
        output.WriteStartObject();
        foreach (var property in local.EnumerateObject()) property.WriteTo(output);
        var failures = results.Select(result => NodeFailure.ReasonIn(result.Answer) is { } reason ? new NodeFailure(result.Node.Value, reason) : null);
        if (NodeFailure.Summary([.. failures.OfType<NodeFailure>()], results.Count) is { } summary) output.WriteString(NodeFailure.Member, summary);
        output.WriteStartArray(ReplicatedFlag.Name);
        foreach (var result in results) WriteWithNode(output, result.Answer, result.Node.Value);
        output.WriteEndArray();
        output.WriteEndObject();
    }

    /// <summary>Writes the rows of one node after those of the other, each with the name of its node.</summary>
    private static void WriteRows(Utf8JsonWriter output, string self, JsonElement local, IReadOnlyList<ForwardedResult> results)
    {
        output.WriteStartArray();
        foreach (var row in local.EnumerateArray()) WriteWithNode(output, row, self);
        foreach (var result in results)
            foreach (var row in RowsOf(result)) WriteWithNode(output, row, result.Node.Value);
        output.WriteEndArray();
    }

    /// <summary>The rows that a node gave, or else one row with the status <c>failed</c>, so that the list cannot pass for whole.</summary>
    public static IEnumerable<JsonElement> RowsOf(ForwardedResult result)
    {
        var reason = NodeFailure.ReasonIn(result.Answer);
        if (reason is null && JsonMembers.Find(result.Answer, "results") is { ValueKind: JsonValueKind.Array } rows)
            return rows.EnumerateArray().Where(row => row.ValueKind == JsonValueKind.Object);
        var failure = new Dictionary<string, string> { ["status"] = "failed", ["reason"] = reason ?? "it gave no list", ["node"] = result.Node.Value };
        return [JsonSerializer.SerializeToElement(failure)];
    }

    private static void WriteWithNode(Utf8JsonWriter output, JsonElement value, string node)
    {
        output.WriteStartObject();
        foreach (var property in value.EnumerateObject().Where(property => property.Name != "node")) property.WriteTo(output);
        output.WriteString("node", node);
        output.WriteEndObject();
    }
}
