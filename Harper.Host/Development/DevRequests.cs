using System.Diagnostics;
using System.Net;
using Microsoft.AspNetCore.Http.Features;

namespace Harper.Host.Development;

/// <summary>Stands before both ports of <c>harper dev</c>: prints the application's requests, and keeps pages of the internet out.</summary>
internal sealed class DevRequests(DevSettings settings, DevTerminal terminal)
{
    public RequestDelegate Before(RequestDelegate next) => async context =>
    {
        var request = $"{context.Request.Method} {context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}";
        if (ForeignOf(context.Request) is { } foreign)
        {
            terminal.Warn($"{request} was refused: it came by way of {foreign}");
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            await context.Response.WriteAsync("harper dev asks for no password, so it answers only pages and names of this machine\n").ConfigureAwait(false);
            return;
        }
        if (context.Connection.LocalPort != settings.Operations.Port)
        {
            // A stream of events is shown when it begins, since it may never end.
            var began = Stopwatch.GetTimestamp();
            context.Response.OnStarting(() =>
            {
                terminal.Answered(request, context.Response.StatusCode, Stopwatch.GetElapsedTime(began));
                return Task.CompletedTask;
            });
        }
        await next(context).ConfigureAwait(false);
    };

    /// <summary>Any page in the author's browser can send to loopback: under its own origin, or under a name that it lets resolve to this machine.</summary>
    private static string? ForeignOf(HttpRequest request)
    {
        if (request.Host.HasValue && !IsHere(request.Host.Host)) return request.Host.Value;
        var origin = request.Headers.Origin.ToString();
        if (origin.Length > 0) return Uri.TryCreate(origin, UriKind.Absolute, out var page) && IsHere(page.Host) ? null : origin;
        return request.Headers["Sec-Fetch-Site"] == "cross-site" && request.Headers["Sec-Fetch-Dest"] != "document"
            && !(Uri.TryCreate(request.Headers.Referer, UriKind.Absolute, out var from) && IsHere(from.Host)) ? "a page of another site" : null;
    }

    private static bool IsHere(string host) => host == "localhost" || host.EndsWith(".localhost", StringComparison.Ordinal)
        || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
}
