using Harper.Actors.Resources;
using Harper.Host.Components;
using Harper.Host.Components.Parts;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Headers;
using Microsoft.AspNetCore.StaticFiles;
using Microsoft.Net.Http.Headers;

namespace Harper.Host.Http;

/// <summary>Answers with the static files of components, before the resources and without a log-in.</summary>
internal sealed class StaticEndpoint(
    RequestFront front, RunningComponents components, ResourceDirectory resources, Rest.IDataPath[] paths, RequestDelegate next)
{
    /// <summary>A shorter file fits into one packet as it is.</summary>
    private const int CompressedFrom = 1200;

    private static readonly Lazy<FileExtensionContentTypeProvider> Types = new(static () => new FileExtensionContentTypeProvider
    {
        Mappings =
        {
            [".vtt"] = "text/vtt", [".yaml"] = "text/yaml", [".yml"] = "text/yaml", [".jsonld"] = "application/ld+json", [".geojson"] = "application/geo+json",
            [".m3u8"] = "application/vnd.apple.mpegurl", [".mpd"] = "application/dash+xml", [".m4s"] = "video/iso.segment", [".opus"] = "audio/ogg",
            [".flac"] = "audio/flac", [".weba"] = "audio/webm", [".mkv"] = "video/x-matroska", [".avif"] = "image/avif", [".apng"] = "image/apng",
            [".heic"] = "image/heic", [".jxl"] = "image/jxl", [".gltf"] = "model/gltf+json", [".glb"] = "model/gltf-binary", [".cjs"] = "text/javascript",
            [".toml"] = "application/toml", [".epub"] = "application/epub+zip", [".rss"] = "application/rss+xml",
        },
    });

    private static readonly string[] Codings = ["br", "gzip"];

    public Task HandleAsync(HttpContext context)
    {
        var sites = components.Sites;
        if (sites.Length == 0 || context.Request.Method is not ("GET" or "HEAD") || context.Request.Path.Value is not ['/', ..] path
            || SocketRequests.IsWebSocket(context.Request)) return next(context);
        foreach (var site in sites)
            if (site.ByUrl.TryGetValue(path, out var file)) return AnswerAsync(context, sites, file, file is null ? 301 : 200);
        foreach (var site in sites)
        {
            if (site.NotFound is var (page, status) && path.StartsWith(site.Prefix, StringComparison.Ordinal) && path != Rest.OpenApi.Path && resources.Find(path) is null or { Path: "" }
                && !IsOfModule(path))
                return AnswerAsync(context, sites, page, status);
        }
        return next(context);
    }

    private bool IsOfModule(string path) => Array.Exists(paths, endpoint => endpoint.Serves(path));

    private async Task AnswerAsync(HttpContext context, StaticSite[] sites, StaticFile? file, int status)
    {
        FileStream? content;
        try
        {
            content = file is null ? null : new FileStream(file.Path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, bufferSize: 0);
        }
        catch (IOException) when (sites != components.Sites)
        {
            // A deployment has replaced the version since the file was looked up.
            await HandleAsync(context).ConfigureAwait(false);
            return;
        }
        using (content)
        {
            front.Begin(context, out _);
            context.Response.StatusCode = status;
            if (content is not null) await SendAsync(context, file!, content).ConfigureAwait(false);
            else if (status == 301) context.Response.Headers.Location = $"{context.Request.Path.ToUriComponent()}/{context.Request.QueryString}";
            else await context.Response.WriteAsync("File not found", context.RequestAborted).ConfigureAwait(false);
        }
    }

    private static async Task SendAsync(HttpContext context, StaticFile file, FileStream content)
    {
        var (asked, response) = (context.Request.GetTypedHeaders(), context.Response);
        var type = Types.Value.TryGetContentType(file.Path, out var known) ? known : "application/octet-stream";
        var isText = type.StartsWith("text/", StringComparison.Ordinal) || type.EndsWith("json", StringComparison.Ordinal) || type.EndsWith("xml", StringComparison.Ordinal);
        var shrinks = (isText || type == "application/wasm") && content.Length >= CompressedFrom;
        var coding = shrinks && asked.Range is null ? Array.Find(Codings, name => asked.AcceptEncoding.Any(taken => taken.Value == name && taken.Quality is not 0)) : null;
        var tag = new EntityTagHeaderValue($"\"{await file.DigestAsync(content, context.RequestAborted).ConfigureAwait(false)}{coding}\"");
        var modified = DateTimeOffset.FromUnixTimeSeconds(new DateTimeOffset(File.GetLastWriteTimeUtc(content.SafeFileHandle)).ToUnixTimeSeconds());
        response.Headers.ETag = tag.ToString();
        response.Headers.LastModified = HeaderUtilities.FormatDate(modified);
        response.Headers.CacheControl = "public, max-age=0";
        response.Headers.AcceptRanges = "bytes";
        response.Headers.XContentTypeOptions = "nosniff";
        if (shrinks) response.Headers.Append("Vary", "Accept-Encoding");

        var (from, count) = (0L, content.Length);
        if (response.StatusCode == 200) (response.StatusCode, from, count) = Choose(asked, tag, modified, content.Length);
        if (response.StatusCode is 206 or 416) response.Headers.ContentRange = $"bytes {(count == 0 ? "*" : $"{from}-{from + count - 1}")}/{content.Length}";
        if (response.StatusCode is 304 or 412 or 416) return;
        response.ContentType = isText ? type + "; charset=utf-8" : type;
        if (coding is null) response.ContentLength = count;
        else response.Headers.ContentEncoding = coding;
        if (context.Request.Method == "HEAD") return;

        content.Position = from;
        if (coding is null)
        {
            await StreamCopyOperation.CopyToAsync(content, response.Body, count, 64 * 1024, context.RequestAborted).ConfigureAwait(false);
            return;
        }
        var packed = Packing.CoderOf(coding, response.Body);
        await using (packed.ConfigureAwait(false)) await content.CopyToAsync(packed, context.RequestAborted).ConfigureAwait(false);
    }

    /// <summary>What the conditions and the range of a request leave to send. Several ranges are answered with the whole file.</summary>
    private static (int Status, long From, long Count) Choose(RequestHeaders asked, EntityTagHeaderValue tag, DateTimeOffset modified, long length)
    {
        bool Names(IList<EntityTagHeaderValue> tags, bool strongly) => tags.Any(other => other.Equals(EntityTagHeaderValue.Any) || other.Compare(tag, strongly));

        if (asked.IfMatch.Count > 0 ? !Names(asked.IfMatch, strongly: true) : asked.IfUnmodifiedSince < modified) return (412, 0, 0);
        if (asked.IfNoneMatch.Count > 0 ? Names(asked.IfNoneMatch, strongly: false) : asked.IfModifiedSince >= modified) return (304, 0, 0);
        var isSame = asked.IfRange is not { } had || (had.EntityTag?.Compare(tag, useStrongComparison: true) ?? had.LastModified == modified);
        if (!isSame || asked.Range is not { Ranges.Count: 1, Unit.Value: "bytes" } ranges) return (200, 0, length);
        var range = ranges.Ranges.First();
        var (first, last) = range.From is { } start ? (start, Math.Min(range.To ?? length, length - 1)) : (Math.Max(0, length - range.To!.Value), length - 1);
        return first > last ? (416, 0, 0) : (206, first, last - first + 1);
    }
}
