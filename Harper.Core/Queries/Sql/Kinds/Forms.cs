using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Kinds;

/// <summary>Brings a bound value into the one form in which it can be compared, or calculated with.</summary>
internal static class Forms
{
    public const double DayLength = 86_400_000;

    public static Call Of(TimeKind kind, int at, string name, params Expression[] arguments) => new(at, name, arguments) { Time = kind };

    /// <summary>Gives values that differ only in their form one form; null: values of this kind have only one.</summary>
    public static Func<object?, object?>? ReaderOf(TimeKind kind) => kind switch
    {
        TimeKind.Mixed or TimeKind.MixedDay => DateFunctions.AsTime,
        TimeKind.Digits => value => SqlValue.Numeric(value) ?? value,
        _ => null,
    };

    /// <summary>The same for a value that may have a type of PostgreSQL.</summary>
    public static Func<object?, object?>? ReaderOf(TimeKind kind, Postgres.PgType? type) =>
        type is { HasEqualityKey: true } ? type.EqualityKey : ReaderOf(kind);

    /// <summary>An expression for <see cref="Postgres.PgType.EqualityKey"/>.</summary>
    public static Expression EqualityKey(Expression value, Postgres.PgType? type)
    {
        if (type is not { HasEqualityKey: true }) return value;
        if (value is Literal constant) return constant with { Value = type.EqualityKey(constant.Value) };
        return new Call(value.At, type.KeyFunction.Id, [value]) { Function = type.KeyFunction, SqlType = type };
    }

    /// <summary>What rows are ordered, grouped and told apart by.</summary>
    public static Expression Comparable(Expression value) =>
        RankedValues.Comparable(value) ?? (value.Time is TimeKind.Mixed or TimeKind.MixedDay ? AsTime(value) : AsNumber(value));

    /// <summary>The column that a value is, by itself or in its <see cref="Comparable"/> form; null: it is none.</summary>
    public static Field? FieldIn(Expression value) => value switch
    {
        Call { Name: "+x", Arguments: [Field { Time: TimeKind.Digits } number] } => number,
        Call { Name: DateFunctions.AsTimeName, Arguments: [Field { Time: TimeKind.Mixed } time] } => time,
        _ => value as Field,
    };

    public static Expression AsNumber(Expression value) => value.Time != TimeKind.Digits ? value
        : new Call(value.At, "+x", [value]) { Time = value.Declared?.Name == "Int" ? TimeKind.Plain : TimeKind.None, Declared = value.Declared };

    public static Expression AsTime(Expression value) => value switch
    {
        Literal literal => literal with { Value = DateFunctions.AsTime(literal.Value) },
        Field { Type: "Int" or "Long" or "Float" or "BigInt" } or { Time: TimeKind.Number or TimeKind.Midnight } => value,
        _ => Of(TimeKind.Number, value.At, DateFunctions.AsTimeName, AsNumber(value)),
    };

    public static Call AsDay(Expression time) => Of(TimeKind.Day, time.At, "CAST", time, new Literal(time.At, new object?[] { "DATE" }));

    public static Expression AsMilliseconds(Expression length, SqlText text) => length.Time switch
    {
        TimeKind.Days => Of(TimeKind.Span, length.At, "*", length, new Literal(length.At, DayLength)),
        TimeKind.MixedLength =>
            throw text.Invalid(length.At, "this length of time has both days and milliseconds: CAST the days AS TIMESTAMP before subtracting"),
        _ => length,
    };

    /// <summary>The length that a text such as '1 day' spells; null: the value is no such text.</summary>
    public static Literal? SpelledLength(Expression value, SqlText text) => Intervals.Spelled(value)?.Arguments switch
    {
        null => null,
        [Literal { Value: 0d }, Literal milliseconds] => milliseconds with { Time = TimeKind.Span },
        _ => throw text.Invalid(value.At, Intervals.NoFixedLength),
    };

    /// <summary>Beside a length of time a text such as '1 day' is one too. Days beside milliseconds become milliseconds.</summary>
    public static Expression[] OfOneUnit(Expression[] values, SqlText text)
    {
        if (!Array.Exists(values, value => value.Time.IsLength() || value.Time.MayBeLength())) return values;
        values = Array.ConvertAll(values, value => SpelledLength(value, text) ?? value);
        return Array.Exists(values, value => value.Time == TimeKind.Span) ? Array.ConvertAll(values, value => AsMilliseconds(value, text))
            : BesideDays(values, text);
    }

    /// <summary>A time less anything has milliseconds. Of a difference of two unknown values only the row can tell that, and is refused then.</summary>
    public static Expression[] BesideDays(Expression[] values, SqlText text) =>
        !Array.Exists(values, value => value.Time == TimeKind.Days) ? values
        : Array.Exists(values, value => value.Time == TimeKind.TimeOrSpan) ? Array.ConvertAll(values, value => AsMilliseconds(value, text))
        : Array.ConvertAll(values, value => value.Time != TimeKind.Difference ? value
            : Of(TimeKind.Days, value.At, KindFunctions.Part, new Literal(value.At, KindFunctions.Count), new Literal(value.At, false), value));
}
