using Harper.Host.Configuration;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http;

/// <summary>Sets the CORS headers that browsers need, as the original does.</summary>
internal static class Cors
{
    /// <summary>The headers of answers that a browser hides from pages unless they are named.</summary>
    private const string Exposed =
        "ETag, Location, Allow, Retry-After, Content-Disposition, Content-Range, Preference-Applied, Server-Timing, X-Harper-Session, X-Harper-Outcome, "
        + "X-Harper-Unchecked";

    private static readonly string[] Methods = ["POST", "GET", "PUT", "DELETE", "PATCH", "OPTIONS"];
    private static readonly string[] Headers = ["Accept", "Content-Type", "Authorization"];

    /// <summary>Returns true if the request was a preflight, which is answered then.</summary>
    public static bool Answer(HttpContext context, CorsConfig config)
    {
        var headers = context.Response.Headers;
        headers.Vary = "Origin";
        var origin = context.Request.Headers.Origin.ToString();
        if (origin.Length == 0 || !IsPrintable(origin) || !config.Allows(origin)) return false;
        headers.AccessControlAllowOrigin = origin;
        headers.AccessControlAllowCredentials = "true";
        if (!HttpMethods.IsOptions(context.Request.Method))
        {
            headers.AccessControlExposeHeaders = Exposed;
            return false;
        }
        headers.AccessControlAllowMethods = With(Methods, context.Request.Headers.AccessControlRequestMethod.ToString());
        headers.AccessControlAllowHeaders = With(Headers, context.Request.Headers.AccessControlRequestHeaders.ToString());
        // Without this a browser asks again after five seconds.
        headers.AccessControlMaxAge = "600";
        context.Response.StatusCode = StatusCodes.Status200OK;
        context.Response.ContentLength = 0;
        return true;
    }

    /// <summary>An allowed page may send what it asks for, since applications have methods and headers of their own.</summary>
    private static string With(string[] usual, string asked) => string.Join(", ", usual.Union(
        asked.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Where(IsPrintable), StringComparer.OrdinalIgnoreCase));

    /// <summary>Requests may hold letters that the headers of answers may not.</summary>
    private static bool IsPrintable(string text) => !text.AsSpan().ContainsAnyExceptInRange(' ', '~');
}
