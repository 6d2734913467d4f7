using Harper.Core.Search;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>
/// An attribute without a type, or a field within an attribute, may hold dates and texts. Compared with a text that spells a time, its dates are compared with
/// that time.
/// </summary>
internal static class StoredDates
{
    public static Call Compared(Call call, BoundTable[] tables, SqlRun run)
    {
        if (!call.IsComparison || call.Arguments.Where(value => value is not Literal).ToList() is not [var stored] || !Array.Exists(call.Arguments, SpellsTime))
            return call;
        var mayHoldDates = stored is Field { Type: null or "Any" } field
            ? MayHoldDates(tables[field.Table], field.Name, run) : NestedFields.RootOf(stored) is not null;
        if (!mayHoldDates) return call;
        var ofTimes = call with
        {
            Arguments = Array.ConvertAll(call.Arguments, value => value is Literal text ? text with { Value = DateFunctions.AsTime(text.Value) } : value),
        };
        var exact = new Call(call.At, "CASE", [new Call(call.At, CalendarFunctions.IsDateName, [stored]), ofTimes, call]);
        // The first part changes no answer, but an index can serve it.
        return new Call(call.At, "AND", [new Call(call.At, "OR", [call, ofTimes]), exact]);
    }

    private static bool SpellsTime(Expression value) => value is Literal { Value: string text } && DateFunctions.AsTime(text) is double;

    /// <summary>Most such attributes hold only texts, which one look into the index shows. Then the plain comparison keeps its cheaper plans.</summary>
    private static bool MayHoldDates(BoundTable table, string name, SqlRun run)
    {
        if (table.Rows is not null || table.Definition.Residency is not null) return true;
        var numbers = new SearchCondition.Comparison([name], Comparator.Between, Operand(double.MinValue), Operand(double.MaxValue));
        var plan = SearchPlanner.Plan(table.Definition, new SearchQuery(numbers));
        if (plan.Path is not AccessPath.IndexScan) return true;
        using var records = SearchCursor.Open(run.Host.Scope.View(table.Source.Database), plan);
        return records.MoveNext();

        static SearchOperand Operand(double number) => SearchOperand.Of(SqlCodec.Encode(number), type: null).Alone();
    }
}
