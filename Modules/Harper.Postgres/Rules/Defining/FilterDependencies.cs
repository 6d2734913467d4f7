using Harper.Core.Edges;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The changes of a statement that a replication filter, which goes by names, would not follow.</summary>
internal sealed class FilterDependencies
{
    private readonly List<(string Before, string After, List<string> Columns)> _changes = [];

    public FilterDependencies(SchemaDraft draft)
    {
        var declared = draft.Schema.ChangesSince(draft.Before).Select(change => change.After).OfType<TableDeclaration>();
        foreach (var name in declared.Select(table => table.Name).Union(draft.Fills.Keys.Select(fill => fill.Table)))
        {
            if (draft.Before.Table(draft.OldNameOf(name)) is not { IsTemporary: false } before) continue;
            var columns = ChangedColumns(draft, before, draft.Table(name)).ToList();
            if (before.Name != name || columns is not []) _changes.Add((before.Name, name, columns));
        }
    }

    public bool IsEmpty => _changes is [];

    /// <summary>Only a rewrite sends an edge the rows that begin to match because their table gains the filter's column.</summary>
    public static bool LacksColumn(List<NamedFilter> filters, TableDeclaration? table) =>
        filters.Exists(filter => filter.Table == table?.Name && filter.Column is { } column && table.Find(column) is null);

    public void Check(List<NamedFilter> filters)
    {
        foreach (var (before, after, columns) in _changes)
        {
            var refusal = NamedFilter.RefuseRename(filters, before, after) ?? NamedFilter.RefuseChange(filters, after, columns);
            if (refusal is not null) throw PgError.Of("2BP01", refusal);
        }
    }

    private static IEnumerable<string> ChangedColumns(SchemaDraft draft, TableDeclaration before, TableDeclaration after)
    {
        var names = after.Columns.ToDictionary(column => column.Number, column => column.Name);
        foreach (var column in before.Columns)
        {
            var name = names.GetValueOrDefault(column.Number);
            if (name != column.Name || draft.Fills.ContainsKey((after.Name, column.Number))) yield return column.Name;
            if (name != column.Name && name is not null) yield return name;
        }
    }
}
