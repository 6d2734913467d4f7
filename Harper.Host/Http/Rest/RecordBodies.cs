using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Core.BulkLoad;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Host.BulkLoad;
using Harper.Host.Http.ContentTypes;
using Microsoft.AspNetCore.WebUtilities;

namespace Harper.Host.Http.Rest;

/// <summary>How a record is written in a body.</summary>
internal enum RecordBodyType { Json, Cbor, MessagePack, Form, Csv, Ndjson, Unsupported }

/// <summary>Finds out the type of a body, and reads records from the types that hold only texts.</summary>
internal static class RecordBodies
{
    private const int HeaderSample = 4096;

    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static RecordBodyType TypeOf(string? contentType) => BodyTypes.Of(contentType) switch
    {
        BodyType.Json => RecordBodyType.Json,
        BodyType.Cbor => RecordBodyType.Cbor,
        BodyType.MessagePack => RecordBodyType.MessagePack,
        _ when Is(contentType, "application/x-www-form-urlencoded") => RecordBodyType.Form,
        _ when Is(contentType, "text/csv") => RecordBodyType.Csv,
        _ when Is(contentType, "application/x-ndjson") || Is(contentType, "application/ndjson") || Is(contentType, "application/jsonl") => RecordBodyType.Ndjson,
        _ => RecordBodyType.Unsupported,
    };

    /// <summary>Reads a form. Each name becomes an attribute, and a name that occurs several times becomes a list.</summary>
    public static ReadOnlyMemory<byte> FromForm(ReadOnlyMemory<byte> body) => Write(json =>
    {
        // The parser would keep an escape that is no UTF-8 as its letters.
        _ = TextOf(System.Net.WebUtility.UrlDecodeToBytes(body.ToArray(), 0, body.Length));
        json.WriteStartObject();
        foreach (var (name, values) in QueryHelpers.ParseQuery(TextOf(body)))
        {
            json.WritePropertyName(name);
            if (values.Count == 1)
            {
                json.WriteStringValue(values[0]);
                continue;
            }
            json.WriteStartArray();
            foreach (var value in values) json.WriteStringValue(value);
            json.WriteEndArray();
        }
        json.WriteEndObject();
    });

    /// <summary>Reads a record from a header and one row. An empty cell means that the record does not have the attribute.</summary>
    /// <param name="isGuarded">Whether texts have a <see cref="FormulaGuard"/>; null: if the header is in quotes, as in this node's answers.</param>
    /// <param name="table">Null: every cell is a text.</param>
    public static ReadOnlyMemory<byte> FromCsv(ReadOnlyMemory<byte> body, bool? isGuarded, TableDefinition? table)
    {
        var (csv, text) = (new CsvHelperReader(), TextOf(body));
        var header = text.AsSpan(0, Math.Min(text.Length, HeaderSample)).TrimStart().ToString().Split('\r', '\n')[0];
        var read = csv.Read(new StringReader(text), new CsvLayout { Separator = csv.ProposeSeparator(header) ?? ',', WithQuotes = true }).Take(3).ToList();
        var rows = read.ConvertAll(row => row.Cells);
        if (isGuarded ?? header.StartsWith('"')) rows = rows.ConvertAll(row => Array.ConvertAll(row, FormulaGuard.Remove));
        if (rows.Count != 2) throw OperationError.Bad("A record in CSV is a header and one row; load several with csv_data_load");
        if (rows[1].Skip(rows[0].Length).Any(cell => cell.Length > 0))
            throw OperationError.Bad($"The row has {rows[1].Length} cells and the header {rows[0].Length}: put a value that holds the separator into quotes");
        if (rows[0].CountBy(name => name).FirstOrDefault(name => name is { Key.Length: > 0, Value: > 1 }).Key is { } twice) throw OperationError.Bad($"The header has '{twice}' twice");
        return Write(json =>
        {
            json.WriteStartObject();
            // Quotes mark texts only where the header is in quotes too, as in this node's answers.
            var quoted = read[0].Quoted?.Contains(false) == false ? read[1].Quoted : null;
            foreach (var (index, (name, cell)) in rows[0].Zip(rows[1]).Index())
            {
                if (table is not null) BodyCell.Write(json, name, cell, table.Find(name)?.Type, quoted?[index]);
                else if (cell.Length > 0) json.WriteString(name, cell);
            }
            json.WriteEndObject();
        });
    }

    public static ReadOnlyMemory<byte> FromNdjson(ReadOnlyMemory<byte> body) => body.Span.Trim(" \t\r\n"u8).Contains((byte)'\n')
        ? throw OperationError.Bad("A record in NDJSON is one line; write several with the operation upsert")
        : JsonBody.Check(body);

    private static bool Is(string? contentType, string type) => contentType is not null && contentType.AsSpan().Trim().StartsWith(type, StringComparison.OrdinalIgnoreCase);

    private static string TextOf(ReadOnlyMemory<byte> body)
    {
        if (!System.Text.Unicode.Utf8.IsValid(body.Span)) throw OperationError.Bad("Request body is not valid UTF-8");
        return Encoding.UTF8.GetString(body.Span);
    }

    private static ReadOnlyMemory<byte> Write(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        using (var json = new Utf8JsonWriter(buffer, Plain)) write(json);
        return buffer.WrittenMemory;
    }
}
