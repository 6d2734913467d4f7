using System.IO.Compression;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Harper.Host.Http;

/// <summary>Compresses long answers for clients that ask for it. A listener that does so gives this to its connections as a feature.</summary>
/// <param name="FromBytes">Shorter answers are sent as they are.</param>
internal sealed record Packing(long FromBytes)
{
    private const int PieceBytes = 64 * 1024;

    /// <summary>Sends a whole answer, whose content type is set.</summary>
    public static ValueTask WriteAsync(HttpResponse response, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        response.ContentLength = content.Length;
        return Over(response.Body, response, content.Length) is { } packed
            ? WriteAsync(packed, content, cancellation) : response.Body.WriteAsync(content, cancellation);
    }

    /// <summary>The stream for an answer whose content type is set; null: the answer goes to the output as it is.</summary>
    public static PackedBody? Over(Stream output, HttpResponse response, long length = long.MaxValue)
    {
        var asked = response.HttpContext.Request.Headers.AcceptEncoding;
        if (asked.Count == 0 || response.HttpContext.Features.Get<Packing>() is not { } packing || length < packing.FromBytes) return null;
        if (response.Headers.ContentEncoding.Count > 0 || response.StatusCode == StatusCodes.Status206PartialContent || !Shrinks(response.ContentType))
            return null;
        if (!StringWithQualityHeaderValue.TryParseList(asked, out var codings)) return null;
        var (brotli, gzip) = (QualityOf("br", codings), QualityOf("gzip", codings));
        var best = Math.Max(brotli, gzip);
        return best == 0 || QualityOf("identity", codings) > best ? null : new PackedBody(output, response, brotli >= gzip ? "br" : "gzip", packing.FromBytes);
    }

    /// <summary>The fastest level, since an answer is compressed anew for each request.</summary>
    public static Stream CoderOf(string coding, Stream output) => coding == "br"
        ? new BrotliStream(output, CompressionLevel.Fastest, leaveOpen: true)
        : new GZipStream(output, CompressionLevel.Fastest, leaveOpen: true);

    private static async ValueTask WriteAsync(PackedBody packed, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        using var closing = packed;
        for (; content.Length > PieceBytes; content = content[PieceBytes..]) await packed.WriteAsync(content[..PieceBytes], cancellation).ConfigureAwait(false);
        await packed.WriteAsync(content, cancellation).ConfigureAwait(false);
        await packed.FinishAsync(cancellation).ConfigureAwait(false);
    }

    private static double QualityOf(string coding, IList<StringWithQualityHeaderValue> asked) =>
        (asked.FirstOrDefault(one => one.Value.Equals(coding, StringComparison.OrdinalIgnoreCase))
            ?? asked.FirstOrDefault(one => one.Value == "*")) is { } named
            ? named.Quality ?? 1 : 0;

    /// <summary>Pictures, archives and unknown bytes are mostly compressed already.</summary>
    private static bool Shrinks(string? contentType) => contentType?.Split(';')[0] is { } type
        && (type.StartsWith("text/", StringComparison.Ordinal) || type is [.., 'j', 's', 'o', 'n'] or [.., 'x', 'm', 'l']
            or "application/cbor" or "application/x-msgpack" or "application/javascript");
}
