using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Binds the values of one SET clause. A subquery that assigns several columns runs once for all of them.</summary>
internal sealed class AssignmentValues(PgScope scope)
{
    private Typed? _row;

    /// <summary>The values must come in the order in which they are written.</summary>
    public Typed Lower(PgTerm value)
    {
        if (value is not PgTerm.SubqueryColumn column) return scope.Lower(value);
        if (column.Index == 0) _row = RowOf(column);
        return _row!.Field(column.Index);
    }

    private Typed RowOf(PgTerm.SubqueryColumn first)
    {
        var rows = new QueryLowering(scope).Lower(first.Row.Query);
        if (rows.Columns.Count != first.Count) throw PgError.Syntax("number of columns does not match number of values", first.At);
        var alias = scope.Statement.NewName();
        var type = PgType.RecordOf([.. rows.Columns.Select(column => (column.Name, column.Type))]);
        var row = Typed.Native(first.At, "[]", type, rows.From(alias).Select(column => column.Value));
        var query = new SelectStatement(Lowered.ItemsOf([row.Value]), [Lowered.SourceOf(new Derived(rows.Query), alias)], null);
        return new Typed(new SubQuery(query, SubQueryKind.Value).Of(first.At), type);
    }
}
