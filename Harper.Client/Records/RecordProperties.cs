using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>Finds the attributes of a record in the serializer's description of its type, so that queries use the names and forms that are stored.</summary>
internal static class RecordProperties
{
    private static readonly ConditionalWeakTable<JsonPropertyInfo, JsonSerializerOptions> WithOwnConverter = [];

    public static IEnumerable<JsonPropertyInfo> Stored(this JsonTypeInfo type) => type.Properties.Where(property => property is { Get: not null, IsExtensionData: false });

    public static JsonPropertyInfo? Find(this JsonTypeInfo type, string member) =>
        type.Stored().FirstOrDefault(property => (property.AttributeProvider as MemberInfo)?.Name == member);

    public static JsonPropertyInfo? Key(this JsonTypeInfo type) =>
        type.Stored().FirstOrDefault(Has<PrimaryKeyAttribute>) ?? (type.Stored().Where(Has<KeyAttribute>).ToList() is [var only] ? only : type.Find("Id"));

    /// <summary>The property <c>Id</c> beside another with <c>[Key]</c>. A table that has it as its key keeps it.</summary>
    public static JsonPropertyInfo? OtherKey(this JsonTypeInfo type) =>
        type.Find("Id") is { } id && type.Key() is { } key && key != id && !key.Has<PrimaryKeyAttribute>() ? id : null;

    public static bool Has<TMark>(this JsonPropertyInfo property) where TMark : Attribute => property.Mark<TMark>() is not null;

    /// <summary>In a positional record the mark lies on the parameter of the constructor.</summary>
    public static TMark? Mark<TMark>(this JsonPropertyInfo property) where TMark : Attribute =>
        (property.AttributeProvider?.GetCustomAttributes(typeof(TMark), inherit: true).FirstOrDefault()
            ?? property.AssociatedParameter?.AttributeProvider?.GetCustomAttributes(typeof(TMark), inherit: true).FirstOrDefault()) as TMark;

    /// <summary>The property's type without its question mark.</summary>
    public static Type PlainType(this JsonPropertyInfo property) => Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;

    /// <summary>A value in the form in which the property would store it.</summary>
    public static JsonElement ToJson(this JsonPropertyInfo property, object? value) => property.OwnOptions().ToJson(value, property.PropertyType);

    public static object? FromJson(this JsonPropertyInfo property, JsonElement value) =>
        value.Deserialize(property.OwnOptions().GetTypeInfo(property.PropertyType));

    /// <summary>The settings of the client, with the converter of the property and its form of numbers.</summary>
    public static JsonSerializerOptions OwnOptions(this JsonPropertyInfo property) =>
        property.CustomConverter is null or RecordJson.IKeepsForm && NumbersOf(property) == property.Options.NumberHandling ? property.Options
        : WithOwnConverter.GetValue(property, AddConverter);

    /// <summary>The serializer applies what a type says about numbers only to properties without a converter.</summary>
    private static JsonNumberHandling NumbersOf(JsonPropertyInfo property) => property.NumberHandling
        ?? (property.CustomConverter is null ? property.DeclaringType.GetCustomAttribute<JsonNumberHandlingAttribute>()?.Handling : null)
        ?? property.Options.NumberHandling;

    private static JsonSerializerOptions AddConverter(JsonPropertyInfo property)
    {
        var options = new JsonSerializerOptions(property.Options) { NumberHandling = NumbersOf(property) | JsonNumberHandling.AllowReadingFromString };
        if (property.CustomConverter is { } own and not RecordJson.IKeepsForm) options.Converters.Insert(0, own);
        options.MakeReadOnly();
        return options;
    }
}
