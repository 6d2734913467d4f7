using Harper.Core.Reading;
using Harper.Core.Search;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Indexes;

/// <summary>A scan that gives rows in the order of the first terms of an ORDER BY.</summary>
/// <param name="Order">Those terms.</param>
internal sealed record OrderedRead(IndexMatch Match, OrderedIndexScan Scan, OrderTerm[] Order)
{
    public int SortedTerms => Order.Length;

    public SearchQuery QueryOf(TablePlan table, long? wanted) =>
        table.Query with { Sort = [], Scan = Scan, Expected = wanted, OrderBy = TableReads.UpToKey(table, Order) };
}

/// <summary>Chooses an index whose entries are read in their own order, for ORDER BY, LIMIT, min, max and count.</summary>
internal sealed class IndexOrdering
{
    /// <summary>A smaller table is sorted, which costs next to nothing and keeps equal rows in the order of their keys.</summary>
    public const int LeastRows = 100;

    /// <summary>Reading so many rows costs less than looking for a better plan.</summary>
    private const int FewRows = 32;

    private readonly TablePlan _table;
    private readonly TableIndex[] _indexes;
    private readonly TableStore[] _layers;
    private readonly TableStore _store;
    private readonly List<Expression> _conditions;
    private readonly ExpressionMatcher _matcher;

    private IndexOrdering(TablePlan table, TableIndex[] indexes, TableStore[] layers)
    {
        (_table, _indexes, _layers, _store) = (table, indexes, layers, layers[^1]);
        _conditions = [.. Conditions.Split(table.Filter?.Source)];
        _matcher = new ExpressionMatcher(new Formulas(table.Run));
    }

    /// <summary>EXPLAIN shows the choice, so under row-level security it must not depend on how many hidden rows match.</summary>
    private bool HidesRows => RuledView.RuleOf(_table.Run.Host.Scope.View(_table.Table.Source.Database), _store.Table) is not null;

    /// <summary>Null if the table has no index that could be worth it.</summary>
    public static IndexOrdering? For(TablePlan table)
    {
        if (table.Table.Definition.Indexes.IsEmpty || table.Sieves.Length > 0 || IndexConditions.IsByKey(table.Query.Condition)) return null;
        var indexes = Array.FindAll(TableIndex.AllOf(table.Table, table.Run), index => index is { Stored: not null, IsInverted: false });
        if (indexes.Length == 0 || table.Run.Sizes.Records(table.Table) < LeastRows) return null;
        return TableIndex.LayersOf(table.Table, table.Run) is [_, ..] layers ? new IndexOrdering(table, indexes, layers) : null;
    }

    /// <param name="order">Empty if any rows will do.</param>
    /// <param name="wanted">How many rows are needed; null: all.</param>
    public OrderedRead? Choose(IReadOnlyList<OrderTerm> order, long? wanted)
    {
        var reads = Matches(index => order.Count == 0 ? index.IsTyped : order.Any(term => PlaceOf(index, term) >= 0))
            .Select(match => ReadOf(match, order)).OfType<OrderedRead>()
            .Where(read => read.SortedTerms == order.Count || wanted is not null)
            .OrderByDescending(read => read.SortedTerms).ThenByDescending(read => read.Match.BoundColumns).ToList();
        if (reads.Count == 0) return null;

        var ideal = reads.Find(read => read.SortedTerms == order.Count && !read.Match.HasFilter);
        if (ideal is not null && wanted is not null && order.Count > 0 && IsComplete(ideal.Match)) return ideal;
        if (HidesRows) return null;

        using var sizes = new StretchSizes(_store) { Probe = FewRows };
        if (ideal is not null && order.Count > 0 && EntriesOf(ideal) <= FewRows && IsComplete(ideal.Match)) return ideal;
        var sources = new KeySources(_store, _table.Query.Condition, sizes).All;
        var fewest = Fewest();
        if (ideal is null && wanted is not null && sizes.HasGuessed)
        {
            // An ordered scan cannot change to another plan, and reads far if its filter keeps fewer rows than the store guesses.
            sizes.Probe = (int)Math.Clamp(reads.Min(CostOf) / (2 * Costs.Entry), 4 * FewRows, StretchSizes.LongestProbe);
            fewest = Fewest();
        }

        if (order.Count == 0 && fewest < LeastRows) return null;
        var sorting = Math.Min(fewest * (Costs.Fetch + Costs.Sort), _store.Rows * (Costs.Row + Costs.Sort));
        return reads.Where(read => CostOf(read) < sorting).OrderBy(CostOf).FirstOrDefault(read => IsComplete(read.Match));

        double Fewest() => Math.Max(1, sources.Select(sizes.Of).Append(_store.Rows).Min());

        double EntriesOf(OrderedRead read) => read.Match.IsSelective ? sizes.Of(new KeySource([], read.Scan.Spans.Ranges, [])) : _store.Rows;

        double CostOf(OrderedRead read)
        {
            var needed = (wanted ?? fewest) + (read.SortedTerms < order.Count ? Math.Sqrt(fewest) : 0);
            return EntriesOf(read) * Math.Min(1, needed / fewest) * (Costs.Fetch + (read.Scan.MovedNulls > 1 && wanted is null ? Costs.Seek : 0));
        }
    }

    /// <summary>A scan that has exactly one entry for each row of the result; null if there is none.</summary>
    public OrderedIndexScan? ForCount()
    {
        var exact = Matches(index => index.IsTyped || !TableReads.IsExact(_table))
            .FirstOrDefault(match => match is { IsSelective: true, IsExact: true } && !HidesRows && IsComplete(match));
        return exact is null ? null : new OrderedIndexScan(exact.Spans);
    }

    /// <summary>A scan whose first entry is likely to pass all conditions; null if there is none.</summary>
    public OrderedIndexScan? ForExistence()
    {
        var best = Matches(_ => true).FirstOrDefault(match => match is { IsSelective: true, HasFilter: false } && !HidesRows && IsComplete(match));
        return best is null ? null : new OrderedIndexScan(best.Spans);
    }

    private IEnumerable<IndexMatch> Matches(Func<TableIndex, bool> isWanted) =>
        _indexes.Where(isWanted).Select(index => IndexMatch.Of(index, _conditions, _matcher)).OfType<IndexMatch>();

    /// <summary>Whether every row of the ranges has its place in the order of the index.</summary>
    private bool IsComplete(IndexMatch match) => !match.Spans.Ranges.IsEmpty && Array.TrueForAll(_layers, layer =>
    {
        using var sizes = new StretchSizes(layer);
        return match.Spans.In(layer.Table) is { Unkeyed: { } unkeyed } && !sizes.HasUnkeyed(unkeyed);
    });

    private int PlaceOf(TableIndex index, OrderTerm term) =>
        Array.FindIndex(index.Columns, column => _matcher.FormOf(column, term.Value) is { IsOrdered: true });

    private bool IsPrimaryKey(OrderTerm term) => term.Value is Field field && field.Name == _store.Table.PrimaryKey;

    private OrderedRead? ReadOf(IndexMatch match, IReadOnlyList<OrderTerm> order)
    {
        if (order.Count == 0) return match.IsSelective ? new OrderedRead(match, new OrderedIndexScan(match.Spans), []) : null;
        var columns = match.Index.Columns;
        var (next, sorted, movedNulls, isBackward) = (NextVarying(0), 0, 0UL, default(bool?));
        for (; sorted < order.Count; sorted++)
        {
            var (place, direction) = (PlaceOf(match.Index, order[sorted]), order[sorted].Direction);
            if (place < 0) break;
            if (place < next || match.Keys[place].IsSingleValue) continue;
            var isReversed = direction.Descending != columns[place].IsDescending;
            if (place > next || isReversed != (isBackward ??= isReversed)) break;
            var comeFirst = columns[place].NullsFirst != isReversed;
            if (comeFirst == direction.NullsLast && match.MayBeNull(place)) movedNulls |= 1UL << place;
            next = NextVarying(place + 1);
        }

        if (isBackward is not { } backward) return null;

        // Entries with the same values lie in the order of their primary keys.
        var endsWithKey = next == columns.Length && sorted < order.Count && IsPrimaryKey(order[sorted]);
        var scan = new OrderedIndexScan(match.Spans)
        {
            IsBackward = backward,
            MovedNulls = movedNulls,
            ReversesTies = next == columns.Length && backward != (endsWithKey && order[sorted].Direction.Descending),
        };
        return new OrderedRead(match, scan, endsWithKey || order.Take(sorted).Any(IsPrimaryKey) ? [.. order] : [.. order.Take(sorted)]);

        int NextVarying(int column) => column < columns.Length && match.Keys[column].IsSingleValue ? NextVarying(column + 1) : column;
    }
}
