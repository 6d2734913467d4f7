using System.Buffers;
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
