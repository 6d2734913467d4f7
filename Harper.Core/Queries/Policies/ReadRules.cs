using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Sql.Planning;

namespace Harper.Core.Search;

/// <summary>How the planners treat a table. This class has the rules for one that is whole on this node.</summary>
internal class ReadRules
{
    private static readonly ReadRules Whole = new();

    /// <summary>What beginning one search costs, in the units of <see cref="JoinCosts"/>.</summary>
    public virtual double SearchCost => JoinCosts.Seek;

    /// <summary>For so many records a scan costs as much as one run of a sub-select.</summary>
    public virtual int RecordsPerRun => 20;

    /// <summary>What seeking one of many keys costs.</summary>
    public virtual double KeyCost => SearchCost;

    /// <summary>What bringing a row to this node costs.</summary>
    public virtual double SendCost => 0;

    /// <summary>Keys must wait for each other, since a search for each would be a question to other nodes.</summary>
    public virtual bool SeeksInBatches => false;

    public static ReadRules Of(TableDefinition table) => table.Residency is null ? Whole : table.IsRouted ? SpreadReadRules.Routed : SpreadReadRules.Partial;

    /// <summary>The cheapest plan with the answer of the plan of the rules.</summary>
    /// <param name="readsOthers">Related records may lie on other nodes.</param>
    public virtual SearchPlan Plan(
        IReadView view, TableStore store, SearchQuery query, SearchPlan rule, StretchSizes sizes, bool readsOthers, bool maySurvey) =>
        readsOthers ? SpreadPlans.Choose(store, query, rule, sizes) : CostPlanner.Choose(store, query, rule, sizes, maySurvey);

    /// <summary>The plan for an order in which the keys of equal values run against its index.</summary>
    public virtual SearchPlan TurningTies(SearchPlan plan) => plan with
    {
        Path = plan.Path is AccessPath.IndexScan scan ? scan with { Range = scan.Range with { TurnsTies = true } } : plan.Path,
        TurnsTies = true,
    };

    /// <summary>How many records of the table match, if so many in this node's store do.</summary>
    public virtual double Estimate(IReadView view, TableStore store, double matches) => matches;

    /// <summary>Whether the rows in this node's store stand for those of the table.</summary>
    public virtual bool IsSample(TableStore store) => true;

    /// <summary>The same for one attribute of such a store.</summary>
    public virtual bool IsSample(TableStore store, string attribute) => true;

    /// <summary>How many different values an attribute has in so many records of the table, if it has <paramref name="own"/> in this node's store.</summary>
    public virtual double Values(TableStore store, string attribute, double own, double records) => own;

    /// <summary>The columns that a scan of these attributes keeps in memory. Null: the table is not scanned in blocks.</summary>
    public virtual string[]? Columns(TableDefinition table, string[] attributes) => attributes;

    /// <summary>What each record of the table costs in a scan of these attributes.</summary>
    public virtual double ScanCost(TableStore store, string[] attributes) => store.State.Columns.CostOfRow(attributes, store.Rows);

    /// <summary>Lets an index give the page of a statement over this table alone.</summary>
    public virtual SelectPlan Paged(SelectPlan plan, BoundSelect select) =>
        NearOrder.QueryOf(plan, select) is { } query ? plan with { Tables = [plan.Tables[0] with { Query = query }], Sort = [] } : plan;
}
