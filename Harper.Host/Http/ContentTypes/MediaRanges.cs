using Microsoft.Net.Http.Headers;

namespace Harper.Host.Http.ContentTypes;

/// <summary>Reads the entries of an <c>Accept</c> header.</summary>
internal static class MediaRanges
{
    /// <summary>The accepted types, best first, without parameters: a range with <c>charset</c> would otherwise match none of the node's types.</summary>
    public static IEnumerable<MediaTypeHeaderValue> Preferred(this IList<MediaTypeHeaderValue> wanted) =>
        wanted.Where(range => range.Quality is not 0).OrderByDescending(range => range.Quality ?? 1).Select(range => new MediaTypeHeaderValue(range.MediaType));
}
