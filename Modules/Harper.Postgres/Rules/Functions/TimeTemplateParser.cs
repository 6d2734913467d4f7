using System.Globalization;
using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.TimeUnits;

namespace Harper.Core.Sql.Postgres;

/// <summary>Implements <c>to_date</c> and <c>to_timestamp</c>. As in PostgreSQL, any separator matches any other, and the input may end early.</summary>
internal sealed class TimeTemplateParser(string input, string template)
{
    private static readonly DateTimeFormatInfo English = DateTimeFormatInfo.InvariantInfo;

    private readonly Dictionary<Part, int> _values = [];
    private int _position, _offsetSign;
    private bool _hasTwelveHours;

    /// <summary>How many more spaces and separators the input has had than the template, since the last field.</summary>
    private int _surplus;

    private enum Part { Year, Month, Day, DayOfYear, Weekday, Hour, Meridiem, Minute, Second, Millisecond, Microsecond, OffsetHour, OffsetMinute }

    private char Current => _position < input.Length ? input[_position] : '\0';

    private int this[Part part] => _values.GetValueOrDefault(part);

    /// <returns>The local time, and its offset if the input has one.</returns>
    public (long Local, long? Offset) Parse()
    {
        var patterns = PgFormats.PatternsOf(template);
        SkipSpaces();
        for (var index = 0; index < patterns.Count && _position < input.Length; index++)
        {
            if (patterns[index].IsField) ReadField(patterns[index], patterns.ElementAtOrDefault(index + 1));
            else SkipLiteral(patterns[index]);
        }

        if (this[Part.OffsetHour] is < 0 or > 15 || this[Part.OffsetMinute] is < 0 or > 59)
            throw PgError.Of("22009", $"time zone displacement out of range: \"{SqlText.Short(input)}\"");
        var offset = _offsetSign * ((this[Part.OffsetHour] * Hour) + (this[Part.OffsetMinute] * Minute));
        return (TimeOfDay() + Date(), _offsetSign == 0 ? null : offset);
    }

    private static bool IsSeparator(char character) => char.IsAscii(character) && !char.IsAsciiLetterOrDigit(character);

    private static string[]? NamesOf(string pattern) => pattern switch
    {
        "MONTH" => English.MonthNames[..12],
        "MON" => English.AbbreviatedMonthNames[..12],
        "DAY" => English.DayNames,
        "DY" => English.AbbreviatedDayNames,
        "AM" or "PM" => ["AM", "PM"],
        _ => null,
    };

    private static (Part Part, int Width) PartOf(string pattern) => pattern switch
    {
        "YYYY" or "YY" => (Part.Year, pattern.Length),
        "MM" or "MON" or "MONTH" => (Part.Month, 2),
        "DD" => (Part.Day, 2),
        "DDD" => (Part.DayOfYear, 3),
        "DAY" or "DY" => (Part.Weekday, 0),
        "HH24" or "HH12" or "HH" => (Part.Hour, 2),
        "AM" or "PM" => (Part.Meridiem, 0),
        "MI" => (Part.Minute, 2),
        "SS" => (Part.Second, 2),
        "MS" => (Part.Millisecond, 3),
        "US" or "FF6" => (Part.Microsecond, 6),
        "TZH" => (Part.OffsetHour, 2),
        "TZM" => (Part.OffsetMinute, 2),
        _ => throw PgError.NotServed($"reading a time by {pattern}"),
    };

    private void SkipSpaces()
    {
        for (; char.IsWhiteSpace(Current); _position++) _surplus++;
    }

    private void SkipLiteral(TemplatePattern literal)
    {
        var isSeparator = !literal.IsQuoted && IsSeparator(literal.Text[0]);
        if (isSeparator ? IsSeparator(Current) : _surplus <= 0) _position++;
        else _surplus--;
    }

    private void ReadField(TemplatePattern pattern, TemplatePattern? next)
    {
        SkipSpaces();
        var (part, width) = PartOf(pattern.Text);
        if (part == Part.OffsetHour) _offsetSign = ReadSign();
        if (part == Part.OffsetMinute && _offsetSign == 0) _offsetSign = 1;
        _hasTwelveHours |= pattern.Text is "HH" or "HH12" or "AM" or "PM";
        var precedesDigits = next is not null && (next.IsField ? NamesOf(next.Text) is null && next.Text != "TZH" : char.IsAsciiDigit(next.Text[0]));
        var isFixed = precedesDigits && pattern is { IsUnpadded: false, IsOrdinal: false };
        var start = _position;
        var value = NamesOf(pattern.Text) is { } names ? ReadName(names, pattern.Text) : ReadNumber(isFixed ? width : null, pattern.Text);
        var length = _position - start;
        if (part is Part.Millisecond or Part.Microsecond && length < width) value *= (int)Math.Pow(10, width - length);
        if (pattern.Text == "YY" && length < 4) value += value switch { < 70 => 2000, < 100 => 1900, < 520 => 2000, _ => 1000 };
        if (this[part] != 0 && this[part] != value) throw Invalid(pattern.Text);
        (_values[part], _surplus) = (value, 0);
        if (pattern.IsOrdinal) _position += 2;
        SkipSpaces();
    }

    private int ReadSign()
    {
        if (Current is '+' or '-') return input[_position++] == '-' ? -1 : 1;

        // The minus may have been taken for a separator.
        return _surplus > 0 && input[_position - 1] == '-' ? -1 : 1;
    }

    private int ReadName(string[] names, string pattern)
    {
        var index = Array.FindIndex(names, name => input.AsSpan(_position).StartsWith(name, StringComparison.OrdinalIgnoreCase));
        _position += index >= 0 ? names[index].Length : throw Invalid(pattern);
        return index + 1;
    }

    private int ReadNumber(int? width, string pattern)
    {
        var start = _position;
        if (Current is '+' or '-') _position++;
        if (!char.IsAsciiDigit(Current)) throw Invalid(pattern);
        while (char.IsAsciiDigit(Current) && _position - start != width) _position++;
        if (_position - start < width) throw Invalid(pattern);
        return int.Parse(input.AsSpan(start.._position), CultureInfo.InvariantCulture);
    }

    private long Date()
    {
        var (year, month, day) = (this[Part.Year], this[Part.Month], this[Part.Day]);
        if (year == 0) throw PgError.NotServed("reading a time without a year", "add YYYY, or cast the text to time");
        if (this[Part.DayOfYear] == 0) return PgTime.DayOf(year, month == 0 ? 1 : month, day == 0 ? 1 : day);
        if (month != 0 || day != 0) throw PgError.NotServed("reading a time by DDD together with a month or day");
        var date = checked(PgTime.DayOf(year, 1, 1) + ((this[Part.DayOfYear] - 1) * Day));
        return PgTime.Calendar(date).Year == year ? date : throw new OverflowException();
    }

    private long TimeOfDay()
    {
        var hour = this[Part.Hour];
        if (_hasTwelveHours) hour = hour is >= 1 and <= 12 ? (hour % 12) + (this[Part.Meridiem] == 2 ? 12 : 0) : throw Invalid("HH12");
        var fraction = (1000L * this[Part.Millisecond]) + this[Part.Microsecond];
        if (hour > 23 || this[Part.Second] > 59 || fraction is < 0 or >= Second) throw new OverflowException();
        return PgTime.ClockOf(hour, this[Part.Minute], this[Part.Second]) + fraction;
    }

    private OperationError Invalid(string pattern) => PgError.Of("22007", $"invalid value for \"{pattern}\" in \"{SqlText.Short(input)}\"");
}

/// <summary>A field of a date template, in upper case, or one literal character.</summary>
internal sealed record TemplatePattern(
    string Text, bool IsField = false, bool IsQuoted = false, bool IsUnpadded = false, bool IsOrdinal = false, bool IsLowerCase = false);
