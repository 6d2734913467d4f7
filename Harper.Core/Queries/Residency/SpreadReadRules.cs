using Harper.Core.Reading;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Search;

/// <summary>How the planners treat a table whose records lie on other nodes too.</summary>
internal class SpreadReadRules : ReadRules
{
    public static readonly SpreadReadRules Partial = new(), Routed = new OfShare();

    public override double SearchCost => 400;

    public override int RecordsPerRun => 200;

    public override SearchPlan Plan(IReadView view, TableStore store, SearchQuery query, SearchPlan rule, StretchSizes sizes, bool readsOthers, bool maySurvey)
    {
        var ordinary = SpreadPlans.Choose(store, query, rule, sizes);
        return view is IMergingView { AsksOthers: true } ? new MergedPlans(view, store, ordinary, sizes).Choose(query, rule) : ordinary;
    }

    /// <summary>The nodes merge their scans of a single attribute in one order, so <see cref="IndexOrder"/> turns the ties.</summary>
    public override SearchPlan TurningTies(SearchPlan plan) => plan;

    /// <summary>The statement keeps its own sort, which may go on in a file, because the search may have to give up its index.</summary>
    public override SelectPlan Paged(SelectPlan plan, BoundSelect select)
    {
        if (plan is not { Tables: [{ Query.Sort.IsEmpty: true } table], Sort: [_, ..], Limit: { } limit, Filter: null, AfterJoins: null, AfterGroups: null }
            || select is not { IsGrouped: false, Distinct: false, HasWindows: false }) return plan;
        var sorted = NearOrder.QueryOf(plan, select)
            ?? (!table.Table.Definition.Indexes.IsEmpty && TableReads.TermsOf(table, select.Order) is [_, ..] terms ? new(null) { Sort = [.. terms] } : null);
        if (sorted is null || (double)limit + plan.Offset > int.MaxValue) return plan;
        return plan with { Tables = [table with { Query = table.Query with { Preferred = sorted with { Expected = limit + plan.Offset } } }] };
    }

    /// <summary>The store has only this node's share of the rows.</summary>
    private sealed class OfShare : SpreadReadRules
    {
        /// <summary>A question and its answer for each node that is asked.</summary>
        public override double SearchCost => 4000;

        public override int RecordsPerRun => 4000;

        public override double Estimate(IReadView view, TableStore store, double matches) =>
            view.Count(store.Table, exact: false) * (store.Rows > 0 ? matches / store.Rows : 0.1);
    }
}
