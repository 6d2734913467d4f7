using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Unicode;
using Harper.Core.Json;
using Harper.Core.Values;

namespace Harper.Core.Keys;

/// <summary>Converts keys in ordered-binary form from and to JSON and encoded values.</summary>
public static class KeyCodec
{
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? Scratch;

    /// <exception cref="KeyFormatException">The value is an object, an empty or nested array, or a null that is not allowed; or its key has more than
    /// <see cref="RecordKey.MaxBytes"/> bytes.</exception>
    public static RecordKey FromJson(JsonElement json, bool allowNull = false)
    {
        var reader = new Utf8JsonReader(JsonMarshal.GetRawUtf8Value(json));
        reader.Read();
        return FromJson(ref reader, allowNull);
    }

    /// <summary>Reads the key from a reader that is at the first token of the value, and leaves the reader at the last one.</summary>
    public static RecordKey FromJson(ref Utf8JsonReader json, bool allowNull = false)
    {
        var scratch = TakeScratch();
        var compound = json.TokenType == JsonTokenType.StartArray;
        var writer = new OrderedKeyWriter(scratch, compound);
        if (ExactValue.Is(ref json)) return FromValue(ExactValue.Read(json.ValueSpan));
        if (!compound) WriteElement(ref json, ref writer, allowNull);
        else
            while (json.Read() && json.TokenType != JsonTokenType.EndArray) WriteElement(ref json, ref writer, allowNull: true);
        return Finish(scratch);
    }

    public static RecordKey FromText(string text)
    {
        var scratch = TakeScratch();
        new OrderedKeyWriter(scratch).Text(text.AsSpan());
        return Finish(scratch);
    }

    public static RecordKey FromNumber(double number)
    {
        if (double.IsNaN(number)) throw new KeyFormatException("NaN cannot be a key.");
        var scratch = TakeScratch();
        new OrderedKeyWriter(scratch).Number(number);
        return Finish(scratch);
    }

    /// <summary>Returns the primary key for an encoded value.</summary>
    /// <exception cref="KeyFormatException">The value cannot be a key, or its key is longer than <see cref="RecordKey.MaxBytes"/>.</exception>
    public static RecordKey FromValue(ReadOnlySpan<byte> value)
    {
        var scratch = TakeScratch();
        if (value.IsEmpty || !FromValue(value, scratch))
            throw new KeyFormatException("A key is a text, a number, a boolean or an array of these.");
        return Finish(scratch);
    }

    /// <summary>Returns the same key, but writes its bytes into the buffer of the records instead of an array of its own.</summary>
    public static RecordKey FromRecordValue(ReadOnlySpan<byte> value, RecordBuffer into)
    {
        into.BeginRecord();
        if (value.IsEmpty || !FromValue(value, into))
            throw new KeyFormatException("A key is a text, a number, a boolean or an array of these.");
        CheckLength(into.Length);
        return new RecordKey(into.EndRecord());
    }

    /// <summary>
    /// Writes the key under which an index holds an encoded value. There is no limit to its length. A date becomes its milliseconds. Returns false and writes
    /// nothing for values without a key: undefined, NaN, objects, binary, blobs, empty arrays, and arrays that contain another array or any of these.
    /// </summary>
    public static bool FromValue(ReadOnlySpan<byte> value, IBufferWriter<byte> into) => ValueKeys.Write(value, into);

    /// <summary>Writes the key as a JSON value: compound keys as arrays, binary keys as base64 text.</summary>
    /// <exception cref="KeyFormatException">The bytes are not a key.</exception>
    public static void WriteJson(ReadOnlySpan<byte> key, Utf8JsonWriter json)
    {
        if (IsPlainText(key))
        {
            json.WriteStringValue(key);
            return;
        }

        // The key becomes an encoded value first, so that numbers and big integers look the same in JSON whether they come from a key or from a record.
        var scratch = TakeScratch();
        ValueKeys.Read(key, scratch);
        if (new ValueReader(scratch.WrittenSpan) is { Kind: ValueKind.Number } reader && reader.ReadNumber() is var number && Math.Abs(number) is >= JsonNumber.FirstInexact and < 1e21)
        {
            // A large whole number in a key is written with its exact digits, not with the fewest that identify its float64.
            json.WriteRawValue(new BigInteger(number).ToString(CultureInfo.InvariantCulture), skipInputValidation: true);
            return;
        }
        JsonRecordWriter.WriteValue(scratch.WrittenSpan, json);
    }

    /// <summary>A text of printable ASCII is its own key. Most keys are such.</summary>
    internal static bool IsPlainText(ReadOnlySpan<byte> text) => text.Length is > 0 and <= RecordKey.MaxBytes && !text.ContainsAnyExceptInRange((byte)' ', (byte)'~');

    /// <summary>Writes the key as an encoded value.</summary>
    /// <exception cref="KeyFormatException">The bytes are not a key.</exception>
    public static void ToValue(ReadOnlySpan<byte> key, IBufferWriter<byte> into) => ValueKeys.Read(key, into);

    /// <summary>Whether the bytes are a key that the other methods can read. For keys that other nodes sent.</summary>
    public static bool IsWellFormed(ReadOnlySpan<byte> key)
    {
        if (IsPlainText(key)) return true;
        try
        {
            var reader = new OrderedKeyReader(key);
            while (reader.MoveNext())
            {
            }

            return true;
        }
        catch (KeyFormatException)
        {
            return false;
        }
    }

    private static void WriteElement(ref Utf8JsonReader json, ref OrderedKeyWriter writer, bool allowNull)
    {
        switch (json.TokenType)
        {
            case JsonTokenType.String when ExactValue.Is(ref json):
                WriteExact(ref json, ref writer);
                break;
            case JsonTokenType.String when !json.HasValueSequence && !json.ValueIsEscaped && Utf8.IsValid(json.ValueSpan):
                writer.Text(json.ValueSpan);
                break;
            case JsonTokenType.String:
                writer.Text(JsonText.Read(ref json));
                break;
            case JsonTokenType.Number:
                writer.Number(JsonNumber.Read(ref json));
                break;
            case JsonTokenType.True or JsonTokenType.False:
                writer.Boolean(json.TokenType == JsonTokenType.True);
                break;
            case JsonTokenType.Null when allowNull:
                writer.Null();
                break;
            default:
                throw NoKey(json.TokenType.ToString());
        }
    }

    /// <summary>Writes an element of a compound key that was sent as CBOR or MessagePack.</summary>
    private static void WriteExact(ref Utf8JsonReader json, ref OrderedKeyWriter writer)
    {
        var value = new ValueReader(ExactValue.Read(json.ValueSpan));
        if (value.Kind == ValueKind.BigInteger) writer.BigInteger(value.ReadBigInteger());
        else if (value.Kind == ValueKind.Date && value.ReadDate() is var milliseconds && !double.IsNaN(milliseconds)) writer.Number(milliseconds);
        else throw NoKey(value.Kind.ToString());
    }

    private static KeyFormatException NoKey(string found) =>
        new($"A key is a text, a number, a boolean or an array of these, not {found}.");

    private static ArrayBufferWriter<byte> TakeScratch()
    {
        // A buffer that has grown large for one long value is not kept.
        if (Scratch is null || Scratch.Capacity > 64 * 1024) Scratch = new ArrayBufferWriter<byte>(512);
        Scratch.ResetWrittenCount();
        return Scratch;
    }

    private static RecordKey Finish(ArrayBufferWriter<byte> scratch)
    {
        CheckLength(scratch.WrittenCount);
        return new RecordKey(scratch.WrittenSpan.ToArray());
    }

    private static void CheckLength(int length)
    {
        if (length == 0) throw new KeyFormatException("An empty array cannot be a key.");
        if (length > RecordKey.MaxBytes) throw new KeyFormatException($"A key is at most {RecordKey.MaxBytes} bytes long; this one has {length}.");
    }
}
