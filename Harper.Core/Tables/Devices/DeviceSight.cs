using System.Text.Json;

namespace Harper.Core.Transactions;

/// <summary>What the user of a device knew of a record when it was written there (ADR 37).</summary>
/// <param name="Values">The attributes as the device showed them; none if it did not have the record.</param>
/// <param name="NeedsRecord">The write is refused if there is no record, also after the earlier writes of its transaction.</param>
internal sealed record DeviceSight(IReadOnlyDictionary<string, JsonElement> Values, bool NeedsRecord)
{
    /// <summary>The values whose type stores them in another form than the device wrote them, such as '2024-03-11' in a Date.</summary>
    public Dictionary<string, byte[]>? Converted { get; init; }

    /// <summary>The SHA-256 of the files that the device itself had written.</summary>
    public Dictionary<string, JsonElement>? Files { get; init; }
}
