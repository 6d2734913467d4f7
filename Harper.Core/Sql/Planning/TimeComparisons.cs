using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Planning;

/// <summary>
/// A time may be a date, a number or a text, which have no common order. So where one side of a comparison is known to be a time, all sides are read as times.
/// </summary>
internal sealed class TimeComparisons(BoundTable[] tables, SqlText text)
{
    /// <param name="call">Its arguments are bound.</param>
    public Call Aligned(Call call)
    {
        if (call is { Name: "+" or "-", Arguments: [Call shown, Literal { Value: double }] } && GivesText(shown))
            throw text.Invalid(call.At, $"{shown.Name} gives a text: calculate with DATE_ADD or DATE_SUB(time, 7, 'days')");
        var readsTimes = call.IsComparison ? Array.Exists(call.Arguments, IsTime) : call.Name == "-" && Array.Exists(call.Arguments, IsNumericTime);
        if (!readsTimes) return call;
        // A text that is no time, such as a bare year, has an order only with the text of a time.
        var hasText = Array.Exists(call.Arguments, argument => argument is Literal literal && DateFunctions.AsTime(literal.Value) is string);
        if (hasText && !Array.Exists(call.Arguments, IsNumericTime)) return call;
        // Compared with a day, DATE(time) means the day of that time.
        var hasDay = call.IsComparison && Array.Exists(call.Arguments, IsDay);
        return call with { Arguments = Array.ConvertAll(call.Arguments, argument => AsTime(hasDay ? AsDay(argument) : argument)) };
    }

    private static bool GivesText(Call call) => call.Name is "DATE" or "GET_SERVER_TIME" or "OFFSET_UTC" || IsDay(call);

    private static bool IsDay(Expression expression) => expression is Literal { Value: string { Length: 10 } } or Call { Name: "CURRENT_DATE" }
        or Call { Name: "CAST", Arguments: [_, Literal { Value: object?[] and ["DATE"] }] };

    private static Expression AsDay(Expression expression) => expression is Call { Name: "DATE", Arguments: var arguments and { Length: < 2 } } date
        ? arguments is [var time] ? new Call(date.At, "CAST", [time, new Literal(date.At, new object?[] { "DATE" })]) : date with { Name = "CURRENT_DATE" }
        : expression;

    private Expression AsTime(Expression expression) => expression switch
    {
        Literal literal => literal with { Value = DateFunctions.AsTime(literal.Value) },
        Field { Type: "Int" or "Long" or "Float" or "BigInt" } => expression,
        _ => IsNumericTime(expression) ? expression : new Call(expression.At, DateFunctions.AsTimeName, [expression]),
    };

    private bool IsTime(Expression expression) => IsNumericTime(expression) || (expression is Call call && GivesText(call));

    private bool IsNumericTime(Expression expression) => expression switch
    {
        Field field => field.Type == "Date" || tables[field.Table].Definition.Find(field.Name)?.Assigned is AssignedTime.Created or AssignedTime.Updated,
        Call { Name: "NOW" or "GETDATE" or "CURRENT_TIMESTAMP" or "DATE_ADD" or "DATE_SUB" or DateFunctions.AsTimeName } => true,
        Call { Name: "CAST", Arguments: [_, Literal { Value: object?[] and ["TIMESTAMP" or "DATETIME"] }] } => true,
        Call { Name: "+" or "-", Arguments: [var time, var span] } => IsNumericTime(time) && Formulas.IsConstant(span) && span is not Literal { Value: string },
        Call { Name: "MIN" or "MAX", Arguments: [var time] } => IsNumericTime(time),
        _ => false,
    };
}
