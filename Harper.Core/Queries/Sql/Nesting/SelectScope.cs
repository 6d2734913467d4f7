using System.Collections.Immutable;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>What a SELECT can name besides its own tables.</summary>
internal sealed record SelectScope(StatementState State)
{
    public SqlRun Run => State.Run;

    public ImmutableDictionary<string, CommonRows> Common { get; init; } = ImmutableDictionary<string, CommonRows>.Empty;

    /// <summary>The columns of the SELECT in whose expression this one stands; null: it stands in none.</summary>
    public OuterValues? Outer { get; init; }

    /// <summary>The name from WITH RECURSIVE whose last round this SELECT may read, or whose rounds its FROM makes.</summary>
    public CommonRows? Recurring { get; init; }

    /// <summary>This SELECT is read again for each round of a recursion.</summary>
    public bool IsInRound { get; init; }

    /// <summary>A write or an IN depends on the values of this SELECT, so a misspelt column in double quotes must not pass for a text.</summary>
    public bool ChecksWords { get; init; }

    /// <summary>Binds the names of a WITH, also unused ones, so that the role is asked for all that a statement names.</summary>
    public SelectScope With(List<CommonTable> tables) =>
        tables.Aggregate(this, (scope, table) => scope with { Common = scope.Common.SetItem(table.Name, new CommonRows(table, scope)) });
}
