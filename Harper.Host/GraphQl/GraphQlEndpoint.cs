using System.Buffers;
using System.Text.Json;
using Harper.Actors.Callers;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Storage;
using Harper.Host.Components;
using Harper.Host.Http;
using Harper.Host.Http.Rest;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Harper.Host.GraphQl;

/// <summary>
/// <c>/graphql</c> on the data port, as "GraphQL over HTTP" describes it. The library is loaded with the first request, so nothing here names its types.
/// </summary>
internal sealed class GraphQlEndpoint(RequestFront front, RunningComponents components, ResourceDirectory resources, DataAccess data, string spoolFolder)
    : IDataPath
{
    private const string Plain = "application/json", Strict = "application/graphql-response+json";

    private readonly Lazy<GraphQlRuns> _runs = new(() => new GraphQlRuns(resources, data.Memory));

    /// <summary>A resource that has the same path keeps it.</summary>
    public bool Serves(ReadOnlySpan<char> path) =>
        path is "/graphql" && components.ServesGraphQl && resources.Find(path) is null or { Path: "" } or { HasParameters: true };

    public async ValueTask AnswerAsync(HttpContext context, long started, Func<DataSession, ResourceRequest> requestOf)
    {
        var (response, type, written) = (context.Response, TypeFor(context.Request), new ArrayBufferWriter<byte>());
        using var json = new Utf8JsonWriter(written, AnswerWriter.Json);
        try
        {
            var caller = await front.IdentifyAsync(context).ConfigureAwait(false);
            if (caller.IsNobody && !data.PublicRights.IsPublic) throw RequestFront.MustLogIn(context);
            if (type is null) throw new OperationError(406, $"GraphQL answers as {Strict} or {Plain}");
            var request = await GraphQlRequest.ReadAsync(context.Request, spoolFolder).ConfigureAwait(false);
            var seen = caller.IsNobody ? null : await front.EnterSessionAsync(context, SessionScope.All).ConfigureAwait(false);
            caller = await data.CurrentReads.PrepareAsync(caller, CurrentRead.ModeOf(context.Request.Headers), null, context.RequestAborted)
                .ConfigureAwait(false);
            using var session = data.Open(caller);
            session.Seen = seen?.Reads;
            session.ReadsOnlyHere = context.Request.Headers["X-Replicate-From"] == "none";
            var hasRun = await _runs.Value.RunAsync(request, requestOf(session), json, context.RequestAborted).ConfigureAwait(false);
            if (!hasRun) data.Databases.RequireAllTables();
            // The code of an application may write while it answers a search.
            if (session.HasWrites) await session.CommitAsync(default, context.RequestAborted).ConfigureAwait(false);
            response.StatusCode = hasRun || type == Plain ? 200 : 400;
        }
        catch (Exception failure) when (failure is OperationError or StoreException)
        {
            var error = failure as OperationError ?? ReplicaErrors.Unreadable((StoreException)failure);
            json.Reset();
            written.ResetWrittenCount();
            Refuse(error, response, json);
        }
        await json.FlushAsync(context.RequestAborted).ConfigureAwait(false);
        response.ContentType = $"{type ?? Plain}; charset=utf-8";
        response.Headers.CacheControl = "private, no-cache";
        AnswerWriter.SetTiming(response, started);
        await Packing.WriteAsync(response, written.WrittenMemory, context.RequestAborted).ConfigureAwait(false);
    }

    private static void Refuse(OperationError error, HttpResponse response, Utf8JsonWriter json)
    {
        response.StatusCode = error.Status;
        if (error.Status == 401) response.Headers.WWWAuthenticate = "Basic";
        if (error.Status == 405) response.Headers.Allow = "GET, POST";
        if (error.RetryAfterSeconds is { } seconds) response.Headers.RetryAfter = $"{seconds}";
        JsonSerializer.Serialize(json, new { errors = new[] { new { message = error.Message } } });
    }

    /// <summary>Null: the client accepts neither type.</summary>
    private static string? TypeFor(HttpRequest request)
    {
        if (!MediaTypeHeaderValue.TryParseList(request.Headers.Accept, out var ranges)) return Plain;
        return ranges.Where(range => range.Quality is not 0).OrderByDescending(range => range.Quality ?? 1)
            .Select(range => range.MediaType.Value?.ToLowerInvariant() switch { Strict => Strict, Plain or "application/*" or "*/*" => Plain, _ => null })
            .FirstOrDefault(type => type is not null);
    }
}
