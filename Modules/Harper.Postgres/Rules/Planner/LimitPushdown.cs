using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Copies ORDER BY and LIMIT into the view or subquery that a query reads, where an index can end the scan early.</summary>
internal static class LimitPushdown
{
    /// <param name="query">It has no volatile call, whose results would depend on the order.</param>
    public static SelectStatement Apply(SelectStatement query)
    {
        if (query is not { Limit: > 0, OrderBy: [_, ..], Where: null, From: [{ Rows: Derived { Query: var inner } } source] }) return query;
        if (inner is not { Limit: null, Offset: 0, OrderBy: [] } || !IsProjection(query) || !IsProjection(inner)) return query;
        List<OrderTerm> order = [];
        foreach (var term in query.OrderBy)
        {
            var key = term.Value is Literal { Value: double position } ? query.Items[(int)position - 1].Value : term.Value;
            if (key is not Column { Table: [var alias] } column || alias != source.Alias) return query;
            if (inner.Items.Find(item => item.Name == column.Name)?.Value is not Column stored) return query;
            order.Add(term with { Value = stored });
        }
        var limited = Apply(inner with { OrderBy = order, Limit = query.Limit + query.Offset });
        return query with { From = [source with { Rows = new Derived(limited) }] };
    }

    public static bool IsProjection(SelectStatement query) => query is { GroupBy: [], Having: null, Distinct: false, DistinctOn: [] }
        && !query.Items.SelectMany(item => item.Value.Parts()).OfType<Call>().Any(call => Aggregates.Is(call) || call.Detail is CallClauses);
}
