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
