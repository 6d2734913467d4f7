using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Sql.Syntax;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>Splits a text into the tokens of PostgreSQL. A backslash escapes only in <c>E'...'</c>.</summary>
internal sealed partial class PgLexer(string text)
{
    private const int MaxNameChars = 1000;
    private const string Signs = "+-*/<>=~!@#%^&|`?";

    private int _at;

    /// <summary>Resolves the escapes of <c>E'...'</c> and of COPY. Octal and hexadecimal ones are bytes.</summary>
    public static string Unescaped(string escaped, bool isCopy)
    {
        if (!escaped.Contains('\\')) return escaped;
        var bytes = new ByteBuilder();
        foreach (var (place, part) in Escape().Split(escaped).Index())
        {
            if (place % 2 == 0 || (isCopy && part[0] is 'u' or 'U')) Encoding.UTF8.GetBytes(part, bytes);
            else if (part is ['x', _, ..] or [>= '0' and <= '7', ..]) bytes.Byte((byte)Convert.ToInt32(part.TrimStart('x'), part[0] == 'x' ? 16 : 8));
            else if ((isCopy ? "bfnrtv" : "bfnrt").IndexOf(part[0]) is >= 0 and var known) bytes.Byte("\b\f\n\r\t\v"u8[known]);
            else if (part[0] is not ('u' or 'U')) Encoding.UTF8.GetBytes(part, bytes);
            else if (part.Length > 1 && Rune.TryCreate(Convert.ToUInt32(part[1..], 16), out var letter)) Encoding.UTF8.GetBytes(letter.ToString(), bytes);
            else throw PgError.NotServed("a Unicode escape that is no whole character");
        }

        return PgBinary.Utf8(bytes.Written);
    }

    public SqlToken Read()
    {
        SkipBlanks();
        var start = _at;
        var (kind, value) = (Peek(), Peek(1)) switch
        {
            _ when _at == text.Length => (TokenKind.End, ""),
            ('\'', _) => (TokenKind.Text, Quoted(0, escapes: false)),
            ('e' or 'E', '\'') => (TokenKind.Text, Unescaped(Quoted(1, escapes: true), isCopy: false)),
            ('n' or 'N', '\'') => (TokenKind.Word, NationalPrefix()),
            ('b' or 'B' or 'x' or 'X', '\'') => throw PgError.NotServed($"a literal with {Peek()}", at: start),
            ('u' or 'U', '&') when Peek(2) is '\'' or '"' => throw PgError.NotServed("a literal with U&", at: start),
            ('"', _) => (TokenKind.QuotedName, Quoted(0, escapes: false)),
            ('$', >= '0' and <= '9') => (TokenKind.Symbol, Parameter()),
            ('$', _) => (TokenKind.Text, InDollars()),
            (':', ':' or '=') or ('.', '.') => (TokenKind.Symbol, While(2, _ => false)),
            ('.', >= '0' and <= '9') => (TokenKind.Number, Number()),
            var (first, _) when char.IsAsciiDigit(first) => (TokenKind.Number, Number()),
            var (first, _) when IsOfWord(first) => (TokenKind.Word, PgNames.Folded(While(1, letter => IsOfWord(letter) || letter == '$'))),
            _ => (TokenKind.Symbol, IsSign(Peek()) ? Operator() : While(1, _ => false)),
        };
        if (kind is TokenKind.Word or TokenKind.QuotedName && value.Length is 0 or > MaxNameChars)
            throw PgError.Syntax($"a name has 1 to {MaxNameChars} characters", start);
        return new SqlToken(kind, value, start, _at);
    }

    public static bool IsSign(char letter) => Signs.Contains(letter);

    private static bool IsOfWord(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '_' or > '\x7F';

    [GeneratedRegex(@"\\([0-7]{1,3}|x[0-9A-Fa-f]{1,2}|u[0-9A-Fa-f]{4}|U[0-9A-Fa-f]{8}|[\uD800-\uDBFF]?.)", RegexOptions.Singleline)]
    private static partial Regex Escape();

    /// <summary>Two string constants with a line break between them are one.</summary>
    [GeneratedRegex(@"\G(?>[ \t\f]*(?:--[^\n\r]*)?)[\n\r](?>(?:[ \t\f\n\r]+|--[^\n\r]*)*)(?=')")]
    private static partial Regex Continuation();

    private char Peek(int ahead = 0) => _at + ahead < text.Length ? text[_at + ahead] : '\0';

    private string While(int first, Func<char, bool> belongs)
    {
        var start = _at;
        for (_at += first; _at < text.Length && belongs(text[_at]);) _at++;
        return text[start.._at];
    }

    private void SkipBlanks()
    {
        for (var depth = 0; ;)
        {
            if ((Peek(), Peek(1)) == ('/', '*')) (depth, _at) = (depth + 1, _at + 2);
            else if (depth > 0 && (Peek(), Peek(1)) == ('*', '/')) (depth, _at) = (depth - 1, _at + 2);
            else if (depth > 0 && _at == text.Length) throw PgError.Syntax("unterminated /* comment", _at);
            else if (depth > 0 || Peek() is ' ' or '\t' or '\n' or '\r' or '\f') _at++;
            else if ((Peek(), Peek(1)) == ('-', '-')) While(2, letter => letter is not ('\n' or '\r'));
            else return;
        }
    }

    private string Quoted(int prefix, bool escapes)
    {
        var (start, quote, value) = (_at, Peek(prefix), new StringBuilder());
        for (_at += prefix + 1; _at < text.Length; _at++)
        {
            if (escapes && Peek() == '\\') value.Append(text[_at++]);
            else if (Peek() == quote && (++_at == text.Length || text[_at] != quote))
            {
                if (quote == '"' || !(char.IsWhiteSpace(Peek()) || Peek() == '-') || Continuation().Match(text, _at) is not { Success: true } gap)
                    return value.ToString();
                _at += gap.Length;
                continue;
            }
            value.Append(Peek());
        }

        throw PgError.Syntax($"unterminated quoted {(quote == '"' ? "identifier" : "string")}", start);
    }

    /// <summary><c>N'a'</c> means <c>bpchar 'a'</c>.</summary>
    private string NationalPrefix()
    {
        _at++;
        return "bpchar";
    }

    private string Parameter()
    {
        var parameter = While(1, char.IsAsciiDigit);
        return IsOfWord(Peek()) ? throw PgError.Syntax("trailing junk after parameter", _at) : parameter;
    }

    private string InDollars()
    {
        var (start, tag) = (_at, While(1, IsOfWord) + "$");
        if (Peek() != '$' || tag.Length > MaxNameChars || text.IndexOf(tag, _at + 1, StringComparison.Ordinal) is not (>= 0 and var end))
            throw PgError.Syntax("unterminated dollar-quoted string", start);
        _at = end + tag.Length;
        return text[(start + tag.Length)..end];
    }

    private string Number()
    {
        var digits = While(0, char.IsAsciiDigit);
        if (Peek() == '.' && Peek(1) != '.') digits += While(1, char.IsAsciiDigit);
        if (Peek() is 'e' or 'E' && char.IsAsciiDigit(Peek(Peek(1) is '+' or '-' ? 2 : 1))) digits += While(2, char.IsAsciiDigit);
        return IsOfWord(Peek()) ? throw PgError.Syntax("trailing junk after numeric literal", _at) : digits;
    }

    /// <summary>An operator ends before a comment. One of plain signs does not end in plus or minus, so that <c>a=-1</c> has two.</summary>
    private string Operator()
    {
        var start = _at;
        var sign = While(1, letter => _at - start < 64 && IsSign(letter) && (letter, Peek(1)) is not (('-', '-') or ('/', '*')));
        if (sign.All("+-*/<>=".Contains)) sign = sign[0] + sign[1..].TrimEnd('+', '-');
        _at = start + sign.Length;
        return sign == "!=" ? "<>" : sign;
    }
}
