using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>Fits a program's settings for JSON to what nodes store and answer.</summary>
internal static class RecordJson
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Fitted = [];
    private static readonly JsonWriterOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static JsonElement Null { get; } = JsonElement.Parse("null");

    /// <summary>The settings of a program that names none.</summary>
    public static JsonSerializerOptions Web { get; } = new(JsonSerializerDefaults.Web) { TypeInfoResolver = Reflection() };

    /// <summary>Marks a converter that writes what the serializer would write without it.</summary>
    internal interface IKeepsForm;

    public static JsonSerializerOptions From(JsonSerializerOptions given) => Fitted.GetValue(given, Fit);

#if NET11_0_OR_GREATER
    public static JsonTypeInfo<T> Info<T>(this JsonSerializerOptions options) => options.GetTypeInfo<T>();
#else
    public static JsonTypeInfo<T> Info<T>(this JsonSerializerOptions options) => (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
#endif

    /// <summary>A value in the form of its own type.</summary>
    public static JsonElement ToJson(this JsonSerializerOptions options, object? value) =>
        value is null ? Null : JsonSerializer.SerializeToElement(value, options.GetTypeInfo(value.GetType()));

    /// <summary>A constant in the form in which a value of a type is stored.</summary>
    public static JsonElement ToJson(this JsonSerializerOptions options, object? value, Type stored)
    {
        var plain = Nullable.GetUnderlyingType(stored) ?? stored;
        // The compiler compares enumerations and characters as numbers.
        if (value is not null && plain.IsEnum) value = Enum.ToObject(plain, value);
        if (value is int letter && plain == typeof(char)) value = (char)letter;
        return stored.IsInstanceOfType(value) ? JsonSerializer.SerializeToElement(value, options.GetTypeInfo(stored)) : options.ToJson(value);
    }

    public static JsonElement ListOf(IEnumerable<JsonElement> items) => JsonElement.Parse($"[{string.Join(',', items.Select(item => item.GetRawText()))}]");

    public static JsonElement Of(string text) => JsonSerializer.SerializeToElement(text, PlainJson.Default.String);

    public static JsonElement Of(double number) => JsonSerializer.SerializeToElement(number, PlainJson.Default.Double);

    public static JsonNode? ToNode(this JsonElement value) => value.Deserialize(PlainJson.Default.JsonNode);

    /// <summary>What a variable of this type holds before it is set.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "A value type needs no constructor.")]
    public static object? DefaultOf(Type type) =>
        type.IsValueType && Nullable.GetUnderlyingType(type) is null ? RuntimeHelpers.GetUninitializedObject(type) : null;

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
            TypeInfoResolver = JsonTypeInfoResolver.Combine(given.TypeInfoResolver, Reflection(), PlainJson.Default).WithAddedModifier(Fit),
            Converters = { new ExactDecimal() },
        };
        fitted.MakeReadOnly();
        return fitted;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming turns the switch off.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Compiling ahead turns the switch off.")]
    private static DefaultJsonTypeInfoResolver? Reflection() => JsonSerializer.IsReflectionEnabledByDefault ? new DefaultJsonTypeInfoResolver() : null;

    private static void Fit(JsonTypeInfo type)
    {
        // A node makes a key for a record that comes without one.
        if (type.Key() is { } key) key.ShouldSerialize = (_, value) => value is not null;
        if (type.OtherKey() is { } other) other.ShouldSerialize = (_, value) => value is not null;
        foreach (var property in type.Stored().Where(property => property is { CustomConverter: null, NumberHandling: null, IsSetNullable: false }))
            if (property.PropertyType.IsValueType && property.PropertyType == property.PlainType() && property.PropertyType != typeof(JsonElement))
                property.CustomConverter = new NullAsAbsent(property.PropertyType);
    }

    /// <summary>A table without a declared schema answers null for each attribute that a record lacks.</summary>
    /// <remarks>Values are boxed, because a program that was compiled ahead cannot make a converter for each type.</remarks>
    private sealed class NullAsAbsent(Type stored) : JsonConverter<object>, IKeepsForm
    {
        public override bool HandleNull => true;

        public override bool CanConvert(Type type) => type == stored;

        public override object? Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.Null ? DefaultOf(stored) : JsonSerializer.Deserialize(ref reader, options.GetTypeInfo(stored));

        public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, options.GetTypeInfo(stored));
    }

    /// <summary>Only a column of decimals keeps all digits, and gives them as a text. Elsewhere a decimal could come back as another number.</summary>
    private sealed class ExactDecimal : JsonConverter<decimal>, IKeepsForm
    {
        public override decimal Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            reader.TokenType != JsonTokenType.String ? reader.GetDecimal()
            : decimal.TryParse(reader.GetString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var exact) ? exact
            : throw new JsonException($"'{reader.GetString()}' is no decimal");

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
