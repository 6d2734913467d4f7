namespace Harper.Core.Sql.Syntax;

/// <summary>What stands in FROM in place of a table.</summary>
internal abstract record Relation;

internal sealed record Derived(SelectStatement Query) : Relation;

/// <summary>SELECTs that are combined from left to right. The operator of the first part means nothing.</summary>
internal sealed record Compound(List<CompoundPart> Parts) : Relation;

/// <param name="Operator">UNION, EXCEPT or INTERSECT.</param>
internal sealed record CompoundPart(int At, string Operator, bool All, SelectStatement Query);

/// <summary>Rows that a dialect makes by itself. They may read the columns of an outer SELECT.</summary>
internal sealed record Provided(Func<Nesting.SelectScope, Planning.RowSource> Bind) : Relation
{
    /// <summary>May give a stored table that has the same rows, and is planned in their place.</summary>
    public Func<TableSource?>? AsTable { get; init; }
}

internal sealed record ValuesList(List<List<Expression>> Rows) : Relation;

/// <summary>GENERATE_SERIES.</summary>
/// <param name="Arguments">The first and the last value and the step. For times the step is months and milliseconds.</param>
internal sealed record Series(List<Expression> Arguments) : Relation;

/// <summary>A name that WITH gives to a SELECT.</summary>
internal sealed record CommonTable(int At, string Name, List<string> Columns, SelectStatement Query, bool MayRecur);
