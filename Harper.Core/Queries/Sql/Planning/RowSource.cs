using Harper.Core.Schema;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Running;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Rows that are no stored table: those of a sub-select, of a name from WITH, of a UNION or of VALUES. They can be read more than once.</summary>
internal abstract class RowSource
{
    public abstract SourceColumn[] Columns { get; }

    /// <summary>A guess at the number of rows, for the order of joins.</summary>
    public virtual long Estimate => 1000;

    /// <summary>The records of the largest stored table that it reads.</summary>
    public virtual double Records => 0;

    /// <summary>What EXPLAIN shows before the step that reads these rows.</summary>
    public virtual IEnumerable<object?[]> Steps => [];

    /// <summary>The same for a reader with a wish, which may change the plan.</summary>
    public virtual IEnumerable<object?[]> StepsFor(int[] slots, RowWish wish) => Steps;

    /// <inheritdoc cref="Nesting.ComingValues.Of"/>
    public virtual IEnumerable<object?> Coming(int column, int most) => [];

    /// <inheritdoc cref="TableSizes.Values"/>
    public virtual double Values(int column) => 0;

    /// <summary>Each row begins with the values of <see cref="Columns"/>. A reader must not change it.</summary>
    public abstract IAsyncEnumerable<object?[]> ReadAsync();

    /// <summary>Fills the slots of a row with row after row (<see cref="RowFlow"/>).</summary>
    /// <param name="slots">For each column its slot, or -1 if nobody reads it.</param>
    public virtual IEnumerable<Task?> Read(Cell[] row, int[] slots, RowWish? wish) => RowFlow.Unboxed(ReadAsync(), row, slots);
}

/// <summary>Which rows the reader of a source will drop, so that the source need not make them. It speaks of the reader's slots.</summary>
internal sealed record RowWish(Expression? Filter, KeySieve[] Sieves, bool AnyOrder)
{
    /// <summary>Given if the reader is itself a subquery, and has no other source.</summary>
    public Nesting.SubqueryConsumer? Consumer { get; init; }

    /// <summary>Of the rows that pass the filter, the reader keeps only these; null: all.</summary>
    public TopRows? Top { get; init; }
}

/// <summary>The first rows in an order.</summary>
internal sealed record TopRows(List<OrderTerm> Order, long Count);

/// <param name="Type">The declared type of the attribute that the column hands on; null: none.</param>
internal sealed record SourceColumn(string Name, string? Type = null, TimeKind Time = TimeKind.None, FieldType? Declared = null)
{
    /// <inheritdoc cref="Expression.Elements"/>
    public TimeKind Elements { get; init; }

    /// <inheritdoc cref="SelectItem.SqlType"/>
    public Postgres.PgType? SqlType { get; init; }

    /// <summary>An expression that gives the values of this column, with what is known of them.</summary>
    public T Describing<T>(T value) where T : Expression => (T)((Expression)value with { Time = Time, Declared = Declared, Elements = Elements });
}
