namespace Harper.Core.Operations;

/// <summary>The optional fields of a SQL error or notice.</summary>
internal sealed record SqlDiagnostics
{
    public static readonly SqlDiagnostics None = new();

    public string? Detail { get; init; }

    public string? Hint { get; init; }

    /// <summary>The call stack of functions and statements, one per line, innermost first.</summary>
    public string? Context { get; init; }

    public string? Schema { get; init; }

    public string? Table { get; init; }

    public string? Column { get; init; }

    public string? DataType { get; init; }

    public string? Constraint { get; init; }

    /// <summary>A user's RAISE has chosen the SQLSTATE.</summary>
    public bool IsRaised { get; init; }

    public int Length => ((string?[])[Detail, Hint, Context, Schema, Table, Column, DataType, Constraint]).Sum(text => text?.Length ?? 0);
}
