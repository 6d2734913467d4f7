using Harper.Core.Reading;
using Harper.Core.Routing;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>
/// Lets the holders of a routed table send one row for all records that the rest of a statement cannot tell apart, with their part of each aggregate. That
/// serves DISTINCT, and groups of joined rows. The row is that of the least key, so the answer keeps its order.
/// </summary>
/// <param name="Keys">The attributes in which the records must agree.</param>
/// <param name="Parts">The aggregates that the holders begin, each with the slot that carries its state through the joins.</param>
internal sealed record HoldersWork(Field[] Keys, AggregatePlan[] Parts)
{
    private const int RowsOfGroup = 32;

    /// <summary>The plan with such work for the largest table that can take it.</summary>
    public static SelectPlan AddedTo(SelectPlan plan, BoundSelect select)
    {
        if (!Array.Exists(plan.Tables, IsRouted) || plan is not { Filter: null, AfterJoins: null } || select.UsesOuter) return plan;
        if (select is { Ranked: { } ranked, IsGrouped: false } && ranked.Keep <= BestRecords.MostKept) return plan with { Ranked = ranked };
        var readsAll = select.IsGrouped || (select.Distinct && plan is { Limit: null } or { Sort: [_, ..] } && !select.IsProbed);
        if (!readsAll || select.DependsOnOrder || plan.Tables[0].Run.AsksSubtracted || StatementPart.OfGroups(plan) is not null) return plan;
        if (plan.AfterGroups is not null || Array.Exists(plan.Tables, table => table.Kind.HasFlag(JoinKind.Right))) return plan;
        return plan.Tables.Where(table => IsRouted(table) && table is { Lookup: null, IsCounted: false })
            .OrderByDescending(table => table.Run.Sizes.Records(table.Table))
            .Select(table => With(plan, select, table)).FirstOrDefault(one => one is not null) ?? plan;
    }

    /// <param name="records">The rows of the table one by one, in case the holders cannot add them up now.</param>
    public IEnumerable<Task?> Rows(TablePlan table, KeySieve[] sieves, Cell[] row, Func<IEnumerable<Task?>> records)
    {
        var tallying = ShareTally.OfAsync(table, sieves, reading => StatementPart.OfWork(reading, this));
        yield return tallying;
        var groups = tallying.Result?.Groups;
        if (groups?.Bytes > table.Run.Host.StepBytes) groups = null;
        table.Run.Notes?.Of(table).IsOfHolders = groups is not null;
        var rows = groups?.Rows(row, [.. Parts.Select(each => each.Slot)], StateOf, table.Run) ?? OneByOne(records(), row);
        foreach (var wait in rows) yield return wait;
    }

    private static bool IsRouted(TablePlan table) => table.Table is { Rows: null, Definition.IsRouted: true };

    /// <summary>Null: the statement needs each record of this table.</summary>
    private static SelectPlan? With(SelectPlan plan, BoundSelect select, TablePlan table)
    {
        var aggregates = plan.Groups?.Aggregates ?? [];
        if (!Array.TrueForAll(aggregates, each => IsPart(each.Call!) || each.Call is { Distinct: true } or { Name: "MIN" or "MAX" })) return null;
        var conditions = plan.Tables.SelectMany(each => new[] { each.On?.Source, each.After?.Source }).OfType<Expression>();
        var used = select.Shown.Select(value => value.Replace(part => part is Call call && IsPart(call) ? new Literal(part.At, null) : null))
            .Concat(select.Keys).Concat(conditions).SelectMany(value => value.Parts()).ToList();
        Field[] keys = [.. used.OfType<Field>().Where(field => field.Table == table.Number).DistinctBy(field => field.Slot)];
        if (keys.Length == 0 || Array.Exists(keys, key => key.Name == table.Table.Definition.PrimaryKey) || used.Exists(Formulas.IsVolatile)) return null;
        if (!ThinsOut(table, keys)) return null;
        var parts = aggregates.Where(each => IsPart(each.Call!)).ToDictionary(each => each.Slot, each => each with { Slot = select.Binder.NewSlot() });
        var work = new HoldersWork(keys, [.. parts.Values]);
        if (StatementPart.OfWork(table, work) is null) return null;
        var shared = table with { OnHolders = work, Carried = [.. table.Carried ?? [.. table.Table.Slots.Values], .. parts.Values.Select(part => part.Slot)] };
        aggregates = Array.ConvertAll(aggregates, each => parts.GetValueOrDefault(each.Slot) is not { } part ? each : new AggregatePlan(
            each.Slot, RowFormula.Of(new Field(0, table.Number, part.Slot, "", null), new Formulas(table.Run)),
            () => new OfStates(Aggregates.Merging(each.Call!)!)));
        return plan with
        {
            Tables = Array.ConvertAll(plan.Tables, each => each.Number == table.Number ? shared : each),
            Groups = plan.Groups is { } groups ? groups with { Aggregates = aggregates } : null,
            Width = select.Binder.Width,
        };

        // A row without a partner has no state, which is right only for an aggregate of a bare column.
        bool IsPart(Call call) => PartialGroups.CanMerge(call) && (JoinConditions.TablesOf(call) & ~(1UL << table.Number)) == 0
            && (table.Kind == JoinKind.Inner || call.Arguments is [Field]) && Alternatives.NeverFails(call.Arguments[0]);
    }

    /// <summary>The rows of a large table come in blocks and its groups one by one, so only few groups pay.</summary>
    private static bool ThinsOut(TablePlan table, Field[] keys)
    {
        var sizes = table.Run.Sizes;
        return !ColumnScan.Pays(sizes.Records(table.Table)) || Threshold.JoinsPassedOver.Detours(1) > 0
            || keys.Aggregate((double)RowsOfGroup, (rows, key) => rows * Math.Max(1, sizes.Values(table.Table, key))) <= sizes.Of(table, samples: false).Rows;
    }

    private static object StateOf(MergingAggregate state) => new[] { state.Partial.Value, (double)state.Partial.Count };

    private IEnumerable<Task?> OneByOne(IEnumerable<Task?> records, Cell[] row)
    {
        foreach (var wait in records)
        {
            foreach (var part in wait is null ? Parts : [])
            {
                var state = Aggregates.Merging(part.Call!)!;
                state.Add(part.Value.Cells.Of(row));
                row[part.Slot] = Cell.Unbox(StateOf(state));
            }

            yield return wait;
        }
    }

    /// <summary>An aggregate whose values are the states of others.</summary>
    private sealed class OfStates(MergingAggregate whole) : Aggregate
    {
        public override long Add(object? value) => value is object?[] and [var partial, double count] ? whole.Merge(partial, (long)count) : 0;

        public override object? Result() => whole.Result();
    }
}
