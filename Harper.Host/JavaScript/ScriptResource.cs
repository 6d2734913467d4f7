using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Host.Http.Rest;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript;

/// <summary>An exported class under its path. Hands each request to an isolate in one call.</summary>
internal sealed class ScriptResource(ExportedResource export, IsolatePool pool, ScriptValues values, ScriptServices services) : IResource
{
    /// <summary>The method under which server-sent events and WebSockets reach the code.</summary>
    private const string Connect = "CONNECT";

    /// <summary>Stands for the end of the first records, here and in <c>streams.js</c>. No JSON begins so.</summary>
    public const string Mark = ".";

    private readonly ScriptAnswers _answers = new(pool, values);

    public ExportedResource Export => export;

    public string Path => export.Path;

    public IReadOnlyList<string> Methods => export.Methods;

    public bool HasParameters => export.HasParameters;

    /// <summary>The media types that the application reads or writes itself.</summary>
    public string[] ContentTypes { get; init; } = [];

    public (DatabaseName Database, TableName Table)? ShownTable =>
        export is { Database: { } database, Table: { } table, HasParameters: false } ? (new DatabaseName(database), new TableName(table)) : null;

    public bool WritesAsTable => Array.TrueForAll(["POST", "PUT", "PATCH", "DELETE"], method => export.Inherited.Contains(method));

    public async ValueTask<ResourceAnswer> RunAsync(ResourceRequest request, CancellationToken cancellation)
    {
        if (!NamesOwnType(request, "Accept") && !NamesOwnType(request, "Content-Type") && Inherited(request.Method) is { } table)
            return await table.RunAsync(request, cancellation).ConfigureAwait(false);
        DemandLogin(request);
        var hasNone = request.Method == "GET" || (request.Method == "DELETE" && request.Header("Content-Length") is null or "0" && request.Header("Transfer-Encoding") is null);
        var body = hasNone ? null : await ReadBodyAsync(request, cancellation).ConfigureAwait(false);
        var call = CallOf(request.Method, request, body);
        return _answers.Of(call, await pool.RunAsync(call).ConfigureAwait(false));
    }

    public IAsyncEnumerable<ResourceEvent> SubscribeAsync(ResourceRequest request, string? after, CancellationToken cancellation) =>
        (request.Target.Query != TableMessages.Query ? Inherited(Connect) : InheritedPublisher())?.SubscribeAsync(request, after, cancellation)
        ?? request.Data.Subscribers.RunAsync(request.Data.Caller, $"/{Path}", subscriber => ConnectAsync(request, subscriber.Ended), cancellation);

    /// <summary>Calls a static method for the code of another application. Question and answer are JSON.</summary>
    public async Task<ReadOnlyMemory<byte>> AnswerNeighbourAsync(ReadOnlyMemory<byte> question, string? asker) =>
        values.FromScript((string)(await pool.RunAsync(new ScriptCall("neighbour", Path, values.ToScript(question.Span), asker)).ConfigureAwait(false)).Body!);

    private async IAsyncEnumerable<ResourceEvent> ConnectAsync(ResourceRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        DemandLogin(request);
        var call = CallOf(Connect, request, request.Listen is not null);
        await pool.RunAsync(call).ConfigureAwait(false);
        try
        {
            if (request.Data.HasWrites) await request.Data.CommitAsync(default, cancellation).ConfigureAwait(false);
            request.Listen?.Invoke(message => pool.RunAsync(call.Then("message", request.ReadMessage is { } read ? values.ToScript(read(message).Span) : message)));
            var hasMarks = SharedStream.Carries(request) && await pool.RunAsync(call.Then("mark")).ConfigureAwait(false) is { Body: Mark };
            // The reader learns at once that it is connected, however long the first event takes.
            yield return new ResourceEvent(null, null) { EndsFirstRecords = hasMarks ? false : null };
            while (await pool.WaitForAsync(call.Then("pull"), cancellation).ConfigureAwait(false) is { Body: string happened })
            {
                yield return happened == Mark
                    ? new ResourceEvent(null, null) { EndsFirstRecords = true }
                    : new ResourceEvent(null, json => values.Write(happened, json)) { IsWhole = true };
            }
        }
        finally
        {
            call.Isolate!.Tell("close", call.Id);
        }
    }

    /// <summary>A socket that publishes would get past the checks of a class.</summary>
    private TableResource InheritedPublisher() => (export.Inherited.Contains(Connect) ? Inherited(TableMessages.Method) : null)
        ?? throw new OperationError(405, $"The class at /{Path} has rules of its own, so only its connect method can publish what a socket sends");

    private TableResource? Inherited(string method) =>
        export.Inherited.Contains(method) && services.Databases.Find(new DatabaseName(export.Database!)) is { } database
        && database.Engine.Catalog.Find(new TableName(export.Table!)) is { } table
            ? new TableResource(database.Name, table with { ExportPath = Path }) : null;

    /// <summary>Refuses a stranger before its body is read and before it takes an isolate's time.</summary>
    private void DemandLogin(ResourceRequest request)
    {
        if (request.Data.Caller.IsNobody && !export.DecidesAccess) throw new OperationError(401, "Must login");
    }

    private ScriptCall CallOf(string method, ResourceRequest request, object? body)
    {
        var (caller, user, target) = (request.Data.Caller, services.Passes.NameOf(request.Data.Caller), request.Target);
        // One text crosses into the isolate much faster than many. HTTP allows no line break in any of its parts.
        var head = new StringBuilder(256).Append(method).Append('\n').Append(target.Rest is null ? "" : "/").Append(target.Rest)
            .Append(target.Query.Length == 0 ? "" : "?").Append(target.Query).Append('\n').Append(request.Address);
        foreach (var (name, value) in request.Headers) head.Append('\n').Append(name).Append('\n').Append(value.ToString());
        return new ScriptCall(
            "request", Path, head.ToString(), user, caller.SuperUser, body,
            Calls.AskerCalls.AskerOf(caller, services, lasts: method == Connect)) { Request = request };
    }

    /// <summary>JSON as text, for the content types that hold values; otherwise the bytes.</summary>
    private async ValueTask<object> ReadBodyAsync(ResourceRequest request, CancellationToken cancellation)
    {
        if (long.TryParse(request.Header("Content-Length"), CultureInfo.InvariantCulture, out var announced)) CheckLength(announced);
        var bytes = await request.Body.ReadAsync(cancellation).ConfigureAwait(false);
        CheckLength(bytes.Length);
        var isBytes = request.Method == TableMessages.Method
            ? !request.Body.HoldsValue
            : bytes.IsEmpty || NamesOwnType(request, "Content-Type")
                || RecordBodies.TypeOf(request.Body.ContentType) is RecordBodyType.Csv or RecordBodyType.Unsupported
                || request.Body.ContentType?.StartsWith("text/", StringComparison.OrdinalIgnoreCase) == true;
        if (isBytes) return bytes.ToArray();
        try
        {
            return values.ToScript((await request.Body.ReadJsonAsync(cancellation).ConfigureAwait(false)).Span);
        }
        catch (OperationError) when (request.Method == "DELETE")
        {
            // Most code ignores the body of a DELETE, so one that cannot be read comes as bytes.
            return bytes.ToArray();
        }
    }

    private bool NamesOwnType(ResourceRequest request, string header) => ContentTypes.Length > 0 && request.Header(header) is { } given
        && given.Split(',').Any(range => ContentTypes.Contains(range.Split(';')[0].Trim(), StringComparer.OrdinalIgnoreCase));

    private void CheckLength(long bytes)
    {
        if (bytes > services.Settings.MaxBodyBytes)
            throw new OperationError(413, $"A body for JavaScript may have {services.Settings.MaxBodyBytes} bytes, an eighth of javascript.maxMemory; this one has {bytes}");
    }
}
