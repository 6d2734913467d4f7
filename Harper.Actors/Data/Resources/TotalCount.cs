using Harper.Actors.Data;
using Harper.Core.Search;

namespace Harper.Actors.Resources;

/// <summary>Tells a client that sends <c>Prefer: count=exact</c> how many records its query finds in all, and which of them its page holds.</summary>
internal static class TotalCount
{
    /// <summary>A client that would be content with an estimate gets the exact number too.</summary>
    public static bool IsAsked(ResourceRequest request) => request.Header("Prefer") is { } preferences
        && preferences.Split(',').Any(one => one.Split(';')[0].Replace(" ", "", StringComparison.Ordinal).Replace("\"", "", StringComparison.Ordinal)
            .ToUpperInvariant() is "COUNT=EXACT" or "COUNT=ESTIMATED" or "COUNT=PLANNED");

    /// <summary>Counts in the session's snapshot, from which the page is read afterwards.</summary>
    public static async ValueTask<(string Name, string Value)[]> HeadersAsync(
        DataSession data, TableAccess table, SearchQuery search, CancellationToken cancellation)
    {
        var total = await data.CountAsync(table, search, cancellation).ConfigureAwait(false);
        var end = Math.Min(total, search.Offset + (search.Limit ?? total));
        var range = end > search.Offset ? $"{search.Offset}-{end - 1}" : "*";
        return [("Content-Range", $"items {range}/{total}"), ("Preference-Applied", "count=exact")];
    }
}
