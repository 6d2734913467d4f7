using System.Numerics;
using Harper.Core.Search;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>Puts each condition at the earliest step that can check it, and chooses how each table is joined. Tables are joined in the order of the statement.</summary>
internal static class JoinPlanner
{
    /// <summary>In a set of tables: the expression gives another value each time, so it must stay where it was written.</summary>
    private const ulong Chance = 1UL << 63;

    public static (TablePlan[] Tables, Formula? Filter) Plan(ColumnBinder binder, Expression? where, Formulas formulas)
    {
        var tables = binder.Tables;
        var own = Array.ConvertAll(tables, _ => new List<Expression>());
        var on = Array.ConvertAll(tables, _ => new List<Expression>());
        List<Expression> rest = [];
        for (var table = 1; table < tables.Length; table++)
        {
            if (tables[table] is not { On: { } bound, Source.Join: var kind }) continue;
            foreach (var condition in Split(bound))
                (TablesOf(condition) == 1UL << table && !kind.HasFlag(JoinKind.Right) ? own : on)[table].Add(condition);
        }
        foreach (var condition in where is null ? [] : Split(where))
        {
            var named = TablesOf(condition);
            var last = BitOperations.Log2(named);
            if (last >= tables.Length || MayBeMissing(tables, last)) rest.Add(condition);
            else if (BitOperations.PopCount(named) <= 1) own[last].Add(condition);
            else (tables[last].Source.Join == JoinKind.Inner ? on[last] : rest).Add(condition);
        }
        return ([.. tables.Select((table, number) => PlanTable(table, 1UL << number, own[number], on[number], formulas))], formulas.All(rest));
    }

    /// <summary>Whether an outer join may put nulls in place of the table's row. WHERE must see those nulls.</summary>
    public static bool MayBeMissing(BoundTable[] tables, int table) =>
        tables[table].Source.Join.HasFlag(JoinKind.Left) || tables.Skip(table + 1).Any(later => later.Source.Join.HasFlag(JoinKind.Right));

    private static TablePlan PlanTable(BoundTable table, ulong self, List<Expression> own, List<Expression> on, Formulas formulas)
    {
        var equal = on.OfType<Call>().Where(call => call.Name == "=")
            .SelectMany(call => new (Expression Left, Expression Right)[] { (call.Arguments[0], call.Arguments[1]), (call.Arguments[1], call.Arguments[0]) })
            .Where(pair => TablesOf(pair.Right) == self && TablesOf(pair.Left) is var earlier and > 0 && earlier < self).ToList();
        // Of several equalities an index serves only one, which may fit most records. Then reading the table once is safer.
        var (value, field) = equal.Find(pair => pair.Right is Field right && table.Definition.Find(right.Name) is { } attribute
            && (attribute.IsPrimaryKey || (attribute.Indexed && equal.Count == 1)));
        return new TablePlan(
            table, new SearchQuery(new SearchConditions(table.Definition, formulas).All(own)), formulas.All(own), formulas.All(on),
            formulas.Of(equal.Select(pair => pair.Left)), formulas.Of(equal.Select(pair => pair.Right)),
            field is Field searched && !table.Source.Join.HasFlag(JoinKind.Right) ? (searched, formulas.Of(value)) : null);
    }

    private static IEnumerable<Expression> Split(Expression condition) => condition is Call { Name: "AND" } all ? all.Arguments.SelectMany(Split) : [condition];

    /// <summary>A bit for each table that the expression reads.</summary>
    private static ulong TablesOf(Expression expression) =>
        expression.Parts().Aggregate(0UL, (tables, part) => tables | (part is Field field ? 1UL << field.Table : Formulas.IsRandom(part) ? Chance : 0));
}
