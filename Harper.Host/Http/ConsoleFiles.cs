using System.Collections.Concurrent;
using System.IO.Compression;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Harper.Host.Http;

/// <summary>
/// Serves the console from this assembly: its page to browsers at <c>/</c>, its other files below <c>/console/</c>. The files hold no data, so they need no
/// log-in. None is read before it is asked for.
/// </summary>
internal static class ConsoleFiles
{
    /// <summary>The page runs only its own files, talks only to this node and its provider, and cannot turn text into markup or be framed.</summary>
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; media-src blob:; font-src 'self'; base-uri 'none'; form-action 'none'; "
        + "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'; connect-src 'self'";

    private const string Page = "console/index.html";

    private static readonly ConcurrentDictionary<string, Content> Loaded = new();

    /// <summary>Answers a GET or HEAD; false if it asks for something else than the console.</summary>
    /// <param name="provider">The origins that the page calls to sign in; null: none.</param>
    public static async Task<bool> TryAnswerAsync(HttpContext context, string? provider)
    {
        var (request, response) = (context.Request, context.Response);
        switch (request.Path.Value)
        {
            case "/" or "" when request.Headers.Accept.ToString().Contains("text/html", StringComparison.OrdinalIgnoreCase):
                response.Headers.Append(HeaderNames.Vary, HeaderNames.Accept);
                return await TrySendAsync(context, Page, provider).ConfigureAwait(false);
            case "/console" or "/console/" or "/" + Page:
                // A relative address also holds behind a proxy that adds a prefix.
                response.Redirect(request.Path.Value == "/console" ? "./" : "../");
                return true;
            case { } path when path.StartsWith("/console/", StringComparison.Ordinal):
                return await TrySendAsync(context, path[1..], null).ConfigureAwait(false);
            default:
                return false;
        }
    }

    private static async Task<bool> TrySendAsync(HttpContext context, string name, string? provider)
    {
        if (!typeof(ConsoleFiles).Assembly.GetManifestResourceNames().Contains(name)) return false;
        var content = Loaded.GetOrAdd(name, Load);
        var (response, headers) = (context.Response, context.Response.Headers);
        headers.ContentSecurityPolicy = provider is null ? Policy : $"{Policy} {provider}";
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        // Browsers ask every time, so that a node of a new version shows its own console at once.
        headers.CacheControl = "no-cache";
        headers.ETag = content.Tag;
        headers.Append(HeaderNames.Vary, HeaderNames.AcceptEncoding);
        if (context.Request.Headers.IfNoneMatch == content.Tag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return true;
        }
        var packed = context.Request.GetTypedHeaders().AcceptEncoding.Any(coding => coding.Value == "gzip" && coding.Quality is not 0);
        var body = packed ? content.Packed : content.Plain;
        if (packed) headers.ContentEncoding = "gzip";
        response.ContentType = TypeOf(name);
        response.ContentLength = body.Length;
        await response.Body.WriteAsync(body, context.RequestAborted).ConfigureAwait(false);
        return true;
    }

    private static Content Load(string name)
    {
        using var resource = typeof(ConsoleFiles).Assembly.GetManifestResourceStream(name)!;
        var plain = new byte[resource.Length];
        resource.ReadExactly(plain);
        using var packed = new MemoryStream();
        using (var packer = new GZipStream(packed, CompressionLevel.Optimal)) packer.Write(plain);
        return new Content(plain, packed.ToArray(), $"W/\"{Convert.ToHexString(SHA256.HashData(plain), 0, 12)}\"");
    }

    private static string TypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        ".woff2" => "font/woff2",
        _ => "text/plain; charset=utf-8",
    };

    private sealed record Content(byte[] Plain, byte[] Packed, string Tag);
}
