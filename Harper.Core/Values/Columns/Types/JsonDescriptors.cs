using System.Buffers;
using System.Text;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>A jsonb is stored as plain objects and arrays. <see cref="JsonbEquality"/> compares them.</summary>
internal sealed class JsonbDescriptor() : TypeDescriptor(TypeFamily.Jsonb, new(3802, 3807, "jsonb", null, -1, 'U', PgForm.Json))
{
    public override string PlainType(ColumnType type) => "Any";

    public override bool Narrows(ColumnType type) => false;

    public override bool HasOneForm(ColumnType type) => false;
}

/// <summary>A json is stored as the text that was written.</summary>
internal sealed class JsonDescriptor() : TypeDescriptor(TypeFamily.Json, new(114, 199, "json", null, -1, 'U', PgForm.Json))
{
    public override bool HasOneForm(ColumnType type) => false;

    public override string Wanted(ColumnType type) => "the text of a JSON document";

    public override string? Normalize(ColumnType type, string text) => IsJson(text) ? text : null;

    public override bool TryStore(ColumnType type, ReadOnlySpan<byte> value, IBufferWriter<byte> into) =>
        new ValueReader(value).Kind == ValueKind.Text ? base.TryStore(type, value, into) : TryWrite(JsonOf(value), into);

    private static bool IsJson(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text, new JsonDocumentOptions { MaxDepth = 200 });
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static string JsonOf(ReadOnlySpan<byte> value)
    {
        var text = new ArrayBufferWriter<byte>(value.Length + 16);
        using (var json = new Utf8JsonWriter(text, new JsonWriterOptions { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            JsonRecordWriter.WriteValue(value, json);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
