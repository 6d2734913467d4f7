namespace Harper.Core.Sql.Syntax;

/// <summary>
/// A constant of a cached statement that has a new value in each execution: a parameter, or what is folded from parameters and
/// stable functions (ADR 48). The planner sees it as a literal.
/// </summary>
internal sealed record Placeholder(int At, PlaceholderSlot Slot) : Expression(At)
{
    public Literal ToLiteral() => new(At, Slot.Value) { SqlType = SqlType };
}

/// <summary>Holds the value of the current execution.</summary>
internal sealed class PlaceholderSlot
{
    public object? Value { get; set; }
}
