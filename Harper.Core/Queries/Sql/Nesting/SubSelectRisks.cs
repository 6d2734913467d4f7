using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Cells;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>What could fail if a sub-select became a join. That computes also rows which nobody asks for, and no filter of keys keeps them all away.</summary>
/// <param name="computed">The expressions of the inner SELECT that the join would compute.</param>
internal sealed class SubSelectRisks(Call call, BoundSelect inner, Expression[] computed)
{
    private static readonly Field Harmless = new(0, 0, 0, "", null);

    private readonly SubSelect _sub = (SubSelect)call.Detail!;

    public bool MayFail => !IsSafe(_sub.HasPassedTrial is true ? [] : null);

    /// <summary>It reads queries that are the same for all outer rows. These may fail, and so must not run before a row asks.</summary>
    public bool ReadsQueries => inner.Binder.SubSelects.Count > 0 || Array.Exists(inner.Binder.Tables, table => table.Rows is not null);

    /// <summary>Each part that may fail depends on one table alone, which is whole in this node's snapshot. An outer join would add rows of nulls.</summary>
    public bool CanBeTried => _sub.HasPassedTrial is null && MayFail && IsSafe([]) && Array.TrueForAll(
        inner.Binder.Tables, table => table is { Rows: null, Source.Join: JoinKind.Inner } && table.Definition.Allows(TableFeature.IndexAlone));

    /// <summary>Computes what may fail for every record. If nothing fails here, nothing does in any plan.</summary>
    public async ValueTask TryAsync()
    {
        var (state, tried) = (inner.Binder.Scope.State, new List<Expression>());
        if (!CanBeTried || !IsSafe(tried)) return;
        try
        {
            foreach (var (number, table) in inner.Binder.Tables.Index())
            {
                if (tried.FindAll(value => (JoinConditions.TablesOf(value) & ~(1UL << number)) == 0) is [_, ..] own)
                    await state.ReadAsync(new SelectSource(Counting(table, own), [], state.Run), _ => true).ConfigureAwait(false);
            }

            _sub.HasPassedTrial = true;
        }
        catch (OperationError error) when (error.Status is 400 or 413)
        {
            _sub.HasPassedTrial = false;
        }
    }

    /// <summary>Counting values computes them in blocks, and keeps none.</summary>
    private SelectPlan Counting(BoundTable table, List<Expression> values)
    {
        var (binder, run) = (inner.Binder, inner.Binder.Scope.Run);
        AggregatePlan[] counts = [.. values.Select(value => new Call(value.At, "COUNT", [value])).Select((count, number) => new AggregatePlan(
            binder.SlotOfAggregate(number), RowFormula.Of(count.Arguments[0], new Formulas(run)), Aggregates.Of(count, run)) { Call = count })];
        var reading = new TablePlan(table, new SearchQuery(null), null) { Run = run, Carried = [.. values.SelectMany(CellFormulas.SlotsOf).Distinct()] };
        return new SelectPlan([reading], null, new GroupPlan([], counts, null) { Shown = [] }, [], [], Distinct: false, [], Offset: 0, null, binder.Width);
    }

    /// <param name="tried">Takes the parts for which a trial must answer; null: there is no trial.</param>
    private bool IsSafe(List<Expression>? tried) =>
        Array.TrueForAll(call.Arguments, Alternatives.NeverFails) && Array.TrueForAll(computed, value => Alternatives.NeverFails(Doubtful(value, tried)));

    /// <summary>The expression without the parts that are tried, and without results that it only reads.</summary>
    private static Expression Doubtful(Expression value, List<Expression>? tried) => value.Replace(part =>
    {
        if (part is not Call own) return part;
        if (IsResult(own)) return new Call(own.At, "COALESCE", [Harmless, .. own.Arguments.Select(argument => Doubtful(argument, tried))]);
        if (tried is null || !IsOfRecord(own)) return null;
        if (Alternatives.NeverFails(own)) return own;
        tried.Add(own);
        return Harmless;
    });

    private static bool IsOfRecord(Call value) =>
        Formulas.IsOfOneRow(value) && !OuterValues.IsIn(value) && ulong.PopCount(JoinConditions.TablesOf(value)) <= 1;

    /// <summary>A sub-select that stands for one value fails where it is read, if it has several rows.</summary>
    private static bool IsResult(Call part) => Aggregates.Is(part) || (part.Detail is SubSelect sub
        && sub is { Query.Kind: not SubQueryKind.Value } or { Rows: SelectSource { Select: { IsGrouped: true, Keys: [] } or { Limit: 1 } } }
        && (!sub.IsForEachRow || NeverFails(sub)));

    /// <summary>A sub-select within this one would also run for rows that nobody asks for.</summary>
    private static bool NeverFails(SubSelect sub)
    {
        StatementState.CheckStack();
        return sub is { ComparesPlainly: true, Rows: SelectSource { Select: { HasWindows: false, Binder: var binder } select } }
            && Array.TrueForAll(binder.Tables, table => table.Rows is null) && binder.SubSelects.TrueForAll(own => own.IsForEachRow)
            && select.Shown.Concat(select.Keys).Concat(binder.Tables.Select(table => table.On)).Append(select.Where)
                .All(value => value is null || Alternatives.NeverFails(Doubtful(value, tried: null)));
    }
}
