using System.Buffers.Text;
using System.Globalization;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>
/// Checks one JSON value against its attribute's declared type and writes it (R-SCH-10). A wrong value is written too, so that reading continues and finds all
/// problems of the request, which is refused afterwards. Only the node that a client sends a record to checks it.
/// </summary>
internal static class AttributeCheck
{
    private const int LongestQuoted = 200;

    /// <param name="nested">The attribute's type, if it is a list or one that the schema file defines.</param>
    public static void Write(AttributeDefinition attribute, FieldType? nested, ref Utf8JsonReader json, RecordBuffer values, List<string> problems)
    {
        if (json.TokenType == JsonTokenType.Null)
        {
            if (!attribute.Nullable && !attribute.IsPrimaryKey) problems.Add(RequiredProblem(attribute.Name));
            new ValueWriter(values).Null();
            return;
        }
        if (attribute.Column is { Narrows: true } column)
        {
            var takesAdds = column is { Family: TypeFamily.SmallInt or TypeFamily.BigInt, IsArray: false } && json.TokenType == JsonTokenType.StartObject;
            if (!takesAdds || !TryAdd(attribute, ref json, values, column.Wanted(), problems))
                ColumnCheck.Write(attribute.Name, column, nested?.Element is { IsRequired: true }, ref json, values, problems);
            return;
        }
        if (nested is not null)
        {
            NestedCheck.Write(attribute, nested, ref json, values, problems);
            return;
        }
        if (ExactValue.Is(ref json))
        {
            if (ExactProblem(attribute.Type, json.ValueSpan) is { } wanted) problems.Add($"Value in property {attribute.Name} must be {wanted}");
            JsonValueReader.Read(ref json, values);
            return;
        }
        if (json.TokenType == JsonTokenType.StartObject && NumberTypes.Wanted(attribute.Type) is { } number && TryAdd(attribute, ref json, values, number, problems)) return;
        if (Convert(attribute.Type, ref json, values)) return;
        if (Expected(attribute.Type, ref json) is { } expected) problems.Add(TypeProblem(attribute.Name, ref json, expected));
        JsonValueReader.Read(ref json, values);
    }

    public static string RequiredProblem(string attribute) => $"Property {attribute} is required (and does not allow null values)";

    /// <summary>
    /// Reads an increment of a number, whose amount must fit the attribute's type. False: the value is no increment, and nothing was read or written.
    /// </summary>
    private static bool TryAdd(AttributeDefinition attribute, ref Utf8JsonReader json, RecordBuffer values, string wanted, List<string> problems)
    {
        var start = json;
        var length = values.Length;
        JsonValueReader.Read(ref json, values);
        if (Counter.TryReadAdd(values.Written[length..], out var amount))
        {
            var (least, most) = NumberTypes.RangeOf(attribute) ?? NumberTypes.RangeOf("Long")!.Value;
            if (attribute.Type != "Float" && !(double.IsInteger(amount) && amount >= least && amount <= most))
                problems.Add($"Value {amount.ToString(CultureInfo.InvariantCulture)} in property {attribute.Name} must be "
                    + (double.IsInteger(amount) && attribute.Type != "Int" ? NumberTypes.Wanted("Long") : wanted));
            return true;
        }
        values.Remove(length, values.Length - length);
        json = start;
        return false;
    }

    /// <summary>
    /// Writes a value of a type whose stored form differs from its JSON form. False: the type is not one of these, or the value cannot be read as one.
    /// </summary>
    public static bool Convert(string? type, ref Utf8JsonReader json, RecordBuffer values)
    {
        switch (type)
        {
            case "Date" when TryDate(ref json, out var milliseconds):
                new ValueWriter(values).Date(milliseconds);
                return true;
            case "BigInt" when TryBigInt(ref json, out var number):
                TypedValue.Whole(number, values);
                return true;
            case "Float" or "Long" when json.TokenType == JsonTokenType.Number && json.TryGetDouble(out var rounded) && double.IsFinite(rounded)
                && (type == "Float" || IsInteger(ref json, NumberTypes.RangeOf(type)!.Value)):
                new ValueWriter(values).Number(rounded);
                return true;
            case "Bytes" when BytesOf(ref json) is { } bytes:
                new ValueWriter(values).Binary(bytes);
                return true;
            case "Blob" when JsonBlob.TryRead(ref json, out var contentType, out var content):
                BlobValue.Write(contentType, content, values);
                return true;
            case "Blob":
                return JsonBlob.TryWriteDescription(ref json, values);
            default:
                return false;
        }
    }

    /// <summary>What the type requires, for a message; null: the value is right.</summary>
    public static string? Expected(string? type, ref Utf8JsonReader json) => type switch
    {
        "String" => json.TokenType == JsonTokenType.String ? null : "a string",
        "ID" => json.TokenType is JsonTokenType.String or JsonTokenType.Number or JsonTokenType.StartArray ? null : "a string",
        "Boolean" => json.TokenType is JsonTokenType.True or JsonTokenType.False ? null : "a boolean",
        "Float" => json.TokenType == JsonTokenType.Number ? null : NumberTypes.Wanted(type),
        "Int" or "Long" => IsInteger(ref json, NumberTypes.RangeOf(type)!.Value) ? null : NumberTypes.Wanted(type),
        "BigInt" => TryBigInt(ref json, out _) ? null : NumberTypes.Wanted(type),
        "Date" => TryDate(ref json, out _) ? null : "a Date",
        "Bytes" => BytesOf(ref json) is null ? "a base64 text" : null,
        "Blob" => JsonBlob.Fits(ref json) ? null : $"a Blob: a text, or {JsonBlob.Form}",
        _ => null,
    };

    /// <summary>What the type requires instead of an exact value, which kept its kind from CBOR or MessagePack; null: the value is right.</summary>
    public static string? ExactProblem(string? type, ReadOnlySpan<byte> text)
    {
        var reader = new ValueReader(ExactValue.Read(text));
        var kind = reader.Kind;
        var whole = kind is ValueKind.Number or ValueKind.BigInteger && reader.ReadNumber() is var number && double.IsInteger(number) ? number : double.NaN;
        return type switch
        {
            null or "Any" => null,
            "Date" => kind == ValueKind.Date ? null : "a Date",
            "ID" => kind is ValueKind.Number or ValueKind.BigInteger ? null : "a string",
            "BigInt" => double.IsNaN(whole) ? NumberTypes.Wanted(type) : null,
            "Blob" when kind == ValueKind.Blob => null,
            "Bytes" => kind == ValueKind.Binary ? null : "binary",
            "Float" => kind is ValueKind.Number or ValueKind.BigInteger ? null : NumberTypes.Wanted(type),
            "Long" when kind == ValueKind.Number && Math.Abs(whole) <= JsonNumber.FirstInexact => null,
            "Int" or "Long" => NumberTypes.Wanted(type),
            _ => $"of type {type}",
        };
    }

    /// <summary>The text of a string or a name, also if it has half of a surrogate pair, for which the reader's own method throws.</summary>
    public static string TextOf(ref Utf8JsonReader json) => Encoding.UTF8.GetString(json.ValueIsEscaped ? JsonText.Read(ref json) : json.ValueSpan);

    /// <summary>Null: the value is no base64 text.</summary>
    public static byte[]? BytesOf(ref Utf8JsonReader json)
    {
        if (json.TokenType != JsonTokenType.String) return null;
        var text = json.ValueIsEscaped ? JsonText.Read(ref json) : json.ValueSpan;
        if (!Base64.IsValid(text, out var length)) return null;
        var bytes = new byte[length];
        Base64.DecodeFromUtf8(text, bytes, out _, out _);
        return bytes;
    }

    /// <summary>Checks the digits as well as the float64: 9007199254740993 would be rounded into the range of a Long.</summary>
    private static bool IsInteger(ref Utf8JsonReader json, (double Least, double Most) range) =>
        json.TokenType == JsonTokenType.Number && json.TryGetDouble(out var number) && number >= range.Least && number <= range.Most && Math.Floor(number) == number
        && (!JsonNumber.TryReadLost(json.ValueSpan, number, out var whole) || (whole >= (BigInteger)range.Least && whole <= (BigInteger)range.Most));

    private static bool TryDate(ref Utf8JsonReader json, out double milliseconds)
    {
        milliseconds = 0;
        if (json.TokenType == JsonTokenType.Number) return json.TryGetDouble(out milliseconds) && Math.Abs(milliseconds) <= 8.64e15;
        return json.TokenType == JsonTokenType.String && TypedValue.TryDate(TextOf(ref json), out milliseconds);
    }

    private static bool TryBigInt(ref Utf8JsonReader json, out BigInteger number)
    {
        number = default;
        if (json.TokenType is not (JsonTokenType.Number or JsonTokenType.String)) return false;
        var text = json.TokenType == JsonTokenType.Number ? Encoding.UTF8.GetString(json.ValueSpan) : TextOf(ref json);
        return text.Length <= 4096 && BigInteger.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
    }

    public static string TypeProblem(string attribute, ref Utf8JsonReader json, string expected)
    {
        var look = json;
        using var value = JsonDocument.ParseValue(ref look);
        // The raw bytes are taken, because a list or an object may hold exact values, which are no UTF-8.
        var raw = JsonMarshal.GetRawUtf8Value(value.RootElement);
        var text = Encoding.UTF8.GetString(raw[..Math.Min(raw.Length, 4 * LongestQuoted + 4)]);
        if (text.Length > LongestQuoted) text = string.Concat(text.AsSpan(0, LongestQuoted), "...");
        return $"Value {text} in property {attribute} must be {expected}";
    }
}
