using Harper.Core.Schema;

namespace Harper.Core.Sql.Syntax;

/// <param name="At">The offset in the statement, for errors.</param>
internal abstract record Expression(int At)
{
    public virtual int Depth => 1;

    /// <summary>The kind of a bound value. That of a constant mostly follows from its value.</summary>
    public TimeKind Time { get; init; }

    /// <summary>The kind of the elements, if the value is a list.</summary>
    public TimeKind Elements { get; init; }

    /// <summary>The type that a schema declares for a bound value; null: none.</summary>
    public FieldType? Declared { get; init; }

    /// <summary>The type that PostgreSQL's dialect has inferred. Null in the other dialect, and in what the planner adds.</summary>
    public Postgres.PgType? SqlType { get; init; }

    /// <summary>This expression and all within it.</summary>
    public IEnumerable<Expression> Parts()
    {
        var open = new Stack<Expression>([this]);
        while (open.TryPop(out var part))
        {
            yield return part;
            foreach (var argument in (part as Call)?.Arguments ?? []) open.Push(argument);
        }
    }

    /// <summary>This expression with other parts. A part for which the function gives null stays, and is searched further.</summary>
    public Expression Replace(Func<Expression, Expression?> other) =>
        other(this) ?? (this is Call call ? call with { Arguments = Array.ConvertAll(call.Arguments, argument => argument.Replace(other)) } : this);

    /// <summary>Whether two bound expressions say the same, wherever they stand.</summary>
    public bool IsSameAs(Expression other) => (this, other) switch
    {
        (Literal one, Literal another) => Likeness.Holds(one.Value, another.Value),
        (Placeholder one, Placeholder another) => one.Slot == another.Slot,
        (Field one, Field another) => one.Slot == another.Slot,
        (Call one, Call another) => one.Name == another.Name && one.Distinct == another.Distinct
            && (Equals(one.Detail, another.Detail) || Nesting.SubSelect.CallSameFunction(one, another))
            && one.Arguments.Length == another.Arguments.Length
            && one.Arguments.Zip(another.Arguments).All(pair => pair.First.IsSameAs(pair.Second)),
        _ => false,
    };
}

/// <summary>A value that stands in the statement or came as a parameter.</summary>
internal sealed record Literal(int At, object? Value) : Expression(At)
{
    /// <summary>The text stands in double quotes, and the binder has yet to decide whether it names a column.</summary>
    public bool MayBeName { get; init; }
}

/// <summary>A column as it was written.</summary>
/// <param name="Table">Nothing, an alias or a table, or a database and a table.</param>
/// <param name="Name">Null: the asterisk.</param>
internal sealed record Column(int At, string[] Table, string? Name) : Expression(At)
{
    public override string ToString() => string.Join('.', Table.Append(Name ?? "*"));
}

/// <summary>A column that is bound to an attribute.</summary>
/// <param name="Table">The number of its table in the statement.</param>
/// <param name="Slot">The place of its value in a row.</param>
/// <param name="Type">The declared type; null: none.</param>
internal sealed record Field(int At, int Table, int Slot, string Name, string? Type) : Expression(At);

/// <summary>A function or an operator, with its name in capitals.</summary>
internal sealed record Call(int At, string Name, Expression[] Arguments, bool Distinct = false) : Expression(At)
{
    /// <summary>What a call has besides its arguments: a sub-select, a window or an order.</summary>
    public object? Detail { get; init; }

    /// <summary>The function of a typed statement; null: the name tells which.</summary>
    public Functions.SqlFunction? Function { get; init; }

    /// <summary>Rewrites this call for the current values of its placeholders, into a form that indexes can serve.</summary>
    public Func<Call, Expression>? Specialize { get; init; }

    /// <summary>The entry of the function catalog. Null for an aggregate, a subquery, and syntax such as AND or CASE.</summary>
    public Functions.SqlFunction? Definition => Function ?? Functions.SqlFunction.Find(Name);

    public Functions.Intrinsic Intrinsic => Function?.Intrinsic ?? Functions.Intrinsic.None;

    /// <summary>LIKE, NOT LIKE or ILIKE of PostgreSQL's dialect.</summary>
    public bool IsTypedLike => Intrinsic is Functions.Intrinsic.Like or Functions.Intrinsic.NotLike or Functions.Intrinsic.ILike;

    /// <summary>The first argument is compared with each of the others.</summary>
    public bool IsComparison => Name is "=" or "<>" or "<" or "<=" or ">" or ">=" or "BETWEEN" or "IN";

    public override int Depth { get; } = 1 + (Arguments.Length == 0 ? 0 : Arguments.Max(argument => argument.Depth));
}
