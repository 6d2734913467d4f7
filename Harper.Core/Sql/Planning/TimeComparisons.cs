using Harper.Core.Schema;
using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;
using Harper.Core.Sql.Windows;

namespace Harper.Core.Sql.Planning;

/// <summary>
/// A time may be a date, a number or a text, which have no common order. So where one side of a comparison is known to be a time, all sides are read as times.
/// </summary>
internal sealed class TimeComparisons(BoundTable[] tables, SqlText text)
{
    /// <param name="call">Its arguments are bound.</param>
    public Call Aligned(Call call)
    {
        if (call is { Name: "+" or "-", Arguments: [var shown, Literal { Value: double }] } && GivesText(shown))
            throw text.Invalid(
                call.At, $"{(shown as Field)?.Name ?? ((Call)shown).Name} gives a text: calculate with INTERVAL '7 days' or DATE_SUB(time, 7, 'days')");
        if (call is { Name: not "EPOCH", Arguments: [Call { Name: "-" } span] } && IsExtract(call) && Array.TrueForAll(span.Arguments, IsNumericTime))
            throw text.Invalid(call.At, "the difference of two times is no time: use DATE_DIFF(later, earlier, 'days')");
        if (call is { Name: "-", Arguments: [var later, var earlier] } && Array.Exists(call.Arguments, GivesText)
            && !Array.Exists(call.Arguments, IsNumericTime))
            return IsDay(later) && IsDay(earlier) ? new Call(call.At, "DATE_DIFF", [later, earlier, new Literal(call.At, "days")])
                : throw text.Invalid(call.At, "a text cannot be subtracted: use DATE_DIFF(later, earlier, 'days'), or CAST both sides AS DATE");
        var readsTimes = call.IsComparison ? Array.Exists(call.Arguments, IsTime) : call.Name == "-" && Array.Exists(call.Arguments, IsNumericTime);
        if (!readsTimes) return call;
        // A text that is no time, such as a bare year, has an order only with the text of a time.
        var hasText = Array.Exists(call.Arguments, argument => argument is Literal literal && DateFunctions.AsTime(literal.Value) is string);
        if (hasText && !Array.Exists(call.Arguments, IsNumericTime)) return call;
        // Compared with a day, DATE(time) means the day of that time.
        var hasDay = call.IsComparison && Array.Exists(call.Arguments, BeginsDay);
        return call with { Arguments = Array.ConvertAll(call.Arguments, argument => AsTime(hasDay ? AsDay(argument) : argument)) };
    }

    public static bool IsWholeDays(Expression milliseconds) => milliseconds is Literal { Value: double span } && span % 86_400_000 == 0;

    /// <summary>What the readers of a sub-select must know of its column to compare it as its expression would be.</summary>
    public TimeKind KindOf(Expression expression) => expression switch
    {
        Literal => TimeKind.None,
        _ when IsNumericTime(expression) => BeginsDay(expression) ? TimeKind.Midnight : TimeKind.Number,
        Call { Name: "DATE" } => TimeKind.DateText,
        Call { Name: "MIN" or "MAX", Arguments: [var time] } => KindOf(time),
        _ => IsDay(expression) ? TimeKind.Day : HandedOn(expression) ?? (GivesText(expression) ? TimeKind.Text : TimeKind.None),
    };

    private static TimeKind? HandedOn(Expression expression) =>
        expression switch { Field field => field.Time, Call { Detail: ILateValue late } => late.Column.Time, _ => null };

    private static bool GivesText(Expression expression) => expression is Call { Name: "DATE" or "GET_SERVER_TIME" or "OFFSET_UTC" or "DATETIME" }
        || (expression is not Literal && IsDay(expression)) || HandedOn(expression) is TimeKind.Text or TimeKind.DateText;

    private static bool IsDay(Expression expression) => expression is Literal { Value: string { Length: 10 } } or Call { Name: "CURRENT_DATE" }
        or Call { Name: "CAST", Arguments: [_, Literal { Value: object?[] and ["DATE"] }] } || HandedOn(expression) == TimeKind.Day;

    private static bool BeginsDay(Expression expression) => expression switch
    {
        Call { Name: Intervals.Shift, Arguments: [var time, _, var span] } => BeginsDay(time) && IsWholeDays(span),
        Call { Name: "DATE_TRUNC", Arguments: [Literal { Value: string unit }, _] } => DateFunctions.SpanOf(unit)?.Milliseconds % 86_400_000 == 0,
        _ => IsDay(expression) || HandedOn(expression) == TimeKind.Midnight,
    };

    private static Expression AsDay(Expression expression) => expression switch
    {
        Call { Name: "DATE", Arguments: [] } today => today with { Name = "CURRENT_DATE" },
        Call { Name: "DATE", Arguments: [var time] } => DayOf(expression.At, time),
        _ => HandedOn(expression) == TimeKind.DateText ? DayOf(expression.At, expression) : expression,
    };

    private static Call DayOf(int at, Expression time) => new(at, "CAST", [time, new Literal(at, new object?[] { "DATE" })]);

    private bool IsExtract(Call call) =>
        DateFunctions.IsPart(call.Name) && !text.Value.AsSpan(call.At).StartsWith(call.Name, StringComparison.OrdinalIgnoreCase);

    private Expression AsTime(Expression expression) => expression switch
    {
        Literal literal => literal with { Value = DateFunctions.AsTime(literal.Value) },
        Field { Type: "Int" or "Long" or "Float" or "BigInt" } => expression,
        _ => IsNumericTime(expression) ? expression : new Call(expression.At, DateFunctions.AsTimeName, [expression]),
    };

    private bool IsTime(Expression expression) => IsNumericTime(expression) || GivesText(expression);

    private bool IsNumericTime(Expression expression) => expression switch
    {
        _ when HandedOn(expression) is TimeKind.Number or TimeKind.Midnight => true,
        Call { Name: Intervals.Shift or "DATE_TRUNC" or "TO_TIMESTAMP" or "FROM_UNIXTIME" } => true,
        Call { Detail: WindowCall { Chooses: true }, Arguments: [var time, ..] } => IsNumericTime(time),
        Field field => field.Type == "Date" || tables[field.Table].Definition.Find(field.Name)?.Assigned is AssignedTime.Created or AssignedTime.Updated,
        Call { Name: "NOW" or "GETDATE" or "CURRENT_TIMESTAMP" or "DATE_ADD" or "DATE_SUB" or DateFunctions.AsTimeName } => true,
        Call { Name: "CAST", Arguments: [_, Literal { Value: object?[] and ["TIMESTAMP" or "DATETIME"] }] } => true,
        Call { Name: "+" or "-", Arguments: [var time, var span] } => IsNumericTime(time) && Formulas.IsConstant(span) && span is not Literal { Value: string },
        Call { Name: "MIN" or "MAX", Arguments: [var time] } => IsNumericTime(time),
        _ => false,
    };
}
