using Harper.Core.Search;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using Harper.Core.Vectors;

namespace Harper.Core.Sql.Planning;

/// <summary>Hands <c>ORDER BY VECTOR_DISTANCE(...) LIMIT n</c> over one table to its index of vectors.</summary>
internal static class NearOrder
{
    /// <summary>Whoever sorts by distance wants the nearest first, so rows without a vector come last unless the statement says otherwise.</summary>
    public static OrderTerm WithNullsLast(OrderTerm term) => term is { Value: Call { Name: VectorFunctions.Distance }, StatesNulls: false }
        ? term with { Direction = term.Direction with { NullsLast = true } } : term;

    /// <summary>The search that gives the rows in their order; null: no index of vectors can.</summary>
    public static SearchQuery? QueryOf(SelectPlan plan, BoundSelect select)
    {
        if (plan is not { Tables: [var table], Limit: { } limit, AfterJoins: null, AfterGroups: null }
            || select is not { IsGrouped: false, Distinct: false, HasWindows: false, Order: [{ Direction: { Descending: false, NullsLast: true } } first, ..] }
            || !select.Order.Skip(1).All(term => term is { Value: Field field, Direction.Descending: false } && field.Name == table.Table.Definition.PrimaryKey)
            || DistanceOf(first.Value, table.Table, new Formulas(table.Run)) is not { } distance) return null;
        var within = Bounds(select.Where, first.Value).DefaultIfEmpty(double.PositiveInfinity).Min();
        var wanted = (int)Math.Min(int.MaxValue, (double)limit + plan.Offset);
        return table.Query with
        {
            Sort = [NearSearch.Term(distance, descending: false)],
            MissingLast = true,
            AnyOrder = false,
            Expected = wanted,
            Limit = plan.Filter is null && (table.Filter is null || table.Query.Condition is { IsExact: true }) ? wanted : null,
            Near = new NearSearch(distance, within, IsOrder: true) { KeepsOthers = double.IsPositiveInfinity(within) },
        };
    }

    private static DistanceTo? DistanceOf(Expression order, BoundTable table, Formulas formulas)
    {
        if (order is not Call { Name: VectorFunctions.Distance, Arguments: [Field field, .. var others] } || !others.All(Formulas.IsConstant)) return null;
        var measure = others is [_, var named] ? VectorMeasures.Find(formulas.Constant(named, named) as string) : VectorMeasure.Cosine;
        if (measure is null || measure != VectorDeclarations.Find(table.Definition, field.Name)) return null;
        try
        {
            return VectorFunctions.VectorOf(formulas.Constant(others[0], others[0])) is { } target ? new DistanceTo([field.Name], target, measure.Value) : null;
        }
        catch (FormatException)
        {
            // The function itself refuses the target, with its place in the statement.
            return null;
        }
    }

    /// <summary>The distances beyond which WHERE takes no row.</summary>
    private static IEnumerable<double> Bounds(Expression? condition, Expression distance) => condition switch
    {
        Call { Name: "AND" } all => all.Arguments.SelectMany(part => Bounds(part, distance)),
        Call { Name: "<" or "<=", Arguments: [var left, Literal { Value: double bound }] } when left.IsSameAs(distance) => [bound],
        _ => [],
    };
}
