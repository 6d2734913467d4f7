using System.Collections.Immutable;

namespace Harper.Core.Schema;

internal enum RoutineVolatility { Volatile, Stable, Immutable }

/// <summary><see cref="Table"/> is a column of RETURNS TABLE.</summary>
internal enum ParameterMode { In, Out, InOut, Variadic, Table }

/// <summary>A function or a procedure (ADR 53).</summary>
/// <param name="Id">Tells overloads apart, and survives CREATE OR REPLACE and renames.</param>
internal sealed record RoutineDeclaration(string Name, string Id) : Declaration(Name)
{
    public bool IsProcedure { get; init; }

    public ImmutableArray<RoutineParameter> Parameters { get; init; } = [];

    /// <summary>With output parameters it is <c>record</c>, or the type of a function's only one.</summary>
    public RoutineType Result { get; init; } = new("void");

    public bool ReturnsSet { get; init; }

    public string Language { get; init; } = "sql";

    public string Body { get; init; } = "";

    /// <summary>The body begins with RETURN or BEGIN ATOMIC, and was not written as a string.</summary>
    public bool HasStandardBody { get; init; }

    /// <summary>The tables, views and types that a standard body depends on.</summary>
    public ImmutableArray<string> Relations { get; init; } = [];

    /// <summary>The columns of those tables that it depends on. Null if they are unknown, so that all count.</summary>
    public ImmutableArray<RoutineColumn>? Columns { get; init; }

    public RoutineVolatility Volatility { get; init; }

    /// <summary>It is STRICT.</summary>
    public bool SkipsNulls { get; init; }

    public bool IsSecurityDefiner { get; init; }

    /// <summary>The user whose rights SECURITY DEFINER gives.</summary>
    public string Owner { get; init; } = "";

    /// <summary>Who may call it besides its owner and super users. An empty name is PUBLIC, and so is null.</summary>
    public ImmutableArray<string>? Grantees { get; init; }

    public ImmutableArray<RoutineSetting> Settings { get; init; } = [];

    // These four only advise PostgreSQL's planner, and are kept for dumps.
    public bool IsLeakproof { get; init; }

    public string Parallel { get; init; } = "unsafe";

    public double? Cost { get; init; }

    public double? Rows { get; init; }

    internal override string RowKey => $"routine/{Id}";

    internal override string ExtendedFeature => IsProcedure ? "a procedure" : "a function";

    internal override IEnumerable<string> RequiredRoutines =>
        Parameters.Select(parameter => parameter.Default).Append(HasStandardBody ? Body : null).SelectMany(RoutineReferences.IdsIn);

    internal IEnumerable<RoutineParameter> Inputs => Parameters.Where(parameter => parameter.IsInput);

    internal IEnumerable<RoutineParameter> Outputs => Parameters.Where(parameter => parameter.IsOutput);

    internal bool ReturnsTrigger => Result is { Name: "trigger", IsUserDefined: false };

    internal string Kind => IsProcedure ? "procedure" : "function";

    internal bool MayBeCalledBy(string? user) =>
        Grantees is not { } grantees || grantees.Contains("") || (user is not null && (user == Owner || grantees.Contains(user)));
}

/// <param name="Name">Empty if it has none.</param>
/// <param name="Default">In PostgreSQL's dialect.</param>
internal sealed record RoutineParameter(string Name, RoutineType Type, ParameterMode Mode = ParameterMode.In, string? Default = null)
{
    internal bool IsInput => Mode is ParameterMode.In or ParameterMode.InOut or ParameterMode.Variadic;

    internal bool IsOutput => Mode is ParameterMode.Out or ParameterMode.InOut or ParameterMode.Table;
}

/// <param name="Name">As in <c>pg_type</c>, or the stored name of a type, table or view of the same database.</param>
internal sealed record RoutineType(string Name, bool IsArray = false, bool IsUserDefined = false);

internal sealed record RoutineColumn(string Table, string Name);

internal sealed record RoutineSetting(string Name, string Value);
