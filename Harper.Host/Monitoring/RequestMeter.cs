using System.Diagnostics;
using Harper.Actors.Metrics;
using Harper.Core.Metrics;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Monitoring;

/// <summary>A request that is being measured.</summary>
internal sealed class MeasuredRequest
{
    /// <summary>The name of an operation of the catalogue, or the path of a resource. Null: it was refused before that was known, or has none.</summary>
    public string? Route { get; set; }
}

/// <summary>Times and traces the requests of one API. Labels and spans hold only names that the node knows: no key, no query, nothing that a caller made up.</summary>
/// <param name="api">One of <see cref="RequestApi"/>.</param>
internal sealed class RequestMeter(string api, NodeMeters meters, RequestDelegate handle)
{
    private readonly RequestCounts _counts = new(api, meters);

    /// <summary>Null while nobody listens.</summary>
    public static MeasuredRequest? Of(HttpContext context) => context.Features.Get<MeasuredRequest>();

    public Task HandleAsync(HttpContext context) => meters.IsOn ? MeasureAsync(context) : handle(context);

    private async Task MeasureAsync(HttpContext context)
    {
        var (started, measured) = (Stopwatch.GetTimestamp(), new MeasuredRequest());
        context.Features.Set(measured);
        using var span = meters.Traces?.Source.StartActivity(api, ActivityKind.Server, CallerOf(context.Request.Headers));
        using var underWay = _counts.Begin();
        try
        {
            await handle(context).ConfigureAwait(false);
        }
        finally
        {
            Count(context, measured.Route ?? "(none)", started, span);
        }
    }

    private static ActivityContext CallerOf(IHeaderDictionary headers) =>
        ActivityContext.TryParse(headers.TraceParent, headers.TraceState, isRemote: true, out var parent) ? parent : default;

    private void Count(HttpContext context, string route, long started, Activity? span)
    {
        var isLeft = !context.Response.HasStarted && context.RequestAborted.IsCancellationRequested;
        var (method, status) = (MethodOf(context.Request), isLeft ? StatusCodes.Status499ClientClosedRequest : Math.Clamp(context.Response.StatusCode, 0, 999));
        // A subscription lasts as long as its reader likes, which says nothing about the node.
        if (status != StatusCodes.Status101SwitchingProtocols && context.Response.ContentType?.StartsWith("text/event-stream", StringComparison.Ordinal) != true)
            _counts.Add(route, method, status, started);
        if (span is { IsAllDataRequested: true })
        {
            span.DisplayName = $"{method} {route}";
            span.SetTag("harper.api", api).SetTag("http.request.method", method).SetTag("http.route", route).SetTag("http.response.status_code", status);
            if (status >= 500) span.SetStatus(ActivityStatusCode.Error);
        }
    }

    private static string MethodOf(HttpRequest request) =>
        request.Method is "GET" or "HEAD" or "POST" or "PUT" or "PATCH" or "DELETE" or "OPTIONS" or "QUERY" ? request.Method : Labels.Other;
}
