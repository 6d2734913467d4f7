using System.Globalization;

namespace Harper.Core.Sql.Postgres;

/// <summary>Collects the year, month and day of a date whose fields can come in several orders.</summary>
/// <param name="order">MDY, DMY or YMD, from DateStyle. It decides where the input is ambiguous.</param>
internal sealed class DateFields(string order)
{
    private int? _year, _month, _day;
    private bool _hasMonthName, _hasShortYear, _isDayOfYear;

    public bool IsEmpty => _year is null && _month is null && _day is null;

    public bool HasMonthAndDay => _month is not null && _day is not null;

    public bool IsComplete => _year is not null && HasMonthAndDay;

    /// <summary>The number of an English month name or its abbreviation, or 0.</summary>
    public static int MonthOf(string word) =>
        word == "sept" ? 9 : 1 + Array.FindIndex(DateTimeFormatInfo.InvariantInfo.MonthNames, 0, 12, name => Abbreviates(word, name));

    public static bool IsWeekday(string word) => word is "tues" or "weds" or "thur" or "thurs"
        || Array.Exists(DateTimeFormatInfo.InvariantInfo.DayNames, name => Abbreviates(word, name));

    /// <summary>Midnight of a complete date, in microseconds since 1970.</summary>
    public long Midnight()
    {
        var year = _year!.Value;
        if (_hasShortYear) year += year < 70 ? 2000 : 1900;
        return _isDayOfYear ? PgTime.DayOf(year, 1, 1) + ((_day!.Value - 1) * TimeUnits.Day) : PgTime.DayOf(year, _month!.Value, _day!.Value);
    }

    public bool TrySet(long time)
    {
        if (!IsEmpty) return false;
        var date = PgTime.Calendar(time);
        (_year, _month, _day) = (date.Year, date.Month, date.Day);
        return true;
    }

    /// <summary>Reads YYYYMMDD or YYMMDD.</summary>
    public bool TrySet(string digits)
    {
        if (!IsEmpty) return false;
        SetYear(digits[..^4]);
        (_month, _day) = (Number(digits[^4..^2]), Number(digits[^2..]));
        return true;
    }

    public bool TryAddMonthName(int month)
    {
        if (_month is not null)
        {
            // In "8 Jan 1999", the 8 has been taken for the month.
            if (_hasMonthName || _day is not null || _month is < 1 or > 31) return false;
            _day = _month;
        }

        (_month, _hasMonthName) = (month, true);
        return true;
    }

    public bool TryAddNumber(string digits)
    {
        var value = Number(digits);
        var looksLikeYear = digits.Length >= 3 || order == "YMD";
        switch (_year, _month, _day)
        {
            case (not null, null, null) when digits.Length == 3 && value is >= 1 and <= 366:
                (_month, _day, _isDayOfYear) = (1, value, true);
                return true;
            case (null, null, null) when looksLikeYear:
            case (null, not null, null) when looksLikeYear && _hasMonthName:
            case (null, not null, not null):
                SetYear(digits);
                return true;
            case (not null, not null, null) when _hasMonthName && _hasShortYear && digits.Length >= 3:
                _day = _year;
                SetYear(digits);
                return true;
            case (null, null, null) when order == "DMY":
            case (_, not null, null):
                _day = value;
                return true;
            case (_, null, _):
                _month = value;
                return true;
            default:
                return false;
        }
    }

    private static bool Abbreviates(string word, string name) =>
        (word.Length == 3 || word.Length == name.Length) && name.StartsWith(word, StringComparison.OrdinalIgnoreCase);

    private static int Number(string digits) => int.Parse(digits, CultureInfo.InvariantCulture);

    private void SetYear(string digits) => (_year, _hasShortYear) = (Number(digits), digits.Length <= 2);
}
