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

    /// <summary>Whether a declaration turns leases on. A new table that only follows its database does not.</summary>
    /// <param name="before">Null if the earlier settings are unknown.</param>
    public static bool OptsIn(Declaration? declaration, DatabaseCatalog? before) => declaration switch
    {
        DatabaseDeclaration database => database.ReadLeases == true && before?.Schema.Database.ReadLeases != true,
        TableDeclaration table => !HiddenTables.IsStage(table.Name) && OptsIn(new TableName(table.Name), table.ReadLeases, before),
        _ => false,
    };

    /// <summary>The same for a table of a schema file or an operation.</summary>
    public static bool OptsIn(TableSpec table, DatabaseCatalog? before) => OptsIn(table.Name, In(table.NestedTypes), before);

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

    private static bool OptsIn(TableName name, bool? setting, DatabaseCatalog? before)
    {
        if (setting is { } isOn) return isOn && (before is null || !TablesOf(before).Contains(name));
        return before?.Schema.Database.ReadLeases == true && before.Find(name) is { } table && Of(table) == false;
    }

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
