using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Nesting;

/// <summary>
/// A join cannot wait for a sub-select. One in ON that takes values from a single table becomes a further column of that table, so that it can also be the key
/// of the join. Others go to WHERE, where that means the same.
/// </summary>
internal static class JoinSubSelects
{
    /// <summary>Returns WHERE with what was moved there.</summary>
    public static Expression? Move(ColumnBinder binder, Expression? where)
    {
        var tables = binder.Tables;
        if (!Array.Exists(tables, table => table.On is { } on && SubSelect.IsNeededFor(on))) return where;
        var added = Array.ConvertAll(tables, _ => new List<SelectItem>());
        List<Expression> later = [.. Conditions.Split(where)];
        for (var joined = 1; joined < tables.Length; joined++)
        {
            var parts = Conditions.Split(tables[joined].On).Select(part => part.Replace(inner => AsColumn(inner, joined))).ToLookup(SubSelect.IsNeededFor);
            if (parts[true].FirstOrDefault() is { } left && (MayBeMissing(tables, joined) || tables[joined].Source.Join != JoinKind.Inner))
                throw binder.Scope.Run.Text.Invalid(
                    left.At, "beside an outer join, a sub-select in ON can take columns of only one table, which is not missing");
            later.AddRange(parts[true]);
            tables[joined].On = Conditions.All(parts[false]);
        }
        for (var table = 0; table < tables.Length; table++)
            if (added[table].Count > 0) tables[table] = WithColumns(binder, table, added[table], MayBeMissing(tables, table) ? [] : later);
        return Conditions.All(later);

        Field? AsColumn(Expression part, int joined)
        {
            if (part is not Call { Detail: SubSelect { IsForEachRow: true } } || TablesOf(part) is not [var table]) return null;
            if (table < joined && MayBeMissing(tables[..joined], table)) return null;
            added[table].Add(new SelectItem(part, $"\0{added[table].Count}"));
            return binder.FieldOf(part.At, table, added[table][^1].Name);
        }
    }

    /// <summary>Whether an outer join may put nulls in place of the table's row.</summary>
    private static bool MayBeMissing(BoundTable[] tables, int table) =>
        tables[table].Source.Join.HasFlag(JoinKind.Left) || tables.Skip(table + 1).Any(later => later.Source.Join.HasFlag(JoinKind.Right));

    private static List<int> TablesOf(Expression value) => [.. value.Parts().OfType<Field>().Select(field => field.Table).Distinct()];

    /// <param name="where">Conditions that every joined row must meet. Those on this table alone spare runs of the sub-selects.</param>
    private static BoundTable WithColumns(ColumnBinder binder, int number, List<SelectItem> added, List<Expression> where)
    {
        var (table, run) = (binder.Tables[number], binder.Scope.Run);
        var source = table.Source with { Join = JoinKind.Inner, On = null, Using = [] };
        var alone = new ColumnBinder([new BoundTable(source, table.Definition) { Rows = table.Rows }], binder.Scope);
        var computed = new ComputedSlots(alone, RowsAhead.Usual);
        var items = table.Slots.Keys.Select(name => new SelectItem(
            added.Find(item => item.Name == name) is { } item ? computed.Lift(Own(item.Value)) : alone.FieldOf(source.At, 0, name), name)).ToList();
        var own = where.Where(condition => TablesOf(condition) is [var only] && only == number
            && !condition.Parts().Any(part => Formulas.IsVolatile(part) || part is Call { Detail: not null } or Field { Name: ['\0', ..] }));
        var select = new BoundSelect(alone, items, Conditions.All(own.Select(Own))) { AfterJoins = computed.StepOf(new Formulas(run)) };
        SourceColumn[] columns = [.. items.Select(item => new SourceColumn(item.Name))];
        var rows = new SelectSource(new SelectPlanner(select with { Names = [.. items.Select(item => item.Name)] }, run).Plan(), columns, run);
        return table with { Rows = rows, Definition = FromTables.DefinitionOf(source, columns) };

        // A comparison that seeks several forms of a constant has taken the type from its column.
        Expression Own(Expression value) =>
            value.Replace(part => part is Field field ? alone.FieldOf(field.At, 0, field.Name) with { Type = field.Type } : null);
    }
}
