using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Host.Http.ContentTypes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Harper.Host.Http;

/// <summary>
/// Writes an operation's answer as the original does, in the content type that the caller accepts. Short answers are sent whole with their length, results of
/// searches while they are read.
/// </summary>
internal static class AnswerWriter
{
    internal static readonly JsonWriterOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    private static readonly JsonWriterOptions Exact = new() { Encoder = ExactValue.Encoder, SkipValidation = true };

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _kept;

    /// <summary>How long the client may read nothing of a long answer.</summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <param name="folder">The folder where a long answer waits for a slow client; null: the search waits for the client.</param>
    public static async Task WriteAsync(HttpContext context, OperationAnswer answer, long started, CancellationToken cancellation, string? folder = null)
    {
        if (answer.File is { } file)
        {
            await SendAsync(context, file, cancellation).ConfigureAwait(false);
            return;
        }

        var type = AnswerTypes.Choose(context.Request.Headers.Accept) ?? AnswerType.Json;
        if (answer.Stream is null)
        {
            await WriteWholeAsync(context, answer, type, started, cancellation).ConfigureAwait(false);
            return;
        }
        Prepare(context, answer, type, started);
        try
        {
            // The server's own minimum rate would end the connection of a client that pauses.
            if (folder is not null && context.Features.Get<IHttpMinResponseDataRateFeature>() is { } least) least.MinDataRate = null;
            await StreamAsync(context.Response.Body, answer, type, folder, cancellation, context.Response).ConfigureAwait(false);
        }
        catch (Exception failure) when (!context.Response.HasStarted && failure is OperationError)
        {
            context.Response.BeginAnew();
            await WriteWholeAsync(context, OperationAnswer.Error((OperationError)failure), type, started, cancellation).ConfigureAwait(false);
        }
        catch when (context.Response.HasStarted)
        {
            // Half an answer must not look like a whole one.
            context.Abort();
            throw;
        }
    }

    private static async Task SendAsync(HttpContext context, FileAnswer file, CancellationToken cancellation)
    {
        context.Response.ContentType = "application/octet-stream";
        context.Response.Headers.ContentDisposition = $"attachment; filename=\"{file.Name}\"";
        context.Response.ContentLength = file.Length;
        if (file.Notes.Count > 0) context.Response.Headers[FileAnswer.NotesHeader] = JsonSerializer.Serialize(file.Notes.Take(10));
        try
        {
            await file.Write(context.Response.Body, cancellation).ConfigureAwait(false);
        }
        catch when (context.Response.HasStarted)
        {
            // Half a file must not look like a whole one.
            context.Abort();
            throw;
        }
        catch
        {
            context.Response.BeginAnew();
            throw;
        }
    }

    internal static async ValueTask StreamAsync(Stream body, OperationAnswer answer, AnswerType type, string? folder, CancellationToken cancellation, HttpResponse? response = null)
    {
        var form = FormOf(type, response?.HttpContext, folder, answer.Columns);
        if (folder is null)
        {
            await StreamAsync(body, answer, type, form, null, cancellation).ConfigureAwait(false);
            return;
        }
        var patient = new PatientAnswer(body, folder, Patience, cancellation);
        await using (patient.ConfigureAwait(false))
        {
            using var packed = response is null ? null : Packing.Over(patient, response);
            await StreamAsync(packed ?? (Stream)patient, answer, type, form, response, cancellation).ConfigureAwait(false);
            if (packed is not null) await packed.FinishAsync(cancellation).ConfigureAwait(false);
            await patient.FinishAsync().ConfigureAwait(false);
        }
    }

    /// <param name="response">Gets the length of an answer that turns out short, which then leaves in one packet instead of two.</param>
    private static async ValueTask StreamAsync(Stream body, OperationAnswer answer, AnswerType type, IAnswerForm? form, HttpResponse? response, CancellationToken cancellation)
    {
        if (form is null)
        {
            var writer = new Utf8JsonWriter(body, Json);
            await (answer.Stream ?? answer.WriteToAsync)(writer, cancellation).ConfigureAwait(false);
            if (response is not null && writer.BytesCommitted == 0) response.ContentLength = writer.BytesPending;
            await writer.DisposeAsync().ConfigureAwait(false);
            return;
        }
        var stream = new AnswerStream(form, body);
        await using (stream.ConfigureAwait(false))
        {
            var writer = new Utf8JsonWriter(stream, OptionsOf(type));
            await answer.WriteToAsync(writer, cancellation).ConfigureAwait(false);
            await writer.DisposeAsync().ConfigureAwait(false);
            await stream.FinishAsync(cancellation).ConfigureAwait(false);
        }
    }

    private static async ValueTask WriteWholeAsync(HttpContext context, OperationAnswer answer, AnswerType type, long started, CancellationToken cancellation)
    {
        var buffer = Interlocked.Exchange(ref _kept, null) ?? new ArrayBufferWriter<byte>(4096);
        using (var writer = new Utf8JsonWriter(buffer, OptionsOf(type))) answer.Write(writer);
        if (FormOf(type, context, null, null) is { } form)
        {
            var converted = new ArrayBufferWriter<byte>(buffer.WrittenCount + 64);
            AnswerStream.Convert(form, buffer.WrittenSpan, converted);
            buffer = converted;
        }
        Prepare(context, answer, type, started);
        await Packing.WriteAsync(context.Response, buffer.WrittenMemory, cancellation).ConfigureAwait(false);
        if (buffer.Capacity > 256 * 1024) return;
        buffer.ResetWrittenCount();
        _kept = buffer;
    }

    private static IAnswerForm? FormOf(AnswerType type, HttpContext? context, string? folder, IReadOnlyList<string>? columns) => type switch
    {
        AnswerType.Cbor => new CborAnswer(),
        AnswerType.MessagePack => new MessagePackAnswer(),
        AnswerType.Csv => new CsvAnswer(new CsvStyle(CsvStyle.GuardIn(context?.Request.Headers.Accept ?? default) ?? true, folder, columns)),
        _ => null,
    };

    private static JsonWriterOptions OptionsOf(AnswerType type) => type is AnswerType.Cbor or AnswerType.MessagePack ? Exact : Json;

    private static void Prepare(HttpContext context, OperationAnswer answer, AnswerType type, long started)
    {
        var response = context.Response;
        response.StatusCode = answer.Status;
        response.ContentType = AnswerTypes.NameOf(type);
        SetTiming(response, started);
        if (answer.RetryAfterSeconds is { } seconds) response.Headers.RetryAfter = seconds.ToString(CultureInfo.InvariantCulture);
    }

    /// <param name="search">How a search found its records; null: there was none.</param>
    public static void SetTiming(HttpResponse response, long started, string? search = null)
    {
        var microseconds = Stopwatch.GetElapsedTime(started).Ticks / TimeSpan.TicksPerMicrosecond;
        var timing = string.Create(CultureInfo.InvariantCulture, stackalloc char[32], $"db;dur={microseconds / 1000}.{microseconds % 1000:D3}");
        response.Headers["server-timing"] = search is null ? timing : $"{timing}, search;desc=\"{Quotable(search)}\"";
    }

    /// <summary>The names of attributes may hold any characters, and headers may not.</summary>
    private static string Quotable(string text) => string.Concat(text.Select(letter => letter is < ' ' or > '~' or '"' or '\\' ? '?' : letter));
}
