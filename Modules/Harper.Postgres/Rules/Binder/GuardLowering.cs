using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>
/// Adds to a SELECT the conditions that are true, or fail for a value that does not fit its column. Earlier releases run these only in blocks.
/// So a summary tests a few aggregates of each group, which the holders take from the very records that they add up.
/// </summary>
internal sealed class GuardLowering(PgLowering statement)
{
    /// <summary>The columns with a guard, by the alias of their stored table.</summary>
    private readonly Dictionary<string, Guarded[]> _sources = [];

    public void Add(TableUse use, IEnumerable<PgColumn> columns) =>
        _sources[use.Alias] = [.. columns.Select(column => new Guarded(use.Stored(column.Name), column.Type, column.Guard!))];

    public bool Covers(string alias) => _sources.ContainsKey(alias);

    /// <summary>A condition with the guards of each row of its sources.</summary>
    public Expression? OfRows(IEnumerable<TableSource> sources, Expression? where) => Before(Of(sources).Select(one => Fits(one, one.Value)), where);

    public SelectStatement AddedTo(SelectStatement query, PgQuery.Select written)
    {
        var guards = Of(query.From).ToLookup(one => ReferenceEquals(one.Guard.Summary, written));
        if (!guards.Contains(true)) return query with { Where = OfRows(query.From, query.Where) };

        // No index serves the condition of a summary, so it may as well let the misfits through to their guards.
        var where = query.Where is null ? null : Call("OR", [.. guards[true].Select(IsMisfit), query.Where]);
        if (!IsGrouped(query) && written.Distinct is [] && query.Items.TrueForAll(item => item.Value is Column column && Covers(column.Table[0])))
            query = query with { GroupBy = query.Items.ConvertAll(item => item.Value) };
        return !IsGrouped(query) ? query with { Where = OfRows(query.From, where) } : query with
        {
            Where = Before(guards[false].Select(one => Fits(one, one.Value)), where),
            Having = Before(guards[true].SelectMany(Witnesses, Fits), query.Having),
        };
    }

    public static bool IsGrouped(SelectStatement query) => query is not { GroupBy: [], Having: null }
        || query.Items.SelectMany(item => item.Value.Parts()).OfType<Call>()
            .Any(call => call.Detail is not CallClauses { Over: not null } && Aggregates.Is(call));

    /// <summary>Values are ordered by their sorts, so one of these is a misfit if a group has any.</summary>
    private static IEnumerable<Expression> Witnesses(Guarded column)
    {
        yield return Call("MIN", column.Value);
        yield return Call("MAX", column.Value);
        if (column.Type.Form == PgForm.Whole) yield return Call("MAX", Call("CASE", HasFraction(column), column.Value, new Literal(0, null)));
    }

    /// <summary>A value is neither less nor greater than one of another sort.</summary>
    private static Expression IsMisfit(Guarded column)
    {
        var usual = new Literal(0, column.Type.Form switch { PgForm.Text => "", PgForm.Truth => false, _ => 0d });
        var isForeign = Call("AND", IsNull(Call("<", column.Value, usual)), Call("NOT", IsNull(column.Value)));
        return column.Type.Form == PgForm.Whole ? Call("OR", isForeign, HasFraction(column)) : isForeign;
    }

    private static Call HasFraction(Guarded column) => Call("<>", Call("%", column.Value, new Literal(0, 1d)), new Literal(0, 0d));

    private static Call IsNull(Expression value) => Call("IS", value, new Literal(0, null));

    private static Call Call(string name, params Expression[] arguments) => new(0, name, arguments);

    private static Expression? Before(IEnumerable<Expression> guards, Expression? condition) =>
        guards.ToList() is [_, ..] some ? Conditions.All(some.Concat(Conditions.Split(condition))) : condition;

    private IEnumerable<Guarded> Of(IEnumerable<TableSource> sources) => sources.SelectMany(source => _sources.GetValueOrDefault(source.Alias ?? "") ?? []);

    private Expression Fits(Guarded column, Expression value)
    {
        var fits = statement.Compute(0, "fits", PgType.Bool, Check, new Typed(value, column.Type)).Value;
        return fits is Call { Function: { } check } call ? call with { Function = check with { Accepts = column.Guard.Accepts } } : fits;

        object? Check(object?[] given)
        {
            if (given[0] is { } stored) column.Guard.Check(stored);
            return true;
        }
    }

    private sealed record Guarded(Expression Value, PgType Type, ColumnGuard Guard);
}
