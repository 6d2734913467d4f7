using System.Buffers.Text;
using System.Text.Json;
using Harper.Core.Keys;
using Harper.Core.Messages;
using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Core.Operations.Writes;

/// <summary>The <c>messages</c> of <c>publish</c>: each an <c>id</c>, with a <c>value</c> or with <c>base64</c> and a <c>content_type</c>.</summary>
internal static class PublishedList
{
    /// <summary>What is no object has no attributes that a role could be given, so a role that names attributes cannot publish it.</summary>
    private const string NoObject = "a value that is no object";

    public static void Encode(ReadOnlyMemory<byte> messages, TableDefinition table, WriteList writes)
    {
        var encoder = MessageEncoder.Of(table);
        foreach (var (index, fields) in Each(messages).Index())
        {
            if (fields.All.Keys.FirstOrDefault(name => name is not ("id" or "value" or "base64" or "content_type")) is { } unknown)
                throw OperationError.Bad($"'messages[{index}]' cannot have '{unknown}': what is published belongs into 'value'");
            var key = KeyOf(fields, table)?.Key ?? Message.TableKey;
            if (fields.Raw("value") is { } value && !fields.Has("base64") && !fields.Has("content_type")) writes.Add(encoder.Encode(key, value, default));
            else if (!fields.Has("value") && fields.Text("base64") is { } text && Base64.IsValid(text))
                writes.Add(encoder.Encode(key, Convert.FromBase64String(text), fields.Text("content_type") ?? Message.OctetStream, default));
            else throw OperationError.Bad($"'messages[{index}]' needs either a 'value', or bytes in 'base64' with their 'content_type'");
        }
    }

    public static IEnumerable<string> Attributes(ReadOnlyMemory<byte> messages) => Each(messages).SelectMany(IEnumerable<string> (fields) =>
        fields.Raw("value") is not { } value ? ["contentType", "data"] : value.Span[0] == '{' ? RecordAttributes.Of(value.Span) : [NoObject]).Distinct();

    /// <summary>The key in the field <c>id</c>; null: there is none.</summary>
    public static KeyName? KeyOf(OperationFields fields, TableDefinition table)
    {
        if (fields.Raw("id") is not { } id || fields.IsNull("id")) return null;
        var json = new Utf8JsonReader(id.Span);
        json.Read();
        try
        {
            return KeyName.Of(ref json, table.KeyCastType);
        }
        catch (KeyFormatException error)
        {
            throw OperationError.Bad(error.Message);
        }
    }

    /// <summary>One at a time, so that a list which is too long is refused before all of it is in memory.</summary>
    private static IEnumerable<OperationFields> Each(ReadOnlyMemory<byte> messages)
    {
        for (var rest = messages[1..]; Next(ref rest) is { } fields;) yield return fields;
    }

    /// <param name="rest">Valid JSON from inside an array.</param>
    private static OperationFields? Next(ref ReadOnlyMemory<byte> rest)
    {
        rest = rest.TrimStart(" \t\r\n,"u8);
        if (rest.Span[0] == ']') return null;
        if (rest.Span[0] != '{') throw OperationError.Bad("Each of 'messages' must be an object with an 'id' and a 'value'");
        var json = new Utf8JsonReader(rest.Span, new JsonReaderOptions { MaxDepth = OperationEnvelope.MaxDepth });
        json.Read();
        json.Skip();
        var fields = OperationFields.ParseObject(rest[..(int)json.BytesConsumed]);
        rest = rest[(int)json.BytesConsumed..];
        return fields;
    }
}
