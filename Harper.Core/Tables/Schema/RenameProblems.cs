using Harper.Core.Edges;
using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>What forbids a rename. The node that renames refuses it for what it knows, and a node that knows more raises an alarm.</summary>
internal static class RenameProblems
{
    public static string Beside(NodeName peer) =>
        $"Nothing was renamed, because {peer} is an original or runs an earlier version, and would keep two attributes";

    public static bool HasNews(TableSpec file, TableDefinition? table) => NewlyRenamed(file, table) is not [];

    /// <summary>The attributes that a schema file renames, and its table has not renamed yet.</summary>
    public static List<string> NewlyRenamed(TableSpec file, TableDefinition? table) =>
        [.. FormerNames.In(file.NestedTypes).Keys.Except(FormerNames.In(table?.NestedTypes).Keys)];

    /// <param name="unaware">The peers that know no former names.</param>
    public static IEnumerable<string> Alarms(DatabaseCatalog catalog, IEnumerable<RowFilter> filters, List<NodeName> unaware) => (
        from table in catalog.Tables.Values
        where unaware.Count > 0 && table is { Declaration: null, Replicate: not false } && FormerNames.RenamingOf(table) is not null
        select $"'{catalog.Database}.{table.Name}' has a renamed attribute, of which {unaware[0]} keeps two: upgrade or remove that node").Concat(
        from filter in filters.Distinct()
        from table in filter.Tables.Select(catalog.Find).OfType<TableDefinition>()
        from attribute in filter.AttributesOf(table.Name)
        where table.Declaration is null ? FormerNames.RenamingOf(table)?.Former.ContainsKey(attribute) == true : table.Find(attribute) is null
        select $"No record of '{catalog.Database}.{table.Name}' passes the filter of {filter.Edge}, because the table no longer has '{attribute}': "
            + "set the filter anew on both nodes");
}
