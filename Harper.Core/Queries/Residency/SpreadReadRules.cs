using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Search;

/// <summary>How the planners treat a table whose records lie on other nodes too.</summary>
internal class SpreadReadRules : ReadRules
{
    public static readonly SpreadReadRules Partial = new(), Routed = new OfShare();

    public override double SearchCost => 400;

    public override int RecordsPerRun => 200;

    public override double SendCost => JoinCosts.Sent;

    public override bool IsSample(TableStore store) => false;

    public override string[]? Columns(TableDefinition table, string[] attributes) => null;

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
        /// <summary>About so many holders look for each key, and pass each row.</summary>
        private const int Asked = 2;

        private const int Refinements = 16;

        /// <summary>A question and its answer for each node that is asked.</summary>
        public override double SearchCost => 4000;

        public override int RecordsPerRun => 4000;

        public override double KeyCost => Asked * JoinCosts.Seek;

        /// <summary>Rows come in blocks.</summary>
        public override double SendCost => 1;

        public override bool SeeksInBatches => true;

        public override bool IsSample(TableStore store) => store.Rows > 0;

        /// <summary>A node has the records of only some places.</summary>
        public override bool IsSample(TableStore store, string attribute) =>
            store.Table.Residency?.Rule is not { } rule || attribute != rule.By || !rule.Places.Any();

        /// <summary>A share lacks the values whose few records all lie elsewhere. Of the attribute that places records it has only its part.</summary>
        public override double Values(TableStore store, string attribute, double own, double records)
        {
            var (share, each) = (store.Rows / records, records / own);
            if (share >= 1) return own;
            if (attribute == store.Table.Residency?.Rule.By) return own / share;
            for (var round = 0; round < Refinements; round++) each = records / own * (1 - Math.Pow(1 - share, each));
            return records / Math.Max(1, each);
        }

        public override string[] Columns(TableDefinition table, string[] attributes) =>
            table.Routing is { } routing ? [.. attributes, HoldersColumn.NameOf(routing.Layout)] : attributes;

        public override double ScanCost(TableStore store, string[] attributes) => Asked * base.ScanCost(store, Columns(store.Table, attributes));

        public override double Estimate(IReadView view, TableStore store, double matches) =>
            view.Count(store.Table, exact: false) * (store.Rows > 0 ? matches / store.Rows : 0.1);
    }
}
