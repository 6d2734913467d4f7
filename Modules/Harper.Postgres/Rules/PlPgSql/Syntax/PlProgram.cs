using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>The parsed body of a function, procedure or DO block. It depends on no catalog, so all sessions share it (ADR 54).</summary>
/// <param name="Variables">By slot. The parameters come first, then FOUND, then the variables of a trigger.</param>
/// <param name="Fragments">By <see cref="PlSql.Index"/>.</param>
internal sealed record PlProgram(PlStatement.Block Body, List<PlVariable> Variables, List<PlSql> Fragments)
{
    public required PlVariable Found { get; init; }

    /// <summary>It has dynamic SQL, cursors, notices or transaction control.</summary>
    public bool UsesSession { get; init; }
}

internal sealed class PlVariable(string name, int slot, PlTypeName type)
{
    public string Name => name;

    public int Slot => slot;

    public PlTypeName Type => type;

    public int Line { get; set; }

    public bool IsConstant { get; set; }

    /// <summary>A column of the same name is no conflict.</summary>
    public bool YieldsToColumns { get; set; }

    public bool IsNotNull { get; set; }

    public PlSql? Default { get; set; }

    /// <summary>Set for a bound cursor.</summary>
    public PlCursorQuery? Cursor { get; set; }
}

internal sealed record PlCursorQuery(List<PlVariable> Parameters, PlSql Query, bool IsForwardOnly);

/// <summary>The type of a variable as it was declared.</summary>
/// <param name="IsRow">Null if only the catalog can tell.</param>
internal abstract record PlTypeName(bool? IsRow)
{
    public sealed record Named(PgType Type, params int[] Sizes) : PlTypeName(Type.Path is null ? Type.Form == PgForm.Record : null);

    public sealed record OfColumn(PgName[] Path) : PlTypeName(IsRow: null);

    public sealed record OfRow(PgName[] Table) : PlTypeName(IsRow: true);

    public sealed record OfVariable(PlVariable Variable) : PlTypeName(Variable.Type.IsRow);

    /// <summary>The type comes with the value, as for a parameter.</summary>
    public sealed record Supplied(bool? IsRow) : PlTypeName(IsRow);
}

/// <summary>A SQL statement within a body. An expression is a SELECT of that expression.</summary>
/// <param name="references">What its parameters stand for.</param>
internal sealed class PlSql(int index, string text, PgStatement? parsed, PlReference[] references)
{
    public int Index => index;

    public string Text => text;

    public PlReference[] References => references;

    public bool IsExpression { get; init; }

    /// <summary>SQL that is valid but not supported fails only if it is reached.</summary>
    public OperationError? Refusal { get; init; }

    public PgStatement Statement => parsed ?? throw Refusal!.WithDiagnostics(SqlDiagnostics.None);

    /// <summary>The only item of a SELECT that has no other clause and names no table.</summary>
    public PgTerm? Term { get; } = parsed is PgStatement.Read
    {
        Tables: [],
        UsesSequences: false,
        Query: PgQuery.Select { IsBare: true, From: null, Where: null, Having: null, Distinct: null, Groups: [], Windows: [], Items: [var item] },
    } && item.Value is not PgTerm.Star ? item.Value : null;
}

/// <summary>A variable, or one field of it.</summary>
/// <param name="MayBeColumn">The name may turn out to be a column, so a missing field is no error yet.</param>
internal readonly record struct PlReference(PlVariable Variable, PgName? Field = null, bool MayBeColumn = false);

/// <summary>The left side of an assignment.</summary>
internal sealed record PlTarget(PlVariable Variable, params PlSelector[] Path);

/// <summary>Either a field or a subscript.</summary>
internal sealed record PlSelector(PgName Field, PlSql? Subscript = null);

internal sealed record PlInto(List<PlTarget> Targets, bool NeedsOneRow);

/// <param name="Using">Not null: <paramref name="Sql"/> is an expression that gives the text of the statement.</param>
internal sealed record PlQuery(PlSql Sql, List<PlSql>? Using = null);
