using System.Buffers;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Host.Http.ContentTypes;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http.Rest;

/// <summary>The body of a request to a resource. It is read when it is first needed.</summary>
/// <param name="mostFileBytes">The value of <c>http.maxFileSize</c>.</param>
internal sealed class RestBody(HttpRequest request, string spoolFolder, long mostFileBytes) : IResourceBody
{
    private RequestBody? _body;
    private SentFiles? _files;
    private ReadOnlyMemory<byte>? _form;

    public string? ContentType => request.ContentType;

    public bool IsTextOnly => RecordBodies.TypeOf(ContentType) is RecordBodyType.Form or RecordBodyType.Csv || IsMultipart;

    public bool IsMultipart => MultipartRecord.Is(ContentType);

    public bool HoldsRecord => RecordBodies.TypeOf(ContentType) != RecordBodyType.Unsupported;

    public bool HoldsValue => RecordBodies.TypeOf(ContentType) is RecordBodyType.Json or RecordBodyType.Cbor or RecordBodyType.MessagePack;

    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken cancellation)
    {
        if (_body is null)
        {
            if (request.Headers.ContentEncoding is [{ Length: > 0 } coding, ..] && !coding.Equals("identity", StringComparison.OrdinalIgnoreCase))
                throw new OperationError(415, $"Content-Encoding '{coding}' is not supported: send the body uncompressed");
            var most = _files is not null ? _files.Limit.MostBytes + (IsMultipart ? MultipartRecord.MostFieldBytes : 0)
                : request.Method == "QUERY" ? RequestBody.MaxQueryBytes : RequestBody.MaxBytes;
            Func<OperationError>? tooLarge = _files is null ? null : _files.Limit.Exceeded;
            _body = await RequestBody.ReadAsync(request, most, spoolFolder, cancellation, tooLarge: tooLarge).ConfigureAwait(false);
            request.HttpContext.Response.RegisterForDispose(_body);
        }
        return _body.Bytes;
    }

    public ValueTask<ReadOnlyMemory<byte>> ReadJsonAsync(CancellationToken cancellation) => ReadJsonAsync(null, cancellation);

    ValueTask<ReadOnlyMemory<byte>> IResourceBody.ReadRecordAsync(TableDefinition table, CancellationToken cancellation) =>
        IsMultipart ? ReadFormAsync(FilesFor(table), cancellation) : ReadJsonAsync(table, cancellation);

    public void ExpectFiles(TableDefinition table) => FilesFor(table);

    public async ValueTask<ReadOnlyMemory<byte>> ReadFileAsync(TableDefinition table, string attribute, string name, CancellationToken cancellation)
    {
        // RFC 9110, 14.5: a part must not be stored as if it were the whole file.
        if (request.Headers.ContentRange is [var range, ..] && range != $"bytes 0-{request.ContentLength - 1}/{request.ContentLength}")
            throw OperationError.Bad("Content-Range is not supported in an upload: send the whole file in one request");
        var (files, record) = (FilesFor(table), new ArrayBufferWriter<byte>());
        var content = await ReadAsync(cancellation).ConfigureAwait(false);
        using (var json = new Utf8JsonWriter(record))
        {
            json.WriteStartObject();
            files.Write(attribute, MultipartRecord.TypeOf(ContentType, name), content, json);
            json.WriteEndObject();
        }
        return record.WrittenMemory;
    }

    public Task StoreFilesAsync(TableAccess table, CancellationToken cancellation) => _files?.StoreAsync(table.Database, cancellation) ?? Task.CompletedTask;

    private SentFiles FilesFor(TableDefinition table) => _files ??= new SentFiles(table, FileLimit.Of(table, mostFileBytes));

    private async ValueTask<ReadOnlyMemory<byte>> ReadFormAsync(SentFiles files, CancellationToken cancellation) =>
        _form ??= MultipartRecord.Read(await ReadAsync(cancellation).ConfigureAwait(false), ContentType!, files);

    private async ValueTask<ReadOnlyMemory<byte>> ReadJsonAsync(TableDefinition? table, CancellationToken cancellation)
    {
        var bytes = await ReadAsync(cancellation).ConfigureAwait(false);
        return RecordBodies.TypeOf(ContentType) switch
        {
            RecordBodyType.Cbor => CborBody.ToJson(bytes, exact: true),
            RecordBodyType.MessagePack => MessagePackBody.ToJson(bytes, exact: true),
            // That is the type which curl gives to any body.
            RecordBodyType.Form when bytes.Span.Trim(" \t\r\n"u8) is [(byte)'{', ..] or [(byte)'[', .., (byte)']'] => JsonBody.Check(bytes),
            RecordBodyType.Form => RecordBodies.FromForm(bytes),
            RecordBodyType.Csv => RecordBodies.FromCsv(bytes, CsvStyle.GuardIn(ContentType), table),
            RecordBodyType.Ndjson => RecordBodies.FromNdjson(bytes),
            RecordBodyType.Json => JsonBody.Check(bytes),
            _ => throw new OperationError(415, $"Unsupported Media Type: {ContentType}. Send application/json, application/cbor, application/x-msgpack, application/x-ndjson, text/csv or application/x-www-form-urlencoded"),
        };
    }
}
