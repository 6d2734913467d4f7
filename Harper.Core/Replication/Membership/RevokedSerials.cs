using System.Collections.Immutable;
using System.Text.Json;

namespace Harper.Core.Membership;

/// <summary>Serial numbers of revoked certificates. They are kept as written, and compared without case, colons and leading zeros (R-REV-08).</summary>
public static class RevokedSerials
{
    /// <summary>Every entry counts as the text that was written, even when it looks like a number (R-CFG-32).</summary>
    public static ImmutableArray<string> Parse(JsonElement? list) => list is { } given ? TextList.Of(given) : [];

    public static string Normalize(string serial) => serial.Replace(":", "").TrimStart('0').ToUpperInvariant();

    /// <summary>Adds the serial numbers of a call to the stored list, which never gets shorter (R-REV-06).</summary>
    public static ImmutableArray<string> Union(ImmutableArray<string> stored, ImmutableArray<string> added)
    {
        var known = stored.Select(Normalize).ToHashSet();
        return [.. stored, .. added.Where(serial => known.Add(Normalize(serial)))];
    }
}
