using Harper.Core.Identity;

namespace Harper.Core.Sql.Syntax;

internal abstract record Statement
{
    public List<CommonTable> With { get; init; } = [];
}

internal sealed record SelectStatement(List<SelectItem> Items, List<TableSource> From, Expression? Where) : Statement
{
    /// <summary>It only reads the query that was written in parentheses.</summary>
    public bool IsInParentheses { get; init; }

    public bool Distinct { get; init; }

    /// <summary>Of the rows that agree in these values only the first is kept.</summary>
    public List<Expression> DistinctOn { get; init; } = [];

    /// <summary>Where the word ALL was read as the opposite of DISTINCT.</summary>
    public List<SqlToken> Quantifiers { get; init; } = [];

    public List<Expression> GroupBy { get; init; } = [];

    /// <summary>In a typed statement, the types of the first expressions of <see cref="GroupBy"/>.</summary>
    public Postgres.PgType?[] GroupTypes { get; init; } = [];

    /// <summary>The stored columns from which grouped columns are computed. A subquery takes these as its arguments, from any row of the group.</summary>
    public List<Expression> GroupInputs { get; init; } = [];

    public Expression? Having { get; init; }

    public List<(string Name, Window Window)> Windows { get; init; } = [];

    public List<OrderTerm> OrderBy { get; init; } = [];

    public long? Limit { get; init; }

    public long Offset { get; init; }
}

/// <param name="Columns">The attributes that are written.</param>
internal abstract record WriteStatement(TableSource Table, List<string> Columns) : Statement;

/// <param name="Query">Gives the rows in place of <paramref name="Rows"/>.</param>
internal sealed record InsertStatement(TableSource Table, List<string> Columns, List<List<Expression>> Rows, SelectStatement? Query) : WriteStatement(Table, Columns);

/// <summary>An UPDATE, or without columns a DELETE.</summary>
internal sealed record ChangeStatement(TableSource Table, List<string> Columns, List<Expression> Values, Expression? Where, long? Limit) : WriteStatement(Table, Columns);

/// <param name="Name">Its name in the answer.</param>
internal sealed record SelectItem(Expression Value, string Name)
{
    /// <summary>Only a typed statement has one.</summary>
    public Postgres.PgType? SqlType { get; init; }
}

/// <summary>The sides of a join whose rows are kept when they have no partner.</summary>
[Flags]
internal enum JoinKind : byte { Inner = 0, Left = 1, Right = 2, Full = Left | Right }

internal sealed record TableSource(int At, DatabaseName Database, TableName Table, string? Alias = null, JoinKind Join = JoinKind.Inner, Expression? On = null)
{
    /// <summary>The database was written, so the name is none that WITH gives.</summary>
    public bool HasDatabase { get; init; }

    /// <summary>Stands in place of a table, whose name then only serves EXPLAIN.</summary>
    public Relation? Rows { get; init; }

    /// <summary>New names for the first columns of <see cref="Rows"/>.</summary>
    public List<string> Columns { get; init; } = [];

    public List<string> Using { get; init; } = [];

    /// <summary>What the transaction has written to the stored table; null: nothing.</summary>
    public Running.UncommittedRows? Uncommitted { get; init; }
}

internal sealed record OrderTerm(Expression Value, Direction Direction)
{
    /// <summary>The statement says where nulls go.</summary>
    public bool StatesNulls { get; init; }
}

internal readonly record struct Direction(bool Descending, bool NullsLast);
