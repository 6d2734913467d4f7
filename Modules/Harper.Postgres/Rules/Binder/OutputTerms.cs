using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Lowers the terms of ORDER BY, GROUP BY and DISTINCT ON, which may name a column of the answer or give its number.</summary>
internal sealed class OutputTerms(PgScope scope, List<PgOutput> outputs)
{
    /// <param name="isDistinct">The engine must then sort by the columns themselves.</param>
    public List<(Typed Value, Direction Direction)> Order(List<PgOrder> order, bool isDistinct = false)
    {
        Func<Typed, Typed> keyOf = isDistinct ? Comparisons.Ordered : new Comparisons(scope).SortKey;
        return order.ConvertAll(term => (keyOf(Lower(term.Value, "ORDER BY")), term.Direction));
    }

    public Typed Lower(PgTerm term, string clause)
    {
        if (term is PgTerm.Constant constant)
        {
            if (constant.Value is not double place) throw PgError.Syntax($"non-integer constant in {clause}", term.At);
            return outputs.ElementAtOrDefault((int)place - 1)?.Value ?? throw PgError.Of("42P10", $"{clause} position {place} is not in select list", term.At);
        }

        // GROUP BY prefers a column of a table to one of the answer.
        var path = (term as PgTerm.Named)?.Path ?? (term as PgTerm.Parameter)?.Path;
        if (path is not [var name] || name.Among(outputs, output => output.Name) is not [var first, ..] named
            || ((clause == "GROUP BY" || first.Name != name.Value) && name.Among(scope.Names.Columns, column => column.Name).Count > 0))
            return scope.Lower(term);
        return named.TrueForAll(other => other.Value.IsSameAs(first.Value)) ? first.Value
            : throw PgError.Of("42702", $"{clause} \"{name}\" is ambiguous", term.At);
    }

    /// <summary>From 1; 0: the answer has no such column.</summary>
    public int PlaceOf(Typed value)
    {
        scope.Statement.Run.Host.CheckDeadline();

        // Two volatile columns can look the same and have different values.
        var own = value.IsVolatile ? outputs.FindIndex(output => ReferenceEquals(output.Value, value)) : -1;
        return (own >= 0 ? own : outputs.FindIndex(output => output.Value.IsSameAs(value))) + 1;
    }

    /// <summary>The output column that has this value, or else the value itself.</summary>
    public Typed Shared(Typed value) => PlaceOf(value) is > 0 and var place ? outputs[place - 1].Value : value;

    /// <summary>The engine reads a bare constant as the number or the name of a column.</summary>
    public Expression Engine(Typed value) => PlaceOf(value) is > 0 and var place ? new Literal(value.At, (double)place)
        : value.Value is Literal or Placeholder ? new Call(value.At, "COALESCE", [value.Value]) : value.Value;

    public List<OrderTerm> Engine(IEnumerable<(Typed Value, Direction Direction)> order) =>
        [.. order.Select(term => new OrderTerm(Engine(term.Value), term.Direction) { StatesNulls = true })];
}
