using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.Queries;
using Harper.Core.Schema;

namespace Harper.Core.Rest;

/// <summary>One of the subscriptions that share a stream.</summary>
/// <param name="Path">As in a URL, with its escapes. So is <paramref name="Query"/>.</param>
/// <param name="After">The place of the last event that the reader has seen; null: it begins anew.</param>
internal sealed record LiveQuery(string Path, string Query, string? After)
{
    public const int Most = 100, MostBodyBytes = 1 << 20;

    /// <summary>Of the request that lists them.</summary>
    public const string ContentType = "application/vnd.harper.live";

    /// <exception cref="OperationError">400: the body is no list of subscriptions.</exception>
    public static LiveQuery[] Parse(ReadOnlySpan<byte> body)
    {
        try
        {
            var list = JsonElement.Parse(body);
            return list.GetArrayLength() is > 0 and <= Most ? [.. list.EnumerateArray().Select(Of)] : throw Malformed();
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or KeyNotFoundException)
        {
            throw Malformed();
        }
    }

    /// <summary>The client sorts the records of a live query by their values, and would put "10.00" before "9.50".</summary>
    public static void CheckSort(string query, TableDefinition table, Func<string, bool> mayRead)
    {
        if (!table.HasRanked) return;
        var sorted = UrlQueryParser.Parse(query).Sort.Select(term => term.Path[0]);
        if (sorted.FirstOrDefault(name => mayRead(name) && table.Find(name)?.Column is { IsRanked: true }) is { } ranked)
            throw OperationError.Bad($"A live query cannot be sorted by {ranked}, which has the type {table.Find(ranked)!.Column}: sort it in the listener");
    }

    private static LiveQuery Of(JsonElement asked)
    {
        // Resources rely on getting only what the line of a request can hold.
        if (asked.GetProperty("path").GetString() is not ['/', ..] target || target.AsSpan().ContainsAnyExceptInRange('!', '~')
            || asked.EnumerateObject().Any(member => member.Name is not ("path" or "after"))) throw Malformed();
        var parts = target.Split('?', 2);
        return new LiveQuery(parts[0], parts is [_, var query] ? query : "", asked.TryGetProperty("after", out var after) ? after.GetString() : null);
    }

    private static OperationError Malformed() =>
        OperationError.Bad($"The body must list 1 to {Most} objects, each with a 'path' that is escaped as in a URL, and perhaps with 'after'");
}
