using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>Which tables have opted in to read leases (ADR 50). A table's own setting overrides that of its database.</summary>
internal static class ReadLeaseOption
{
    /// <summary>Its name in SQL and operations, and its name in schema files.</summary>
    public const string Field = "read_leases", Argument = "readLeases";

    private static readonly ConditionalWeakTable<DatabaseCatalog, ImmutableHashSet<TableName>> Known = [];

    public static ImmutableHashSet<TableName> TablesOf(DatabaseCatalog catalog) => !catalog.HasAgreedTables ? []
        : Known.GetOrAdd(catalog, static catalog =>
        {
            var byDefault = catalog.Schema.Database.ReadLeases ?? false;
            return [.. catalog.Tables.Values.Where(table => table.IsAgreed && (Of(table) ?? byDefault)).Select(table => table.Name)];
        });

    /// <summary>The table's own setting, or null if it follows its database.</summary>
    public static bool? Of(TableDefinition table) => table.Declaration is { } declared ? declared.ReadLeases : In(table.NestedTypes);

    /// <summary>The text for <see cref="TableDefinition.NestedTypes"/> with this setting.</summary>
    public static string? AddTo(string? nestedTypes, bool? setting)
    {
        if (In(nestedTypes) == setting) return nestedTypes;
        var root = JsonNode.Parse(nestedTypes ?? NestedColumnTypes.NoTypes)!;
        if (setting is null) root.AsObject().Remove(Argument);
        else root[Argument] = setting;
        return root.ToJsonString();
    }

    public static string NeedsConsistency(string table) => Exclusions.WordsOf(TableFeature.ReadLeases, table);

    private static bool? In(string? nestedTypes)
    {
        if (nestedTypes?.Contains(Argument, StringComparison.Ordinal) != true) return null;
        try
        {
            return (bool?)JsonNode.Parse(nestedTypes)?[Argument];
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            // The text may come from a peer.
            return null;
        }
    }
}
