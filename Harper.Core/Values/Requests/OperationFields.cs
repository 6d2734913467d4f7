using System.Text;
using System.Text.Json;

namespace Harper.Core.Operations;

/// <summary>
/// The top-level properties of an operation's body, as slices of the UTF-8 bytes that arrived. Only properties that an operation asks for are parsed, and bulk
/// operations read their records directly from the slice. Aliases are already resolved and internal flags removed (R-OPS-10, R-OPS-11).
/// </summary>
public sealed class OperationFields
{
    private readonly Dictionary<string, ReadOnlyMemory<byte>> _fields;

    internal OperationFields(Dictionary<string, ReadOnlyMemory<byte>> fields) => _fields = fields;

    /// <summary>The request names its database by the old word <c>schema</c>, which an error about it then uses too.</summary>
    internal bool SaysSchema { get; init; }

    /// <summary>How deep the objects and lists of a body may be nested.</summary>
    public const int MaxDepth = OperationEnvelope.MaxDepth;

    public IReadOnlyDictionary<string, ReadOnlyMemory<byte>> All => _fields;

    /// <summary>Reads a whole request body. If it is no operation, throws the errors that the original's HTTP server gives (R-OPS-04).</summary>
    public static OperationFields ParseBody(ReadOnlyMemory<byte> utf8Body) => OperationEnvelope.Parse(utf8Body);

    /// <summary>Reads a body that the carrier has turned into JSON from another content type.</summary>
    public static OperationFields ParseConverted(ReadOnlyMemory<byte> json) => OperationEnvelope.ParseChecked(json);

    /// <summary>Reads an object inside a body, such as one step of a transaction.</summary>
    public static OperationFields ParseObject(ReadOnlyMemory<byte> json) => OperationEnvelope.ParseObject(json);

    /// <summary>The value as JSON, or null when it is absent. A JSON <c>null</c> is present.</summary>
    public ReadOnlyMemory<byte>? Raw(string name) => _fields.TryGetValue(name, out var raw) ? raw : default(ReadOnlyMemory<byte>?);

    public bool Has(string name) => _fields.ContainsKey(name);

    /// <summary>Whether the field is there and not null.</summary>
    internal bool IsGiven(string name) => Has(name) && !IsNull(name);

    public bool IsNull(string name) => _fields.TryGetValue(name, out var raw) && raw.Span.SequenceEqual("null"u8);

    /// <summary>The text of a string or number, or null when it is absent, null or of another type.</summary>
    public string? Text(string name)
    {
        if (!_fields.TryGetValue(name, out var raw)) return null;
        return raw.Span[0] switch
        {
            (byte)'"' => ReadString(raw.Span),
            (byte)'-' or (>= (byte)'0' and <= (byte)'9') => Encoding.UTF8.GetString(raw.Span),
            _ => null,
        };
    }

    /// <summary>True for <c>true</c> and <c>"true"</c>.</summary>
    public bool Flag(string name) =>
        _fields.TryGetValue(name, out var raw) && (raw.Span.SequenceEqual("true"u8) || raw.Span.SequenceEqual("\"true\""u8));

    public double? Number(string name)
    {
        if (!_fields.TryGetValue(name, out var raw)) return null;
        var reader = new Utf8JsonReader(raw.Span);
        return reader.Read() && reader.TokenType == JsonTokenType.Number && reader.TryGetDouble(out var number) ? number : null;
    }

    /// <summary>The value as a parsed element, for arguments that are small trees.</summary>
    public JsonElement? Element(string name)
    {
        if (!_fields.TryGetValue(name, out var raw)) return null;
        using var document = JsonDocument.Parse(raw, new JsonDocumentOptions { MaxDepth = OperationEnvelope.MaxDepth });
        return document.RootElement.Clone();
    }

    /// <summary>The fields without some of them.</summary>
    public OperationFields Without(params ReadOnlySpan<string> names)
    {
        var rest = new Dictionary<string, ReadOnlyMemory<byte>>(_fields, StringComparer.Ordinal);
        foreach (var name in names) rest.Remove(name);
        return new OperationFields(rest);
    }

    /// <summary>The fields with one of them set to a text.</summary>
    public OperationFields With(string name, string text) => new(new Dictionary<string, ReadOnlyMemory<byte>>(_fields, StringComparer.Ordinal)
    {
        [name] = JsonSerializer.SerializeToUtf8Bytes(text),
    });

    public void WriteTo(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        foreach (var (name, raw) in _fields)
        {
            writer.WritePropertyName(name);
            writer.WriteRawValue(raw.Span, skipInputValidation: true);
        }
        writer.WriteEndObject();
    }

    private static string? ReadString(ReadOnlySpan<byte> raw)
    {
        if (!raw.Contains((byte)'\\')) return Encoding.UTF8.GetString(raw[1..^1]);
        var reader = new Utf8JsonReader(raw);
        reader.Read();
        return reader.GetString();
    }
}
