using Harper.Core.Sql.Functions;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Syntax.TimeKind;

namespace Harper.Core.Sql.Kinds;

/// <summary>Groups the kinds, and knows the kind of a value that comes from one of two others.</summary>
internal static class TimeKinds
{
    /// <summary>A constant from here on is more likely a time after 2001 than a length of more than 31 years.</summary>
    private const double LikelyTime = 1e12;

    public static TimeKind Kind(this Expression bound) => bound is not Literal literal || bound.Time != None ? bound.Time : literal.Value switch
    {
        null => Null,
        double number => Math.Abs(number) < LikelyTime ? Plain : None,
        string text => DateFunctions.AsTime(text) is not double ? Word : DateFunctions.IsDay(text) ? SpelledDay : SpelledTime,
        _ => None,
    };

    public static bool IsTime(this TimeKind kind) => kind is Number or Midnight or Text or Day or DateText or Mixed or MixedDay;

    public static bool IsNumericTime(this TimeKind kind) => kind is Number or Midnight;

    public static bool IsSpelled(this TimeKind kind) => kind is SpelledDay or SpelledTime;

    public static bool IsDay(this TimeKind kind) => kind is Day or MixedDay or SpelledDay;

    public static bool BeginsDay(this TimeKind kind) => kind.IsDay() || kind == Midnight;

    public static bool IsLength(this TimeKind kind) => kind is Span or Days or MixedLength;

    public static bool MayBeLength(this TimeKind kind) => kind is TimeOrSpan or Difference;

    /// <param name="ofRows">The values are those of a UNION, in which a day stays one beside a midnight or an unknown value.</param>
    public static TimeKind Merged(TimeKind one, TimeKind other, bool ofRows = false) => (one, other) switch
    {
        _ when one == other || other == Null => one,
        _ when Weight(one) < Weight(other) => Merged(other, one, ofRows),
        _ when one.IsTime() => other.IsLength() ? None : OfTimes(one, other, ofRows),
        _ when one.IsLength() => other.IsLength() || (ofRows && one == Days && other.MayBeLength()) ? MixedLength : one,
        _ when one.MayBeLength() => one,
        (Digits, Plain or Word) => Digits,
        (SpelledDay or SpelledTime, SpelledDay or SpelledTime) => SpelledTime,
        _ => None,
    };

    private static TimeKind OfTimes(TimeKind time, TimeKind other, bool ofRows) => (time, other) switch
    {
        (Number or Midnight, Number or Midnight or Plain or TimeOrSpan or Difference) => Number,
        (Day, SpelledDay or Word) => Day,
        (MixedDay, Day or Midnight or SpelledDay or Word) or (Day, Plain) => MixedDay,
        (Day or Midnight or MixedDay, Day or Midnight or SpelledDay or None) when ofRows => MixedDay,
        (DateText, Day or SpelledDay) => DateText,
        // A text that is no time has an order only with other texts, so these stay texts.
        (Text or DateText, Word) when !ofRows => None,
        (Text or Day or DateText, Text or Day or DateText or SpelledDay or SpelledTime or Word or None) => Text,
        _ => Mixed,
    };

    /// <summary>Of two kinds the heavier one decides.</summary>
    private static int Weight(TimeKind kind) => kind switch
    {
        MixedDay or DateText => 7,
        _ when kind.IsTime() => 6,
        _ when kind.IsLength() => 5,
        TimeOrSpan => 4,
        Difference => 3,
        Digits => 2,
        Null => 0,
        _ => 1,
    };
}
