using Harper.Core.Search;
using Harper.Core.Sql.Indexes;
using Harper.Core.Sql.Sharing;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>
/// Plans the joins of a SELECT so that no choice changes the order of its answer: rows that ORDER BY leaves equal come by the keys of their tables, in the
/// order in which the statement names these.
/// </summary>
internal sealed class JoinedSelect
{
    private readonly BoundSelect _select;

    /// <summary>How many terms of the order the search of the leading table gives.</summary>
    private int _ledTerms = 1;

    public JoinedSelect(BoundSelect select, JoinPlanner joins)
    {
        (_select, Order) = (select, [.. select.Order]);
        if (InGroupOrder(joins) is var (ordered, groupLimit))
        {
            (Tables, GroupLimit) = (ordered, groupLimit);
            return;
        }

        var isPlain = select is { IsGrouped: false, Distinct: false, HasWindows: false };
        var (leader, inOrder) = isPlain && select.WantedRows is not null && !joins.Conditions.IsFixed ? Leader(joins.Alone) : default;
        var mayEndEarly = select is { IsGrouped: false, HasWindows: false } && (select.IsProbed || select is { Limit: not null, Order: [] });
        Tables = joins.Join(
            new JoinWish(!select.TakesAnyOrder && !SortsGroups, inOrder is null ? null : leader, select.WantedRows ?? 0, mayEndEarly));
        var isMoved = Tables.Where((table, place) => table.Number != place).Any();
        var isLed = inOrder is not null && Tables[0].Number == leader;
        var isLocal = TableReads.IsLocal(Tables[0]);
        HoldersLeader = ReplicaJoin.LeaderOf(select, joins.Conditions, Tables[^1].Estimate!.Value, Tables[0].Run) is { } table
            && (select.TakesAnyOrder || SortsGroups) ? table : null;
        var isShuffled = isMoved || HoldersLeader is not null || !(isLocal || TableOrder.IsInKeyOrder(Tables[0]));
        var first = isShuffled || select.TakesAnyOrder ? Tables[0].Query with { AnyOrder = true } : isLocal ? TableReads.ByKey(Tables[0]) : Tables[0].Query;
        Tables[0] = Tables[0] with { Query = isLed ? inOrder! with { Expected = (long)Tables[0].Estimate!.Value + 1 } : first };
        for (var place = 1; place < Tables.Length; place++) Tables[place] = Joined(Tables[place], byKeys: !isMoved && !select.TakesAnyOrder, isLed);
        if (isLed && !isMoved && Order.Count <= _ledTerms) Order.Clear();
        else if (isPlain && !select.TakesAnyOrder && (isShuffled || isLed)) Order.AddRange(Keys(isMoved).Select(key => new OrderTerm(key, default)));
        else if (isShuffled && !select.TakesAnyOrder) KeepFirstRows(isMoved);
        IsSortedByFirst = isLed && Order.Count > 0;
        PresortedTerms = IsSortedByFirst && (_ledTerms > 1 || select.Limit is null) ? _ledTerms : 0;
    }

    public TablePlan[] Tables { get; }

    public List<OrderTerm> Order { get; }

    /// <inheritdoc cref="SelectPlan.KeySlots"/>
    public int[] KeySlots { get; private set; } = [];

    /// <inheritdoc cref="SelectPlan.IsSortedByFirst"/>
    public bool IsSortedByFirst { get; }

    /// <inheritdoc cref="SelectPlan.PresortedTerms"/>
    public int PresortedTerms { get; }

    /// <inheritdoc cref="SelectPlan.GroupLimit"/>
    public GroupLimit? GroupLimit { get; }

    /// <inheritdoc cref="ReplicaJoin.LeaderOf"/>
    public int? HoldersLeader { get; }

    /// <summary>The groups can be put into the order of their first rows afterwards, so the rows need no sort.</summary>
    private bool SortsGroups => _select is { IsGrouped: true, Distinct: false, DependsOnOrder: false, HasWindows: false };

    private static int? OnlyTableOf(Expression value) =>
        JoinConditions.TablesOf(value) is var tables && ulong.IsPow2(tables) ? (int)ulong.Log2(tables) : null;

    /// <summary>Null unless it is cheapest to begin with the table whose first rows give the groups of the page.</summary>
    private (TablePlan[] Tables, GroupLimit Limit)? InGroupOrder(JoinPlanner joins)
    {
        if (_select.GroupLimit is not { } wanted || joins.Conditions.IsFixed) return null;

        // An aggregate may rely on the order of a subquery.
        if (_select.DependsOnOrder && Array.Exists(joins.Alone, table => table.Table.Rows is not null)) return null;
        if (wanted.ScanOf(joins.Alone[wanted.Table]) is not var (query, limit)) return null;
        var tables = joins.Join(new JoinWish(NeedsOrder: false, limit.Table, query.Expected ?? limit.Groups, MayEndEarly: false));
        if (tables[0].Number != limit.Table) return null;
        tables[0] = tables[0] with { Query = query };
        for (var place = 1; place < tables.Length; place++) tables[place] = Joined(tables[place], byKeys: !_select.TakesAnyOrder, isLed: true);
        return (tables, limit);
    }

    /// <summary>The table whose search can give the rows in the order of the first term, so that a page needs only the first of them.</summary>
    private (int Table, SearchQuery? InOrder) Leader(TablePlan[] tables)
    {
        if ((Order is [var first, ..] ? OnlyTableOf(first.Value) : 0) is not { } number || tables[number] is not { Kind: JoinKind.Inner } table)
            return default;
        var own = Order.TakeWhile(term => OnlyTableOf(term.Value) == number).ToList();
        if (own.Count > 0 && IndexOrdering.For(table)?.Choose(own, _select.WantedRows) is { } read)
        {
            _ledTerms = read.SortedTerms;
            return (number, read.QueryOf(table, _select.WantedRows));
        }

        if (TableReads.IsLocal(table)) return (number, TableReads.InSearchOrder(table, [.. Order.Take(1)], _select.WantedRows, table.Run));
        return (number, Order.Count > 0 ? TableOrder.QueryFor(table, Order[0], isPage: true) : TableOrder.IsInKeyOrder(table) ? table.Query : null);
    }

    /// <param name="byKeys">The join itself gives the order of the answer, so the partners of a row must come by their keys.</param>
    private TablePlan Joined(TablePlan table, bool byKeys, bool isLed)
    {
        // Other nodes may serve the keys of the left rows from an index, which has another order.
        var isSought = table is { Method: JoinMethod.LeftFirst, Table.Rows: null } && !TableReads.IsLocal(table);
        var sorts = byKeys && (isSought || !TableOrder.IsInKeyOrder(table));
        return table with
        {
            KeepsOrder = byKeys || isLed,
            SortsBy = sorts ? _select.Binder.KeyOf(table.Number).Slot : null,
            Query = table.Query with { AnyOrder = sorts || !byKeys },
        };
    }

    /// <summary>In the written order the partners of a row come by their keys anyway.</summary>
    private IEnumerable<Field> Keys(bool isMoved) => Enumerable.Range(0, isMoved ? Tables.Length : 1).Select(_select.Binder.KeyOf);

    /// <summary>The order of the joins must not change which row, or which group, comes first.</summary>
    private void KeepFirstRows(bool isMoved)
    {
        if (!SortsGroups)
        {
            KeySlots = [.. Keys(isMoved).Select(key => key.Slot)];
            return;
        }

        // The first rows of two groups differ in a table that the groups are made by, or in one before it.
        var last = _select.Keys.SelectMany(key => key.Parts()).Max(part =>
            part is Field field ? field.Table : part is Call { Detail: Nesting.SlotValue } || Formulas.IsVolatile(part) ? Tables.Length - 1 : 0);
        Expression[] keys = [.. Enumerable.Range(0, last + 1).Select(_select.Binder.KeyOf)];
        Order.Add(new OrderTerm(new Call(keys[0].At, "MIN", [keys is [var only] ? only : new Call(keys[0].At, "[]", keys)]), default));
    }
}
