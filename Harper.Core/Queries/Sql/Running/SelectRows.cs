using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Sharing;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Running;

/// <summary>Runs a plan. Each step pulls rows from the one before it (<see cref="RowFlow"/>), so a statement reads no more than its answer needs.</summary>
internal sealed class SelectRows(SelectPlan plan, SqlRun run, SubqueryConsumer? consumer = null)
{
    /// <summary>A step that sorts its rows back into their order numbers them in the last slot.</summary>
    private Cell[] _row = new Cell[plan.Width + 1];

    /// <summary>Begins with the columns of the answer.</summary>
    public Cell[] Answer { get; } = new Cell[plan.Values.Length + 1];

    /// <summary>The slots that the joins fill for later steps.</summary>
    private IEnumerable<int> Carried => plan.Tables.SelectMany(table => table.Carried ?? [.. table.Table.Slots.Values]);

    /// <summary>Converting stored columns has no effect but its cost, so the rows before the page can do without.</summary>
    private bool SkipsBeforeProjection => plan is { Offset: > 0, Sort: [], Distinct: false }
        && Array.TrueForAll(plan.Values, value => value.Source is Field or Call { Intrinsic: Functions.Intrinsic.ReadColumn });

    public static async IAsyncEnumerable<object?[]> Of(SelectPlan plan, SqlRun run)
    {
        while (plan.Final is { } final) plan = await final().ConfigureAwait(false);
        var select = new SelectRows(plan, run);
        foreach (var wait in select.Rows())
        {
            if (wait is not null) await wait.ConfigureAwait(false);
            else yield return RowFlow.Box(select.Answer, plan.Values.Length);
        }
    }

    /// <summary>The same into the row of another SELECT, without boxes.</summary>
    /// <param name="slots">For each column its slot, or -1.</param>
    public static IEnumerable<Task?> Into(SelectPlan plan, Cell[] row, int[] slots, RowWish? wish, SqlRun run)
    {
        while (plan.Final is { } final)
        {
            var planning = final().AsTask();
            yield return planning;
            plan = planning.Result;
        }
        var select = new SelectRows(plan, run, run.IsTyped && wish is not null ? new SubqueryConsumer(plan, slots, row.Length, wish, run) : null);
        foreach (var wait in select.Rows())
        {
            for (var column = 0; wait is null && column < slots.Length; column++)
                if (slots[column] >= 0) row[slots[column]] = select.Answer[column];
            yield return wait;
        }
    }

    public static object?[] Project(Formula[] values, object?[] row, SqlRun run)
    {
        var projected = Formulas.Evaluate(values, row);
        foreach (var value in projected) run.Make(SqlValue.Size(value));
        return projected;
    }

    public IEnumerable<Task?> Rows()
    {
        var rows = StatementPart.OfGroups(plan) is { } part ? OnHolders(part) : plan.OnReplicas is { } join ? OnHolders(join, _row) : Here();
        if (plan.Leading is { } leading) rows = leading.Among(rows, _row);
        if (plan.AfterGroups is { } afterGroups) rows = Through(afterGroups, rows);
        var skipped = SkipsBeforeProjection ? plan.Offset : 0;
        rows = Projected(skipped > 0 ? Page(rows, skipped, long.MaxValue) : rows);
        if (plan.Distinct) rows = Noted(new GroupedRows([.. plan.Names.Select((_, column) => KeyOf(column))], [], Answer, run).Of(rows), "distinct");
        var wanted = plan.Offset + plan.Limit;
        if (plan is { IsSortedByFirst: true, SortsEarly: false } && wanted is { } enough) rows = UpToTies(rows, enough);
        if (plan is { Sort.Length: > 0, SortsEarly: false, PresortedTerms: > 0 })
            rows = Noted(IncrementalSort.Of(rows, plan, Answer, run), "sort");
        else if (plan is { Sort.Length: > 0, SortsEarly: false })
            rows = Noted(new CellSorter(RowSorter.TermsFirst(plan.Values.Length, plan.Sort.Length), plan.Sort, wanted, run).Of(rows, Answer), "sort");
        if (plan is not { Limit: null, Offset: 0 }) rows = Noted(Page(rows, plan.Offset - skipped, plan.Limit ?? long.MaxValue), "limit");
        return plan.AfterPage is not { } afterPage ? rows
            : RowFlow.Unboxed(afterPage(RowFlow.BoxedAsync(rows, Answer, plan.Names.Length)), Answer, RowFlow.Slots(plan.Names.Length));
    }

    /// <summary>What DISTINCT tells the values of a column apart by.</summary>
    private CellFormula KeyOf(int column) => Forms.ReaderOf(plan.Values[column].Source.Time, plan.DistinctTypes.ElementAtOrDefault(column)) is { } read
        ? new CellFormula.Boxing(row => read(row[column]), [column]) : new CellFormula.Slot(column);

    /// <summary>Blocks count more quickly than a search where no index serves the condition, or a large part of the table passes it.</summary>
    private bool IsScanned(TablePlan table)
    {
        var (source, definition) = table.Table;
        if (table.Query.Condition is not { } condition || !definition.Derived.Items.IsEmpty || !definition.Allows(TableFeature.BlockScan)) return false;
        var view = run.Host.Scope.View(source.Database);
        var records = view.Count(definition, exact: false);

        // Blocks would have to find the words of every record.
        if (!ColumnScan.Pays(records) || Costs.Folding(condition) > 0) return false;
        return (definition.Indexes.IsEmpty && SearchPlanner.Plan(definition, table.Query).Path is AccessPath.KeyScan { Range: { From: null, To: null } })
            || (SearchEstimates.Of(view, definition, condition) >= records / 5d && !BlockChoice.CountsByIndex(view, definition, table.Query));
    }

    /// <summary>The groups of a routed table as its holders add them up, or else as this node does from their records.</summary>
    private IEnumerable<Task?> OnHolders(StatementPart part)
    {
        var (table, row) = (plan.Tables[0], _row);
        return Rows();

        IEnumerable<Task?> Rows()
        {
            var tallying = ShareTally.OfAsync(
                table, table.Sieves, reading => ReferenceEquals(reading, table) ? part : StatementPart.OfGroups(plan with { Tables = [reading] }));
            yield return tallying;
            run.Notes?.Of(table).IsOfHolders = tallying.Result is not null;
            if (tallying.Result is var (_, records)) run.Notes?.Of(table).Rows = records;
            foreach (var wait in tallying.Result is var (groups, _) ? Noted(Merged(groups).Where(plan.Groups!.Having, row), "group") : Here(row))
                yield return wait;
        }

        IEnumerable<Task?> Merged(PartialGroups groups) =>
            groups.Rows(row, [.. plan.Groups!.Aggregates.Select(aggregate => aggregate.Slot)], state => state.Result(), run);
    }

    /// <summary>The groups of joined rows as the holders make them, or else as this node does.</summary>
    private IEnumerable<Task?> OnHolders(ReplicaJoin join, Cell[] row)
    {
        var asking = join.AskAsync();
        yield return asking;
        run.Notes?.Of(plan, "group").IsOfHolders = asking.Result is not null;
        var groups = asking.Result?.Rows(row, [.. plan.Groups!.Aggregates.Select(aggregate => aggregate.Slot)], state => state.Result(), run);
        foreach (var wait in groups is null ? Here(row) : Noted(groups.Where(plan.Groups!.Having, row), "group")) yield return wait;
    }

    /// <summary>The same steps, when those that follow them have been put together already and have moved on to a row of their own.</summary>
    private IEnumerable<Task?> Here(Cell[] row) => new SelectRows(plan, run) { _row = row }.Here();

    private IEnumerable<Task?> Here() => plan is { Tables: [{ IsCounted: true } table], Groups: { } counts } && !IsScanned(table)
        ? Noted(Counted(table, counts, _row).Where(counts.Having, _row), "group") : Grouped();

    private IEnumerable<Task?> Grouped()
    {
        GroupedRows? grouped = null;
        var takesBlocks = plan is { Groups: not null, Filter: null, KeySlots: [], AfterJoins: null, GroupLimit: null };
        var rows = plan.Tables switch
        {
            [] => plan.Matched?.Invoke(_row) ?? [null],

            // Mappers nest such SELECTs, and each runs for every outer row. So they are spared the preparing of joins and searches.
            [{ Table.Rows: not null, Sieves: [] } only] => Noted(ComputedRows.Of(only, _row, [], run, consumer), "", only),
            _ => new JoinChain(plan, _row, run).Rows(takesBlocks ? blocks => grouped!.Taking(blocks, plan.Groups!) : null),
        };
        if (plan.Filter is not null) rows = Noted(rows.Where(plan.Filter, _row), "filter");
        if (plan.KeySlots.Length > 0)
            rows = Noted(new CellSorter([.. plan.KeySlots.Union(Carried)], new Direction[plan.KeySlots.Length], keep: null, run).Of(rows, _row), "keys");
        if (plan is { Sort.Length: > 0, SortsEarly: true }) rows = Noted(SortedEarly(rows, _row, _row = new Cell[_row.Length + plan.Sort.Length]), "sort");
        if (plan.AfterJoins is { } afterJoins) rows = Through(afterJoins, rows);
        if (plan.GroupLimit is { } limit) rows = Noted(limit.Apply(rows, _row, run), "group limit");
        if (plan.Groups is not { } groups) return rows;
        grouped = new GroupedRows(RowFormula.CellsOf(groups.Key), groups.Aggregates, _row, run) { AnyOrder = groups.AnyOrder, Shown = groups.Shown };
        return Noted(grouped.Of(rows).Where(groups.Having, _row), "group");
    }

    /// <summary>Rows that come in the order of the first term are sorted only among their ties, so that a LIMIT ends the reading.</summary>
    /// <param name="sorted">Gets each row, with its terms behind it.</param>
    private IEnumerable<Task?> SortedEarly(IEnumerable<Task?> rows, Cell[] row, Cell[] sorted)
    {
        var (terms, next) = (RowFormula.CellsOf(plan.Values[^plan.Sort.Length..]), new Cell[sorted.Length]);
        int[] slots = [.. Enumerable.Range(row.Length, terms.Length), .. Carried];
        var (sorter, tie) = (new CellSorter(slots, plan.Sort, keep: null, run), default(Cell));
        foreach (var wait in rows)
        {
            if (wait is not null)
            {
                yield return wait;
                continue;
            }

            row.CopyTo(next, 0);
            if (!TryEvaluate(terms, row, next.AsSpan(row.Length)))
            {
                // The row skips the sort. Either a later condition drops it, or the projection raises the same error.
                row.CopyTo(sorted, 0);
                yield return null;
                continue;
            }
            if (plan.IsSortedByFirst && CellOrder.Compare(next[row.Length], tie) != 0)
            {
                foreach (var each in sorter.InOrder(sorted)) yield return each;
                (sorter, tie) = (new CellSorter(slots, plan.Sort, keep: null, run), next[row.Length].Copy());
            }

            sorter.Add(next);
        }

        foreach (var each in sorter.InOrder(sorted)) yield return each;
    }

    private static bool TryEvaluate(CellFormula[] formulas, Cell[] row, Span<Cell> results)
    {
        try
        {
            for (var index = 0; index < formulas.Length; index++) results[index] = formulas[index].Of(row);
            return true;
        }
        catch (Operations.OperationError error) when (Postgres.PgError.IsDataException(error))
        {
            return false;
        }
    }

    private IEnumerable<Task?> Counted(TablePlan table, GroupPlan counts, Cell[] row)
    {
        var counting = run.Host.CountAsync(table.Table.Source.Database, table.Table.Source.Table, table.Query).AsTask();
        yield return counting;
        run.Notes?.Of(table).Rows = counting.Result;
        foreach (var aggregate in counts.Aggregates) row[aggregate.Slot] = Cell.Of(counting.Result);
        yield return null;
    }

    /// <summary>The step may hold rows back, so what follows it gets a row of its own.</summary>
    private IEnumerable<Task?> Through(RowStep step, IEnumerable<Task?> rows)
    {
        var boxed = step(RowFlow.BoxedAsync(rows, _row, plan.Width));
        return RowFlow.Unboxed(boxed, _row = new Cell[_row.Length], RowFlow.Slots(plan.Width));
    }

    private IEnumerable<Task?> Projected(IEnumerable<Task?> rows)
    {
        var values = RowFormula.CellsOf(plan.Values);
        foreach (var wait in rows)
            if (wait is not null || TryProject(values)) yield return wait;
    }

    /// <returns>False if a column has failed in a row that the consumer would drop.</returns>
    private bool TryProject(CellFormula[] values)
    {
        List<(int Column, Exception Error)>? failures = null;
        for (var column = 0; column < values.Length; column++)
        {
            try
            {
                if ((Answer[column] = values[column].Of(_row)).Kind >= CellKind.Text) run.Make(Answer[column].Size());
            }
            catch (Operations.OperationError error) when (consumer is not null && Postgres.PgError.IsDataException(error))
            {
                Answer[column] = default;
                (failures ??= []).Add((column, error));
            }
        }
        if (failures is null) return true;
        var outcome = consumer!.Decide(RowFlow.Box(Answer, values.Length), failures.ConvertAll(failure => failure.Column));
        return outcome == FailedRow.Raise ? throw failures[0].Error : outcome == FailedRow.Keep;
    }

    /// <summary>Of rows that come in the order of the first term, only those that tie with the last wanted one can still change the page.</summary>
    private IEnumerable<Task?> UpToTies(IEnumerable<Task?> rows, long wanted)
    {
        var (term, last) = (plan.Values.Length - plan.Sort.Length, default(Cell));
        foreach (var wait in rows)
        {
            if (wait is null && --wanted == 0) last = Answer[term].Copy();
            if (wait is null && wanted < 0 && CellOrder.Compare(Answer[term], last) != 0) yield break;
            yield return wait;
        }
    }

    private IEnumerable<Task?> Noted(IEnumerable<Task?> rows, string step, object? part = null) => run.Notes?.Counted(rows, part ?? plan, step) ?? rows;

    private static IEnumerable<Task?> Page(IEnumerable<Task?> rows, long skip, long take)
    {
        foreach (var wait in rows)
        {
            if (wait is null && skip-- > 0) continue;
            yield return wait;
            if (wait is null && --take == 0) yield break;
        }
    }
}
