using System.Collections.Immutable;
using System.Text.Json;

namespace Harper.Core.Membership;

/// <summary>
/// A list of names as people write it: a list, or a text with commas. A text must not be misread as an empty list, because that would let everything pass.
/// </summary>
internal static class TextList
{
    /// <summary>Numbers count as the text that was written.</summary>
    public static ImmutableArray<string> Of(JsonElement list) => list.ValueKind switch
    {
        JsonValueKind.Array =>
        [
            .. list.EnumerateArray().Select(item => item.ValueKind == JsonValueKind.String ? item.GetString()! : item.GetRawText()).Where(text => text.Length > 0 && text != "null"),
        ],
        JsonValueKind.String => [.. list.GetString()!.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)],
        JsonValueKind.Number => [list.GetRawText()],
        _ => [],
    };
}
