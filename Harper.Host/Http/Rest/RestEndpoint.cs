using Harper.Actors.Callers;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Positions;
using Harper.Core.Rest;
using Harper.Core.Storage;
using Harper.Host.Http.Callers;
using Harper.Host.Monitoring;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Harper.Host.Http.Rest;

/// <summary>The data port: finds the resource that a URL names, runs it, commits what it wrote, and only then answers.</summary>
internal sealed partial class RestEndpoint(RequestFront front, ResourceDirectory resources, DataAccess data, string spoolFolder, TimeSpan deadline, ILogger<RestEndpoint> log, CancellationToken stopping)
{
    private static readonly HashSet<string> KnownMethods = new(StringComparer.Ordinal)
    {
        "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "QUERY", "COPY", "MOVE",
    };

    /// <summary>The paths that modules answer.</summary>
    public IDataPath[] Paths { get; init; } = [];

    public async Task HandleAsync(HttpContext context)
    {
        if (front.Begin(context, out var started)) return;
        var writer = new RestWriter(context, started, spoolFolder);
        try
        {
            await AnswerAsync(context, writer, started).ConfigureAwait(false);
        }
        catch (OperationError error) when (!context.Response.HasStarted)
        {
            if (log.IsEnabled(LogLevel.Debug)) LogRefused(context.Request.Method, context.Request.Path.Value ?? "", error.Status, error.Message);
            await writer.WriteAsync(error).ConfigureAwait(false);
        }
        catch (BadHttpRequestException error) when (!context.Response.HasStarted && !context.RequestAborted.IsCancellationRequested)
        {
            await writer.WriteAsync(new OperationError(error.StatusCode, error.Message)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException or BadHttpRequestException && context.RequestAborted.IsCancellationRequested)
        {
            // The caller has gone and can get no answer.
        }
        catch (IdleReaderException idle)
        {
            LogCutOff(context.Request.Path.Value ?? "", idle.Message);
            context.Abort();
        }
        catch (Exception failure)
        {
            var error = ErrorOf(failure, context.Request.Method, context.Request.Path.Value ?? "");
            if (context.Response.HasStarted) context.Abort();
            else await writer.WriteAsync(error).ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="Actors.Membership.NodeLife.AdmitSubscriber"/>
    public required Func<CancellationToken> AdmitSubscriber { get; init; }

    public required RepeatedWrites Repeats { get; init; }

    public required DeviceEndpoint Devices { get; init; }

    public required IFileLinks Links { get; init; }

    /// <summary>The value of <c>http.maxFileSize</c>.</summary>
    public required long MostFileBytes { get; init; }

    /// <summary>Logs a failure, and says what the caller is told.</summary>
    public OperationError ErrorOf(Exception failure, string method, string path)
    {
        LogFailed(failure, method, path);
        return failure switch
        {
            OutOfMemoryException => MemoryBudget.Short(),
            StoreException unreadable => ReplicaErrors.Unreadable(unreadable),
            OperationCanceledException => new OperationError(504, "The request did not finish in time"),
            _ => new OperationError(500, "There was an error processing your request. Check logs and try again.") { Kind = "ServerError" },
        };
    }

    private async ValueTask AnswerAsync(HttpContext context, RestWriter writer, long started)
    {
        var (path, query) = Split(context);
        var named = NamedRestWrite.Of(context, AdmitSubscriber);
        if (SharedStream.IsAsked(context.Request, path.Span))
        {
            await SendSharedAsync(context).ConfigureAwait(false);
            return;
        }
        if (DeviceEndpoint.IsAsked(context.Request, path.Span))
        {
            RequestMeter.Of(context)?.Route = DeviceEndpoint.Path;
            await writer.WriteAsync(await Devices.AnswerAsync(context).ConfigureAwait(false), RequestConditions.None).ConfigureAwait(false);
            return;
        }
        if (SocketRequests.IsWebSocket(context.Request))
        {
            var form = SocketForm.Of(path, RestType.Choose(context.Request.Headers.Accept) ?? RestType.Json, resources);
            await SendMessagesAsync(context, form, query).ConfigureAwait(false);
            return;
        }
        foreach (var endpoint in Paths)
        {
            if (!endpoint.Serves(path.Span)) continue;
            await AnswerByModuleAsync(endpoint, context, started).ConfigureAwait(false);
            return;
        }
        if (resources.Find(path.Span) is not { } resource || BaseOf(resource).Length == 0 && path.Span is OpenApi.Path)
        {
            if (path.Span is OpenApi.Path && context.Request.Method is "GET" or "HEAD")
            {
                if (!(await front.CallerAsync(context).ConfigureAwait(false)).SuperUser) throw new OperationError(403, "Forbidden") { Kind = "ServerError" };
                var description = OpenApi.Describe(resources.All, $"{context.Request.Scheme}://{context.Request.Host}");
                await writer.WriteAsync(ResourceAnswer.Json(json => description.WriteTo(json)), RequestConditions.None).ConfigureAwait(false);
                return;
            }

            // Wrong credentials and revoked certificates are refused on every path.
            await front.IdentifyAsync(context).ConfigureAwait(false);
            data.Databases.RequireAllTables();
            await writer.WriteTextAsync(404, "Not found\n").ConfigureAwait(false);
            return;
        }
        RequestMeter.Of(context)?.Route = "/" + resource.Path;

        // The resource at the root would take the path of a closed table for one of its own.
        if (resource.Path.Length == 0 && data.Databases.Closed.Any()) data.Databases.RequireAllTables();
        var method = context.Request.Method;
        if (!KnownMethods.Contains(method)) throw new OperationError(501, $"Method {method} is not recognized") { Kind = "ServerError" };
        writer.Allow = resource.Methods;
        if (method == "OPTIONS")
        {
            writer.WriteNothing(204);
            return;
        }
        var caller = await front.IdentifyAsync(context).ConfigureAwait(false);
        var mode = CurrentRead.ModeOf(context.Request.Headers);
        var reader = data.CurrentReads.NeedPreparing(mode)
            ? await data.CurrentReads.PrepareAsync(caller, mode, TablesReadBy(resource, method), context.RequestAborted).ConfigureAwait(false)
            : caller;
        writer.ChooseType(method is "GET" or "HEAD" or "QUERY" or "POST");
        var seen = await EnterSessionAsync(context, resource, caller).ConfigureAwait(false);
        using var session = data.Open(reader);
        session.Seen = seen?.Reads;
        session.ReadsOnlyHere = context.Request.Headers["X-Replicate-From"] == "none";
        writer.Reads = session;
        var request = RequestOf(context, BaseOf(resource), session, path, query);
        if (writer.RefusalOfValues is { } refusal) request = request with { RefusalOfValues = refusal };
        if (method == "GET" && writer.Type == RestType.Events)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping, AdmitSubscriber());
            var events = resource.SubscribeAsync(request, request.Header("Last-Event-ID"), ended.Token);
            await EventStreams.SendEventsAsync(context, events, front.Watch(context, caller), isResumedByClient: false, ended.Token).ConfigureAwait(false);
            return;
        }
        var answer = method is "GET" or "HEAD"
            ? await resource.RunAsync(request, context.RequestAborted).ConfigureAwait(false)
            : named is not null ? await named.RunAsync(Repeats, seen, resource, request, ToItsEnd(resource, writer)).ConfigureAwait(false)
            : await WriteAsync(resource, request, writer, context.RequestAborted).ConfigureAwait(false);
        writer.DemandAccepted(answer);
        // The code of an application may write while it answers a GET.
        if (session.HasWrites) await session.CommitAsync(default, context.RequestAborted).ConfigureAwait(false);
        await writer.WriteAsync(answer, request.Conditions).ConfigureAwait(false);
    }

    /// <summary>Null for the code of an application, which may read any table.</summary>
    private static List<(DatabaseName, TableName)>? TablesReadBy(IResource resource, string method) =>
        resource is not TableResource || resource.ShownTable is not { } table ? null : method is "GET" or "HEAD" or "QUERY" ? [table] : [];

    /// <summary>Code may use any database. A table refuses a stranger, who is not to learn when it was written.</summary>
    private ValueTask<RequestSession> EnterSessionAsync(HttpContext context, IResource resource, Caller caller) =>
        resource is not TableResource || resource.ShownTable is not var (database, table) ? front.EnterSessionAsync(context, SessionScope.All)
        : caller.IsNobody ? default
        : front.EnterSessionAsync(context, front.Sessions.ScopeOf(database, table));

    private ValueTask AnswerByModuleAsync(IDataPath endpoint, HttpContext context, long started)
    {
        RequestMeter.Of(context)?.Route = context.Request.Path.Value;
        return endpoint.AnswerAsync(context, started, session => RequestOf(context, "", session, "/".AsMemory(), default));
    }

    private OperationError NoResource(string path)
    {
        data.Databases.RequireAllTables();
        return new OperationError(404, $"No resource was found to handle {path}");
    }

    private static string BaseOf(IResource resource) => resource.HasParameters ? "" : resource.Path;

    private ResourceRequest RequestOf(HttpContext context, string resourcePath, DataSession session, ReadOnlyMemory<char> path, ReadOnlyMemory<char> query) => new()
    {
        Method = context.Request.Method switch
        {
            "HEAD" or "CONNECT" => "GET",
            "POST" when query.Span is TableMessages.Query => TableMessages.Method,
            var other => other,
        },
        Target = ResourceTarget.Of(path.Span, resourcePath.Length, query.Span),
        Data = session,
        Body = new RestBody(context.Request, spoolFolder, MostFileBytes),
        Links = Links,
        Header = name => context.Request.Headers.TryGetValue(name, out var value) ? value.ToString() : null,
        Headers = context.Request.Headers,
        Address = context.Connection.RemoteIpAddress,
        Conditions = ConditionsOf(context.Request.Headers),
    };

    private async Task SendMessagesAsync(HttpContext context, SocketForm form, ReadOnlyMemory<char> query)
    {
        var path = form.Path;
        if (!front.IsWelcome(context)) throw new OperationError(403, "Pages of this origin may not open sockets here: see http.corsAccessList");
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping, AdmitSubscriber());
        DataSession? session = null;
        try
        {
            await EventStreams.SendMessagesAsync(context, form.Type, async listen =>
            {
                var resource = resources.Find(path.Span) ?? throw NoResource(path.ToString());
                var caller = await front.IdentifyAsync(context).ConfigureAwait(false);
                var seen = await EnterSessionAsync(context, resource, caller).ConfigureAwait(false);
                session = data.Open(caller);
                session.Seen = seen?.Reads;
                var request = RequestOf(context, BaseOf(resource), session, path, query) with { Listen = listen, ReadMessage = form.Read };
                return (resource.SubscribeAsync(request, request.Header("Last-Event-ID"), ended.Token), front.Watch(context, caller));
            }, ended.Token).ConfigureAwait(false);
        }
        finally
        {
            session?.Dispose();
        }
    }

    private async Task SendSharedAsync(HttpContext context)
    {
        RequestMeter.Of(context)?.Route = SharedStream.Path;
        var caller = await front.IdentifyAsync(context).ConfigureAwait(false);
        var watch = front.Watch(context, caller);
        LiveQuery[] queries;
        using (var body = await RequestBody.ReadAsync(context.Request, LiveQuery.MostBodyBytes, spoolFolder, context.RequestAborted).ConfigureAwait(false))
            queries = LiveQuery.Parse(body.Bytes.Span);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping, AdmitSubscriber());
        using var stream = new SharedStream(context, watch, failure => ErrorOf(failure, "POST", SharedStream.Path), ended.Token);
        await stream.SendAsync(queries.Select(EventsOfAsync)).ConfigureAwait(false);

        async IAsyncEnumerable<ResourceEvent> EventsOfAsync(LiveQuery asked)
        {
            var resource = resources.Find(asked.Path) ?? throw NoResource(asked.Path);
            using var session = data.Open(caller);
            var request = RequestOf(context, BaseOf(resource), session, asked.Path.AsMemory(), asked.Query.AsMemory());
            var events = resource.SubscribeAsync(request with { Method = "GET", Body = GivenBody.Empty }, asked.After, ended.Token);
            await foreach (var happened in events.ConfigureAwait(false)) yield return happened;
        }
    }

    private Func<ResourceRequest, ValueTask<ResourceAnswer>> ToItsEnd(IResource resource, RestWriter writer) =>
        request => WriteAsync(resource, request, writer, CancellationToken.None);

    /// <summary>Runs a request that may write. Its writes are committed before the client gets the answer.</summary>
    private async ValueTask<ResourceAnswer> WriteAsync(IResource resource, ResourceRequest request, RestWriter writer, CancellationToken aborted)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        late.CancelAfter(deadline);
        var answer = await resource.RunAsync(request, late.Token).ConfigureAwait(false);
        writer.DemandAccepted(answer);
        if (!request.Data.HasWrites) return answer;
        var outcomes = await request.Data.CommitAsync(ConfirmationWish.ParseHeader(request.Header("X-Replicate-To")), late.Token).ConfigureAwait(false);
        return outcomes.Values.Any(static outcome => outcome.Result.Unchecked is not null)
            ? answer with { Headers = [.. answer.Headers, ("X-Harper-Unchecked", "true")] } : answer;
    }

    private static RequestConditions ConditionsOf(IHeaderDictionary headers) => RequestConditions.Parse(
        Text(headers.IfMatch), Text(headers.IfNoneMatch), Text(headers.IfModifiedSince), Text(headers.IfUnmodifiedSince));

    private static string? Text(Microsoft.Extensions.Primitives.StringValues header) => header.Count == 0 ? null : header.ToString();

    /// <summary>Path and query as they were sent, because it matters what is escaped in them.</summary>
    private static (ReadOnlyMemory<char> Path, ReadOnlyMemory<char> Query) Split(HttpContext context)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.AsMemory();
        if (target.Span is not ['/', ..])
        {
            // The absolute form, which proxies send.
            var authority = target.Span.IndexOf("://", StringComparison.Ordinal);
            var slash = authority < 0 ? -1 : target.Span[(authority + 3)..].IndexOf('/');
            target = slash < 0 ? "/".AsMemory() : target[(authority + 3 + slash)..];
        }
        var mark = target.Span.IndexOf('?');
        return mark < 0 ? (target, default) : (target[..mark], target[(mark + 1)..]);
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "{Method} {Path} refused with {Status}: {Reason}")]
    private partial void LogRefused(string method, string path, int status, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The answer for {Path} is not whole: {Reason}")]
    private partial void LogCutOff(string path, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Method} {Path} failed")]
    private partial void LogFailed(Exception failure, string method, string path);
}
