using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>The rows of a LATERAL join. If each row on the left gives one at least, a page that is ordered by the left needs only the first of these.</summary>
/// <param name="left">Its first columns are the lists of partners.</param>
/// <param name="keepsLeft">It is a left join.</param>
internal sealed class LateralRows(SelectStatement left, int lists, bool keepsLeft, string alias)
{
    private readonly Dictionary<string, Typed> _handed = [];

    /// <summary>The WHERE of the statement, if all of it is tested on the left.</summary>
    public PgTerm? Tested { get; init; }

    /// <summary>No row on the left has more than one partner, so the left can skip rows too.</summary>
    public bool HasOnePartner { get; init; }

    public Provided Rows => field ??= new(scope => MadeRows.Expanded(left, lists, least: keepsLeft ? 1 : 0).Bind(scope));

    /// <summary>Hands the page of a query on to the LATERAL joins with which its FROM begins, and returns what is left of the query.</summary>
    public static SelectStatement Page(SelectStatement query, PgTerm? where, PgLowering statement)
    {
        if (query is not { Limit: > 0, GroupBy: [], Having: null, Distinct: false, DistinctOn: [], From: [{ Rows: { } first }, ..] }) return query;
        if (!statement.Laterals.TryGetValue(first, out var lateral) || query.From.Skip(1).Any(source => source.Join != JoinKind.Left)) return query;
        return (where is null || ReferenceEquals(where, lateral.Tested))
            && !query.Items.SelectMany(item => item.Value.Parts()).OfType<Call>().Any(call => Aggregates.Is(call) || call.Detail is CallClauses)
            ? lateral.Paged(query, where, statement) : query;
    }

    /// <summary>Makes a value of the left a column of these rows, and returns its name.</summary>
    public string HandOn(Typed value)
    {
        var name = Lowered.Add(left.Items, value.Value);
        _handed[name] = value;
        return name;
    }

    private SelectStatement Paged(SelectStatement query, PgTerm? where, PgLowering statement)
    {
        if (!keepsLeft) return query;
        var order = new List<OrderTerm>();
        foreach (var term in query.OrderBy)
        {
            if (OnLeft(term.Value is Literal { Value: double place } ? query.Items[(int)place - 1].Value : term.Value) is not { } value) return query;
            order.Add(term with { Value = value });
        }

        var skipped = HasOnePartner && query.From.Count == 1 ? query.Offset : 0;
        left = Page(left with { OrderBy = order, Limit = query.Limit + query.Offset - skipped, Offset = skipped }, where, statement);
        return query with { Offset = query.Offset - skipped };
    }

    /// <summary>Null: the value needs more than the row on the left.</summary>
    private Expression? OnLeft(Expression value)
    {
        if (!Formulas.IsOfOneRow(value) || value.Parts().Any(part => part is Column && Handed(part) is null)) return null;
        var own = Handed(value) is { } column ? (StoredTerms.InOrder(column) ?? column).Value : value.Replace(part => Handed(part)?.Value);
        return own is Literal or Placeholder ? null : own;
    }

    private Typed? Handed(Expression part) => part is Column { Table: [var table], Name: { } name } && table == alias ? _handed.GetValueOrDefault(name) : null;
}
