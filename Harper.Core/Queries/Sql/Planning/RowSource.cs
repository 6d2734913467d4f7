using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Rows that are no stored table: those of a sub-select, of a name from WITH, of a UNION or of VALUES. They can be read more than once.</summary>
internal abstract class RowSource
{
    public abstract SourceColumn[] Columns { get; }

    /// <summary>A guess at the number of rows, for the order of joins.</summary>
    public virtual long Estimate => 1000;

    /// <summary>What EXPLAIN shows before the step that reads these rows.</summary>
    public virtual IEnumerable<object?[]> Steps => [];

    /// <summary>Each row begins with the values of <see cref="Columns"/>. A reader must not change it.</summary>
    public abstract IAsyncEnumerable<object?[]> ReadAsync();

    /// <summary>The rows that pass the filter of a table, with their values in its slots.</summary>
    public virtual async IAsyncEnumerable<object?[]> ReadAsync(TablePlan plan, int width, SqlRun run)
    {
        var slots = Array.ConvertAll(Columns, column => plan.Table.Slots.GetValueOrDefault(column.Name, -1));
        // The number of a row stands in for its key.
        var (key, number) = (plan.Table.Slots.GetValueOrDefault(plan.Table.Definition.PrimaryKey, -1), 0d);
        await foreach (var values in ReadAsync().ConfigureAwait(false))
        {
            await run.NextRowAsync().ConfigureAwait(false);
            var row = new object?[width];
            for (var column = 0; column < slots.Length; column++)
                if (slots[column] >= 0) row[slots[column]] = values[column];
            if (key >= 0) row[key] = number++;
            if (Formulas.Holds(plan.Filter?.General, row)) yield return row;
        }
    }
}

/// <param name="Type">The declared type of the attribute that the column hands on; null: none.</param>
internal sealed record SourceColumn(string Name, string? Type = null, TimeKind Time = TimeKind.None, FieldType? Declared = null)
{
    /// <inheritdoc cref="Expression.Elements"/>
    public TimeKind Elements { get; init; }

    /// <summary>An expression that gives the values of this column, with what is known of them.</summary>
    public T Describing<T>(T value) where T : Expression => (T)((Expression)value with { Time = Time, Declared = Declared, Elements = Elements });
}
