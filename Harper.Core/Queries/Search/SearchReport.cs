using System.Text.Json;

namespace Harper.Core.Search;

/// <summary>How a search found its records, what it expected, and what it has really read.</summary>
/// <param name="Estimate">How many records were expected to match, before limit and offset.</param>
/// <param name="EntriesRead">Entries of indexes, and rows that were skipped or counted without being read as records.</param>
internal sealed record SearchReport(string Plan, long Estimate, long RecordsRead, long EntriesRead, long Returned)
{
    public void Write(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteString("plan", Plan);
        json.WriteNumber("estimate", Estimate);
        json.WriteNumber("records_read", RecordsRead);
        json.WriteNumber("entries_read", EntriesRead);
        json.WriteNumber("returned", Returned);
        json.WriteEndObject();
    }
}
