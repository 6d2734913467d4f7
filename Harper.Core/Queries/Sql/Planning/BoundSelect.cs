using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>A SELECT whose names are resolved and allowed. It can be planned many times.</summary>
internal sealed record BoundSelect(ColumnBinder Binder, List<SelectItem> Items, Expression? Where)
{
    public string[] Names { get; init; } = [];

    public List<Expression> Keys { get; init; } = [];

    public Expression? Having { get; init; }

    public List<OrderTerm> Order { get; init; } = [];

    public bool IsGrouped { get; init; }

    public bool Distinct { get; init; }

    public long Offset { get; init; }

    public long? Limit { get; init; }

    /// <summary>An aggregate or a window gives another value if the rows come in another order.</summary>
    public bool DependsOnOrder { get; init; }

    /// <summary>The answer is the same in whatever order the rows come: it has one group, or ORDER BY names all keys of the groups.</summary>
    public bool TakesAnyOrder => IsGrouped && !DependsOnOrder && !HasWindows
        && (Keys.Count == 0 || (!Distinct && Keys.Count * Order.Count < 1000 && Keys.TrueForAll(key => Order.Exists(term => term.Value.IsSameAs(key)))));

    /// <summary>Windows sort the rows anew, so the order in which a table is read is not that of the answer.</summary>
    public bool HasWindows { get; init; }

    /// <summary>False: <see cref="AfterJoins"/> gives the joined rows, which were read before.</summary>
    public bool ReadsTables { get; init; } = true;

    /// <inheritdoc cref="SelectPlan.AfterJoins"/>
    public RowStep? AfterJoins { get; init; }

    /// <summary>Makes <see cref="SelectPlan.AfterGroups"/> with the formulas that know the aggregates.</summary>
    public Func<Formulas, RowStep>? AfterGroups { get; init; }
}
