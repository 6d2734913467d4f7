using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Computes a value from a row.</summary>
internal delegate object? Formula(object?[] row);

/// <summary>A step that may read any slot, fill slots of its own and drop rows.</summary>
internal delegate IAsyncEnumerable<object?[]> RowStep(IAsyncEnumerable<object?[]> rows);

/// <summary>How a SELECT is answered, in the order of its steps.</summary>
/// <param name="Width">The slots of a row: one for each attribute that is read, and one for each aggregate.</param>
/// <param name="Filter">The conditions that can only be checked after all joins.</param>
/// <param name="Values">The columns of the answer, and after them the values to sort by.</param>
/// <param name="Sort">Empty: the rows come in the wanted order.</param>
internal sealed record SelectPlan(
    TablePlan[] Tables, Formula? Filter, GroupPlan? Groups, string[] Names, Formula[] Values, bool Distinct, Direction[] Sort, long Offset, long? Limit, int Width)
{
    /// <summary>The rows of the first table are sorted by this slot, their key, before any other step; null: their order does not matter.</summary>
    public int? KeySlot { get; init; }

    /// <summary>Follows <see cref="Filter"/>: the conditions and values that need a sub-select for each row.</summary>
    public RowStep? AfterJoins { get; init; }

    /// <summary>Comes before <see cref="Values"/>: windows, and the sub-selects of groups and columns.</summary>
    public RowStep? AfterGroups { get; init; }

    /// <summary>Runs the sub-selects that no row changes, and returns the plan to run in place of this one; null: this plan is final.</summary>
    public Func<ValueTask<SelectPlan>>? Final { get; init; }

    /// <summary>What EXPLAIN shows of sub-selects and windows.</summary>
    public IEnumerable<object?[]> InnerSteps { get; init; } = [];
}

/// <summary>A table of a statement, and the attributes that are read from it.</summary>
internal sealed record BoundTable(TableSource Source, TableDefinition Definition)
{
    public Dictionary<string, int> Slots { get; } = new(StringComparer.Ordinal);

    /// <summary>The bound condition of its join.</summary>
    public Expression? On { get; set; }

    /// <summary>Gives the rows in place of a search; null: the table is a stored one. Otherwise the definition only names the columns.</summary>
    public RowSource? Rows { get; init; }
}

/// <summary>How a table is read, and joined to those before it.</summary>
/// <param name="Query">Finds all records that pass <paramref name="Filter"/>, and perhaps others.</param>
/// <param name="On">The whole condition of the join.</param>
/// <param name="LeftKey">With <paramref name="RightKey"/>: the values that the condition wants to be equal.</param>
/// <param name="Lookup">The key or indexed attribute by which each row's partners are searched; null: the table is read once.</param>
internal sealed record TablePlan(BoundTable Table, SearchQuery Query, Formula? Filter, Formula? On, Formula[] LeftKey, Formula[] RightKey, (Field Field, Formula Value)? Lookup)
{
    /// <summary>No sort follows, so the join must not read its table in parts, which changes the order of the rows.</summary>
    public bool KeepsOrder { get; init; }
}

internal sealed record GroupPlan(Formula[] Key, AggregatePlan[] Aggregates, Formula? Having);

internal sealed record AggregatePlan(int Slot, Formula Value, Func<Aggregate> Begin);
