using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using Harper.Core.Sql.Windows;

namespace Harper.Core.Sql.Planning;

/// <summary>A SELECT whose names are resolved and allowed. It can be planned many times.</summary>
internal sealed record BoundSelect(ColumnBinder Binder, List<SelectItem> Items, Expression? Where)
{
    public string[] Names { get; init; } = [];

    public List<Expression> Keys { get; init; } = [];

    /// <summary>The expressions of GROUP BY as other clauses name them. <see cref="Keys"/> has the form in which they are compared.</summary>
    public List<Expression> GroupedValues { get; init; } = [];

    public Expression? Having { get; init; }

    public List<OrderTerm> Order { get; init; } = [];

    public bool IsGrouped { get; init; }

    public bool Distinct { get; init; }

    public long Offset { get; init; }

    public long? Limit { get; init; }

    /// <summary>An aggregate or a window gives another value if the rows come in another order.</summary>
    public bool DependsOnOrder { get; init; }

    /// <summary>The answer is the same for any order of the rows: its reader ignores that, it has one group, or ORDER BY names all their keys.</summary>
    public bool TakesAnyOrder => !DependsOnOrder && !HasWindows && (IgnoresOrder || (IsGrouped
        && (Keys.Count == 0 || (!Distinct && Keys.Count * Order.Count < 1000 && Keys.TrueForAll(key => Order.Exists(term => term.Value.IsSameAs(key)))))));

    /// <summary>Its reader gives the same result for any order of the rows.</summary>
    public bool IgnoresOrder { get; init; }

    /// <summary>Its reader stops at the first row.</summary>
    public bool IsProbed { get; init; }

    /// <summary>Its reader will probably stop after so many rows, though there is no limit.</summary>
    public long? ExpectedRows { get; init; }

    /// <summary>The rows up to the end of the page, or those that its reader is expected to take; null: all.</summary>
    public long? WantedRows => Offset + Limit ?? ExpectedRows;

    /// <summary>Holds for the rows that DISTINCT ON keeps; null: all are kept.</summary>
    public Expression? First { get; init; }

    /// <summary>It takes values from the row of a SELECT around it.</summary>
    public bool UsesOuter { get; init; }

    /// <summary>It does so in FROM or in ON.</summary>
    public bool JoinsUseOuter { get; init; }

    /// <summary>It was rewritten, and may no longer need all the attributes that it was bound with.</summary>
    public bool SkipsAttributes { get; init; }

    /// <summary>Null: all rows of its windows are needed.</summary>
    public RankedRows? Ranked { get; init; }

    public KeySieve[] Sieves { get; init; } = [];

    /// <summary>Sub-selects that are joined after its own tables.</summary>
    public TablePlan[] Joins { get; init; } = [];

    /// <summary>The slots that <see cref="AfterJoins"/> and <see cref="AfterGroups"/> read.</summary>
    public int[] StepSlots { get; init; } = [];

    /// <summary>All that is computed from the joined rows or their groups.</summary>
    public IEnumerable<Expression> Shown =>
        Items.Select(item => item.Value).Concat(Order.Select(term => term.Value)).Append(Having).Append(First).OfType<Expression>();

    public IEnumerable<(Call Call, WindowCall Window)> Windows =>
        from call in Shown.SelectMany(value => value.Parts()).OfType<Call>() where call.Detail is WindowCall select (call, (WindowCall)call.Detail!);

    /// <summary>Windows sort the rows anew, so the order in which a table is read is not that of the answer.</summary>
    public bool HasWindows { get; init; }

    /// <summary>False: <see cref="SelectPlan.Matched"/> gives the joined rows, which were read before.</summary>
    public bool ReadsTables { get; init; } = true;

    /// <inheritdoc cref="SelectPlan.AfterJoins"/>
    public RowStep? AfterJoins { get; init; }

    /// <summary>Makes <see cref="SelectPlan.AfterGroups"/> with the formulas that know the aggregates.</summary>
    public Func<Formulas, RowStep>? AfterGroups { get; init; }

    /// <inheritdoc cref="SelectPlan.AfterPage"/>
    public RowStep? AfterPage { get; init; }

    /// <summary>Null: a step before the limit needs all rows, or there is no such step.</summary>
    public Indexes.GroupLimit? GroupLimit { get; init; }

    /// <summary>The index of a single column serves only an order by its stored values.</summary>
    public Expression AsStored(Expression value) =>
        value is Call { Intrinsic: Intrinsic.ReadColumn, Arguments: [Field field] }
        && Binder.Tables[field.Table].Definition is { KeepsItsTypes: true } table
        && table.Find(field.Name)?.Column is { HasKeyOrder: true, Family: not TypeFamily.Char }
            ? field
            : value;
}
