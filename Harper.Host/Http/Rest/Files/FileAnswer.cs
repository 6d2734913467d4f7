using System.Text.RegularExpressions;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Core.Values;
using Microsoft.Net.Http.Headers;

namespace Harper.Host.Http.Rest;

/// <summary>Sends a stored file. Whoever has uploaded it has chosen its type, so a browser must never run it as a part of this origin.</summary>
internal static partial class FileAnswer
{
    /// <summary>Kestrel copies what it is given before the client has taken any of it.</summary>
    private const int WrittenAtOnce = 64 << 10;

    public static async Task WriteAsync(HttpContext context, FileContent content, bool isDownload)
    {
        var (response, length, tag) = (context.Response, content.Length, new EntityTagHeaderValue($"\"{content.File.Tag}\""));
        Guard(response, new UploadedType(content.File.MediaType, content.File.Name), isDownload);
        response.Headers.ETag = tag.ToString();
        response.Headers.AcceptRanges = "bytes";
        response.Headers.CacheControl = "private, no-cache";
        response.Headers.Append("Vary", "Accept");
        if (ByteRange.Answer(context, tag, null, length) is not var (from, count)) return;
        response.ContentLength = count;
        if (HttpMethods.IsHead(context.Request.Method)) return;
        var piece = ReadOnlyMemory<byte>.Empty;
        while (count > 0)
        {
            if (piece.IsEmpty) piece = content.Read(from);
            var bytes = (int)Math.Min(count, Math.Min(piece.Length, WrittenAtOnce));
            await response.Body.WriteAsync(piece[..bytes], context.RequestAborted).ConfigureAwait(false);
            (piece, from, count) = (piece[bytes..], from + bytes, count - bytes);
        }
    }

    /// <summary>Sets the type and the name of a file, with the headers that keep it from running.</summary>
    /// <exception cref="OperationError">403: a page asks for the file as code.</exception>
    public static void Guard(HttpResponse response, UploadedType type, bool isDownload)
    {
        if (response.HttpContext.Request.Headers["Sec-Fetch-Dest"].ToString() is "script" or "worker" or "sharedworker" or "serviceworker" or "style")
            throw new OperationError(403, "A stored file does not run as a script or a style: deploy it as a static file of the application");
        response.ContentType = MultipartRecord.IsMediaType(type.MediaType) ? type.MediaType : UploadedType.Unknown;
        response.Headers.XContentTypeOptions = "nosniff";

        // The browser's player fetches the file again, which fails from an opaque origin. Scripts stay forbidden.
        response.Headers.ContentSecurityPolicy = Playable().IsMatch(type.MediaType) ? "sandbox allow-same-origin" : "sandbox";
        response.Headers["Referrer-Policy"] = "no-referrer";
        var disposition = isDownload || !Passive().IsMatch(type.MediaType) ? "attachment" : "inline";
        response.Headers.ContentDisposition = type.Name.Length == 0 ? disposition
            : $"{disposition}; filename=\"{UnsafeInName().Replace(type.Name, "_")}\"; filename*=utf-8''{Uri.EscapeDataString(type.Name)}";
    }

    /// <summary>Clients such as curl read only <c>filename</c>, and save under it. So it names no folder and no hidden file.</summary>
    [GeneratedRegex(@"^[. -]|[^A-Za-z0-9 ._()+-]")]
    private static partial Regex UnsafeInName();

    [GeneratedRegex(@"^(audio|video)/[a-z0-9-]+\z")]
    private static partial Regex Playable();

    /// <summary>The types that hold no code, and so may be shown when their URL is opened.</summary>
    [GeneratedRegex(@"^(image/(png|jpeg|gif|webp|avif|bmp)|(audio|video)/[a-z0-9-]+|text/plain(; ?charset=[a-zA-Z0-9-]+)?)\z")]
    private static partial Regex Passive();
}
