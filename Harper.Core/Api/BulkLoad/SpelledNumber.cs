using System.Globalization;

namespace Harper.Core.BulkLoad;

/// <summary>How the point and the comma are used in a cell that is a number.</summary>
[Flags]
public enum NumberMarks : byte
{
    /// <summary>Not a number.</summary>
    None = 0,

    /// <summary>A number with neither mark: <c>12</c>.</summary>
    Whole = 1,

    /// <summary>The point is the decimal mark: <c>12.5</c>, <c>1,234.5</c>.</summary>
    Point = 2,

    /// <summary>The comma is the decimal mark: <c>12,5</c>, <c>1.234,5</c>.</summary>
    Comma = 4,

    /// <summary><c>1.234</c>: the point is the decimal mark or separates thousands.</summary>
    PointOrThousands = 8,

    /// <summary><c>1,234</c>: the comma is the decimal mark or separates thousands.</summary>
    CommaOrThousands = 16,

    /// <summary><c>1.234.567</c> or <c>1,234,567</c>: a number with thousands, or no number but an address or a list.</summary>
    Groups = 32,

    /// <summary>Set together with one of the others: the number is not written as in JSON.</summary>
    Odd = 64,
}

/// <summary>
/// Reads numbers as people and spreadsheets write them: with decimal commas, separated thousands, a typographic minus, full-width digits or exponents; negative
/// numbers also in brackets or with the minus at the end. Codes with leading zeros, telephone numbers with a plus and names such as <c>1e5</c> do not count as
/// numbers.
/// </summary>
public static class SpelledNumber
{
    /// <summary>The most characters that <see cref="Write"/> writes.</summary>
    public const int MaxWritten = MaxChars + 2;

    private const int MaxChars = 40;

    public static NumberMarks Read(ReadOnlySpan<char> cell)
    {
        Span<char> body = stackalloc char[MaxChars];
        var length = Clean(cell, body, out _, out var isOdd);
        var marks = length == 0 ? NumberMarks.None : MarksOf(body[..length]);
        if (marks is NumberMarks.None or NumberMarks.Whole or NumberMarks.PointOrThousands) return isOdd && marks != NumberMarks.None ? marks | NumberMarks.Odd : marks;
        var isPlain = !isOdd && marks == NumberMarks.Point && body[..length].IndexOf(',') < 0 && body[0] != '.' && body[length - 1] != '.';
        return isPlain ? marks : marks | NumberMarks.Odd;
    }

    /// <summary>Whether the cell is a number with the sign of a currency or of percent, such as <c>$52000.5</c>, <c>-$3</c> or <c>12 %</c>.</summary>
    internal static bool IsAmount(string cell)
    {
        var text = cell.AsSpan().Trim(" -()");
        return text.Length > 1 && (IsUnit(text[0]) ? Read(text[1..]) : IsUnit(text[^1]) ? Read(text[..^1]) : NumberMarks.None) != NumberMarks.None;

        static bool IsUnit(char sign) => sign == '%' || char.GetUnicodeCategory(sign) == UnicodeCategory.CurrencySymbol;
    }

    /// <summary>Writes the number as in JSON and returns its length; 0: with this decimal mark the cell is no number.</summary>
    /// <param name="into">Has room for <see cref="MaxWritten"/> characters.</param>
    public static int Write(ReadOnlySpan<char> cell, char decimalMark, Span<char> into)
    {
        Span<char> body = stackalloc char[MaxChars];
        var length = Clean(cell, body, out var isNegative, out _);
        if (length == 0) return 0;
        var marks = MarksOf(body[..length]);
        if ((marks & NumberMarksOf(decimalMark)) == 0 || (marks == NumberMarks.Groups && body[..length].Contains(decimalMark))) return 0;
        var at = 0;
        if (isNegative) into[at++] = '-';
        if (body[0] == decimalMark) into[at++] = '0';
        for (var i = 0; i < length; i++)
        {
            if (body[i] == decimalMark)
            {
                if (i + 1 < length && char.IsAsciiDigit(body[i + 1])) into[at++] = '.';
            }
            else if (body[i] is not ('.' or ',')) into[at++] = body[i];
        }
        return at;
    }

    /// <summary>The forms that are numbers with this decimal mark.</summary>
    private static NumberMarks NumberMarksOf(char decimalMark) =>
        NumberMarks.Whole | NumberMarks.PointOrThousands | NumberMarks.CommaOrThousands | NumberMarks.Groups | (decimalMark == ',' ? NumberMarks.Comma : NumberMarks.Point);

    /// <summary>
    /// Copies the digits, points, commas and exponent of a cell to <paramref name="body"/>, without sign and spaces, and with full-width digits as ASCII.
    /// Returns their length; 0: the cell contains something else.
    /// </summary>
    private static int Clean(ReadOnlySpan<char> cell, Span<char> body, out bool isNegative, out bool isOdd)
    {
        (isNegative, isOdd) = (false, false);
        var text = cell.Trim();
        isOdd = text.Length != cell.Length;
        if (text.Length is 0 or > MaxChars) return 0;
        if (text[0] == '(' && text[^1] == ')')
        {
            text = text[1..^1].Trim();
            (isNegative, isOdd) = (true, true);
        }
        else if (text[0] is '-' or '\u2212' or '\u2013')
        {
            (isNegative, isOdd) = (true, isOdd || text[0] != '-');
            text = text[1..];
        }
        else if (text[^1] is '-' or '\u2212')
        {
            text = text[..^1];
            (isNegative, isOdd) = (true, true);
        }
        var (length, groupAt, isLoose) = (0, -1, false);
        for (var i = 0; i < text.Length; i++)
        {
            var character = text[i];
            // The full-width forms of ASCII's signs, as East Asian keyboards write them.
            if (character is >= '\uFF0C' and <= '\uFF19') (character, isOdd) = ((char)(character - '\uFF0C' + ','), true);
            if (char.IsAsciiDigit(character) || character is '.' or ',')
            {
                body[length++] = character;
                continue;
            }
            if (character is 'e' or 'E' && length > 0) return Exponent(text[i..], body, length, ref isOdd);
            // In 1 234 567,8 and 1'234, three digits follow each separator.
            if (character is not (' ' or '\u00A0' or '\u202F' or '\u2009' or '\'' or '\u2019') || length == 0 || (groupAt < 0 ? length > 3 : length - groupAt != 3)) return 0;
            if (!IsThree(text[(i + 1)..])) return 0;
            (groupAt, isOdd, isLoose) = (length, true, isLoose || character == ' ');
        }
        // Digits that are divided by plain spaces only may be a telephone number.
        return isLoose && body[..length].IndexOfAny('.', ',') < 0 ? 0 : length;
    }

    private static bool IsThree(ReadOnlySpan<char> text) =>
        text.Length >= 3 && char.IsAsciiDigit(text[0]) && char.IsAsciiDigit(text[1]) && char.IsAsciiDigit(text[2]) && (text.Length == 3 || !char.IsAsciiDigit(text[3]));

    /// <summary>Accepts an exponent with a sign or after a fraction, as spreadsheets write it: <c>1.5E+07</c>. <c>1e5</c> may be a name.</summary>
    private static int Exponent(ReadOnlySpan<char> text, Span<char> body, int length, ref bool isOdd)
    {
        var digits = text[1..].TrimStart("+-");
        var isSigned = text.Length > 1 && text[1] is '+' or '-';
        if (digits.Length is 0 or > 3 || digits.Length < text.Length - 2 || digits.IndexOfAnyExceptInRange('0', '9') >= 0) return 0;
        if (!isSigned && body[..length].IndexOfAny('.', ',') < 0) return 0;
        if (length + text.Length > body.Length) return 0;
        text.CopyTo(body[length..]);
        isOdd = true;
        return length + text.Length;
    }

    private static NumberMarks MarksOf(ReadOnlySpan<char> body)
    {
        var exponent = body.IndexOfAny('e', 'E');
        var number = exponent < 0 ? body : body[..exponent];
        var last = number.LastIndexOfAny('.', ',');
        if (last < 0) return IsWhole(number) ? NumberMarks.Whole : NumberMarks.None;
        var mark = number[last];
        var whole = number[..last];
        var fraction = number[(last + 1)..];
        var certain = mark == '.' ? NumberMarks.Point : NumberMarks.Comma;
        var before = whole.LastIndexOfAny('.', ',');
        if (before < 0)
        {
            if (fraction.Length == 0 && (mark == ',' || whole.Length == 0)) return NumberMarks.None;
            if (whole.Length > 0 && !IsWhole(whole)) return NumberMarks.None;
            if (exponent >= 0 || fraction.Length != 3 || whole.Length is 0 or > 3 || whole[0] == '0') return certain;
            return mark == '.' ? NumberMarks.PointOrThousands : NumberMarks.CommaOrThousands;
        }
        if (exponent >= 0 || !IsGrouped(whole, whole[before])) return NumberMarks.None;
        if (whole[before] != mark) return fraction.Length > 0 ? certain : NumberMarks.None;
        return fraction.Length == 3 ? NumberMarks.Groups : NumberMarks.None;
    }

    private static bool IsWhole(ReadOnlySpan<char> digits) => digits.Length > 0 && (digits.Length == 1 || digits[0] != '0');

    private static bool IsGrouped(ReadOnlySpan<char> whole, char mark)
    {
        var first = whole.IndexOfAny('.', ',');
        if (first is 0 or > 3 || whole[0] == '0') return false;
        for (var at = first; at < whole.Length; at += 4)
            if (whole[at] != mark || whole.Length - at < 4 || whole.Slice(at + 1, 3).IndexOfAny('.', ',') >= 0) return false;
        return true;
    }

    /// <summary>For messages: the cell's number with a decimal point and with a decimal comma.</summary>
    internal static (string Point, string Comma) Both(string cell)
    {
        Span<char> text = stackalloc char[MaxWritten];
        var point = text[..Write(cell, '.', text)].ToString();
        return (point, text[..Write(cell, ',', text)].ToString());
    }
}
