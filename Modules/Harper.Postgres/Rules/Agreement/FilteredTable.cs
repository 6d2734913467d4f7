using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>One mention of a table in a statement, with the WHERE and ON clauses that its rows must pass to affect the result.</summary>
/// <param name="HasMergedColumns">An unqualified name may mean a column that USING has merged from two tables.</param>
internal sealed record FilteredTable(PgFrom.Table Written, PgTerm[] Conditions, bool HasMergedColumns)
{
    public static IEnumerable<FilteredTable> AllOf(PgStatement statement)
    {
        var open = new Stack<(PgFrom From, PgTerm[] Conditions, bool IsMerged)>();
        foreach (var (from, where) in statement.Sources) open.Push((from, where is null ? [] : [where], false));
        while (open.TryPop(out var next))
        {
            if (next.From is PgFrom.Table { Columns: [] } table)
                yield return new FilteredTable(table, next.Conditions, next.IsMerged);
            if (next.From is not PgFrom.Join join) continue;

            // The alias of a join hides the names in it, and an outer join keeps the rows of one side whatever ON says.
            var outer = join.Alias is null ? next.Conditions : [];
            var inner = join.On is { } on ? [.. outer, on] : outer;
            var isMerged = next.IsMerged || join.Using is not null;
            open.Push((join.Left, join.Kind is JoinKind.Inner or JoinKind.Right ? inner : outer, isMerged));
            open.Push((join.Right, join.Kind is JoinKind.Inner or JoinKind.Left ? inner : outer, isMerged));
        }
    }

    /// <summary>Whether a name in the conditions means this table's column, provided that the table has a column of that name.</summary>
    public bool Owns(PgTerm.Named column) => column.Variable is null && column.Path switch
    {
        [_] => !HasMergedColumns,
        [var qualifier, _] => qualifier.Value == (Written.Alias ?? Written.Path[^1].Value),
        _ => Written.Alias is null && column.Path[..^1].Select(name => name.Value).SequenceEqual(Written.Path.Select(name => name.Value)),
    };
}
