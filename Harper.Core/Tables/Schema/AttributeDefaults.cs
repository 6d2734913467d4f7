using System.Text.Json;
using System.Text.Json.Nodes;

namespace Harper.Core.Schema;

/// <summary>
/// The values that a schema file or an operation declares for attributes which a new record leaves out. They stand in
/// <see cref="TableDefinition.NestedTypes"/> as a client would send them, and are stored and announced with it.
/// </summary>
internal static class AttributeDefaults
{
    /// <summary>In operations and descriptions, and as a directive.</summary>
    public const string Field = "default";

    /// <summary>Every peer gets them with each announcement of the table.</summary>
    public const int MaxChars = 1000;

    private const string Member = "defaults";

    /// <summary>The text for <see cref="TableDefinition.NestedTypes"/> with the default of one attribute.</summary>
    /// <param name="value">Null: it has none.</param>
    public static string? With(string? nestedTypes, string attribute, JsonElement? value)
    {
        var all = In(nestedTypes);
        if (value is { ValueKind: not JsonValueKind.Null } given) all[attribute] = given;
        else if (!all.Remove(attribute)) return nestedTypes;
        var root = JsonNode.Parse(nestedTypes ?? NestedColumnTypes.NoTypes)!;
        root[Member] = new JsonObject(all.Select(one => KeyValuePair.Create(one.Key, JsonNode.Parse(one.Value.GetRawText()))));
        return root.ToJsonString();
    }

    /// <summary>By the present names of the attributes. The text may come from a peer, so what cannot be understood declares nothing.</summary>
    public static SortedDictionary<string, JsonElement> In(string? nestedTypes)
    {
        var found = new SortedDictionary<string, JsonElement>(StringComparer.Ordinal);
        try
        {
            if (nestedTypes?.Contains(Member, StringComparison.Ordinal) != true || !JsonElement.Parse(nestedTypes).TryGetProperty(Member, out var all))
                return found;
            var former = FormerNames.In(nestedTypes);
            foreach (var one in all.EnumerateObject())
                if (former.GetValueOrDefault(one.Name, one.Name) is { } name) found[name] = one.Value;
            return found;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return found;
        }
    }
}
