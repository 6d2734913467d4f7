using Harper.Core.Constraints;
using Harper.Core.Operations;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Computes the generated columns of a row again after a merge, which can combine inputs of several nodes (ADR 68). The expressions are immutable,
/// so all nodes get the same values without replicating them.
/// </summary>
internal sealed class MergedGeneratedColumns(DatabaseState state, ShapeCache shapes, double now)
{
    private DatabaseSchema? _schema;
    private IExpressions _expressions = NoExpressions.Instance;

    /// <summary>A row that consists of one put has the values that its writer computed.</summary>
    public static bool Concerns(TableDefinition table, Row row) =>
        table.HasLocalConstraints && row.Alive && !(row.Patched.IsEmpty && row.Adds.IsEmpty) && table.Declaration!.HasGenerated;

    public Row Recompute(TableDeclaration table, Row row)
    {
        if (!ReferenceEquals(_schema, state.Schema)) (_schema, _expressions) = (state.Schema, state.ExpressionsAt(now));
        var (inputs, values) = (Counter.Visible(row), new RecordBuilder(shapes));
        values.AddAll(row.Value);
        foreach (var column in table.Columns)
            if (column.Generated is not null) values.Set(column.Name, Compute(table, column, inputs).Span);
        return row with { Value = values.Build() };
    }

    private ReadOnlyMemory<byte> Compute(TableDeclaration table, ColumnDeclaration column, in EncodedRecord inputs)
    {
        try
        {
            return _expressions.WithBudget(EvaluationBudget.OfMerge()).Compute(table, column.Generated!.Text, column.Type, inputs);
        }
        catch (OperationError)
        {
            // Replication must go on. The row is listed as a violation.
            return StoredValues.Null;
        }
    }
}
