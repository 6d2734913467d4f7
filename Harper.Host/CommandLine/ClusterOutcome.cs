using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Operations;
using Harper.Core.Operations;
using Harper.Host.Components.Parts;

namespace Harper.Host.CommandLine;

/// <summary>Finds out whether an operation for several nodes was carried out on each. It reads only what originals and older nodes answer too.</summary>
internal static class ClusterOutcome
{
    /// <summary>Where the operation was not carried out; null: nowhere, or the caller has asked to ignore that.</summary>
    public static string? ProblemOf(Dictionary<string, JsonElement> request, JsonElement answer) =>
        !IsSet(request, "ignore_replication_errors")
        && ((IsSet(request, ReplicatedFlag.Name) || ReplicatedFlag.ChangesKeys(request["operation"].ToString()) ? FailuresOf(request, answer) : null)
            ?? FailedPartsOf(request["operation"].ToString(), answer)) is { } failures
            // The reasons come from other nodes, and must not steer the terminal.
            ? string.Concat(failures.Select(letter => char.IsControl(letter) ? ' ' : letter))
            : null;

    /// <summary>Says that a change stayed on one node of a cluster; null: it did not, or the caller has asked for that.</summary>
    public static string? NoteOn(Dictionary<string, JsonElement> request, JsonElement answer) =>
        !request.ContainsKey(ReplicatedFlag.Name) && answer.Member(LocalChange.NotOn).Texts() is [_, ..] others
            ? Terminal.Printable($"note: this was done only on {answer.Member(LocalChange.OnlyOn)}, and not on {string.Join(", ", others)}. "
                + "--target sends it to another node, and --replicated to all at once")
            : null;

    /// <summary>The answer for a reader, whose first line must not report a success when nodes have failed.</summary>
    public static JsonElement ForReader(JsonElement answer, string? problem)
    {
        if (problem is null || answer.ValueKind != JsonValueKind.Object) return answer;
        var shown = JsonObject.Create(answer)!;
        shown["message"] = problem;
        shown.Remove(NodeFailure.Member);
        return JsonSerializer.SerializeToElement(shown);
    }

    private static string? FailuresOf(Dictionary<string, JsonElement> request, JsonElement answer)
    {
        if (answer.Member(ReplicatedFlag.Name) is { ValueKind: JsonValueKind.Array } results)
            return NodeFailure.Summary(NodeFailure.In(results.EnumerateArray()), results.GetArrayLength());
        var isGathered = answer.ValueKind == JsonValueKind.Array && request["operation"].ToString() is "read_log" or "get_analytics";
        return isGathered && NodeFailure.In(answer.EnumerateArray()) is [_, ..] failures ? $"The list is incomplete. {string.Join(". ", failures)}" : null;
    }

    /// <summary>Some operations go to other nodes without being told to, and list what failed there.</summary>
    private static string? FailedPartsOf(string operation, JsonElement answer)
    {
        var failures = operation switch
        {
            "verify_database" or "verify" => ItemsOf(answer.Member("tables")).Where(table => table.Member("state").Text() is "failed" or "differs")
                .Select(table => $"{table.Member("database")}.{table.Member("table")} with {table.Member("peer")}: {table.Member("error")}"),
            "configure_cluster" => ItemsOf(answer.Member("connections")).Select(connection => connection.Member("error").Text()).OfType<string>(),
            _ => ItemsOf(answer.Member("unreached")).Select(node => $"Not on {node.Member("node")}: {node.Member("reason")}"),
        };
        return string.Join(". ", failures) is { Length: > 0 } all ? all : null;
    }

    private static IEnumerable<JsonElement> ItemsOf(JsonElement list) => list.ValueKind == JsonValueKind.Array ? list.EnumerateArray() : [];

    private static bool IsSet(Dictionary<string, JsonElement> request, string flag) =>
        request.TryGetValue(flag, out var value) && value.GetRawText() is "true" or "\"true\"";
}
