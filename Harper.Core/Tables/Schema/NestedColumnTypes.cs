using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Harper.Core.Schema;

/// <summary>
/// The column types of a table that a schema file or an operation has made, as they are stored and announced: among its
/// <see cref="TableDefinition.NestedTypes"/>, which earlier versions keep and pass on.
/// </summary>
internal static class NestedColumnTypes
{
    public const string NoTypes = """{"attributes":{},"types":{}}""";

    private const string Member = "columns";

    /// <summary>The nested types of the table with its column types. One that SQL has declared has them in its declaration.</summary>
    public static string? WithNestedTypes(TableDefinition table)
    {
        if (table.Declaration is not null || table.Attributes.All(attribute => attribute.Column is null)) return table.NestedTypes;
        var (root, columns) = (JsonNode.Parse(table.NestedTypes ?? NoTypes)!, new JsonObject());
        foreach (var attribute in table.Attributes)
            if (attribute.Column is { } column) columns[attribute.Name] = column.Spelling;
        root[Member] = columns;
        return root.ToJsonString();
    }

    /// <summary>Gives the attributes their column types back. One to which an earlier version has given another type meanwhile gets none.</summary>
    public static (ImmutableArray<AttributeDefinition> Attributes, string? NestedTypes) Apart(ImmutableArray<AttributeDefinition> attributes, string? kept)
    {
        if (kept is null || !kept.Contains($"\"{Member}\"", StringComparison.Ordinal)) return (attributes, kept);
        try
        {
            var root = JsonNode.Parse(kept)!.AsObject();
            if (!root.Remove(Member, out var columns)) return (attributes, kept);
            var rest = root.ToJsonString();
            var narrowed = attributes.Select(attribute => Narrowed(attribute, ColumnType.Parse((string?)columns?[attribute.Name])));
            return ([.. narrowed], rest == NoTypes ? null : rest);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // The text may come from a peer, so what cannot be understood declares nothing.
            return (attributes, kept);
        }
    }

    private static AttributeDefinition Narrowed(AttributeDefinition attribute, ColumnType? column) =>
        column is not null && attribute.As(column) is var narrowed && narrowed with { Column = null } == attribute ? narrowed : attribute;
}
