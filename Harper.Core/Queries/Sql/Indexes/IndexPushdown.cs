using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Indexes;

/// <summary>Copies the conditions and the page of a query into the view or subquery that it reads, where indexes can serve them.</summary>
/// <param name="valueOf">Gives the expression behind a column of the view.</param>
internal sealed class IndexPushdown(BoundSelect view, Func<Field, Expression?> valueOf)
{
    private bool IsProjection => view is { Binder.Scope.Run.IsTyped: true, IsGrouped: false, Distinct: false, HasWindows: false };

    /// <summary>Other conditions stay outside, where they cannot fail for a row that the view drops.</summary>
    /// <param name="pushed">The conditions that were copied already.</param>
    public List<Expression> IndexedAmong(List<Expression> conditions, List<Expression> pushed)
    {
        if (!IsProjection) return [];
        var inner = conditions.Select(Inner).OfType<Expression>().ToList();
        var all = inner.Concat(pushed).Concat(Conditions.Split(view.Where).Where(condition => !Formulas.HasLatePart(condition)));
        var byTables = all.ToLookup(JoinConditions.TablesOf);
        var formulas = new Formulas(view.Binder.Scope.Run);
        return inner.FindAll(condition => JoinConditions.TablesOf(condition) is var tables && ulong.IsPow2(tables)
            && IndexConditions.Serves(view.Binder.Tables[ulong.Log2(tables)], condition, [.. byTables[tables]], formulas));
    }

    /// <summary>Null if the view must make all its rows.</summary>
    public TopRows? Inner(TopRows top)
    {
        if (!IsProjection || view.Order.Count > 0 || !view.Items.TrueForAll(item => Formulas.IsOfOneRow(item.Value))) return null;
        List<OrderTerm> order = [];
        foreach (var term in top.Order)
        {
            if (Inner(term.Value) is not { } value) return null;
            order.Add(term with { Value = view.AsStored(value) });
        }

        return top with { Order = order };
    }

    private Expression? Inner(Expression outer)
    {
        if (outer.Parts().OfType<Field>().Any(field => valueOf(field) is null)) return null;
        var inner = outer.Replace(part => part is Field field ? valueOf(field) : null);
        return Formulas.IsOfOneRow(inner) && !Formulas.HasLatePart(inner) ? inner : null;
    }
}
