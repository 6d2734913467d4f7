using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Kinds;

/// <summary>
/// A time may be a date, a number or a text, which have no common order. So where one side of a comparison is known to be a time, all sides are read as times.
/// Lengths of time are brought to one unit.
/// </summary>
internal static class TimeComparisons
{
    /// <param name="call">A comparison whose arguments are bound.</param>
    public static Call Aligned(Call call, SqlText text)
    {
        if (Array.Exists(call.Arguments, side => side.Time.IsTime())) return OfTimes(call);
        if (!Array.Exists(call.Arguments, side => side.Time.IsLength() || side.Time.MayBeLength())) return call;
        call = call with { Arguments = Forms.OfOneUnit(call.Arguments, text) };
        if (Array.Exists(call.Arguments, side => side.Time.IsLength()))
            return call with { Arguments = Array.ConvertAll(call.Arguments, side => BesideLength(side, call.Name, text)) };
        var mayBeTime = Array.Exists(call.Arguments, side => side.Time == TimeKind.TimeOrSpan);
        return call with { Arguments = Array.ConvertAll(call.Arguments, side => IsRead(side) ? Forms.AsTime(side) : side) };

        bool IsRead(Expression side) => side is Literal || (mayBeTime && side.Time == TimeKind.None);
    }

    /// <summary>A value as it is compared with the rows of a sub-select, and how both are read; null: as they are.</summary>
    public static (Expression Value, Func<object?, object?>? Reader) WithRows(Expression value, TimeKind rows, SqlText text)
    {
        if (rows.IsLength()) value = Forms.SpelledLength(value, text) ?? value;
        var kind = value.Kind();
        if ((kind == TimeKind.DateText && rows.BeginsDay()) || (rows == TimeKind.DateText && kind.BeginsDay())) return (value, DayOf);
        if (kind.IsTime() || rows.IsTime()) return (Forms.AsNumber(value), DateFunctions.AsTime);
        if (kind == TimeKind.Span && rows == TimeKind.Days) return (new Call(value.At, "/", [value, new Literal(value.At, Forms.DayLength)]), null);
        return (rows == TimeKind.Span ? Forms.AsMilliseconds(value, text) : Forms.AsNumber(value), Forms.ReaderOf(rows));

        static object? DayOf(object? time) => DateFunctions.TimeOf(time) is { } known ? Math.Floor(known.ToUnixTimeMilliseconds() / Forms.DayLength) : time;
    }

    private static Call OfTimes(Call call)
    {
        var kinds = Array.ConvertAll(call.Arguments, TimeKinds.Kind);
        // The texts of days have the order of the days. A text that is no time, such as a bare year, has an order only with the text of a time.
        if (Array.TrueForAll(kinds, kind => kind is TimeKind.Day or TimeKind.SpelledDay)) return call;
        if (Array.Exists(call.Arguments, side => side is Literal && side.Kind() == TimeKind.Word) && !Array.Exists(kinds, TimeKinds.IsNumericTime)) return call;
        var hasDay = Array.Exists(kinds, TimeKinds.BeginsDay);
        return call with { Arguments = Array.ConvertAll(call.Arguments, side => Forms.AsTime(hasDay && side.Time == TimeKind.DateText ? DayOf(side) : side)) };

        static Call DayOf(Expression side) => Forms.AsDay(side is Call { Name: "DATE", Arguments: [var time] } ? time : side);
    }

    /// <summary>No length is greater or less than a text, so such a range would silently find nothing.</summary>
    private static Expression BesideLength(Expression side, string sign, SqlText text) => side is not Literal { Value: string written } literal ? side
        : SqlValue.Numeric(written) is { } number ? literal with { Value = number }
        : sign is "=" or "<>" or "IN" ? side
        : throw text.Invalid(side.At, $"'{SqlText.Short(written)}' cannot be compared with a length of time: write an INTERVAL such as '1 day 2 hours'");
}
