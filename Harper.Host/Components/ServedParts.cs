namespace Harper.Host.Components;

/// <summary>The tables that a running component declares, and the paths at which it answers on the data port.</summary>
/// <param name="Site">Where its first page for browsers lies; null: it has none.</param>
internal sealed record ServedParts(List<ServedParts.Declared> Tables, List<string> Resources, string? Site)
{
    public static ServedParts Of(LoadedComponent component) => new(
        [.. component.Tables.Select(table =>
            new Declared(table.Database.Value, table.Spec.Name.Value, table.Spec.Exported ? "/" + (table.Spec.ExportPath ?? table.Spec.Name.Value) : null))],
        [.. component.Resources.Select(resource => "/" + resource.Path).Order(StringComparer.Ordinal)],
        component.Site.ByUrl.ContainsKey(component.Site.Prefix) ? component.Site.Prefix : null);

    /// <param name="Path">Null: the table is not exported.</param>
    internal sealed record Declared(string Database, string Table, string? Path);
}
