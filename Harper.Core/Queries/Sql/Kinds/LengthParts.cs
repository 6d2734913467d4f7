using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Kinds;

/// <summary>The functions of a time would read a length of time as a date of 1970. So they take its own parts, or are refused.</summary>
internal sealed class LengthParts(SqlRun run)
{
    /// <summary>Two times that agree in the clock, and in no part of the calendar.</summary>
    private static readonly object[] TwoDays = [0d, 500 * Forms.DayLength];

    /// <summary>Null: the call is no function of a time, or its value is no length.</summary>
    public Call? Of(Call call)
    {
        var place = call.Name is "DATE_TRUNC" or "STRFTIME" ? 1 : 0;
        if (call.Arguments.ElementAtOrDefault(place) is not { } value || !(value.Time.IsLength() || value.Time.MayBeLength())) return null;
        if (value.Time.MayBeLength()) return InDoubt(call, place);
        switch (call.Name, call.Arguments)
        {
            case ("EPOCH", [_]):
                return call with { Arguments = [Forms.AsMilliseconds(value, run.Text)], Time = TimeKind.Plain };
            case (_, [_]) when KindFunctions.UnitOfLength(call.Name) is var (length, count):
                var whole = Divided(value, length);
                return count is null ? whole : Forms.Of(TimeKind.Plain, call.At, "%", whole, new Literal(call.At, count));
            case ("DATE_TRUNC", [Literal { Value: string unit }, _]):
                return DateFunctions.SpanOf(unit) is (0, <= Forms.DayLength and var size)
                    ? Forms.Of(TimeKind.Span, call.At, "*", Divided(value, size), new Literal(call.At, size)) : throw Refusal(call, SqlText.Short(unit));
            case ("DATE_FORMAT" or "TO_CHAR" or "EXTRACT" or "STRFTIME", [_, _]):
                return ShowsCalendar(call, place) ? throw Refusal(call, KindFunctions.Calendar)
                    : call with { Arguments = Array.ConvertAll(call.Arguments, InMilliseconds) };
            case ("DATE", _) or ("CAST", [_, Literal { Value: object?[] and ["DATE"] }]):
                throw Refusal(call, "DATE");
            default:
                return IsOfCalendar(call.Name) ? throw Refusal(call, call.Name) : null;
        }
    }

    /// <summary>
    /// A difference, and the unknown value that was subtracted in it if that is at hand. Only its formula takes it apart, so that GROUP BY still finds it.
    /// </summary>
    public static Expression[] WithSubtracted(Expression difference) => (difference, SubtractedIn(difference)) switch
    {
        (_, null) => [difference],
        (Call { Name: "-" } minus, var subtracted) => [minus with { Arguments = Array.ConvertAll(minus.Arguments, Forms.AsTime) }, subtracted],
        (_, var subtracted) => [difference, subtracted],
    };

    /// <summary>The value is computed a second time, so it must not hold such a part itself.</summary>
    private static Expression? SubtractedIn(Expression difference) => difference switch
    {
        Call { Name: "+" or "-" or Intervals.Shift, Arguments: [{ Time: TimeKind.TimeOrSpan or TimeKind.Difference } earlier, ..] } => SubtractedIn(earlier),
        Call { Name: "-", Arguments: [_, { Time: not TimeKind.Span } right] } when !right.Parts().Any(part => part is Call { Name: KindFunctions.Part }) =>
            right is Call { Name: DateFunctions.AsTimeName, Arguments: [var written] } ? written : right,
        _ => null,
    };

    private static bool IsOfCalendar(string function) => function is "YEAR" or "QUARTER" or "MONTH" or "WEEK" or "DOW" or "ISODOW" or "DOY"
        or "DAYOFWEEK" or "DAYOFMONTH" or "DAYOFYEAR" or "MONTHNAME" or "DAYNAME";

    private Expression InMilliseconds(Expression value) => Forms.AsMilliseconds(value, run.Text);

    private Call Divided(Expression length, double unit) => Forms.Of(TimeKind.Plain, length.At, "DIV", InMilliseconds(length), new Literal(length.At, unit));

    /// <summary>Each row must tell whether the value is a time or a length. A function that is called by its own name leans to the time.</summary>
    private Call? InDoubt(Call call, int place)
    {
        var value = call.Arguments[place];
        var isExtract = call.Arguments.Length == 1 && !run.Text.Value.AsSpan(call.At).StartsWith(call.Name, StringComparison.OrdinalIgnoreCase);
        var hasSides = SubtractedIn(value) is not null;
        if (call.Arguments.Length == 1 && KindFunctions.UnitOfLength(call.Name) is not null)
            return isExtract || hasSides || value.Time == TimeKind.TimeOrSpan ? Part(TimeKind.Plain, call.Name) : null;
        if (!hasSides) return null;
        if (call.Arguments.Length == 1 && IsOfCalendar(call.Name)) return Part(TimeKind.None, call.Name);
        if (call.Name != "DATE_TRUNC" && !ShowsCalendar(call, place)) return null;
        Expression[] arguments = [.. call.Arguments];
        arguments[place] = Part(TimeKind.Number, KindFunctions.Calendar);
        return CallKinds.Settled(call with { Arguments = arguments }, run);

        Call Part(TimeKind kind, string part) =>
            Forms.Of(kind, call.At, KindFunctions.Part, new Literal(call.At, part), new Literal(call.At, isExtract), value);
    }

    /// <param name="place">That of the time.</param>
    private bool ShowsCalendar(Call call, int place)
    {
        // Some formats count all seconds or milliseconds.
        if (call is not { Name: ("DATE_FORMAT" or "TO_CHAR" or "EXTRACT" or "STRFTIME") and var function, Arguments.Length: 2 }
            || call.Arguments[1 - place] is not Literal { Value: string format } || format is "X" or "x" or "%s") return false;
        var apply = SqlFunction.Find(function)!.Apply;
        try
        {
            return TwoDays.Select(time => apply(function == "STRFTIME" ? [format, time] : [time, format], run)).Distinct().Count() > 1;
        }
        catch (FormatException)
        {
            // The function itself refuses the format, with its place in the statement.
            return false;
        }
    }

    private Operations.OperationError Refusal(Call call, string part) => run.Text.Invalid(call.At, KindFunctions.NoPartOfLength(part));
}
