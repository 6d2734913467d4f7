using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Harper.Core.Json;
using Harper.Core.Messages;
using Harper.Core.Values;

namespace Harper.Core.Mqtt;

/// <summary>Payloads and records. A JSON object is the record; all other bytes are its <c>data</c>, as in the original.</summary>
internal static class Payloads
{
    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    public static bool IsObject(ReadOnlySpan<byte> payload)
    {
        if (payload.Trim(" \t\r\n"u8) is not [(byte)'{', .., (byte)'}'] || !Utf8.IsValid(payload)) return false;
        try
        {
            var reader = new Utf8JsonReader(payload);
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>A JSON object with only the members of these names, each as it is spelled.</summary>
    public static byte[] Only(ReadOnlySpan<byte> payload, IEnumerable<string> names)
    {
        var spelled = names.Select(Encoding.UTF8.GetBytes).ToList();
        List<byte> kept = [(byte)'{'];
        var reader = new Utf8JsonReader(payload);
        for (reader.Read(); reader.Read() && reader.TokenType == JsonTokenType.PropertyName;)
        {
            var (start, isKept) = ((int)reader.TokenStartIndex, false);
            foreach (var name in spelled) isKept |= Names(ref reader, name);
            reader.Skip();
            if (!isKept) continue;
            if (kept.Count > 1) kept.Add((byte)',');
            kept.AddRange(payload[start..(int)reader.BytesConsumed]);
        }
        return [.. kept, (byte)'}'];

        static bool Names(ref Utf8JsonReader reader, byte[] name)
        {
            try
            {
                return reader.ValueTextEquals(name);
            }
            catch (InvalidOperationException)
            {
                // Half a surrogate pair is the name of no attribute.
                return false;
            }
        }
    }

    /// <param name="isBare">The record only wraps a value that is no object.</param>
    public static ReadOnlyMemory<byte> Of(in EncodedRecord record, bool isBare)
    {
        if (Message.TryReadBytes(record, out _, out var content)) return content;
        var bytes = new ArrayBufferWriter<byte>(record.Values.Length + 320);
        using var json = new Utf8JsonWriter(bytes, Plain);
        if (isBare) JsonRecordWriter.WriteValue(record.Values.Span, json);
        else JsonRecordWriter.Write(record, json);
        json.Flush();
        return bytes.WrittenMemory;
    }
}
