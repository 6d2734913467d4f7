using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>Fits a program's settings for JSON to what nodes store and answer.</summary>
internal static class RecordJson
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Fitted = [];
    private static readonly JsonWriterOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Marks a converter that writes what the serializer would write without it.</summary>
    internal interface IKeepsForm;

    public static JsonSerializerOptions From(JsonSerializerOptions given) => Fitted.GetValue(given, Fit);

    /// <summary>A JSON object with the fields that a function writes.</summary>
    public static ReadOnlyMemory<byte> Object(Action<Utf8JsonWriter> fields)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Unescaped))
        {
            json.WriteStartObject();
            fields(json);
            json.WriteEndObject();
        }
        return buffer.WrittenMemory;
    }

    private static JsonSerializerOptions Fit(JsonSerializerOptions given)
    {
        var fitted = new JsonSerializerOptions(given)
        {
            TypeInfoResolver = JsonTypeInfoResolver.Combine(given.TypeInfoResolver, new DefaultJsonTypeInfoResolver()).WithAddedModifier(Fit),
            Converters = { new ExactDecimal() },
        };
        fitted.MakeReadOnly();
        return fitted;
    }

    private static void Fit(JsonTypeInfo type)
    {
        // A node makes a key for a record that comes without one.
        if (type.Key() is { } key) key.ShouldSerialize = (_, value) => value is not null;
        foreach (var property in type.Stored().Where(property => property is { CustomConverter: null, NumberHandling: null, IsSetNullable: false }))
            if (property.PropertyType.IsValueType && property.PropertyType == property.PlainType() && property.PropertyType != typeof(JsonElement))
                property.CustomConverter = (JsonConverter)Activator.CreateInstance(typeof(NullAsAbsent<>).MakeGenericType(property.PropertyType))!;
    }

    /// <summary>A table without a declared schema answers null for each attribute that a record lacks.</summary>
    private sealed class NullAsAbsent<T> : JsonConverter<T>, IKeepsForm where T : struct
    {
        public override T Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.Null ? default : JsonSerializer.Deserialize<T>(ref reader, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => JsonSerializer.Serialize(writer, value, options);
    }

    /// <summary>Nodes keep fractions as float64. A decimal that would come back as another number is refused.</summary>
    private sealed class ExactDecimal : JsonConverter<decimal>, IKeepsForm
    {
        public override decimal Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => reader.GetDecimal();

        public override void Write(Utf8JsonWriter writer, decimal value, JsonSerializerOptions options)
        {
            var text = value.ToString(CultureInfo.InvariantCulture);
            var stored = double.Parse(text, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture);
            if (!decimal.TryParse(stored, NumberStyles.Float, CultureInfo.InvariantCulture, out var back) || back != value)
                throw new JsonException($"{text} would be stored as {stored}: round it to 15 digits, or keep it in a string");
            writer.WriteNumberValue(value);
        }
    }
}
