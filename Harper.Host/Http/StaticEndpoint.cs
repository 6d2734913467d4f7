using Harper.Actors.Resources;
using Harper.Host.Components;
using Harper.Host.Components.Parts;
using Microsoft.AspNetCore.Http.Extensions;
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

    /// <summary>The media type that the ending of a file's name stands for.</summary>
    public static string TypeOf(string name) => Types.Value.TryGetContentType(name, out var known) ? known : "application/octet-stream";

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
                && !IsOfModule(path) && !resources.LacksPaths)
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
        var type = TypeOf(file.Path);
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

        if ((response.StatusCode == 200 ? ByteRange.Answer(context, tag, modified, content.Length) : (0, content.Length)) is not var (from, count)) return;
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
}
