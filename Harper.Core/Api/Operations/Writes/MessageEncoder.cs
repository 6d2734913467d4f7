using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>
/// Turns what is published into writes to one table. A payload is checked like a whole record, but gets no key and no times. Each immutable table definition
/// has one instance, which all requests use at once.
/// </summary>
internal sealed class MessageEncoder
{
    private static readonly ConditionalWeakTable<TableDefinition, MessageEncoder> Encoders = [];

    private readonly TableDefinition _table;
    private readonly TablePolicy _policy;
    private readonly JsonRecordReader _reader;

    /// <summary>The schema has nothing to say about the record that holds bytes.</summary>
    private readonly bool _takesAnyBytes;

    private MessageEncoder(TableDefinition table)
    {
        (_table, _policy) = (table, new TablePolicy(table));
        _reader = new JsonRecordReader(new ShapeCache(), new JsonRecordOptions { Policy = _policy }) { UsualOf = _policy.UsualOf };
        _takesAnyBytes = !table.Sealed && !_policy.HasRequired && IsFree("contentType") && IsFree("data");

        bool IsFree(string name) => table.Find(name) is null or { Type: null or "Any", Column: not { Narrows: true } } && table.Derived.Find(name) is null;
    }

    public static MessageEncoder Of(TableDefinition table) => Encoders.GetValue(table, static definition => new MessageEncoder(definition));

    /// <summary>The record of <see cref="Message.RecordOf"/> as JSON, for all that writes records.</summary>
    public static ReadOnlyMemory<byte> JsonOf(ReadOnlySpan<byte> bytes, string contentType)
    {
        var text = new ArrayBufferWriter<byte>((bytes.Length / 3 * 4) + 320);
        using (var json = new Utf8JsonWriter(text, new JsonWriterOptions { Encoder = ExactValue.Encoder }))
            JsonRecordWriter.Write(Message.RecordOf(bytes, contentType), json);
        return text.WrittenMemory;
    }

    /// <param name="json">Any JSON value.</param>
    public LocalWrite Encode(RecordKey key, ReadOnlyMemory<byte> json, ReadOnlySpan<byte> properties)
    {
        var reader = new Utf8JsonReader(json.Span, new JsonReaderOptions { MaxDepth = OperationEnvelope.MaxDepth });
        var buffer = new RecordBuffer(Math.Min(json.Length + 32, 64 * 1024), json.Length + 32);
        TablePolicy.Begin();
        Message message;
        try
        {
            reader.Read();
            message = reader.TokenType == JsonTokenType.StartObject ? new Message(_reader.Read(ref reader, buffer).Record) : Bare(ref reader, buffer);
            reader.Read();
        }
        catch (JsonException error)
        {
            throw OperationError.Bad($"The message is no JSON: {error.Message}");
        }

        if (message.IsBare && new ValueReader(message.Payload.Values.Span) is { Kind: ValueKind.Binary } binary)
            return Encode(key, binary.ReadBinary(), Message.OctetStream, properties);
        Check(message.IsBare ? Shape.Empty : message.Payload.Shape);
        return new LocalWrite(_table.Name, key, WriteMode.Publish, message.ToValue(properties));
    }

    public LocalWrite Encode(RecordKey key, ReadOnlySpan<byte> bytes, string contentType, ReadOnlySpan<byte> properties) => _takesAnyBytes
        ? new LocalWrite(_table.Name, key, WriteMode.Publish, new Message(Message.RecordOf(bytes, contentType)).ToValue(properties))
        : Encode(key, JsonOf(bytes, contentType), properties);

    private Message Bare(ref Utf8JsonReader json, RecordBuffer buffer)
    {
        if (_table.Sealed) TablePolicy.Refuse($"Table '{_table.Name}' is sealed, so a message must be an object with its attributes");
        buffer.BeginRecord();
        JsonValueReader.Read(ref json, buffer);
        return Message.OfBare(buffer.EndRecord());
    }

    private void Check(Shape shape)
    {
        _policy.CheckRequired(shape);
        if (shape.IndexOf(Message.Attribute) >= 0) TablePolicy.Refuse($"The name '{Message.Attribute}' is reserved");
        foreach (var derived in _table.Derived.Items)
            if (shape.IndexOf(derived.Name) >= 0) TablePolicy.Refuse($"Computed property {derived.Name} may not be directly assigned a value");
        TablePolicy.ThrowProblems();
    }
}
