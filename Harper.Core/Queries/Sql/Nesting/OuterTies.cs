using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>The conditions of a sub-select, by how they depend on the outer row.</summary>
internal sealed class OuterTies
{
    private readonly BoundSelect _select;
    private readonly BoundTable[] _tables;

    public OuterTies(BoundSelect select)
    {
        (_select, _tables) = (select, select.Binder.Tables);
        foreach (var condition in Conditions.Split(select.Where).SelectMany(WithImplied))
        {
            if (IsFixed(condition)) Fixed.Add(condition);
            else if (condition is not Call { Name: "=", Arguments: [var left, var right] }) Varying.Add(condition);
            else if (IsFixed(left) && IsOuter(right)) Equal.Add((left, right));
            else if (IsFixed(right) && IsOuter(left)) Equal.Add((right, left));
            else Varying.Add(condition);
        }
    }

    public List<(Expression Inner, Expression Outer)> Equal { get; } = [];

    /// <summary>Those that are the same for all outer rows.</summary>
    public List<Expression> Fixed { get; } = [];

    public List<Expression> Varying { get; } = [];

    /// <summary>A column of an equality that has an index; null: there is none.</summary>
    public Field? Searched => Equal.Select(pair => pair.Inner).OfType<Field>().FirstOrDefault(inner => TableSizes.IsIndexed(_tables[inner.Table], inner));

    /// <summary>A table in which an index finds the rows for the outer row, although no column is <see cref="Searched"/>.</summary>
    public BoundTable? LookedUp => Searched is not null ? null
        : _tables.Where((table, number) => Indexes.IndexLookup.Find(table, number, ConditionsOn(number), _select.Binder.Scope.Run) is not null)
            .FirstOrDefault();

    public static bool IsFixed(Expression value) => !OuterValues.IsIn(value) && !JoinConditions.IsVolatile(value);

    private IEnumerable<Expression> ConditionsOn(int table) =>
        Conditions.Split(_select.Where).Where(condition => JoinConditions.TablesOf(condition) == 1UL << table);

    private static bool IsOuter(Expression value) => !value.Parts().Any(part => part is Field || Formulas.IsVolatile(part));

    private static IEnumerable<Expression> WithImplied(Expression condition) =>
        condition is Call { Name: "OR" } any && !IsFixed(any) ? Alternatives.Implied(any).Append(any) : [condition];
}
