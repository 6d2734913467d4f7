using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Keys;

/// <summary>
/// The key of a record as a client names it. All keys from clients are converted here: in written records, lists of ids, searches, paths and references. The
/// record is stored under <paramref name="Key"/>. A record that was stored by an original, by an earlier version of this program or under an earlier type of
/// the key may be under another form of the same key.
/// </summary>
/// <param name="Sent">The key as it was sent, if the declared type converted it to another one; otherwise empty.</param>
public readonly record struct KeyName(RecordKey Key, RecordKey Sent = default)
{
    public static implicit operator KeyName(RecordKey key) => new(key);

    /// <param name="value">The key that was sent, as an encoded value.</param>
    /// <param name="type">The declared type of the table's key; null: none.</param>
    /// <exception cref="KeyFormatException">The value cannot be a key.</exception>
    public static KeyName Of(ReadOnlySpan<byte> value, string? type)
    {
        var converted = new ArrayBufferWriter<byte>(32);
        if (!Coercion.TryCast(value, type, CoercionRules.Key, converted, out var isRetyped)) return new KeyName(KeyCodec.FromValue(value));
        var key = KeyCodec.FromValue(converted.WrittenSpan);
        return isRetyped || type == "BigInt" ? new KeyName(key, SentAs(value, key, type)) : new KeyName(key);
    }

    /// <summary>Returns the key that the value would be without its declared type. Empty: it would be the same key, or none.</summary>
    internal static RecordKey SentAs(ReadOnlySpan<byte> value, RecordKey key, string? type)
    {
        // The key of the float 1e23 is its exact value, 99999999999999991611392. Sent as a text, the same BigInt has a 1 with 23 zeros.
        if (type == "BigInt" && new ArrayBufferWriter<byte>() is var digits && LargeNumbers.TryWriteFewDigits(value, digits)) value = digits.WrittenSpan;
        var sent = new ArrayBufferWriter<byte>(32);
        return KeyCodec.FromValue(value, sent) && sent.WrittenCount <= RecordKey.MaxBytes && !sent.WrittenSpan.SequenceEqual(key.Span)
            ? new RecordKey(sent.WrittenSpan.ToArray()) : default;
    }

    /// <summary>Reads the key from a reader that is at the first token of the value, and leaves the reader at the last one.</summary>
    public static KeyName Of(ref Utf8JsonReader json, string? type)
    {
        if (json.TokenType is JsonTokenType.Null or JsonTokenType.StartObject) throw new KeyFormatException($"A key is a text, a number, a boolean or an array of these, not {json.TokenType}.");
        if (json.TokenType == JsonTokenType.String && type is null or "ID" or "String" && !json.ValueIsEscaped && KeyCodec.IsPlainText(json.ValueSpan))
            return new KeyName(new RecordKey(json.ValueSpan.ToArray()));
        var value = new RecordBuffer(64);
        JsonValueReader.Read(ref json, value);
        return Of(value.Written, type);
    }

    public static KeyName Of(JsonElement json, string? type)
    {
        var reader = new Utf8JsonReader(System.Runtime.InteropServices.JsonMarshal.GetRawUtf8Value(json));
        reader.Read();
        return Of(ref reader, type);
    }

    /// <summary>Whether the record under this key may be the one that the client named.</summary>
    public bool Names(RecordKey key, string? type)
    {
        if (key == Key) return true;
        foreach (var other in Others(type, mayBeText: true))
            if (key == other.Key) return true;
        return false;
    }

    /// <summary>The other keys under which the record may be stored if it is not under <see cref="Key"/>.</summary>
    /// <param name="mayBeText">False: the table is known to have no texts from before its key got a number's type.</param>
    internal ImmutableArray<OtherKey> Others(string? type, bool mayBeText)
    {
        // A key that begins with a printable byte is a text as it stands. Most keys are such, and need not be decoded.
        if (Sent.Length == 0 && Key.Span[0] >= ' ' && !Coercion.MaySpellNumber(Key.Span)) return [];
        var single = Key.Span[0] >= 0x08 && !OrderedKeyReader.IsCompound(Key.Span);
        var rules = mayBeText && TypedValue.IsNumber(type) ? CoercionRules.Key | CoercionRules.NumberAsText : CoercionRules.Key;
        var others = single ? Coercion.Equivalents(ValueOf(Key), type, rules) : [];
        if (Sent.Length == 0 && others.IsEmpty) return [];
        var keys = ImmutableArray.CreateBuilder<OtherKey>(others.Length + 1);
        if (Sent.Length > 0) keys.Add(new OtherKey(Sent, MustBeFloat: false, IsRounded: false));
        foreach (var other in others)
        {
            var key = KeyCodec.FromValue(other.Value);
            var isFloat = LargeNumbers.TryRead(other.Value, out _);
            if (key != Key && key != Sent) keys.Add(new OtherKey(key, isFloat, other.IsAmbiguous));
        }
        return keys.ToImmutable();
    }

    /// <summary>Writes the key attribute of a record that is made from its key alone. The value has the declared type, as if a client had sent it.</summary>
    internal static void WriteValue(RecordKey key, string? type, IBufferWriter<byte> into)
    {
        if (type == "Float")
        {
            KeyCodec.ToValue(key.Span, into);
            return;
        }
        var value = ValueOf(key);
        if (!TypedValue.TryConvert(value, type, into)) into.Write(value);
    }

    /// <summary>Returns the encoded value of a key. A whole number beyond 2^53 has all its digits.</summary>
    private static ReadOnlySpan<byte> ValueOf(RecordKey key)
    {
        var value = new ArrayBufferWriter<byte>(32);
        KeyCodec.ToValue(key.Span, value);
        if (!LargeNumbers.TryRead(value.WrittenSpan, out var number)) return value.WrittenSpan;
        value.ResetWrittenCount();
        new ValueWriter(value).BigInteger(new System.Numerics.BigInteger(number));
        return value.WrittenSpan;
    }
}

/// <summary>Another form of a key, under which the named record may be stored.</summary>
/// <param name="MustBeFloat">The record under this key is the named one only if its key attribute is a float64. If the attribute has all digits, they are those
/// of another key.</param>
/// <param name="IsRounded">The number in this key is rounded, so other keys may have been rounded to it too.</param>
internal readonly record struct OtherKey(RecordKey Key, bool MustBeFloat, bool IsRounded)
{
    /// <summary>Whether the record that is stored under this key is the named one.</summary>
    public bool Fits(in EncodedRecord record, string primaryKey) =>
        !MustBeFloat || (RecordReader.TryFind(record, primaryKey, out var value) && new ValueReader(value).Kind == ValueKind.Number);
}
