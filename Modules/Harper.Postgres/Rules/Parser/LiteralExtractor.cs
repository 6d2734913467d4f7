using System.Globalization;
using System.Text;

namespace Harper.Core.Sql.Postgres;

/// <summary>A statement with parameters in place of its literals.</summary>
internal sealed record ParameterizedText(string Text, PgType[] Types, object?[] Values);

/// <summary>
/// Replaces the literals of WHERE, ON, SET and VALUES with parameters, so that statements which differ only there are bound once.
/// Other literals stay, because they can be syntax: <c>ORDER BY 1</c>, <c>varchar(10)</c>, or the predicate of ON CONFLICT.
/// </summary>
internal sealed class LiteralExtractor(string text)
{
    private const int MaxChars = 8192, MaxLiterals = 256;

    private readonly StringBuilder _result = new(text.Length + 16);
    private readonly List<PgType> _types = [];
    private readonly List<object?> _values = [];
    private Stack<Clause>? _outer;
    private Clause _clause;
    private Token _last;
    private int _at, _copied;

    private enum Clause { Other, Values, Ordering, ConflictTarget, Arguments }

    /// <summary>An operator is whatever a value can follow, including a comma, an opening parenthesis and AND.</summary>
    private enum Token { None, Operator, Operand, Distinct, Keyword }

    /// <summary>Returns null unless the text is one query or write, without parameters and unusual quoting.</summary>
    public static ParameterizedText? Extract(string text) => text.Length > MaxChars ? null : new LiteralExtractor(text).Run();

    private static bool IsOfWord(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '_' or > '\x7F';

    private char Peek(int ahead = 0) => _at + ahead < text.Length ? text[_at + ahead] : '\0';

    private ParameterizedText? Run()
    {
        while (_at < text.Length)
            if (!TryReadToken() || _values.Count > MaxLiterals) return null;
        return new(_result.Append(text.AsSpan(_copied)).ToString(), [.. _types], [.. _values]);
    }

    private bool TryReadToken()
    {
        switch (Peek())
        {
            case ' ' or '\t' or '\n' or '\r' or '\f':
                _at++;
                return true;
            case '-' when Peek(1) == '-':
                while (Peek() is not ('\n' or '\r' or '\0')) _at++;
                return true;
            case '/' when Peek(1) == '*':
                return TrySkipComment();
            case ';':
                return text.AsSpan(++_at).IsWhiteSpace();
            case '$':
                return false;
            case '\'' or '"':
                return TryReadQuoted();
            case >= '0' and <= '9':
            case '-' when _last == Token.Operator && char.IsAsciiDigit(Peek(1)) && !PgLexer.IsSign(text[_at - 1]):
                return TryReadNumber();
            case var letter when IsOfWord(letter):
                return TryReadWord();
            default:
                return _last != Token.None && TryReadSymbol();
        }
    }

    private bool TrySkipComment()
    {
        var end = text.IndexOf("*/", _at + 2, StringComparison.Ordinal);
        if (end < 0 || text.AsSpan((_at + 2)..(end + 1)).Contains("/*", StringComparison.Ordinal)) return false;
        _at = end + 2;
        return true;
    }

    private bool TryReadSymbol()
    {
        var symbol = text[_at++];
        if (symbol == '(')
        {
            (_outer ??= new()).Push(_clause);
            if (_last == Token.Operand || _clause == Clause.ConflictTarget) _clause = Clause.Arguments;
        }

        _last = symbol is '(' or ',' or '[' || PgLexer.IsSign(symbol) ? Token.Operator : Token.Operand;
        return symbol != ')' || (_outer is not null && _outer.TryPop(out _clause));
    }

    private bool TryReadWord()
    {
        var start = _at;
        while (IsOfWord(Peek())) _at++;
        Span<char> buffer = stackalloc char[12];
        var length = _at - start > buffer.Length || (start > 0 && text[start - 1] == '.') ? 0 : _at - start;
        for (var index = 0; index < length; index++) buffer[index] = (char)(text[start + index] | 0x20);
        var word = buffer[..length];
        if (_last == Token.None && word is not ("select" or "insert" or "update" or "delete" or "with")) return false;
        var (clause, token) = word switch
        {
            "on" when _last == Token.Distinct => (_clause, Token.Operand),
            "where" or "set" or "values" or "on" => (Clause.Values, Token.Operator),
            "and" or "or" or "not" or "in" or "between" or "like" or "ilike" or "exists" or "any" => (_clause, Token.Operator),
            "select" or "from" or "join" or "as" or "having" or "limit" or "offset" or "fetch" or "returning" or "do" =>
                (Clause.Other, Token.Keyword),
            "by" => (Clause.Ordering, Token.Keyword),
            "conflict" => (Clause.ConflictTarget, Token.Keyword),
            "distinct" => (_clause, Token.Distinct),
            _ => (_clause, Token.Operand),
        };

        // SET and VALUES can also be names, as in ORDER BY set, 2.
        var mayLeave = _clause switch
        {
            Clause.Ordering => word is "select",
            Clause.ConflictTarget => word is "do",
            _ => _clause != Clause.Arguments,
        };
        if (mayLeave) _clause = clause;
        _last = token;

        // E'...' and U&'...' have escapes of their own.
        return Peek() is not ('\'' or '&');
    }

    private bool TryReadQuoted()
    {
        var (start, quote) = (_at, Peek());
        do
        {
            _at = text.IndexOf(quote, _at + 1) + 1;
            if (_at == 0) return false;
        }
        while (Peek() == quote);
        if (quote == '\'' && IsReplaceable()) Replace(start, text[(start + 1)..(_at - 1)].Replace("''", "'", StringComparison.Ordinal), PgType.Unknown);
        _last = Token.Operand;
        return !char.IsAsciiDigit(Peek());
    }

    private bool TryReadNumber()
    {
        var start = _at++;
        while (char.IsAsciiDigit(Peek())) _at++;
        if (Peek() == '.') _at++;
        while (char.IsAsciiDigit(Peek())) _at++;
        if (IsOfWord(Peek()) || Peek() == '.') return false;

        // A cast binds more tightly than a minus sign, and a sign that is written apart can change the type: - 2147483648.
        var isCast = text[start] == '-' && text.AsSpan(_at).TrimStart() is [':', ..] or ['/', '*', ..] or ['-', '-', ..];
        var digits = text[start.._at];
        if (IsReplaceable() && !isCast && digits.AsSpan().TrimStart('0') is not ("2147483648" or "9223372036854775808"))
        {
            var constant = PgTermParser.Number(start, digits);
            Replace(start, constant.Value, constant.Type);
        }

        _last = Token.Operand;
        return true;
    }

    private bool IsReplaceable() => _clause == Clause.Values && _last == Token.Operator;

    private void Replace(int start, object? value, PgType type)
    {
        _types.Add(type);
        _values.Add(value);
        _result.Append(text.AsSpan(_copied..start)).Append(" $").Append(_values.Count.ToString(CultureInfo.InvariantCulture));
        _copied = _at;
    }
}
