using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Core.Schema;

/// <summary>A declared type with all that lies below it: a list, an object, an enumeration, or a plain type. A type may contain itself.</summary>
internal sealed record FieldType(string Name, bool IsRequired)
{
    private const int MaxDepth = 64;

    /// <summary>The type of the elements; null: this is no list.</summary>
    public FieldType? Element { get; private init; }

    /// <summary>Null: this is no object.</summary>
    public Dictionary<string, FieldType>? Fields { get; private init; }

    /// <summary>The fields that an object must have.</summary>
    public List<string> Required { get; private init; } = [];

    public bool IsSealed { get; private init; }

    /// <summary>Null: this is no enumeration.</summary>
    public HashSet<string>? Values { get; private init; }

    /// <summary>The type of a column whose values are compared by their ranks; null: it is none.</summary>
    public ColumnType? Ranking { get; init; }

    public FieldType Innermost => Element?.Innermost ?? this;

    /// <summary>The types of a table's attributes that are not plain, by the attributes' names; null: it has none.</summary>
    public static Dictionary<string, FieldType>? Of(TableDefinition table)
    {
        var (spelled, named) = Read(table.NestedTypes);
        Dictionary<string, FieldType>? types = null;
        foreach (var attribute in table.Attributes)
        {
            if (attribute.Type is null) continue;
            var text = spelled.GetValueOrDefault(attribute.Name) ?? (attribute.Type == AttributeTypes.Array ? $"[{attribute.Elements ?? "Any"}]" : null);
            if (attribute.Column is { } column) text = text?.Replace(Decimals.Name, column.PlainType, StringComparison.Ordinal);
            if (text is not null) (types ??= new(StringComparer.Ordinal))[attribute.Name] = Parse(text, named, 0);
        }
        return types;
    }

    /// <summary>The same with the attributes that are not stored.</summary>
    public static Dictionary<string, FieldType>? WithDerived(TableDefinition table)
    {
        var computed = table.Derived.Items
            .Select(one => new AttributeDefinition(-1, one.Name, one.IsList ? AttributeTypes.Array : one.Type, Elements: one.Type));
        return Of(table with { Attributes = [.. table.Attributes, .. computed] });
    }

    /// <summary>The type of one attribute.</summary>
    /// <param name="plain">Its type as GraphQL spells it, if the nested types do not name the attribute.</param>
    public static FieldType Of(string? nestedTypes, string attribute, string plain)
    {
        var (spelled, named) = Read(nestedTypes);
        return Parse(spelled.GetValueOrDefault(attribute) ?? plain, named, 0);
    }

    /// <summary>The plain type of a field within an attribute, or of its elements. The path passes over lists. Null: none is declared.</summary>
    public static string? NameAt(TableDefinition table, IReadOnlyList<string> path)
    {
        var type = table.NestedTypes is null ? null : (table.Derived.Find(path[0]) is null ? Of(table) : WithDerived(table))?.GetValueOrDefault(path[0]);
        foreach (var name in path.Skip(1)) type = type?.Innermost.Fields?.GetValueOrDefault(name);
        return type?.Innermost is { Fields: null, Values: null, Name: not ("Any" or "Blob") and var plain } && AttributeTypes.IsKnown(plain) ? plain : null;
    }

    /// <summary>Reads <see cref="TableDefinition.NestedTypes"/>. The text may come from a peer, so a malformed one gives no types.</summary>
    private static (Dictionary<string, string?> Attributes, Dictionary<string, FieldType> Named) Read(string? text)
    {
        if (text is null) return ([], []);
        try
        {
            var root = JsonElement.Parse(text);
            var named = root.GetProperty("types").EnumerateObject().ToDictionary(type => type.Name, Empty, StringComparer.Ordinal);
            foreach (var type in root.GetProperty("types").EnumerateObject())
            {
                if (named[type.Name] is not { Fields: { } fields } owner) continue;
                foreach (var field in type.Value.GetProperty("fields").EnumerateObject())
                    if ((fields[field.Name] = Parse(field.Value.GetString(), named, 0)).IsRequired) owner.Required.Add(field.Name);
            }
            var attributes = root.GetProperty("attributes").EnumerateObject();
            return (attributes.ToDictionary(one => one.Name, one => one.Value.GetString(), StringComparer.Ordinal), named);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or KeyNotFoundException or ArgumentException)
        {
            return ([], []);
        }
    }

    private static FieldType Empty(JsonProperty type) => type.Value.TryGetProperty("values", out var values)
        ? new FieldType(type.Name, false) { Values = [.. values.EnumerateArray().Select(value => value.GetString()!)] }
        : new FieldType(type.Name, false) { Fields = new(StringComparer.Ordinal), IsSealed = type.Value.TryGetProperty("sealed", out _) };

    /// <param name="text">A type as GraphQL spells it, such as <c>[Address!]</c>.</param>
    private static FieldType Parse(ReadOnlySpan<char> text, Dictionary<string, FieldType> named, int depth)
    {
        var isRequired = text is [.., '!'];
        if (isRequired) text = text[..^1];
        if (text is ['[', .. var inner, ']'] && depth < MaxDepth)
            return new FieldType(AttributeTypes.Array, isRequired) { Element = Parse(inner, named, depth + 1) };
        var name = text.ToString();
        return named.TryGetValue(name, out var type) ? type with { IsRequired = isRequired } : new FieldType(name, isRequired);
    }
}
