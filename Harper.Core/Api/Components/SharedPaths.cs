using Harper.Core.Schema;

namespace Harper.Core.Components;

/// <summary>Finds tables that are exported under one path. The first by database and name answers there, and no URL reaches the others.</summary>
internal static class SharedPaths
{
    /// <param name="own">The tables of the component that is to be warned.</param>
    /// <param name="all">The tables of all components, with its own.</param>
    public static IEnumerable<string> Warnings(IEnumerable<DeclaredTable> own, IEnumerable<DeclaredTable> all)
    {
        var names = own.Select(NameOf).ToHashSet(StringComparer.Ordinal);
        var ordered = all.Where(table => table.Spec.Exported)
            .OrderBy(table => table.Database.Value, StringComparer.Ordinal).ThenBy(table => table.Spec.Name.Value, StringComparer.Ordinal);
        return
            from path in ordered.GroupBy(table => table.Spec.ExportPath ?? table.Spec.Name.Value, NameOf, StringComparer.Ordinal)
            let first = path.First()
            from hidden in path.Distinct(StringComparer.Ordinal).Skip(1)
            where names.Contains(first) || names.Contains(hidden)
            select $"The tables '{first}' and '{hidden}' are both exported as /{path.Key}; '{first}' answers there. Give one of them another @export(name:)";
    }

    private static string NameOf(DeclaredTable table) => $"{table.Database}.{table.Spec.Name}";
}
