using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>
/// Chooses by rules how a search finds its records: by the key if it is known, else by a range of an index or of the keys, else by reading the whole table. A
/// pure function of the table's definition and the query. Its plan gives an unsorted search its order, which the <see cref="CostPlanner"/> keeps.
/// </summary>
public static class SearchPlanner
{
    /// <summary>How few records a path is expected to read, the fewest first. Among equals, the first candidate wins.</summary>
    private enum Rank { Key, Value, Stretch, HalfOpen, Branches, WholeIndex, Everything }

    /// <param name="Proven">A condition that the path tests by itself.</param>
    private readonly record struct Candidate(Rank Rank, AccessPath Path, string? OrderedBy, SearchCondition? Proven = null);

    public static SearchPlan Plan(TableDefinition table, SearchQuery query)
    {
        var candidate = Choose(table, query.Condition);
        if (query.Condition is SearchCondition.And { Parts: [{ IsRule: true } rule, ..] } && Choose(table, rule with { IsRule = false }) is var own
            && own.Rank < candidate.Rank && own.Rank < Rank.WholeIndex
            && (query.AnyOrder || (RuleOrder.IsByKey(own.Path) && RuleOrder.IsByKey(candidate.Path))))
            candidate = own;
        // If no path is narrower than a whole index, an index in the wanted order is used. A page of the answer is then found without reading the rest.
        if (query is { MissingLast: true, Sort: [{ Path: [var wanted], Value: null }] } && candidate.Rank >= Rank.WholeIndex && candidate.OrderedBy != wanted
            && table.Find(wanted) is { Indexed: true, IsPrimaryKey: false } attribute)
            candidate = new Candidate(Rank.Everything, new AccessPath.Ordered(attribute), wanted);
        // The path may give the records in the wanted order already.
        var byItself = query.Sort.IsEmpty || (query.Sort is [{ Path: [var only], Value: null }] && only == candidate.OrderedBy);
        var descending = query.Reverse ^ (byItself && !query.Sort.IsEmpty && query.Sort[0].Descending);
        var filter = Without(query.Condition, candidate.Proven);
        if (!byItself) return new SearchPlan(table, candidate.Path, filter, false, Turned(table, query));
        var index = query.Sort.IsEmpty ? null : (candidate.Path as AccessPath.IndexScan)?.Attribute ?? (candidate.Path as AccessPath.Ordered)?.Attribute;
        var plan = new SearchPlan(table, candidate.Path, filter, descending, [])
        {
            Order = index is null ? null : new WantedOrder(index, Turned(table, query), query.Reverse),
        };
        return index is not null && descending != query.Reverse ? ReadRules.Of(table).TurningTies(plan) : plan;
    }

    /// <summary>Records with the same values come in the order of their keys, which a reversed search reverses too.</summary>
    internal static ImmutableArray<SortTerm> Turned(TableDefinition table, SearchQuery query) => !query.Reverse ? query.Sort
        : [.. query.Sort.Select(term => term with { Descending = !term.Descending }), new SortTerm([table.PrimaryKey], Descending: true) { IsKey = true }];

    private static SearchCondition? Without(SearchCondition? condition, SearchCondition? proven) => ReferenceEquals(condition, proven) ? null
        : proven is not null && condition is SearchCondition.And all
            ? all with { Parts = [.. all.Parts.Select(part => Without(part, proven)).OfType<SearchCondition>()] }
            : condition;

    private static Candidate Choose(TableDefinition table, SearchCondition? condition) => condition switch
    {
        { IsRule: true } => Everything(table),
        SearchCondition.Comparison comparison => OfComparison(table, comparison),
        SearchCondition.And and => OfAll(table, and),
        SearchCondition.Or or => OfAny(table, or),
        SearchCondition.Related related => OfRelated(table, related),
        _ => Everything(table),
    };

    private static Candidate Everything(TableDefinition table) => new(Rank.Everything, new AccessPath.KeyScan(ValueRanges.All), table.PrimaryKey);

    private static Candidate OfComparison(TableDefinition table, SearchCondition.Comparison comparison)
    {
        if (comparison.Path.Length > 1 || table.Find(comparison.Path[0]) is not { } attribute) return Everything(table);
        var range = ValueRanges.Of(comparison);
        var rank = comparison.Comparator switch
        {
            Comparator.Equals => Rank.Value,
            Comparator.Between or Comparator.StartsWith => Rank.Stretch,
            _ => Rank.HalfOpen,
        };
        var others = comparison.Comparator == Comparator.Equals ? comparison.Operand.Others : [];
        if (attribute.IsPrimaryKey)
            return range is not { } keys ? Everything(table)
                : rank == Rank.Value ? new Candidate(Rank.Key, new AccessPath.ByKey(new RecordKey(keys.From!.Value)) { Others = [.. others.Select(other => new RecordKey(other.IndexKey))] }, attribute.Name)
                : new Candidate(rank, new AccessPath.KeyScan(keys), attribute.Name);
        if (!attribute.Indexed) return Everything(table);
        if (comparison.Operand.Class == ValueClass.Other) return OfList(table, attribute, comparison);
        if (!others.IsEmpty && range is not null) return new Candidate(rank, Forms(attribute, comparison), null);
        if (range is { } values) return new Candidate(rank, new AccessPath.IndexScan(attribute, values), attribute.Name);
        if (comparison.Operand.Class == ValueClass.Null)
            return comparison.Comparator == Comparator.NotEqual
                ? new Candidate(Rank.WholeIndex, new AccessPath.Ordered(attribute) { OnlyValues = true }, attribute.Name) : Everything(table);

        // Like the index, a comparison with a single value leaves out objects and records without the attribute. The answer comes in the order of the index.
        return new Candidate(Rank.WholeIndex, new AccessPath.IndexScan(attribute, ValueRanges.All), attribute.Name);
    }

    /// <summary>An index holds no lists and objects, but it holds the elements of lists. So a list is found by one of its elements.</summary>
    private static Candidate OfList(TableDefinition table, AttributeDefinition attribute, SearchCondition.Comparison comparison) =>
        comparison.Comparator == Comparator.Equals && comparison.Operand.ElementKey is { } key
            ? new Candidate(Rank.Value, new AccessPath.IndexScan(attribute, new IndexRange(key, true, key, true)), null) : Everything(table);

    /// <summary>Finds the related records first and then their owners, if an index leads to these.</summary>
    private static Candidate OfRelated(TableDefinition table, SearchCondition.Related related)
    {
        if (!related.Table.FindsOwners) return Everything(table);
        var inner = Choose(related.Table.Other, related.Inner);
        return new Candidate(
            inner.Rank < Rank.WholeIndex ? Rank.Branches : Rank.WholeIndex,
            new AccessPath.Joined(related.Table, new SearchPlan(related.Table.Other, inner.Path, related.Inner, false, [])), null);
    }

    /// <summary>Finds a value that may have been stored in several forms. Each form has its own place in the index.</summary>
    private static AccessPath.Union Forms(AttributeDefinition attribute, SearchCondition.Comparison comparison) => new(
    [
        .. comparison.Operand.Others.Prepend(comparison.Operand).Select(form => comparison with { Operand = form.Alone() })
            .Select(alone => ((AccessPath)new AccessPath.IndexScan(attribute, ValueRanges.Of(alone)!.Value), (SearchCondition)alone)),
    ]);

    private static Candidate OfAll(TableDefinition table, SearchCondition.And and) =>
        and.Parts.Select(part => Choose(table, part)).MinBy(candidate => candidate.Rank);

    /// <summary>Searches branch by branch only if every branch has a path that is narrower than a whole index.</summary>
    private static Candidate OfAny(TableDefinition table, SearchCondition.Or or)
    {
        var branches = or.Parts.Select(part => (Candidate: Choose(table, part), Condition: part)).ToArray();
        return Array.Exists(branches, branch => branch.Candidate.Rank >= Rank.WholeIndex)
            ? Everything(table)
            : new Candidate(Rank.Branches, new AccessPath.Union([.. branches.Select(branch => (branch.Candidate.Path, branch.Condition))]), null, or);
    }
}
