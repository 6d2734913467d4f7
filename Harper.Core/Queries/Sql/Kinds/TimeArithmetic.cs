using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Syntax.TimeKind;

namespace Harper.Core.Sql.Kinds;

/// <summary>Decides by the kinds of its sides what an operator computes, and of which kind the result is.</summary>
internal sealed class TimeArithmetic(SqlRun run)
{
    /// <summary>A sum or a difference.</summary>
    public Call Sum(Call call)
    {
        var (left, right, isPlus) = (call.Arguments[0], call.Arguments[1], call.Name == "+");
        if (call.Name == TimeSpellings.Apart) return Apart(call with { Name = "-" }, left, right);
        if (IsInterval(right, isPlus) && (left.Time.IsTime() || left.Time == Span))
            return Shift(Intervals.Apply(call.Name, left, Intervals.Spelled(right)!)!);
        if (isPlus && (IsText(left) || IsText(right))) return call;
        if (!isPlus && IsTimeOrSpelled(right)) return Between(call, left, right);
        if (left.Time.IsTime() || (!isPlus && IsTimeOrSpelled(left) && (IsNumber(right) || right.Time.IsLength()))) return Moved(call, left, right);
        return right.Time.IsTime() ? Moved(call, right, left) : OfOthers(call);
    }

    /// <summary>A value plus months and milliseconds.</summary>
    public Call Shift(Call call)
    {
        var (value, months, rest) = (call.Arguments[0], call.Arguments[1], call.Arguments[2]);
        if (value.Time.IsLength())
            return Forms.Of(Span, call.At, "+", Forms.AsMilliseconds(value, run.Text), Forms.Of(Span, call.At, Intervals.Name, months, rest));
        return call with { Time = value.Time.MayBeLength() ? TimeOrSpan : value.Kind().BeginsDay() && IsWholeDays(rest) ? Midnight : Number };
    }

    /// <summary>A product, a quotient or a remainder. Milliseconds that are divided by thousands, and days that are scaled, have got another unit.</summary>
    public TimeKind KindOfProduct(Call call) => (call.Name, call.Arguments[0].Kind(), call.Arguments[1].Kind()) switch
    {
        ("*", _, Days or Difference) when call.Arguments[0] is Literal { Value: -1d } => call.Arguments[1].Time,
        ("*", _, _) when Array.Exists(call.Arguments, factor => factor is Literal { Value: double and > 0 and <= 0.001 }) => Plain,
        ("*", Span or TimeOrSpan, _) or ("*", _, Span or TimeOrSpan) or ("%" or "MOD", Span or TimeOrSpan, _) => Span,
        ("/" or "DIV", Span or TimeOrSpan, not (Span or TimeOrSpan)) => IsThousands(call.Arguments[1]) ? Plain : Span,
        ("/" or "DIV", None or Difference, _) => None,
        _ => Plain,
    };

    public static bool IsWholeDays(Expression milliseconds) => milliseconds is Literal { Value: double span } && span % Forms.DayLength == 0;

    private static bool MeansDay(TimeKind kind) => kind.IsDay() || kind == DateText;

    private static bool IsTimeOrSpelled(Expression value) => value.Kind() is var kind && (kind.IsTime() || kind.IsSpelled());

    private static bool IsText(Expression value) =>
        value.Kind() is Word or SpelledDay or SpelledTime || (value.Time == None && value.Declared?.Name == "String");

    private static bool IsNumber(Expression value) => value.Kind() is Plain or Digits or Days || (value.Time == None && (DeclaredTypes.IsNumber(value.Declared)
        || value is Literal { Value: double } or Call { Name: "/" or "DIV" or "FLOOR" or "CEIL" or "CEILING" or "ROUND" or "TRUNC" or "ABS" or "SUM" }));

    /// <summary>Plus also joins texts, so there a blank or a bare hour is no interval.</summary>
    private static bool IsInterval(Expression value, bool isPlus) =>
        Intervals.Spelled(value) is not null && (!isPlus || value is Literal { Value: string and [not ' ', .., > '9'] });

    private static Call OfTimes(Call call, TimeKind kind) => call with { Arguments = Array.ConvertAll(call.Arguments, Forms.AsTime), Time = kind };

    /// <summary>A difference that is used as a length is one of times, also if they are texts or unknown.</summary>
    private Call Apart(Call call, Expression left, Expression right) =>
        Array.TrueForAll(call.Arguments, side => IsTimeOrSpelled(side) || side.Kind() == None) && !(left.Kind().IsDay() && right.Kind().IsDay())
            ? OfTimes(call, Span) : Sum(call);

    private Call Between(Call call, Expression later, Expression earlier)
    {
        if (MeansDay(later.Kind()) && MeansDay(earlier.Kind()))
            return Forms.Of(Days, call.At, "DATE_DIFF", DayOf(later), DayOf(earlier), new Literal(call.At, "days"));
        if (Array.Exists(call.Arguments, side => side.Time is Number or Midnight or Mixed or TimeOrSpan)) return OfTimes(call, Span);
        return later.Time.IsTime() || earlier.Time.IsTime() ? throw TextRefused(call) : call with { Time = Span };

        static Expression DayOf(Expression side) => side.Time == DateText ? Forms.AsDay(side) : side;
    }

    /// <summary>A time plus or less something that is not known to be one.</summary>
    private Call Moved(Call call, Expression time, Expression by)
    {
        var (kind, isPlus) = (time.Kind(), call.Name == "+");
        if (by.Time.IsTime() || by.Kind() == Null) return call with { Time = by.Time.IsTime() ? None : kind };
        if (MeansDay(kind) && IsNumber(by) && by is not Literal { Value: double and (> KindFunctions.MostDays or < -KindFunctions.MostDays) })
            return Forms.AsDay(Shifted(call, time, Forms.Of(Span, by.At, "*", by, new Literal(by.At, Forms.DayLength))));
        by = Forms.AsNumber(Forms.AsMilliseconds(by, run.Text));
        if (kind.IsNumericTime() || kind == Mixed)
        {
            var isSure = by.Kind() is Plain or Span;
            if (!isPlus) return Forms.Of(isSure ? Number : TimeOrSpan, call.At, "-", Forms.AsTime(time), isSure || by.Time != None ? by : Forms.AsTime(by));
            // An unknown value may be a text, which plus joins.
            return by.Time == None && !IsNumber(by) ? call with { Time = kind == Mixed ? Mixed : Number }
                : Forms.Of(Number, call.At, "+", Forms.AsTime(time), by);
        }
        if (by.Time == Span) return Shifted(call, time, by);
        if (IsNumber(by) || by.Time.MayBeLength())
        {
            var name = time switch { Field field => field.Name, Call { Name: [>= 'A' and <= 'Z', ..] } function => function.Name, _ => "this" };
            throw run.Text.Invalid(call.At, $"{name} gives a text: calculate with INTERVAL '7 days' or DATE_SUB(time, 7, 'days')");
        }
        return !isPlus ? throw TextRefused(call) : kind.IsDay() ? call with { Name = KindFunctions.PlusDays, Time = Day } : call;
    }

    private static Call Shifted(Call call, Expression time, Expression milliseconds) => Forms.Of(
        Number, call.At, Intervals.Shift, time, new Literal(call.At, 0d),
        call.Name == "+" ? milliseconds : new Call(call.At, "*", [new Literal(call.At, -1d), milliseconds]));

    private Call OfOthers(Call call)
    {
        var sides = Forms.OfOneUnit(call.Arguments, run.Text);
        var (left, right, isPlus) = (sides[0].Kind(), sides[1].Kind(), call.Name == "+");
        if (Array.TrueForAll(sides, side => IsNumber(side) || side.Time == Span)) sides = Array.ConvertAll(sides, Forms.AsNumber);
        // What is unknown beside a length may be a time, also as a text. A number that is computed may be one too.
        if ((left, right) is (None, Span) || (isPlus && (left, right) is (Span, None)))
            return call with { Arguments = Array.ConvertAll(sides, side => side.Time == Span ? side : Forms.AsTime(side)), Time = TimeOrSpan };
        var kind = (left, right) switch
        {
            (Plain, Span) when sides[0] is not Literal => TimeOrSpan,
            (TimeOrSpan, TimeOrSpan) when !isPlus => Span,
            (TimeOrSpan, _) or (_, TimeOrSpan) => TimeOrSpan,
            (None, Days) => None,
            _ when left.IsLength() || right.IsLength() => TimeKinds.Merged(left, right),
            (Plain or Digits, Plain or Digits) => Plain,
            (Difference, _) or (_, Difference) => Difference,
            (None or SpelledDay or SpelledTime, None) when !isPlus => Difference,
            _ => None,
        };
        return call with { Arguments = sides, Time = kind };
    }

    private bool IsThousands(Expression divisor) => Formulas.IsConstant(divisor) && new Formulas(run).Of(divisor)([]) is double number && number % 1000 == 0;

    private Operations.OperationError TextRefused(Call call) =>
        run.Text.Invalid(call.At, "a text cannot be subtracted: use DATE_DIFF(later, earlier, 'days'), or CAST both sides AS DATE");
}
