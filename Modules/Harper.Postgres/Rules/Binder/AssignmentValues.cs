using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Binds the values of one SET clause. A subquery that assigns several columns runs once for all of them.</summary>
internal sealed class AssignmentValues(PgScope scope)
{
    private Typed? _row;

    /// <summary>The values must come in the order in which they are written.</summary>
    public Typed Lower(PgTerm value)
    {
        if (value is PgTerm.SubscriptAssignment assignment) return scope.Statement.Nested(() => Assigned(Lower(assignment.Container), assignment));
        if (value is not PgTerm.SubqueryColumn column) return scope.Lower(value);
        if (column.Index == 0) _row = RowOf(column);
        return _row!.Field(column.Index);
    }

    private Typed Assigned(Typed container, PgTerm.SubscriptAssignment assignment)
    {
        var statement = scope.Statement;
        if (assignment.Fields is [var name, .. var rest])
            return RowValues.WithField(statement, container, name, field => Assigned(field, assignment with { Fields = rest }));
        if (assignment.Subscripts is []) return scope.Lower(assignment.Value);
        var subscripts = assignment.Subscripts.ConvertAll(scope.Lower);
        if (container.Type != PgType.Jsonb)
        {
            if (container.Type.Element is null) throw PgError.Mismatch($"cannot subscript type {container.Type}", assignment.At);
            subscripts = subscripts.ConvertAll(subscript => statement.Convert(subscript, PgType.Int4, CastPlace.Assignment));
        }

        var value = statement.Convert(scope.Lower(assignment.Value), container.Type.Element ?? PgType.Jsonb, CastPlace.Assignment);
        return statement.Apply(assignment.At, SubscriptAssignments.Name, [container, value, .. subscripts]);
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
