using System.Buffers;
using System.Text;
using Harper.Core.Json;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>
/// Gives a value the type that is declared for it, so that it can be compared: "10115" from before its attribute became an Int, or the text that an expression
/// computes for a Float. A value that stands for none of that type stays as it is.
/// </summary>
internal static class DeclaredForm
{
    /// <summary>An ID is none of these types, because it may be a text or a number.</summary>
    public static bool Converts(string type) => TypedValue.IsNumber(type) || type is "String" or "Date" or "Boolean";

    /// <summary>An expression may give a number or a time as a text, as toFixed does.</summary>
    public static bool ConvertsComputed(DerivedAttribute derived) => TypedValue.IsNumber(derived.Type) || derived.Type == "Date";

    public static ReadOnlyMemory<byte> Of(ReadOnlyMemory<byte> computed, DerivedAttribute derived) =>
        ConvertsComputed(derived) ? Of(computed, new FieldType(derived.Type, false)) : computed;

    /// <summary>Reads an attribute in its declared type; empty: the record lacks it.</summary>
    public static ReadOnlyMemory<byte> Of(in EncodedRecord record, string attribute, FieldType type) =>
        RecordReader.TryFindMemory(record, attribute, out var value) ? Of(value, type) : default;

    /// <summary>Whether the value, or one within it, has another form in its declared type.</summary>
    public static bool Differs(ReadOnlySpan<byte> value, FieldType type)
    {
        var reader = new ValueReader(value);
        return !value.IsEmpty && Differs(ref reader, type.Innermost, 0);
    }

    /// <summary>A bit for each <see cref="ValueKind"/> whose values may differ from the type.</summary>
    public static int KindsThatMayDiffer(FieldType type)
    {
        var kinds = (1 << (int)ValueKind.Array) | (1 << (int)ValueKind.Record);
        for (var kind = ValueKind.Boolean; kind <= ValueKind.Date; kind++)
            if (Coercion.IsUnconverted(kind, type.Innermost.Name)) kinds |= 1 << (int)kind;
        return kinds;
    }

    public static ReadOnlyMemory<byte> Of(ReadOnlyMemory<byte> value, FieldType type)
    {
        if (!Differs(value.Span, type)) return value;
        var converted = new ArrayBufferWriter<byte>(value.Length + 16);
        Converted(ValueTree.Of(value.Span), type.Innermost).Write(converted);
        return converted.WrittenMemory;
    }

    private static bool Differs(ref ValueReader reader, FieldType? type, int depth)
    {
        if (depth > ValueReader.MaxDepth) throw ValueFormatException.TooDeep();
        var kind = reader.Kind;
        if (type is not null && kind == ValueKind.Array)
        {
            for (var left = reader.ReadArray(); left > 0; left--)
                if (Differs(ref reader, type, depth + 1)) return true;
            return false;
        }

        if (type?.Fields is { } fields && kind == ValueKind.Record)
        {
            var names = reader.ReadRecord();
            for (var left = names.Count; left > 0; left--)
                if (Differs(ref reader, fields.GetValueOrDefault(Encoding.UTF8.GetString(names.Next()))?.Innermost, depth + 1)) return true;
            return false;
        }

        var value = reader.ReadRaw();
        return type is not null && Coercion.IsUnconverted(kind, type.Name) && TryConvert(value, type.Name, new ArrayBufferWriter<byte>(16));
    }

    private static ValueTree Converted(ValueTree value, FieldType? type)
    {
        if (type is null) return value;
        if (value.Kind is ValueKind.Array or ValueKind.Record)
            return value with { Parts = [.. value.Parts.Select((part, at) => Converted(part, value.Kind == ValueKind.Array ? type : FieldAt(at)))] };
        var leaf = new ArrayBufferWriter<byte>(16);
        return Coercion.IsUnconverted(value.Kind, type.Name) && TryConvert(value.Leaf, type.Name, leaf) ? ValueTree.Of(leaf.WrittenSpan) : value;

        FieldType? FieldAt(int at) => type.Fields?.GetValueOrDefault(value.Names[at])?.Innermost;
    }

    private static bool TryConvert(ReadOnlySpan<byte> value, string type, ArrayBufferWriter<byte> into)
    {
        var reader = new ValueReader(value);
        var writer = new ValueWriter(into);
        switch (reader.Kind)
        {
            case ValueKind.Boolean:
                writer.Text(reader.ReadBoolean() ? "true"u8 : "false"u8);
                return true;
            case ValueKind.Date:
                var time = reader.ReadDate();
                if (!(Math.Abs(time) <= DateForm.MaxMilliseconds)) return false;
                var shown = new byte[JsonDate.MaxChars];
                writer.Text(shown.AsSpan(0, JsonDate.Write(shown, time)));
                return true;
            // A text without a year would mean another time on each day.
            case ValueKind.Text when type == "Date" && !TypedValue.Year().IsMatch(Encoding.UTF8.GetString(reader.ReadText())):
                return false;
            default:
                return Coercion.TryCast(value, type, CoercionRules.LooseTruths, into, out _);
        }
    }
}
