using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Prepared;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Host.Components;
using Harper.Host.Http.Rest;
using Harper.Host.Monitoring;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http.ShortWay;

/// <summary>Sees every request of the data port first and last, and decides which may take the short way when they come again with another key.</summary>
/// <param name="errorOf">Logs a failure, and says what the caller is told.</param>
internal sealed class RecordPreparation(
    RequestFront front, ResourceDirectory resources, RunningComponents components, DataAccess data, RequestCounts counts,
    Func<Exception, string, string, OperationError> errorOf, RequestDelegate next)
{
    public Task HandleAsync(HttpContext context)
    {
        var connection = context.Features.Get<RepeatedRequests>();
        var isRepeated = connection?.BeginOperation() ?? false;
        return connection is not null && IsPlain(context.Request) ? WatchAsync(context, connection, isRepeated) : next(context);
    }

    private static bool IsPlain(HttpRequest request) => !request.QueryString.HasValue && request.Headers.TransferEncoding.Count == 0 && request.Method switch
    {
        "GET" => request.ContentLength is null,
        "PUT" or "PATCH" => request.ContentLength > 0,
        _ => false,
    };

    /// <summary>Whether a header asks for more than the record as JSON, or than a write that waits for no other node.</summary>
    private static bool AsksForMore(HttpRequest request) =>
        RestType.Choose(request.Headers.Accept) != RestType.Json || RestType.WantsProblems(request.Headers.Accept) || CurrentRead.IsAsked(request.Headers)
        || (request.Method != "GET" && RecordBodies.TypeOf(request.ContentType) != RecordBodyType.Json)
        || request.Headers.Keys.Any(name => name.ToLowerInvariant()
            is ['i', 'f', '-', ..] or "origin" or "expect" or "upgrade" or "content-encoding" or "x-replicate-to" or "x-replicate-from" or "x-harper-attempt");

    private async Task WatchAsync(HttpContext context, RepeatedRequests connection, bool isRepeated)
    {
        await next(context).ConfigureAwait(false);

        // Only a table's own 204 shows that a body was read to its end.
        var (request, status) = (context.Request, context.Response.StatusCode);
        if (!(request.Method == "GET" ? status is 200 or 404 : status == 204)) return;
        if (request.Path.Value is not ['/', ..] path || resources.Find(path) is not TableResource table) return;
        connection.EndOperation();
        if (isRepeated && path.LastIndexOf('/') == table.Path.Length + 1) Offer(connection, context, table);
    }

    private void Offer(RepeatedRequests connection, HttpContext context, TableResource table)
    {
        if (front.LogInOf(context) is not { } logIn) return;
        var (prepared, method, route) = (connection.PreparedFor(logIn), context.Request.Method, "/" + table.Path);
        if (!prepared.MayTryAnother() || AsksForMore(context.Request) || PreparedRecord.Of(data, table, method, logIn.Caller) is not { } record) return;
        if (context.Request.Headers.AcceptEncoding.Count > 0 && context.Features.Get<Packing>() is { } packing) record.PackedFrom = packing.FromBytes;
        prepared.Add(new PreparedRequest(route, record, failure => Refusal(failure as OperationError ?? errorOf(failure, method, route)), counts)
        {
            Method = method,
            TakesKey = key => Names($"{route}/{key}", table),
            Sessions = front.Sessions,
            Scope = front.Sessions.ScopeOf(table.Database, table.Table.Name),
            Ledger = null,
        });
    }

    /// <summary>A deployment may put a class or a file under the path of any key.</summary>
    private bool Names(string path, TableResource table)
    {
        foreach (var site in components.Sites)
            if (site.ByUrl.ContainsKey(path)) return false;
        return ReferenceEquals(resources.Find(path), table);
    }

    private static OperationAnswer Refusal(OperationError error) =>
        new(error.Status, json => json.WriteStringValue(RestWriter.TextOf(error))) { RetryAfterSeconds = error.RetryAfterSeconds };
}
