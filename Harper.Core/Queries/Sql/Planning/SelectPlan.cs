using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Cells;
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
    TablePlan[] Tables, RowFormula? Filter, GroupPlan? Groups, string[] Names, RowFormula[] Values, bool Distinct, Direction[] Sort, long Offset, long? Limit,
    int Width)
{
    /// <summary>The joined rows are sorted by these slots, the keys of their tables, before any other step.</summary>
    public int[] KeySlots { get; init; } = [];

    /// <summary>The types of the columns, by whose equality DISTINCT compares them.</summary>
    public Postgres.PgType?[] DistinctTypes { get; init; } = [];

    /// <summary>The rows come in the order of the first term of <see cref="Sort"/>.</summary>
    public bool IsSortedByFirst { get; init; }

    /// <summary>An index gives the rows of the first table in the order of so many terms of <see cref="Sort"/>.</summary>
    public int PresortedTerms { get; init; }

    /// <summary>Follows <see cref="AfterJoins"/>. The first table is read in its order, which all joins keep.</summary>
    public Indexes.GroupLimit? GroupLimit { get; init; }

    /// <summary>The sort comes before <see cref="AfterJoins"/>, whose conditions take locks that a LIMIT must spare.</summary>
    public bool SortsEarly { get; init; }

    /// <summary>Fills a row with the joined rows that were read before, in a plan without tables; null: such a plan has one row.</summary>
    public Func<Cell[], IEnumerable<Task?>>? Matched { get; init; }

    /// <summary>Follows <see cref="Filter"/>: the conditions and values that need a sub-select for each row.</summary>
    public RowStep? AfterJoins { get; init; }

    /// <summary>Spares the window the rows that cannot be among the first of their partitions; null: it needs all.</summary>
    public Windows.LeadingRows? Leading { get; init; }

    /// <summary>Comes before <see cref="Values"/>: windows, and the sub-selects of groups and columns.</summary>
    public RowStep? AfterGroups { get; init; }

    /// <summary>The last step, whose rows are those of the answer: the columns that need a sub-select only for the page.</summary>
    public RowStep? AfterPage { get; init; }

    /// <summary>Runs the sub-selects that no row changes, and returns the plan to run in place of this one; null: this plan is final.</summary>
    public Func<ValueTask<SelectPlan>>? Final { get; init; }

    /// <summary>Makes the plan that <see cref="Final"/> is expected to give, for EXPLAIN; null: this one.</summary>
    public Func<SelectPlan>? Expected { get; init; }

    /// <inheritdoc cref="BoundSelect.Ranked"/>
    public Windows.RankedRows? Ranked { get; init; }

    /// <summary>Gives the groups in place of the joins, unless the holders cannot; null: this node joins.</summary>
    public Sharing.ReplicaJoin? OnReplicas { get; init; }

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

/// <summary>Which side of a join is read first. Its keys then filter the other side.</summary>
internal enum JoinMethod : byte { RowByRow, RightFirst, LeftFirst }

/// <summary>How a table is read, and joined to those before it.</summary>
/// <param name="Query">Finds all records that pass <paramref name="Filter"/>, and perhaps others.</param>
internal sealed record TablePlan(BoundTable Table, SearchQuery Query, RowFormula? Filter)
{
    /// <summary>The run that the plan was made for.</summary>
    public required SqlRun Run { get; init; }

    /// <summary>Its place in the statement.</summary>
    public int Number { get; init; }

    public JoinKind Kind { get; init; }

    public JoinMethod Method { get; init; }

    /// <summary>How many left rows wait for the first reading of the table; null: the table is too small for that to pay.</summary>
    public double? FirstGathered { get; init; }

    /// <summary>No more left rows wait than the holders can seek keys for, until those rounds have cost as much as reading the table.</summary>
    public bool SeeksKeys { get; init; }

    /// <summary>A left row gets only its first partner.</summary>
    public bool TakesFirst { get; init; }

    /// <summary>No later step depends on the order of its rows.</summary>
    public bool TakesAnyOrder { get; init; }

    public KeySieve[] Sieves { get; init; } = [];

    /// <inheritdoc cref="RowWish.Top"/>
    public TopRows? Top { get; init; }

    /// <summary>What its holders do beyond testing the filter; null: nothing.</summary>
    public Sharing.HoldersWork? OnHolders { get; init; }

    /// <summary>The slots that later steps read; null: all.</summary>
    public int[]? Carried { get; init; }

    /// <summary>The attributes that are read, with their slots.</summary>
    public IEnumerable<KeyValuePair<string, int>> Attributes => Carried is null ? Table.Slots : Table.Slots.Where(slot => Reads(slot.Value));

    /// <summary>The whole condition of the join.</summary>
    public RowFormula? On { get; init; }

    /// <summary>Removes rows after an outer join.</summary>
    public RowFormula? After { get; init; }

    /// <summary>With <see cref="RightKey"/>: the values that the condition wants to be equal.</summary>
    public RowFormula[] LeftKey { get; init; } = [];

    public RowFormula[] RightKey { get; init; } = [];

    /// <summary>The key or indexed attribute by which each row's partners are searched; null: the table is read once.</summary>
    public (Field Field, RowFormula Value)? Lookup { get; init; }

    /// <summary>Takes the place of <see cref="Lookup"/> where an index serves expressions or several columns.</summary>
    public Indexes.IndexLookup? IndexLookup { get; init; }

    /// <summary>Of reading the table once and holding its rows (<see cref="JoinCosts"/>).</summary>
    public double ReadingCost { get; init; }

    /// <summary>How many rows the join is expected to give; null: the statement has no join.</summary>
    public double? Estimate { get; init; }

    /// <summary>The join must hand on its rows in their order, also when it goes through files.</summary>
    public bool KeepsOrder { get; init; }

    /// <summary>The slot of its key, if the rows must be sorted by it before they are matched.</summary>
    public int? SortsBy { get; init; }

    /// <summary>All aggregates of the only group are COUNT(*), and get the number of records that the search finds.</summary>
    public bool IsCounted { get; init; }

    /// <summary>The slot of an attribute; -1: it is not read.</summary>
    public int SlotOf(string attribute) => Table.Slots.TryGetValue(attribute, out var slot) && Reads(slot) ? slot : -1;

    private bool Reads(int slot) =>
        Carried is null || Table.Source.Uncommitted is not null || Carried.Contains(slot) || Filter?.Slots.Contains(slot) == true;
}

internal sealed record GroupPlan(RowFormula[] Key, AggregatePlan[] Aggregates, RowFormula? Having)
{
    /// <inheritdoc cref="BoundSelect.TakesAnyOrder"/>
    public bool AnyOrder { get; init; }

    /// <summary>The slots of its first row that are read of a group.</summary>
    public int[]? Shown { get; init; }
}

internal sealed record AggregatePlan(int Slot, RowFormula Value, Func<Aggregate> Begin)
{
    public Call? Call { get; init; }
}
