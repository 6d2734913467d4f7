using Harper.Actors.Resources;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Host.Http.ContentTypes;
using Microsoft.AspNetCore.Http;

namespace Harper.Host.Http.Rest;

/// <summary>The body of a request to a resource. It is read when it is first needed.</summary>
internal sealed class RestBody(HttpRequest request, string spoolFolder) : IResourceBody
{
    private RequestBody? _body;

    public string? ContentType => request.ContentType;

    public bool IsTextOnly => RecordBodies.TypeOf(ContentType) is RecordBodyType.Form or RecordBodyType.Csv;

    public bool HoldsValue => RecordBodies.TypeOf(ContentType) is RecordBodyType.Json or RecordBodyType.Cbor or RecordBodyType.MessagePack;

    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken cancellation)
    {
        if (_body is null)
        {
            if (request.Headers.ContentEncoding is [{ Length: > 0 } coding, ..] && !coding.Equals("identity", StringComparison.OrdinalIgnoreCase))
                throw new OperationError(415, $"Content-Encoding '{coding}' is not supported: send the body uncompressed");
            var most = request.Method == "QUERY" ? RequestBody.MaxQueryBytes : RequestBody.MaxBytes;
            _body = await RequestBody.ReadAsync(request, most, spoolFolder, cancellation).ConfigureAwait(false);
            request.HttpContext.Response.RegisterForDispose(_body);
        }
        return _body.Bytes;
    }

    public ValueTask<ReadOnlyMemory<byte>> ReadJsonAsync(CancellationToken cancellation) => ReadJsonAsync(null, cancellation);

    ValueTask<ReadOnlyMemory<byte>> IResourceBody.ReadRecordAsync(TableDefinition table, CancellationToken cancellation) => ReadJsonAsync(table, cancellation);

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
