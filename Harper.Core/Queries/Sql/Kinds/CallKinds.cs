using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Syntax.TimeKind;

namespace Harper.Core.Sql.Kinds;

/// <summary>Gives each call its kind when its arguments have theirs, and rewrites it where these kinds change what it must compute.</summary>
internal static class CallKinds
{
    /// <param name="call">No comparison. Its arguments are bound.</param>
    public static Call Settled(Call call, SqlRun run)
    {
        call = HandedValues.WithComparableTerms(call, run.Text);
        return (call.Name, call.Arguments) switch
        {
            ("+" or "-" or TimeSpellings.Apart, [_, _]) => new TimeArithmetic(run).Sum(call),
            ("*" or "/" or "%" or "MOD" or "DIV", [_, _]) => call with { Time = new TimeArithmetic(run).KindOfProduct(call) },
            (Intervals.Shift, _) => new TimeArithmetic(run).Shift(call),
            ("->", [{ Elements: not None } list, not Literal { Value: string }]) => call with { Time = list.Elements },
            ("[]", [_, ..] values) => call with { Elements = values.Select(TimeKinds.Kind).Aggregate((one, other) => TimeKinds.Merged(one, other)) },
            ("->" or "JSON_EXTRACT", [_, _]) => DeclaredTypes.Member(call),
            _ => HandedValues.Of(call, run.Text) ?? new LengthParts(run).Of(call) ?? Computing(call),
        };
    }

    private static Call Computing(Call call)
    {
        var (name, value) = (HandedValues.NameOf(call), HandedValues.ValueOf(call));
        if (value is not null && ReferenceEquals(value, call.Arguments[0]))
        {
            value = HandedValues.AsTaken(name, value);
            call = call with { Arguments = [value, .. call.Arguments[1..]] };
        }
        var first = value?.Kind() ?? None;
        return call with { Time = KindOf(name, call.Arguments, first), Elements = name is "ARRAY" or "MODE" ? first : None };
    }

    private static TimeKind KindOf(string function, Expression[] arguments, TimeKind first) => (function, arguments) switch
    {
        (Intervals.Name, _) or ("DATE_DIFF", [_, _]) => Span,
        ("DATE_DIFF", [_, _, Literal { Value: string unit }]) =>
            unit == "d" || DateFunctions.SpanOf(unit)?.Milliseconds == Forms.DayLength ? Days
            : unit == "ms" || DateFunctions.SpanOf(unit) is (0, 1) ? Span : Plain,
        ("CURRENT_DATE", _) or ("CAST", [_, Literal { Value: object?[] and ["DATE"] }]) => Day,
        ("DATE", _) => DateText,
        ("GET_SERVER_TIME" or "OFFSET_UTC" or "DATETIME", _) => Text,
        ("DATE_TRUNC", [Literal { Value: string unit }, _]) when DateFunctions.SpanOf(unit)?.Milliseconds % Forms.DayLength == 0 => Midnight,
        ("DATE_ADD" or "DATE_SUB", _) when first == Span => Span,
        ("NOW" or "GETDATE" or "CURRENT_TIMESTAMP" or "DATE_ADD" or "DATE_SUB" or "DATE_TRUNC" or "TO_TIMESTAMP" or "FROM_UNIXTIME", _)
            or (DateFunctions.AsTimeName, _) or ("CAST", [_, Literal { Value: object?[] and ["TIMESTAMP" or "DATETIME"] }]) => Number,
        ("CAST", [_, Literal { Value: object?[] and ["INT" or "INTEGER" or "SMALLINT", ..] }]) when first == None => Plain,
        ("CAST", [_, Literal { Value: object?[] and ["INT" or "INTEGER" or "SMALLINT" or "BIGINT" or "LONG" or "FLOAT" or "DOUBLE" or "REAL", ..] }])
            or ("CAST", [_, Literal { Value: object?[] and ["NUMBER" or "DECIMAL" or "NUMERIC", ..] }])
            or ("ROUND" or "FLOOR" or "CEIL" or "CEILING" or "TRUNC" or "TRUNCATE" or "+x" or "AVG" or "MEAN" or "MEDIAN" or "PERCENTILE_CONT", _) =>
            first.IsNumericTime() ? Number : OfAmount(first),
        ("DECIMAL_OF", [_, Literal { Value: "+" or "-" or "*" or "%" }, _]) when first == Span => Span,
        ("ABS" or "SUM" or "DECIMAL_SUM", _) => first == TimeOrSpan ? Span : OfAmount(first),
        ("MAD" or "STDEV" or "STDEVP" or "STD" or "STDDEV", _) => first is Number or Midnight or TimeOrSpan ? Span : OfAmount(first),
        ("COUNT" or "ROW_NUMBER" or "RANK" or "DENSE_RANK" or "NTILE" or "LEN" or "LENGTH" or "SIGN" or "CARDINALITY" or "DATE_DIFF", _)
            or ("DAYOFWEEK" or "DAYOFMONTH" or "DAYOFYEAR", _) => Plain,
        _ => DateFunctions.IsPart(function) ? Plain : None,
    };

    /// <summary>Of a number that has the unit of another.</summary>
    private static TimeKind OfAmount(TimeKind kind) => kind.IsLength() || kind.MayBeLength() ? kind : kind is Plain or Digits ? Plain : None;
}
