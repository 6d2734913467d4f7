namespace Harper.Core.Operations;

/// <summary>The constraint of a table that a write has broken, in the parts that programs read.</summary>
internal sealed record Violation(string Database, string Table)
{
    public string? Column { get; init; }

    public string? Constraint { get; init; }

    /// <summary>A sentence with the values. It is left out where the caller may not read them.</summary>
    public string? Detail { get; init; }
}
