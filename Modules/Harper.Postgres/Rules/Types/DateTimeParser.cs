using System.Globalization;
using System.Text.RegularExpressions;
using static Harper.Core.Sql.Postgres.TimeUnits;

namespace Harper.Core.Sql.Postgres;

/// <summary>Parses a date or time in any of PostgreSQL's input formats, such as <c>Jan 8, 1999 4:05 PM PST</c>.</summary>
internal sealed partial class DateTimeParser(string text, PgType type, PgContext context)
{
    private const int MaxLength = 128, JulianDayOf1970 = 2_440_588;

    private readonly DateFields _date = new(context.Settings["DateStyle"][^3..]);
    private long? _clock, _offset;
    private string? _zoneName, _meridiem, _era;

    public (long Day, long Clock, PgZone Zone) Parse()
    {
        Require(text.Length <= MaxLength);
        try
        {
            var input = text.ToLowerInvariant();
            if (LabeledFields().IsMatch(input)) throw PgError.NotServed("a date with labeled fields", "write it in ISO 8601");
            foreach (Match token in Token().Matches(input)) Add(token);
            Require(type == PgType.Time ? _clock is not null && (_date.IsEmpty || _date.IsComplete) : _date.IsComplete);
            if (_era == "bc") throw PgTime.TooFar();
            return (_date.IsEmpty ? 0 : _date.Midnight(), TimeOfDay(), Zone());
        }
        catch (OverflowException)
        {
            throw PgError.Of("22008", $"date/time field value out of range: \"{text}\"");
        }
    }

    private static int Integer(string digits) => digits.Length == 0 ? 0 : int.Parse(digits, CultureInfo.InvariantCulture);

    private static double Fractional(string digits) => double.Parse("0" + digits, CultureInfo.InvariantCulture);

    private void Add(Match token)
    {
        var value = token.Value;
        switch (token.Groups.Values.Skip(1).First(group => group.Success).Name)
        {
            case "julian": AddJulianDay(value[1..].TrimStart().Split('.')); break;
            case "isotime": AddClock(value[1..].TrimStart()); break;
            case "clock": AddClock(value); break;
            case "date": AddDelimited(value); break;
            case "number": AddNumber(value); break;
            case "offset": AddOffset(value); break;
            case "word": AddWord(value); break;
            default: throw PgError.BadText(type, text);
        }
    }

    private void AddJulianDay(string[] parts)
    {
        Require(_date.TrySet(checked((Integer(parts[0]) - JulianDayOf1970) * Day)));
        if (parts is [_, var fraction]) SetClock((long)(Fractional("." + fraction) * Day));
    }

    /// <summary>A token with inner punctuation is a date. After the date it is a time zone, or a time with a negative offset.</summary>
    private void AddDelimited(string token)
    {
        var isZone = char.IsLetter(token[0]) && (_date.HasMonthAndDay || (type == PgType.Time && _clock is not null));
        if (isZone)
        {
            AddZoneName(token);
        }
        else if ((_date.HasMonthAndDay || type == PgType.Time) && token.Split('-') is [var clock, var offset])
        {
            AddClock(clock);
            AddOffset("-" + offset);
        }
        else
        {
            var fields = DateField().Matches(token).Select(match => match.Value).ToLookup(part => char.IsLetter(part[0]));
            foreach (var month in fields[true].Select(DateFields.MonthOf)) Require(month > 0 && _date.TryAddMonthName(month));
            foreach (var digits in fields[false]) Require(_date.TryAddNumber(digits));
            Require(_date.IsComplete && _clock is null);
        }
    }

    private void AddNumber(string number)
    {
        var hasPoint = number.Contains('.', StringComparison.Ordinal);
        if (type == PgType.Time || _date.IsComplete || (hasPoint && !_date.IsEmpty)) AddClock(number);
        else if (hasPoint) AddDelimited(number);
        else Require(number.Length >= 6 && _date.IsEmpty ? _date.TrySet(number) : _date.TryAddNumber(number));
    }

    private void AddClock(string token)
    {
        var match = ClockFields().Match(token);
        Require(match.Success);
        SetClock(PgTime.ClockOf(Integer(match.Groups["h"].Value), Integer(match.Groups["m"].Value), Fractional(match.Groups["s"].Value)));
    }

    private void AddOffset(string token)
    {
        var match = OffsetFields().Match(token);
        Require(match.Success && _offset is null && _zoneName is null);
        var (hours, minutes, seconds) = (Integer(match.Groups["h"].Value), Integer(match.Groups["m"].Value), Integer(match.Groups["s"].Value));
        if (hours > 15 || minutes > 59 || seconds > 59) throw PgError.Of("22009", $"time zone displacement out of range: \"{text}\"");
        _offset = (token[0] == '-' ? -1 : 1) * ((hours * Hour) + (minutes * Minute) + (seconds * Second));
    }

    private void AddWord(string word)
    {
        switch (word)
        {
            case "today" or "tomorrow" or "yesterday":
                var days = word switch { "tomorrow" => 1, "yesterday" => -1, _ => 0 };
                Require(type != PgType.Time && _date.TrySet(context.Zone.ToLocal(context.Now) + (days * Day)));
                break;
            case "allballs":
                SetClock(0);
                AddOffset("+0");
                break;
            case "am" or "pm":
                Require(_meridiem is null);
                _meridiem = word;
                break;
            case "ad" or "bc":
                Require(_era is null);
                _era = word;
                break;
            case "dst":
                throw PgError.NotServed("DST after a time zone", "write the offset");
            default:
                if (DateFields.MonthOf(word) is > 0 and var month) Require(type != PgType.Time && _date.TryAddMonthName(month));
                else if (word is not ("at" or "on") && !DateFields.IsWeekday(word)) AddZoneName(word);
                break;
        }
    }

    private void AddZoneName(string name)
    {
        Require(_offset is null && _zoneName is null);
        _zoneName = name;
    }

    private void SetClock(long clock)
    {
        Require(_clock is null);
        _clock = clock;
    }

    private long TimeOfDay()
    {
        var clock = _clock ?? 0;
        if (_meridiem is null) return clock;
        if (clock >= 13 * Hour) throw new OverflowException();
        return (clock % (12 * Hour)) + (_meridiem == "pm" ? 12 * Hour : 0);
    }

    private PgZone Zone()
    {
        if (_offset is { } offset) return new PgZone(null, offset);
        if (_zoneName is null) return context.Zone;
        var zone = PgZone.Of(_zoneName, context.Settings);

        // The offset of a place depends on the date.
        Require(!_date.IsEmpty || zone.OffsetAt(PgTime.Least) == zone.OffsetAt(0));
        return zone;
    }

    private void Require(bool isValid)
    {
        if (!isValid) throw PgError.BadText(type, text);
    }

    /// <summary>Spaces and other ASCII punctuation only separate tokens.</summary>
    [GeneratedRegex("""
          (?<julian>  j \s* [0-9]+ (\.[0-9]+)? )
        | (?<isotime> t \s* [0-9][0-9:.]* )
        | (?<clock>   [0-9]+ : [0-9:.]* )
        | (?<date>    [0-9]+ ( -[0-9][-0-9]* | /[0-9][/0-9]* | \.[0-9]+\.[.0-9]* | -[-a-z0-9]* | /[/a-z0-9]* | \.[a-z][.a-z0-9]* ) )
        | (?<number>  [0-9]+ (\.[0-9]+)? )
        | (?<offset>  [-+] \s* [0-9][-0-9:.]* )
        | (?<word>    (jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec|am|pm) [a-z]* (?=[+0-9]) )
        | (?<date>    [a-z]+ [-+/.0-9] [-+/_.:a-z0-9]* )
        | (?<word>    [a-z]+ )
        | (?<invalid> [-+.] | [^\t-\r\x20-~] )
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Token();

    [GeneratedRegex("[a-z]+|[0-9]+")]
    private static partial Regex DateField();

    [GeneratedRegex(@"\b[yh][0-9]+m")]
    private static partial Regex LabeledFields();

    /// <summary>04:05:06.7, 05:06.7 or 040506.7.</summary>
    [GeneratedRegex(@"\A((?<h>[0-9]+):(?<m>[0-9]*)(:(?<s>[0-9]*(\.[0-9]*)?))?|(?<m>[0-9]+):(?<s>[0-9]+\.[0-9]*)"
        + @"|(?<h>[0-9]{2})(?<m>[0-9]{2})(?<s>([0-9]{2})?(\.[0-9]+)?))\z")]
    private static partial Regex ClockFields();

    [GeneratedRegex(@"\A[-+]\s*((?<h>[0-9]+)(?<m>[0-9]{2})|(?<h>[0-9]+)(:(?<m>[0-9]*)(:(?<s>[0-9]*))?)?)\z")]
    private static partial Regex OffsetFields();
}
