using System.Linq.Expressions;
using System.Numerics;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Harper.Client;

/// <summary>Changes of some properties of a record. Changes that other nodes make to other properties at the same time are kept.</summary>
public sealed class Patch<T>
{
    private readonly TableBinding _table;

    internal Patch(TableBinding table, object key)
    {
        _table = table;
        Attributes[table.Key.Name] = NodeOf(table.Key, key);
    }

    internal JsonObject Attributes { get; } = [];

    public Patch<T> Set<TValue>(Expression<Func<T, TValue>> property, TValue value)
    {
        var attribute = AttributeOf(property);
        Attributes[attribute.Name] = NodeOf(attribute, value);
        return this;
    }

    /// <summary>Adds to a number, in float64 if it has a fraction. When several nodes add at the same time, all additions count.</summary>
    public Patch<T> Add<TValue>(Expression<Func<T, TValue?>> property, TValue amount) where TValue : struct, INumber<TValue>
    {
        var attribute = AttributeOf(property);
        var sent = attribute.CustomConverter is null ? attribute.Options.ToJson(amount, attribute.PropertyType) : attribute.ToJson(amount);
        Attributes[attribute.Name] = new JsonObject { ["__op__"] = "add", ["value"] = sent.ToNode() };
        return this;
    }

    private JsonPropertyInfo AttributeOf(LambdaExpression property) =>
        AttributePath.Of(property.Body, _table.Client.Json).Steps is [var attribute] && !Attributes.ContainsKey(attribute.Name)
            ? attribute
            : throw new NotSupportedException($"'{property.Body}' cannot be changed: a patch changes whole properties of the record, each once, and not its key");

    private static JsonNode? NodeOf(JsonPropertyInfo attribute, object? value) => attribute.ToJson(value).ToNode();
}
