using System.Text.Json;

namespace Harper.Client;

/// <summary>How a node has answered a search.</summary>
public sealed class QueryReport
{
    internal QueryReport(JsonElement report)
    {
        Plan = report.GetProperty("plan").GetString()!;
        (Estimate, Returned) = (report.GetProperty("estimate").GetInt64(), report.GetProperty("returned").GetInt64());
        (RecordsRead, EntriesRead) = (report.GetProperty("records_read").GetInt64(), report.GetProperty("entries_read").GetInt64());
    }

    /// <param name="steps">The rows of EXPLAIN ANALYZE, which does not tell records from entries.</param>
    internal QueryReport(List<JsonElement> steps)
    {
        var read = steps.First(step => step.GetProperty("step").ValueEquals("read"));
        (Plan, Estimate, RecordsRead) = (read.GetProperty("how").GetString()!, Figure(read, "estimate") ?? 0, Figure(read, "read") ?? 0);
        Returned = steps.Select(step => Figure(step, "rows")).LastOrDefault(rows => rows is not null) ?? 0;

        static long? Figure(JsonElement step, string name) => step.GetProperty(name) is { ValueKind: JsonValueKind.Number } figure ? figure.GetInt64() : null;
    }

    /// <summary>The way to the records in a few words, such as <c>index email</c>.</summary>
    public string Plan { get; }

    /// <summary>How many records the node expected to match, before <c>Skip</c> and <c>Take</c>.</summary>
    public long Estimate { get; }

    /// <summary>How many records it read, matching or not.</summary>
    public long RecordsRead { get; }

    /// <summary>How many entries of indexes it walked.</summary>
    public long EntriesRead { get; }

    /// <summary>How many records the answer has.</summary>
    public long Returned { get; }
}
