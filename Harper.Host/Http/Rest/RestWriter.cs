using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Core.Rest;
using Harper.Core.Values;
using Harper.Host.Http.ContentTypes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace Harper.Host.Http.Rest;

/// <summary>
/// Writes the answer of a resource, or an error, in the content type that the client accepts. Short answers are sent whole with their length, results of
/// searches while they are read.
/// </summary>
internal sealed class RestWriter(HttpContext context, long started, string spoolFolder)
{
    [ThreadStatic]
    private static (ArrayBufferWriter<byte> Buffer, Utf8JsonWriter Json)? _kept;

    private RestType _type = RestType.Json;

    /// <summary>The methods of the resource, for answers that list them.</summary>
    public IReadOnlyList<string> Allow { get; set; } = [];

    public RestType Type => _type;

    /// <summary>The caller's reads, whose searches <c>Server-Timing</c> tells about.</summary>
    public DataSession? Reads { get; set; }

    /// <summary>The 406 for an answer that is a value; null: the client accepts a type for values, or has not asked for content.</summary>
    public OperationError? RefusalOfValues { get; private set; }

    /// <param name="needed">True if the answer will have content, which the client must be able to read.</param>
    public void ChooseType(bool needed)
    {
        var chosen = RestType.Choose(context.Request.Headers.Accept);
        if (chosen is null && needed)
            RefusalOfValues = new OperationError(406, $"No supported content types found in Accept header, supported types include: {RestType.Supported}") { Kind = "ClientError" };
        _type = chosen ?? RestType.Json;
    }

    /// <summary>Called before the request's writes are committed. Only the answer shows whether the resource has a content type of its own.</summary>
    public void DemandAccepted(ResourceAnswer answer)
    {
        if (RefusalOfValues is { } refusal && answer is { Status: < 300, Raw: null, ContentType: null } and not { Value: null, Stream: null }) throw refusal;
    }

    public void WriteNothing(int status)
    {
        Prepare(status);
        if (Allow.Count > 0) context.Response.Headers.Allow = string.Join(", ", Allow);
    }

    public Task WriteTextAsync(int status, string text)
    {
        Prepare(status);
        context.Response.ContentType = "text/plain; charset=utf-8";
        context.Response.ContentLength = Encoding.UTF8.GetByteCount(text);
        return context.Response.WriteAsync(text);
    }

    public async ValueTask WriteAsync(ResourceAnswer answer, RequestConditions conditions)
    {
        if (answer.File is { } file)
        {
            Prepare(answer.Status);
            await FileAnswer.WriteAsync(context, file, answer.IsDownload).ConfigureAwait(false);
            return;
        }
        if (answer.ContentType is { } named) _type = RestType.Of(named);
        if (ReferenceEquals(_type, RestType.Csv)) _type = CsvOf(answer);
        if (answer.IsOfOneRecord) _type = _type.OfOneValue;
        var isRead = context.Request.Method is "GET" or "HEAD";
        var tag = answer.Tag is { } plain ? plain + _type.Ending : null;
        if (answer.DateMayHideChange) conditions = conditions with { ModifiedSince = null };
        // Conditions hold for existing records only: a missing one is still answered with 404.
        var outcome = isRead && answer.Status == 200 ? conditions.OfRead(tag, answer.Modified) : ConditionOutcome.GoOn;
        if (outcome == ConditionOutcome.Failed) throw new OperationError(412, "The record is not the one that the conditions of the request name");
        Prepare(outcome == ConditionOutcome.NotModified ? 304 : answer.Status);
        var headers = context.Response.Headers;
        if (isRead)
        {
            headers.Append("Vary", "Accept");
            // A browser's cache must ask again each time, and caches of several users may keep nothing.
            headers.CacheControl = "private, no-cache";
        }
        if (tag is not null && isRead) headers.ETag = $"\"{tag}\"";
        if (answer.Modified is { } modified)
            headers.LastModified = RequestConditions.DateText(RecordDates.Of(modified, (DateTime.UtcNow - DateTime.UnixEpoch).TotalMilliseconds));
        foreach (var (name, value) in answer.Headers)
        {
            if (name.Equals("Set-Cookie", StringComparison.OrdinalIgnoreCase) || name.Equals("Server-Timing", StringComparison.OrdinalIgnoreCase)) headers.Append(name, value);
            else headers[name] = value;
        }
        if (outcome == ConditionOutcome.NotModified) return;
        if (answer.Raw is { } raw) await WriteRawAsync(raw).ConfigureAwait(false);
        else if (answer.Stream is { } stream) await StreamAsync(stream).ConfigureAwait(false);
        else if (answer.Value is { } value) await WriteWholeAsync(value).ConfigureAwait(false);
    }

    /// <summary>Writes an error as the original does, as a text that begins with its kind, or as problem details if the client asks for them.</summary>
    public async ValueTask WriteAsync(OperationError error)
    {
        if (error is { Status: 401, Message: "Must login" }) error = Security.ClientCertificates.RefusalOf(context) ?? error;
        context.Response.BeginAnew();
        Prepare(error.Status);
        var headers = context.Response.Headers;
        if (error.Status == 401 && MayAskForPassword(context.Request)) headers.WWWAuthenticate = "Basic";
        if (error.Status == 405) headers.Allow = string.Join(", ", Allow);
        if (error.RetryAfterSeconds is { } seconds) headers.RetryAfter = seconds.ToString(CultureInfo.InvariantCulture);
        if (RestType.WantsProblems(context.Request.Headers.Accept))
        {
            _type = RestType.Json;
            await WriteWholeAsync(json => WriteProblem(error, json), "application/problem+json").ConfigureAwait(false);
            return;
        }
        if (_type == RestType.Events) _type = RestType.Json;
        // An error does not have the columns of the answer that failed.
        else if (_type.Name == RestType.Csv.Name) _type = RestType.Csv;
        // A failed log-in is answered with an object, a missing one with a text.
        if (error.Status == 401 && error.Message != "Must login")
            await WriteWholeAsync(json =>
            {
                json.WriteStartObject();
                json.WriteString("error", error.Message);
                json.WriteEndObject();
            }).ConfigureAwait(false);
        else await WriteWholeAsync(json => json.WriteStringValue(TextOf(error))).ConfigureAwait(false);
    }

    /// <summary>A browser would answer with its dialog for a user of the node, which helps neither a picture in a page nor a person who signs in.</summary>
    private static bool MayAskForPassword(HttpRequest request) =>
        request.Headers["Sec-Fetch-Dest"].ToString() is not ("image" or "video" or "audio" or "track")
        && request.Headers.XRequestedWith != "harper-client"
        && !request.Headers.Accept.ToString().StartsWith("image/", StringComparison.Ordinal)
        && request.Path.Value?.StartsWith(Security.People.PeopleEndpoint.Path, StringComparison.Ordinal) != true;

    private RestType CsvOf(ResourceAnswer answer)
    {
        var style = new CsvStyle(CsvStyle.GuardIn(context.Request.Headers.Accept) ?? true, spoolFolder, answer.Columns);
        return RestType.Csv with { Form = () => new CsvAnswer(style) };
    }

    private static void WriteProblem(OperationError error, Utf8JsonWriter json)
    {
        json.WriteStartObject();
        json.WriteString("type", "about:blank");
        json.WriteString("title", ReasonPhrases.GetReasonPhrase(error.Status));
        json.WriteNumber("status", error.Status);
        json.WriteString("detail", error.Message);
        json.WriteString("kind", KindOf(error));
        error.Details?.Invoke(json);
        json.WriteEndObject();
    }

    /// <summary>The error in one line.</summary>
    public static string TextOf(OperationError error) => $"{KindOf(error)}: {(IsOfRole(error) ? "Unauthorized access to resource" : error.Message)}";

    /// <summary>Whether the caller's role lacks a permission. Only problem details say which one.</summary>
    private static bool IsOfRole(OperationError error) => error is { Status: 403, Details: not null };

    private static string KindOf(OperationError error) => error.Kind ?? error.Status switch
    {
        401 or 403 => "AccessViolation",
        404 => "HdbError",
        < 500 => "ClientError",
        _ => "ServerError",
    };

    private async ValueTask WriteRawAsync(RawContent raw)
    {
        // A class may answer with a blob that somebody has uploaded.
        if (UploadedType.Of(raw.ContentType) is { } uploaded) FileAnswer.Guard(context.Response, uploaded, isDownload: false);
        else context.Response.ContentType = raw.ContentType;
        await Packing.WriteAsync(context.Response, raw.Bytes, context.RequestAborted).ConfigureAwait(false);
    }

    private async ValueTask WriteWholeAsync(Action<Utf8JsonWriter> value, string? contentType = null)
    {
        var kept = _type.IsExact ? null : _kept;
        _kept = null;
        var buffer = kept?.Buffer ?? new ArrayBufferWriter<byte>(4096);
        var json = kept?.Json ?? new Utf8JsonWriter(buffer, _type.Options);
        value(json);
        json.Flush();
        var body = buffer;
        if (_type.Form is { } form)
        {
            body = new ArrayBufferWriter<byte>(buffer.WrittenCount + 64);
            AnswerStream.Convert(form(), buffer.WrittenSpan, body);
        }
        var response = context.Response;
        response.ContentType = contentType ?? _type.Name;
        if (_type.Name == "text/csv") response.Headers.ContentDisposition = "attachment; filename=\"data.csv\"";
        await Packing.WriteAsync(response, body.WrittenMemory, context.RequestAborted).ConfigureAwait(false);
        if (_type.IsExact || buffer.Capacity > 256 * 1024) return;
        buffer.ResetWrittenCount();
        json.Reset();
        _kept = (buffer, json);
    }

    private async ValueTask StreamAsync(Func<Utf8JsonWriter, CancellationToken, ValueTask> stream)
    {
        var response = context.Response;
        response.ContentType = _type.Name;
        if (_type.Name == "text/csv") response.Headers.ContentDisposition = "attachment; filename=\"data.csv\"";
        if (context.Request.Method == "HEAD") return;
        // The headers leave with the first records, when a short search has read all that it needs.
        response.OnStarting(() =>
        {
            AnswerWriter.SetTiming(response, started, Reads?.LastSearch?.Describe());
            return Task.CompletedTask;
        });
        try
        {
            // The server's own minimum rate would end the connection of a client that pauses.
            if (context.Features.Get<IHttpMinResponseDataRateFeature>() is { } least) least.MinDataRate = null;
            var patient = new PatientAnswer(response.Body, spoolFolder, AnswerWriter.Patience, context.RequestAborted);
            await using var closing = patient.ConfigureAwait(false);
            using var packed = Packing.Over(patient, response);
            var output = packed ?? (Stream)patient;
            if (_type.Form is not { } form)
            {
                var writer = new Utf8JsonWriter(output, _type.Options);
                await stream(writer, context.RequestAborted).ConfigureAwait(false);
                if (!response.HasStarted && writer.BytesCommitted == 0) response.ContentLength = writer.BytesPending;
                await writer.DisposeAsync().ConfigureAwait(false);
            }
            else
            {
                var converted = new AnswerStream(form(), output);
                await using var ending = converted.ConfigureAwait(false);
                var writer = new Utf8JsonWriter(converted, _type.Options);
                await stream(writer, context.RequestAborted).ConfigureAwait(false);
                await writer.DisposeAsync().ConfigureAwait(false);
                await converted.FinishAsync(context.RequestAborted).ConfigureAwait(false);
            }
            if (packed is not null) await packed.FinishAsync(context.RequestAborted).ConfigureAwait(false);
            await patient.FinishAsync().ConfigureAwait(false);
        }
        catch when (response.HasStarted)
        {
            // Half an answer must not look like a whole one.
            context.Abort();
            throw;
        }
    }

    private void Prepare(int status)
    {
        context.Response.StatusCode = status;
        AnswerWriter.SetTiming(context.Response, started);
    }
}
