using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Kinds;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Planning;

/// <summary>
/// An attribute without a type, or a field within an attribute, may hold dates and texts. Compared with a text that spells a time, its dates are compared with
/// that time.
/// </summary>
internal static class StoredDates
{
    public static Call Compared(Call call, ColumnBinder binder)
    {
        if (!call.IsComparison || call.Arguments.Where(value => value is not Literal).ToList() is not [var stored] || !Array.Exists(call.Arguments, SpellsTime))
            return call;
        var mayHoldDates = stored switch
        {
            Field { Type: null or "Any" } field => MayHoldDates(binder.Tables[field.Table], field.Name, binder.Scope.Run),
            Call { Name: "->" } => true,
            Call other => other.Time is TimeKind.None or TimeKind.Mixed && other.Declared?.Name != "String"
                && (other is { Name: "JSON_EXTRACT" } or { Detail: ILateValue } || HandedValues.Hands(other)),
            _ => false,
        };
        if (!mayHoldDates || JoinConditions.IsVolatile(stored)) return call;
        // The value is computed four times more, and may itself hold such a comparison.
        if (stored is Call) binder.Scope.State.CountParts(stored.At, 4 * stored.Parts().Count());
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
        if (table.Rows is not null || !table.Definition.Allows(TableFeature.IndexAlone)) return true;
        var numbers = new SearchCondition.Comparison([name], Comparator.Between, Operand(double.MinValue), Operand(double.MaxValue));
        var plan = SearchPlanner.Plan(table.Definition, new SearchQuery(numbers));
        if (plan.Path is not AccessPath.IndexScan) return true;
        using var records = SearchCursor.Open(run.Host.Scope.View(table.Source.Database), plan);
        return records.MoveNext();

        static SearchOperand Operand(double number) => SearchOperand.Exactly(EncodedValue.Of(number));
    }
}
