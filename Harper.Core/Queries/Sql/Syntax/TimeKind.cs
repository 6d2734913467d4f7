namespace Harper.Core.Sql.Syntax;

/// <summary>What is known of a value before any row is read. A day is a text and a length of time is a number, so the value itself cannot tell.</summary>
internal enum TimeKind : byte
{
    None,

    /// <summary>A time as a date or as milliseconds.</summary>
    Number,

    /// <summary>The same, at the beginning of a day.</summary>
    Midnight,

    /// <summary>A time as a text.</summary>
    Text,

    /// <summary>A day as a text.</summary>
    Day,

    /// <summary>The text that DATE gives. It has the hour, but beside a day it means its day.</summary>
    DateText,

    /// <summary>A time that is a date or a number in some rows, and a text in others.</summary>
    Mixed,

    /// <summary>The same for a day.</summary>
    MixedDay,

    /// <summary>A length of time in milliseconds.</summary>
    Span,

    /// <summary>A length of time in days.</summary>
    Days,

    /// <summary>A length of time that is days in some rows, and milliseconds in others.</summary>
    MixedLength,

    /// <summary>A time less an unknown value: a length if that value is a time, and a time if it is a length.</summary>
    TimeOrSpan,

    /// <summary>The difference of two unknown values.</summary>
    Difference,

    /// <summary>A number that is no time.</summary>
    Plain,

    /// <summary>A number that may be stored as a text, since it is older than its declared type.</summary>
    Digits,

    /// <summary>A constant text that spells a day. It is a day beside a time, and else a text like any other.</summary>
    SpelledDay,

    /// <summary>The same for a time.</summary>
    SpelledTime,

    /// <summary>Any other constant text.</summary>
    Word,

    /// <summary>The constant null, which fits every kind.</summary>
    Null,
}
