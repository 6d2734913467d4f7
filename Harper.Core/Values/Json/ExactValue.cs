using System.Buffers;
using System.Buffers.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Harper.Core.Values;

namespace Harper.Core.Json;

/// <summary>
/// Carries values that JSON has no form for (binary, dates, big integers, undefined, infinities) inside JSON, as a string of the byte 0xFF and the base64 of
/// the encoded value. JSON from outside cannot contain such a string, since 0xFF is not UTF-8 and bodies are checked for that. So bodies and answers in CBOR
/// and MessagePack can be handled as JSON without losing their types.
/// </summary>
public static class ExactValue
{
    private const byte Mark = 0xFF;

    /// <summary>Marks the JSON writers whose readers understand exact values. Other writers get the nearest form that JSON has.</summary>
    public static JavaScriptEncoder Encoder { get; } = JavaScriptEncoder.Create(new TextEncoderSettings(UnicodeRanges.All));

    /// <summary>Marks the JSON writers whose readers understand blobs as exact values too.</summary>
    public static JavaScriptEncoder EncoderWithBlobs { get; } = JavaScriptEncoder.Create(new TextEncoderSettings(UnicodeRanges.All));

    /// <summary>Marks the writers of exports, which get blobs of text as blobs too, and read all contents themselves.</summary>
    internal static JavaScriptEncoder EncoderOfExports { get; } = JavaScriptEncoder.Create(new TextEncoderSettings(UnicodeRanges.All));

    public static bool IsWanted(Utf8JsonWriter json) => ReferenceEquals(json.Options.Encoder, Encoder) || AreBlobsWanted(json);

    internal static bool AreBlobsWanted(Utf8JsonWriter json) => ReferenceEquals(json.Options.Encoder, EncoderWithBlobs) || IsExport(json);

    internal static bool IsExport(Utf8JsonWriter json) => ReferenceEquals(json.Options.Encoder, EncoderOfExports);

    /// <summary>Whether the content of a JSON string, without its quotes, is an exact value.</summary>
    public static bool Is(ReadOnlySpan<byte> text) => !text.IsEmpty && text[0] == Mark;

    public static bool Is(ref Utf8JsonReader json) => json.TokenType == JsonTokenType.String && !json.HasValueSequence && Is(json.ValueSpan);

    /// <summary>Writes an encoded value as the next JSON value.</summary>
    public static void Write(ReadOnlySpan<byte> value, Utf8JsonWriter json)
    {
        var length = Base64.GetMaxEncodedToUtf8Length(value.Length) + 3;
        var rented = ArrayPool<byte>.Shared.Rent(length);
        var text = rented.AsSpan(0, length);
        text[0] = text[^1] = (byte)'"';
        text[1] = Mark;
        Base64.EncodeToUtf8(value, text[2..^1], out _, out _);
        json.WriteRawValue(text, skipInputValidation: true);
        ArrayPool<byte>.Shared.Return(rented);
    }

    /// <summary>The encoded value of a string's content.</summary>
    public static byte[] Read(ReadOnlySpan<byte> text)
    {
        var value = new byte[Base64.GetMaxDecodedFromUtf8Length(text.Length - 1)];
        return value[..Decode(text, value)];
    }

    internal static void Read(ReadOnlySpan<byte> text, RecordBuffer into) =>
        into.Advance(Decode(text, into.GetSpan(Base64.GetMaxDecodedFromUtf8Length(text.Length - 1))));

    private static int Decode(ReadOnlySpan<byte> text, Span<byte> into)
    {
        // Only this class writes exact values, so the base64 is always valid.
        Base64.DecodeFromUtf8(text[1..], into, out _, out var written);
        return written;
    }
}
