using System.Diagnostics;
using System.Reflection;
using System.Text.Json;
using Harper.Actors.Resources;
using Harper.Client;
using Harper.Core.Operations;
using Harper.Core.Storage;

namespace Harper.Host.Components.DotNet;

/// <summary>Answers the requests for one class with <see cref="ResourceAttribute"/>.</summary>
internal sealed class ClassResource : IResource
{
    private const int MaxAnswerBytes = 64 << 20;

    private readonly Type _type;
    private readonly ResourceAttribute _declared;
    private readonly ResourceMethod[] _methods;
    private readonly IServiceProvider _services;
    private readonly JsonSerializerOptions _json;
    private readonly TimeSpan _deadline;
    private readonly ILogger _log;
    private readonly bool _seesHeaders;

    public ClassResource(Type type, IServiceProvider services, JsonSerializerOptions json, TimeSpan deadline, ILogger log)
    {
        (_type, _services, _json, _deadline, _log) = (type, services, json, deadline, log);
        _declared = type.GetCustomAttribute<ResourceAttribute>()!;
        _methods = ResourceMethod.AllOf(type, json);
        _seesHeaders = type.Assembly.GetTypes().Where(other => other == type || !other.IsDefined(typeof(ResourceAttribute))).SelectMany(other => other.GetConstructors())
            .Any(constructor => constructor.GetParameters().Any(parameter => parameter.ParameterType == typeof(ResourceCall)));
        Path = _declared.Path?.Trim('/') ?? type.Name;
        Methods = [.. _methods.SelectMany(method => method.Verb == "GET" ? (string[])["GET", "HEAD"] : [method.Verb]).Distinct(), "OPTIONS"];
    }

    public string Path { get; }

    public IReadOnlyList<string> Methods { get; }

    /// <summary>The file and the line in the application's source, if its symbols were deployed with it.</summary>
    public static string PlaceOf(Exception failure) =>
        Array.Find(new StackTrace(failure, fNeedFileInfo: true).GetFrames(), frame => frame.GetFileName() is not null && frame.GetMethod()?.Module.Assembly.IsCollectible == true) is { } found
            ? $" ({System.IO.Path.GetFileName(found.GetFileName())}:{found.GetFileLineNumber()})"
            : "";

    public async ValueTask<ResourceAnswer> RunAsync(ResourceRequest request, CancellationToken cancellation)
    {
        var caller = request.Data.Caller;
        if (caller.IsNobody && !_declared.AllowAnonymous) throw new OperationError(401, "Must login");
        if (!Methods.Contains(request.Method))
            throw new OperationError(405, $"The {Path} does not have a {request.Method.ToLowerInvariant()} method implemented to handle HTTP method {request.Method}");
        var hasId = request.Target.Id is not null;
        var method = Array.Find(_methods, method => method.Verb == request.Method && method.Takes(hasId))
            ?? throw OperationError.NotFound($"{request.Method} goes to /{Path}/{(hasId ? "" : "ID")}");
        if (request.Method != "GET" && !_seesHeaders && request.Conditions.OfWrite(null) is not null)
            throw new OperationError(412, $"/{Path} does not judge If-Match, If-None-Match and If-Unmodified-Since: send the request without them, or to an exported table");
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(_deadline);
        var arguments = await method.BindAsync(request, late.Token).ConfigureAwait(false);
        try
        {
            // The application may block, which a thread that serves other connections must not.
            return await Task.Run(() => AnswerAsync(method, arguments, request, late.Token), late.Token).WaitAsync(late.Token).ConfigureAwait(false);
        }
        catch (HarperException refusal)
        {
            throw new OperationError(refusal.Status is >= 400 and < 600 ? refusal.Status : 502, refusal.Message) { Kind = "Error" };
        }
        catch (Exception failure) when (failure is not (OperationError or StoreException) && !late.IsCancellationRequested)
        {
            _log.LogError(failure, "{Method} /{Path} failed", request.Method, Path);
            throw new OperationError(500, caller.SuperUser ? failure.Message + PlaceOf(failure) : "The application failed; the node's log says why") { Kind = "Error" };
        }
    }

    private async Task<ResourceAnswer> AnswerAsync(ResourceMethod method, object?[] arguments, ResourceRequest request, CancellationToken cancellation)
    {
        var (scope, caller) = (_services.CreateAsyncScope(), request.Data.Caller);
        await using var closing = scope.ConfigureAwait(false);
        var current = scope.ServiceProvider.GetRequiredService<CallScope>();
        current.Caller = _declared.AsSuperUser ? caller with { SuperUser = true } : caller;
        // After its deadline the request's connection may carry the headers of another request.
        var call = current.Call = new ResourceCall(caller.User, caller.SuperUser, name => cancellation.IsCancellationRequested ? null : request.Header(name))
        {
            Claims = caller.Claims,
        };
        var answer = await method.CallAsync(scope.ServiceProvider.GetRequiredService(_type), arguments).ConfigureAwait(false) switch
        {
            null => method.HasResult ? ResourceAnswer.Missing : ResourceAnswer.Done,
            byte[] bytes => new ResourceAnswer(200) { Raw = new RawContent(call.ResponseHeaders.TryGetValue("Content-Type", out var type) ? type : "application/octet-stream", bytes) },
            var value => await WriteAsync(value, cancellation).ConfigureAwait(false),
        };
        return answer with { Status = call.Status ?? answer.Status, Headers = [.. call.ResponseHeaders.Select(header => (header.Key, header.Value))] };
    }

    /// <summary>The value is written while its services still live, since it may be a query that has yet to run.</summary>
    private async Task<ResourceAnswer> WriteAsync(object value, CancellationToken cancellation)
    {
        using var text = new BoundedText();
        await JsonSerializer.SerializeAsync(text, value, value.GetType(), _json, cancellation).ConfigureAwait(false);
        var written = text.GetBuffer().AsMemory(0, (int)text.Length);
        return ResourceAnswer.Json(json => json.WriteRawValue(written.Span, skipInputValidation: true));
    }

    private sealed class BoundedText : MemoryStream
    {
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => Length + buffer.Length > MaxAnswerBytes
            ? throw new OperationError(413, $"The answer of a resource has {MaxAnswerBytes >> 20} MiB at most: give it in pages")
            : base.WriteAsync(buffer, cancellationToken);
    }
}
