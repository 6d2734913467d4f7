using System.Numerics;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>What reading one table by itself is expected to give and to cost.</summary>
/// <param name="Records">All that it has.</param>
/// <param name="Rows">Those that pass its own conditions.</param>
internal readonly record struct TableSize(double Records, double Rows, double ReadingCost);

/// <summary>What follows the joins, as far as it changes their cost.</summary>
/// <param name="NeedsOrder">Rows that are joined in another order than the written one must be sorted back.</param>
/// <param name="Leader">If this table is read first, the reading ends after <paramref name="Wanted"/> joined rows.</param>
internal readonly record struct JoinWish(bool NeedsOrder, int? Leader = null, long Wanted = 0);

/// <param name="Rows">How many the join is expected to give.</param>
/// <param name="Lookup">The equality by which partners are searched; null: the table is read once.</param>
internal readonly record struct JoinStep(int Table, double Rows, double Cost, (Field Field, Expression Value)? Lookup);

/// <summary>Chooses the order of the tables. From each possible first table it adds the one that gives the fewest rows for the least work, and so on.</summary>
internal sealed class JoinOrder(BoundTable[] tables, TableSize[] sizes, JoinConditions conditions, JoinWish wish)
{
    /// <summary>Of many tables only the smallest are tried as the first.</summary>
    private const int MaxFirsts = 6;

    /// <summary>Estimates are rough, so the written order stays unless another is clearly cheaper.</summary>
    private const double Margin = 0.75;

    private readonly JoinCondition[][] _naming =
        [.. tables.Select((_, table) => conditions.Joining.Where(condition => ((condition.Tables >> table) & 1) != 0).ToArray())];

    public List<JoinStep> Choose()
    {
        var best = From(0, (joined, _) => BitOperations.PopCount(joined));
        var least = CostOf(best) * Margin;
        // An inner join owns only conditions that must stay where they were written.
        var isFixed = conditions.IsFixed || conditions.Joining.Exists(condition => condition.Owner is { } owner && conditions.Kinds[owner] == JoinKind.Inner);
        if (isFixed || !Threshold.CostForJoinOrder.IsReached(least, JoinCosts.Slight)) return best;
        var firsts = Enumerable.Range(0, tables.Length).Where(table => conditions.Kinds[table] == JoinKind.Inner);
        foreach (var first in firsts.OrderBy(table => table == wish.Leader ? 0 : sizes[table].Rows).Take(MaxFirsts))
            if (From(first, Cheapest) is var steps && CostOf(steps) is var cost && cost < least) (best, least) = (steps, cost);
        return best;
    }

    /// <summary>The conditions that can be tested once this table is joined to those.</summary>
    public IEnumerable<JoinCondition> Settled(int table, ulong joined) =>
        _naming[table].Where(condition => (condition.Tables & ~joined) == 1UL << table && (condition.Owner ?? table) == table);

    /// <summary>Of the conditions that decide about partners, the equalities between the table and those before it.</summary>
    public List<(Expression Left, Expression Right)> Keys(int table, ulong joined)
    {
        List<(Expression, Expression)> keys = [];
        foreach (var condition in Settled(table, joined))
            foreach (var side in condition.Owner is not null || conditions.Kinds[table] == JoinKind.Inner ? condition.Sides : [])
                if (side.RightTables == 1UL << table && (side.LeftTables & ~joined) == 0) keys.Add((side.Left, side.Right));
        return keys;
    }

    private List<JoinStep> From(int first, Func<ulong, double, int> next)
    {
        List<JoinStep> steps = [new(first, sizes[first].Rows, sizes[first].ReadingCost, null)];
        for (var joined = 1UL << first; steps.Count < tables.Length; joined |= 1UL << steps[^1].Table)
            steps.Add(Join(next(joined, steps[^1].Rows), joined, steps[^1].Rows));
        if (first != wish.Leader || steps[^1].Rows <= wish.Wanted) return steps;
        var (share, before) = (wish.Wanted / steps[^1].Rows, 1UL << first);
        steps[0] = steps[0] with { Rows = steps[0].Rows * share, Cost = Math.Min(steps[0].Cost, sizes[first].Records * share * JoinCosts.Fetch) };
        for (var place = 1; place < steps.Count; before |= 1UL << steps[place++].Table) steps[place] = Join(steps[place].Table, before, steps[place - 1].Rows);
        return steps;
    }

    private double CostOf(List<JoinStep> steps) => steps.Sum(step => step.Cost)
        + (wish.NeedsOrder && steps.Where((step, place) => step.Table != place).Any() ? steps[^1].Rows * JoinCosts.Sort : 0);

    /// <summary>A table that no condition connects with the joined ones comes only when there is no other.</summary>
    private int Cheapest(ulong joined, double rows)
    {
        var (best, least) = (-1, (IsAlone: true, Cost: double.PositiveInfinity));
        for (var table = 0; table < tables.Length; table++)
        {
            if (((joined >> table) & 1) != 0 || !MayFollow(table, joined)) continue;
            var step = Join(table, joined, rows);
            var cost = (step.Rows > rows && !Settled(table, joined).Any(), step.Cost + (step.Rows * JoinCosts.Fetch));
            if (best < 0 || cost.CompareTo(least) < 0) (best, least) = (table, cost);
        }
        return best;
    }

    private bool MayFollow(int table, ulong joined) =>
        Array.TrueForAll(_naming[table], condition => condition.Owner != table || (condition.Tables & ~joined) == 1UL << table);

    private JoinStep Join(int table, ulong joined, double leftRows)
    {
        var (size, keys, kind) = (sizes[table], Keys(table, joined), conditions.Kinds[table]);
        var share = keys.Count == 0 ? 1 : keys.Min(key => ShareOf(key.Left, key.Right, table));
        var pairs = Math.Min(1e100, leftRows * size.Rows * share);
        var rows = pairs * Math.Pow(0.5, Settled(table, joined).Count() - Math.Min(1, keys.Count));
        rows = Math.Max(rows, Math.Max(kind.HasFlag(JoinKind.Left) ? leftRows : 0, kind.HasFlag(JoinKind.Right) ? size.Rows : 0));
        var hashed = size.ReadingCost + (size.Rows * JoinCosts.Hold) + ((leftRows + pairs) * JoinCosts.Probe);
        // Of several equalities an index serves only one, which may fit most records. Then reading the table once is safer.
        var (value, searched) = keys.Find(key => key.Right is Field right && tables[table] is { Rows: null, Definition: var definition }
            && definition.Find(right.Name) is { } attribute && (attribute.IsPrimaryKey || (attribute.Indexed && keys.Count == 1)));
        if (searched is not Field field || kind.HasFlag(JoinKind.Right)) return new JoinStep(table, rows, hashed, null);
        var lookups = leftRows * (JoinCosts.Search(tables[table]) + (size.Records * ShareOf(value, field, table) * JoinCosts.Fetch));
        // A join that searches changes to reading the table when that is due, so in doubt it begins by searching.
        return new JoinStep(table, rows, Math.Min(lookups, hashed), lookups > 3 * hashed ? null : (field, value));
    }

    /// <summary>The share of all pairs that an equality keeps.</summary>
    private double ShareOf(Expression left, Expression right, int table)
    {
        var values = Math.Max(ValuesOf(left), ValuesOf(right));
        return 1 / Math.Max(1, values > 0 ? values : Math.Min(sizes[table].Records, sizes[BitOperations.Log2(JoinConditions.TablesOf(left))].Records) / 2);

        // Only the values of a key are known to differ. Where a constant has narrowed both sides, few of them are left.
        double ValuesOf(Expression side) => side is Field field && tables[field.Table] is { Rows: null } owner && owner.Definition.PrimaryKey == field.Name
            ? conditions.Narrowed.Contains(field.Slot) ? Math.Max(1, sizes[field.Table].Rows) : Math.Max(1, sizes[field.Table].Records) : 0;
    }
}
