using Harper.Core.Permissions;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Search;

/// <summary>Makes a rule by row one of the conditions of a search, so that indexes and replicas serve it as any other.</summary>
internal static class RuledSearch
{
    private static readonly byte[] True = EncodedValue.Of(true), False = EncodedValue.Of(false);

    /// <summary>The rule stands first, so that the caller's own conditions meet no hidden row.</summary>
    /// <param name="scope">Null: the rule is plain.</param>
    public static SearchQuery Of(SearchQuery query, RowTest rule, TableDefinition table, RuleScope? scope = null)
    {
        var first = ConditionOf(rule, table, scope) with { IsRule = true };
        var both = query.Condition is SearchCondition.And all ? all with { Parts = [first, .. all.Parts] }
            : new SearchCondition.And(query.Condition is { } own ? [first, own] : [first]);
        return query with { Condition = both, MayRead = null, Statement = query.Statement is not null && Travels(both) ? query.Statement : null };
    }

    public static bool IsRuled(SearchQuery query) => query.Condition is SearchCondition.And { Parts: [{ IsRule: true }, ..] };

    /// <summary>Replicas get no condition that is too long, and follow no open path. They would then page and add up hidden rows too.</summary>
    public static bool Travels(SearchCondition condition) => Sieve.Of(condition, isRouted: true) is not null
        && !(condition is SearchCondition.And { Parts: [{ IsRule: true } rule, ..] } && HasOpenPath(rule));

    /// <summary>The plan that the indexes alone suggest. The one that runs is chosen by counts, which would tell of hidden rows.</summary>
    public static string PlanOf(SearchQuery query, TableDefinition table) =>
        (IndexesOf(query) ?? PlanText.Of(SearchPlanner.Plan(table, query with { AnyOrder = true }))) + ", within the rule for its rows";

    public static SearchCondition ConditionOf(RowTest rule, TableDefinition table, RuleScope? scope = null) => rule switch
    {
        RowTest.Comparison one => new SearchCondition.Comparison([one.Attribute], ComparatorOf(one.How), SearchOperand.Exactly(one.Value))
        {
            IsKey = one.Attribute == table.PrimaryKey,
            IsWhole = one.How is not (RuleOperator.Has or RuleOperator.IsNotNull),
        },
        RowTest.Group { NeedsAll: true } all => new SearchCondition.And([.. all.Parts.Select(part => ConditionOf(part, table, scope))]),
        RowTest.Group { Parts: [_, ..] } any => new SearchCondition.Or([.. any.Parts.Select(part => ConditionOf(part, table, scope))]),
        RowTest.Timed timed when scope is not null => ConditionOf(timed.At(scope.Now), table),
        RowTest.Related { Hop.From: var link } path => new SearchCondition.Computed(
            link, record => path.Passes(record, scope) ? True : False, new([link], Comparator.Equals, SearchOperand.Exactly(True))),

        // A range that ends before it begins reads nothing.
        _ => new SearchCondition.Comparison([table.PrimaryKey], Comparator.Between, SearchOperand.Of("b"), SearchOperand.Of("a")) { IsKey = true },
    };

    private static string? IndexesOf(SearchQuery query) =>
        (query.Scan?.Spans ?? SearchCondition.InIndex.Within(query.Condition).FirstOrDefault()?.Spans) is { } spans ? $"index {spans.Name}" : null;

    private static bool HasOpenPath(SearchCondition rule) => rule switch
    {
        SearchCondition.And all => all.Parts.Any(HasOpenPath),
        SearchCondition.Or any => any.Parts.Any(HasOpenPath),
        _ => rule is SearchCondition.Computed,
    };

    private static Comparator ComparatorOf(RuleOperator how) => how switch
    {
        RuleOperator.NotEqual or RuleOperator.IsNotNull => Comparator.NotEqual,
        RuleOperator.Less => Comparator.LessThan,
        RuleOperator.LessOrEqual => Comparator.LessThanEqual,
        RuleOperator.Greater => Comparator.GreaterThan,
        RuleOperator.GreaterOrEqual => Comparator.GreaterThanEqual,
        _ => Comparator.Equals,
    };
}
