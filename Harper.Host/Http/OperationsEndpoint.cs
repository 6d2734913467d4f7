using System.Net;
using System.Text.Json.Nodes;
using Harper.Actors.Callers;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Status;
using Harper.Core.Agreement;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Storage;
using Harper.Host.Configuration;
using Harper.Host.Http.Callers;
using Harper.Host.Http.ContentTypes;
using Harper.Host.Http.Rest;
using Harper.Host.Http.ShortWay;
using Harper.Host.Monitoring;
using Harper.Host.Security;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Http;

/// <summary>The operations port: <c>POST /</c> runs an operation. The other paths are the original's few, the console and <c>/admin</c>.</summary>
/// <param name="describeRest">Describes the data port in OpenAPI, for the host that a request names.</param>
internal sealed partial class OperationsEndpoint(
    RequestFront front, AuthenticationConfig config, OperationDispatcher dispatcher, AdminEndpoint admin, string spoolFolder, IDatabaseDirectory databases,
    Func<HttpRequest, JsonObject> describeRest, ILogger<OperationsEndpoint> log)
{
    private const string NoOperation = "Request body must include an 'operation' property.";
    private const string Health = "HarperDB is running.";

    private readonly NodeStatus _status = new(databases);

    public required NodeLife Life { get; init; }

    public required Func<bool> LacksComponent { get; init; }

    /// <summary>Ends the subscriptions.</summary>
    public CancellationToken Stopping { get; init; }

    public required RepeatedWrites Repeats { get; init; }

    public bool ServesConsole { get; init; }

    /// <summary>The provider by which the console signs in; null: it has none.</summary>
    public Security.SignIn.ProviderKeys? Provider { get; init; }

    /// <summary>Null: the port has no <c>/metrics</c>.</summary>
    public MetricsEndpoint? Metrics { get; init; }

    /// <summary>Null: no request takes the short way.</summary>
    public RequestPreparation? Preparation { get; init; }

    public async Task HandleAsync(HttpContext context)
    {
        if (front.Begin(context, out var started)) return;
        var request = context.Request;
        try
        {
            if (ServesConsole && IsRead(request) && await ConsoleFiles.TryAnswerAsync(context, Provider?.Origins).ConfigureAwait(false)) return;
            if (request.Path.Value is "/" or "") await RootAsync(context, started).ConfigureAwait(false);
            else if (request.Path.Value == NamedRequest.RepeatPath && HttpMethods.IsPost(request.Method))
                await OperationAsync(context, started).ConfigureAwait(false);
            else if (request.Path.Value == "/health" && IsRead(request)) await HealthAsync(context, started).ConfigureAwait(false);
            else if (request.Path.Value == "/ready" && IsRead(request)) await ReadyAsync(context, started).ConfigureAwait(false);
            else if (request.Path.Value == "/ok-to-stop" && IsRead(request)) await OkToStopAsync(context, started).ConfigureAwait(false);
            else if (request.Path.Value == MetricsEndpoint.Path && IsRead(request) && Metrics is { } metrics)
                await metrics.HandleAsync(context, await front.CallerAsync(context).ConfigureAwait(false), started).ConfigureAwait(false);
            else if (request.Path.StartsWithSegments("/admin", out var rest) && HttpMethods.IsGet(request.Method))
                await AdminAsync(context, rest, started).ConfigureAwait(false);
            else if (request.Path.Value == "/api/openapi/rest" && IsRead(request)) await DescribeAsync(context, started).ConfigureAwait(false);
            else await TextAsync(context, 404, "Not found\n", started).ConfigureAwait(false);
        }
        catch (OperationError error) when (!context.Response.HasStarted)
        {
            await AnswerWriter.WriteAsync(context, OperationAnswer.Error(error), started, context.RequestAborted).ConfigureAwait(false);
        }
        catch (IdleReaderException idle)
        {
            LogIdle(idle.Message);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException or BadHttpRequestException && context.RequestAborted.IsCancellationRequested)
        {
            // The caller has gone and can get no answer.
        }
        catch (BadHttpRequestException error) when (!context.Response.HasStarted)
        {
            await AnswerWriter.WriteAsync(context, OperationAnswer.Error(new OperationError(error.StatusCode, error.Message)), started, context.RequestAborted)
                .ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            LogFailed(failure, request.Path.Value ?? "");
            var error = failure switch
            {
                OutOfMemoryException => MemoryBudget.Short(),
                StoreException unreadable => ReplicaErrors.Unreadable(unreadable),
                _ => new OperationError(500, "There was an error processing your request. Check logs and try again."),
            };
            if (context.Response.HasStarted) context.Abort();
            else await AnswerWriter.WriteAsync(context, OperationAnswer.Error(error), started, context.RequestAborted).ConfigureAwait(false);
        }
    }

    private Task ReadyAsync(HttpContext context, long started)
    {
        var why = Life.Probe(context.Request.Query.ContainsKey("nodelay") ? null : context.Connection.RemoteIpAddress ?? IPAddress.None);

        // Earlier releases ignore the parameters, so a load balancer can use them throughout a rolling upgrade.
        if (context.Request.Query.ContainsKey("strict")) why ??= Readiness.FaultOf(Life.Parts) ?? (LacksComponent() ? "lacks a deployed component" : null);
        if (context.Request.Query.ContainsKey("quorum") && Life.Parts.Consensus.Alarms().Any()) why ??= "has no quorum";
        return why is null ? HealthAsync(context, started) : TextAsync(context, 503, $"HarperDB is running, and {why}.", started);
    }

    /// <summary>Anybody may ask, so the reasons, which name tables and peers, are left to the operation.</summary>
    private async Task OkToStopAsync(HttpContext context, long started)
    {
        var (status, text) = await NodeStop.ObstaclesAsync(Life, context.RequestAborted).ConfigureAwait(false) is []
            ? (200, "This node may stop now.") : (503, "This node should not stop now: the operation ok_to_stop says why.");
        await TextAsync(context, status, text, started).ConfigureAwait(false);
    }

    /// <summary>Tells load balancers whether to send requests here. An operator who says that they should not is obeyed, although the node serves all that come.</summary>
    private Task HealthAsync(HttpContext context, long started) => _status.IsAvailable
        ? TextAsync(context, 200, Condition(), started)
        : TextAsync(context, 503, "HarperDB is running, and its availability is set to Unavailable.", started);

    /// <summary>
    /// The text for <c>/health</c>. A node that takes no writes is still of use for reads, above all if the disks of all nodes fill up at once. So it still
    /// answers 200, and the text names the reason.
    /// </summary>
    private string Condition() => databases.All.FirstOrDefault(database => database.RefusesWrites is not null)?.RefusesWrites is { } refusal
        ? $"HarperDB is running, and takes no writes: {refusal}." : Health;

    /// <summary>Load balancers ask with HEAD; the server leaves out the body of the answer.</summary>
    private static bool IsRead(HttpRequest request) => HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    private async Task RootAsync(HttpContext context, long started)
    {
        if (HttpMethods.IsPost(context.Request.Method)) await OperationAsync(context, started).ConfigureAwait(false);
        else if (IsRead(context.Request)) await WelcomePage.WriteAsync(context, started).ConfigureAwait(false);
        else await TextAsync(context, 404, "Not found\n", started).ConfigureAwait(false);
    }

    private async Task OperationAsync(HttpContext context, long started)
    {
        var connection = context.Features.Get<RepeatedRequests>();
        var isRepeated = connection?.BeginOperation() ?? false;
        var named = NamedRequest.Of(context.Request);
        var (caller, refusal) = await IdentifyAsync(context).ConfigureAwait(false);
        var type = BodyTypes.Of(context.Request.ContentType);
        if (refusal is null) CheckRequest(context.Request, type);
        var subscribes = AnswerTypes.Choose(context.Request.Headers.Accept) is null;
        if (subscribes && RestType.Choose(context.Request.Headers.Accept) != RestType.Events)
        {
            await AnswerWriter.WriteAsync(context, Refusal(406, "Not Acceptable", AnswerTypes.NotAcceptable), started, context.RequestAborted).ConfigureAwait(false);
            return;
        }
        using var body = await ReadAsync(context, refusal).ConfigureAwait(false);
        if (refusal is null && type == BodyType.Unnamed && !HasOperation(body.Bytes))
        {
            await AnswerWriter.WriteAsync(context, Refusal(400, "Bad Request", NoOperation), started, context.RequestAborted).ConfigureAwait(false);
            return;
        }
        var fields = refusal is null ? Parse(type, body.Bytes) : ParseOfNobody(type, body.Bytes, context.Request.Headers.Authorization.Count > 0) ?? throw refusal;
        RequestMeter.Of(context)?.Route = fields.Text("operation") is { } name && dispatcher.Catalog.Has(name) ? name : null;
        if (log.IsEnabled(LogLevel.Information)) LogRequest(caller.User, RequestLog.Shorten(dispatcher.ForLog(fields)));
        if (subscribes && fields.Text("operation") is not ("search_by_value" or "search_by_conditions" or "read_messages"))
            throw new OperationError(406, "Only search_by_value, search_by_conditions and read_messages answer with events");
        named?.Check(context.Response, fields);
        var seen = refusal is null ? await front.EnterSessionAsync(context, front.Sessions.ScopeOf(fields)).ConfigureAwait(false) : null;
        if (seen?.Reads is { } reads) caller = caller with { Seen = reads };
        if (refusal is null && CurrentRead.ModeOf(context.Request.Headers) is not ReadMode.Default and var mode) caller = caller with { ReadMode = mode };
        var answer = await (named?.Id is { } id
            ? named.RunAsync(context, Repeats, seen!, id.For(caller.User, body.Bytes.Span), fields,
                ToItsEnd(fields, caller, context.Connection.RemoteIpAddress))
            : dispatcher.RunAsync(fields, caller, CallOrigin.Http, context.Connection.RemoteIpAddress, context.RequestAborted)).ConfigureAwait(false);
        if (subscribes && answer.Events is { } events)
        {
            await SubscribeAsync(context, caller, events).ConfigureAwait(false);
            return;
        }
        if (answer.Session is { } session) SessionCookie.Write(context, session, config.SessionLife, config.CookieDomains);
        await AnswerWriter.WriteAsync(context, answer, started, context.RequestAborted, spoolFolder).ConfigureAwait(false);
        if (connection is null || Preparation is null || context.Request.Headers.TransferEncoding.Count > 0) return;
        connection.EndOperation();
        if (isRepeated) Preparation.Offer(connection, context, body.Bytes, fields);
    }

    private Func<WriteName, Task<OperationAnswer>> ToItsEnd(OperationFields fields, Caller caller, IPAddress? remote) =>
        name => dispatcher.RunAsync(fields, caller with { WriteName = name }, CallOrigin.Http, remote, CancellationToken.None);

    private async Task SubscribeAsync(HttpContext context, Caller caller, SearchEvents events)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, Stopping, Life.AdmitSubscriber());
        var subscribed = events(context.Request.Headers["Last-Event-ID"], ended.Token);
        await EventStreams.SendEventsAsync(context, subscribed, front.Watch(context, caller), isResumedByClient: true, ended.Token).ConfigureAwait(false);
    }

    /// <summary>
    /// Finds out who calls. A refusal is returned instead of thrown, because the request may be a log-in, which shows only after a little of its body was read.
    /// </summary>
    private async ValueTask<(Caller Caller, OperationError? Refusal)> IdentifyAsync(HttpContext context)
    {
        try
        {
            return (await front.CallerAsync(context).ConfigureAwait(false), null);
        }
        catch (OperationError error) when (error.Status == 401)
        {
            return (Caller.Nobody with { Bearer = Authentication.TokenOf(context.Request.Headers.Authorization.ToString()) }, error);
        }
    }

    private async ValueTask<RequestBody> ReadAsync(HttpContext context, OperationError? refusal)
    {
        try
        {
            var most = refusal is null ? RequestBody.MaxBytes : RequestBody.MaxStrangerBytes;
            return await RequestBody.ReadAsync(context.Request, most, spoolFolder, context.RequestAborted, isOperation: true).ConfigureAwait(false);
        }
        catch (OperationError) when (refusal is not null)
        {
            throw refusal;
        }
    }

    private static void CheckRequest(HttpRequest request, BodyType type)
    {
        if (request.Headers.ContentEncoding is [{ Length: > 0 } coding, ..] && !coding.Equals("identity", StringComparison.OrdinalIgnoreCase))
            throw new OperationError(415, $"Content-Encoding '{coding}' is not supported: send the body uncompressed");
        if (type == BodyType.Unsupported) throw new OperationError(415, $"Unsupported Media Type: {request.ContentType}");
    }

    private static OperationFields Parse(BodyType type, ReadOnlyMemory<byte> body) => type switch
    {
        BodyType.Cbor => OperationFields.ParseConverted(CborBody.ToJson(body)),
        BodyType.MessagePack => OperationFields.ParseConverted(MessagePackBody.ToJson(body)),
        _ => OperationFields.ParseBody(body),
    };

    /// <summary>
    /// The request of a caller who has not logged in, if its operation checks credentials of its own, such as a log-in; null for any other operation. A caller
    /// whose credentials were refused gets nothing here either, except for a refresh token in <c>refresh_operation_token</c>, where it belongs.
    /// </summary>
    private OperationFields? ParseOfNobody(BodyType type, ReadOnlyMemory<byte> body, bool withCredentials)
    {
        if (type == BodyType.Unsupported) return null;
        try
        {
            var fields = Parse(type, body);
            var operation = fields.Text("operation")!;
            var open = dispatcher.Catalog.Has(operation) && dispatcher.Catalog.Find(operation).Access == OperationAccess.Open
                && (!withCredentials || operation == "refresh_operation_token");
            return open ? fields : null;
        }
        catch (OperationError)
        {
            return null;
        }
    }

    private async Task AdminAsync(HttpContext context, PathString path, long started)
    {
        var caller = await front.CallerAsync(context).ConfigureAwait(false);
        if (path == "/access")
        {
            await AnswerWriter.WriteAsync(context, AccessAnswer.Of(caller, dispatcher.Catalog, context.Request.Query), started, context.RequestAborted).ConfigureAwait(false);
            return;
        }
        if (!caller.SuperUser) throw OperationError.Forbidden("The view into the actors is restricted to 'super_user' roles");
        await admin.HandleAsync(context, path, front.Watch(context, caller), started).ConfigureAwait(false);
    }

    /// <summary>
    /// Whether a body without a content type is JSON with an operation. Clients that forget the type are served, and all others get the original's answer.
    /// </summary>
    private static bool HasOperation(ReadOnlyMemory<byte> body)
    {
        try
        {
            return OperationFields.ParseBody(body).Has("operation");
        }
        catch (OperationError)
        {
            return false;
        }
    }

    /// <summary>Describes the tables of the data port to tools that know only this one.</summary>
    private async Task DescribeAsync(HttpContext context, long started)
    {
        if (!(await front.CallerAsync(context).ConfigureAwait(false)).SuperUser) throw new OperationError(403, "Forbidden");
        var description = describeRest(context.Request);
        await AnswerWriter.WriteAsync(context, new OperationAnswer(200, writer => description.WriteTo(writer)), started, context.RequestAborted).ConfigureAwait(false);
    }

    /// <summary>A refusal in the form of the original's web framework.</summary>
    private static OperationAnswer Refusal(int status, string error, string message) => new(status, writer =>
    {
        writer.WriteStartObject();
        writer.WriteNumber("statusCode", status);
        writer.WriteString("error", error);
        writer.WriteString("message", message);
        writer.WriteEndObject();
    });

    private static Task TextAsync(HttpContext context, int status, string text, long started)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.ContentLength = text.Length;
        AnswerWriter.SetTiming(context.Response, started);
        return context.Response.WriteAsync(text);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Operation of {User}: {Body}")]
    private partial void LogRequest(string? user, string body);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Reason}")]
    private partial void LogIdle(string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "A request to {Path} failed")]
    private partial void LogFailed(Exception failure, string path);
}
