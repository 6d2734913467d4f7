using System.Text;
using System.Text.RegularExpressions;

namespace Harper.Core.Sql.Postgres;

/// <summary>Implements <c>to_number</c>. As in PostgreSQL, input that does not fit its pattern is skipped.</summary>
internal sealed partial class NumberTemplateParser(string input, string template)
{
    private const int MaxTemplateLength = 2000;

    private readonly List<string> _patterns = template.Length > MaxTemplateLength ? throw PgNumeric.TooLong()
        : [.. Pattern().Matches(template.ToUpperInvariant()).Select(match => match.Value)];

    private readonly StringBuilder _digits = new();
    private int _position;
    private bool? _isNegative;

    /// <summary>How many digits precede the point; null until it has been read.</summary>
    private int? _point;

    private char Current => _position < input.Length ? input[_position] : '\0';

    public PgNumeric Parse()
    {
        if (_patterns.Find(pattern => pattern is "V" or "RN" or "EEEE" or "B" or "C" or "\"") is { } other) throw PgError.NotServed($"{other} in to_number");
        if (_patterns.Count(IsPoint) > 1) throw PgError.Syntax("multiple decimal points");
        var precision = _patterns.TakeWhile(pattern => !IsPoint(pattern)).Count(IsDigit);
        int? scale = _patterns.Exists(IsPoint) ? _patterns.Count(IsDigit) - precision : null;
        foreach (var pattern in _patterns.TakeWhile(_ => _position < input.Length))
        {
            if (IsDigit(pattern) || IsPoint(pattern)) ReadDigit(IsDigit(pattern), scale);
            else ReadDecoration(pattern);
        }

        var point = _point ?? _digits.Length;
        if (_digits.ToString(0, point).TrimStart('0').Length > precision) throw PgError.Of("22003", "numeric field overflow");
        var number = PgNumeric.Parse(_digits.Insert(point, '.').ToString());
        return _isNegative == true ? number.Negated() : number;
    }

    private static bool IsDigit(string pattern) => pattern is "9" or "0";

    private static bool IsPoint(string pattern) => pattern is "." or "D";

    private void ReadDigit(bool mayHaveSign, int? scale)
    {
        if (Current == ' ') _position++;
        if (mayHaveSign && _digits.Length == 0 && _isNegative is null) TakeSign(_patterns.Contains("PR") ? "+-<" : "+-");
        var character = Current;
        _position++;
        if (char.IsAsciiDigit(character))
        {
            if (_point is not null && _digits.Length - _point == scale) return;
            _digits.Append(character);
        }
        else if (character == '.' && scale is not null && _point is null)
        {
            _point = _digits.Length;
        }
        else
        {
            if (character is '-' or '+' && _digits.Length > 0 && _patterns.Exists(pattern => pattern is "MI" or "PL" or "SG")) _isNegative ??= character == '-';
            return;
        }

        if (_digits.Length > 0 && _isNegative is null && _patterns.Contains("S")) TakeSign("+-");
    }

    private void ReadDecoration(string pattern)
    {
        switch (pattern)
        {
            case "," or "G":
                if (Current == ',') _position++;
                break;
            case "MI" or "PL" or "SG":
                if (!TakeSign(pattern switch { "MI" => "-", "PL" => "+", _ => "+-" })) SkipText(1);
                break;
            case "L" or "TH":
                SkipText(pattern.Length);
                break;
            case not ("S" or "PR" or "FM"):
                _position += pattern.Trim('"').Length;
                break;
        }
    }

    private bool TakeSign(string signs)
    {
        if (!signs.Contains(Current, StringComparison.Ordinal)) return false;
        _isNegative = input[_position++] != '+';
        return true;
    }

    private void SkipText(int length)
    {
        for (; length > 0 && !"0123456789.,+-".Contains(Current, StringComparison.Ordinal); length--) _position++;
    }

    [GeneratedRegex(@"""[^""\\]*""|FM|MI|PL|PR|SG|TH|RN|EEEE|.", RegexOptions.Singleline)]
    private static partial Regex Pattern();
}
