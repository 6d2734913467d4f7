using System.Buffers;
using System.Text;
using System.Text.Json;
using Harper.Actors.Resources;
using Harper.Core.Operations;

namespace Harper.Host.Http.Rest;

/// <summary>Writes the lines of one server-sent event.</summary>
internal static class EventBlock
{
    private static readonly string[] Fields = ["event", "id", "retry", "data"];

    /// <summary>Writes an event of a table as its place and one line of JSON, and a value of code as that value says.</summary>
    public static void Write(ResourceEvent happened, ArrayBufferWriter<byte> to)
    {
        // This id replaces the place of a browser. It has no space, so that readers which look for "id: " do not take it for the end of the first records.
        if (happened.VoidsPlace || happened.VoidId is not null) Encoding.UTF8.GetBytes($"id:{happened.VoidId}\n", to);
        if (happened.Id is { } id) WriteLine("id", id, to);
        if (happened is { IsWhole: true, Write: { } value })
        {
            var json = new ArrayBufferWriter<byte>(256);
            EventStreams.Write(value, null, RestType.Json, json, isWhole: true);
            using var parsed = JsonDocument.Parse(json.WrittenMemory, new JsonDocumentOptions { MaxDepth = 1000 });
            WriteValue(parsed.RootElement, to);
        }
        else if (happened.Write is { } write)
        {
            to.Write("data: "u8);
            EventStreams.Write(write, null, RestType.Json, to);
            to.Write("\n"u8);
        }

        to.Write("\n"u8);
    }

    /// <summary>An object that has nothing but fields of an event is that event. Any other value is the data, so that no property of it is lost.</summary>
    private static void WriteValue(JsonElement value, ArrayBufferWriter<byte> to)
    {
        if (value.ValueKind != JsonValueKind.Object || !value.EnumerateObject().All(field => Fields.Contains(field.Name))
            || !(value.TryGetProperty("event", out _) || value.TryGetProperty("data", out _)))
        {
            WriteData(value, to);
            return;
        }

        foreach (var name in Fields)
        {
            if (!value.TryGetProperty(name, out var field) || field.ValueKind == JsonValueKind.Null) continue;
            if (name == "data") WriteData(field, to);
            else if (TextOf(field) is var text && !text.AsSpan().ContainsAny('\r', '\n')) WriteLine(name, text, to);
            else throw new OperationError(500, $"The field '{name}' of an event must have no line break");
        }
    }

    private static void WriteData(JsonElement data, ArrayBufferWriter<byte> to)
    {
        foreach (var line in TextOf(data).Split(["\r\n", "\n", "\r"], StringSplitOptions.None)) WriteLine("data", line, to);
    }

    private static string TextOf(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : value.GetRawText();

    private static void WriteLine(string field, string text, ArrayBufferWriter<byte> to) => Encoding.UTF8.GetBytes($"{field}: {text}\n", to);
}
