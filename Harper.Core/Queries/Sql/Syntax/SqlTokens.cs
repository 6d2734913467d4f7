using System.Collections.Frozen;
using System.Text;
using Harper.Core.Operations;

namespace Harper.Core.Sql.Syntax;

internal enum TokenKind : byte { End, Word, QuotedName, Text, Number, Symbol }

/// <param name="Value">Without quotes and escapes.</param>
internal readonly record struct SqlToken(TokenKind Kind, string Value, int At, int End)
{
    public bool Is(string word) => Kind is TokenKind.Word or TokenKind.Symbol && Value.Equals(word, StringComparison.OrdinalIgnoreCase);
}

/// <summary>Splits a statement into tokens while the parser takes them.</summary>
internal sealed class SqlTokens
{
    private const int MaxNameChars = 1000;

    private static readonly string[] Pairs = ["<=", ">=", "<>", "!=", "==", "||", "->", "@["];

    /// <summary>Only the words that would make a statement ambiguous, so that names such as <c>date</c> and <c>count</c> need no quotes.</summary>
    private static readonly FrozenSet<string> Reserved =
        ("AND AS BETWEEN CASE CROSS DISTINCT ELSE EXCEPT FETCH FROM FULL GROUP HAVING IN INNER INTERSECT INTO IS JOIN LEFT LIKE LIMIT NATURAL NOT NULL OFFSET ON OR "
            + "ORDER OUTER REGEXP RIGHT SELECT SET THEN UNION USING WHEN WHERE").Split(' ').ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    private readonly string _text;
    private readonly bool _hasEscapes;
    private SqlToken _taken;
    private bool _isUnclosed;
    private int _at;

    /// <summary>How many literal lists and objects are open. Within them a bracket begins a list, and elsewhere a name.</summary>
    private int _literals;

    public SqlTokens(SqlText source)
    {
        (Source, _text, _hasEscapes) = (source, source.Value, true);
        // Where a backslash that escapes its quote would leave a text open, it is the last character of that text, as in standard SQL.
        if (_text.Contains("\\'", StringComparison.Ordinal) || _text.Contains("\\\"", StringComparison.Ordinal)) _hasEscapes = !LeavesTextOpen();
        Current = Read();
        Next = Read();
    }

    public SqlText Source { get; }

    /// <summary>The tables that were named so far, at any depth.</summary>
    public List<TableSource> Tables { get; } = [];

    /// <summary>ALL before a value is a column, and not the opposite of DISTINCT.</summary>
    public bool AllIsName { get; init; }

    public SqlToken Current { get; private set; }

    public SqlToken Next { get; private set; }

    /// <summary>Where the last token that was taken ends.</summary>
    public int TakenEnd { get; private set; }

    public bool IsAtName => IsName(Current);

    public static bool IsName(SqlToken token) => token.Kind == TokenKind.QuotedName || (token.Kind == TokenKind.Word && !Reserved.Contains(token.Value));

    public SqlToken Take()
    {
        var taken = _taken = Current;
        (TakenEnd, Current, Next) = (taken.End, Next, Read());
        return taken;
    }

    public bool Take(string word)
    {
        if (!Current.Is(word)) return false;
        Take();
        return true;
    }

    /// <summary>Takes one of the words and returns it; null: none of them is next.</summary>
    public string? TakeAny(params ReadOnlySpan<string> words)
    {
        foreach (var word in words)
            if (Take(word)) return word;
        return null;
    }

    public void Expect(string word)
    {
        if (!Take(word)) throw Expected(char.IsLetter(word[0]) ? word : $"'{word}'");
    }

    /// <summary>Returns what was parsed, and takes the word that must follow it.</summary>
    public T Before<T>(string word, T parsed)
    {
        Expect(word);
        return parsed;
    }

    /// <summary>WINDOW is not reserved, so it is an alias unless the name of a window follows.</summary>
    public string? Alias() => Take("AS") || (IsAtName && !(Current.Is("WINDOW") && IsName(Next))) || Current.Kind == TokenKind.Text ? Name("an alias") : null;

    /// <summary>Takes a name where nothing else can stand, so that reserved words and texts count as names too.</summary>
    public string Name(string what) => Current.Kind is not (TokenKind.Word or TokenKind.QuotedName or TokenKind.Text) ? throw Expected(what)
        : Current.Value.Length > MaxNameChars ? throw Source.Invalid(Current.At, $"a name has at most {MaxNameChars} characters")
        : Take().Value;

    public List<T> List<T>(Func<T> item, int most = int.MaxValue)
    {
        List<T> items = [item()];
        while (Take(",")) items.Add(items.Count < most ? item() : throw Source.Invalid(Current.At, $"this list may have at most {most} items"));
        return items;
    }

    public OperationError Expected(string what) => Source.Invalid(Current.At, Unsupported.At(_taken, Current, Next) is { } missing ? missing
        : Current.Kind == TokenKind.End
        ? $"expected {what}, but the statement ends"
        : $"expected {what}, but found {SqlText.Short(_text[Current.At..Current.End])}"
            + (Current.Kind == TokenKind.Word && !IsAtName ? ". If that is a name, put it in backticks" : ""));

    private bool LeavesTextOpen()
    {
        try
        {
            while (_at < _text.Length) Read();
        }
        catch (OperationError)
        {
            // The parser meets any other mistake again, in its order.
        }

        (_at, _literals) = (0, 0);
        return _isUnclosed;
    }

    private char Peek(int ahead = 0) => _at + ahead < _text.Length ? _text[_at + ahead] : '\0';

    private SqlToken Read()
    {
        SkipBlanks();
        var start = _at;
        var (kind, value) = Peek() switch
        {
            _ when _at == _text.Length => (TokenKind.End, ""),
            '\'' or '"' => (TokenKind.Text, Quoted(Peek())),
            '`' => (TokenKind.QuotedName, Quoted('`')),
            '[' when _literals == 0 && !FollowsArray() => (TokenKind.QuotedName, Quoted(']')),
            var first when char.IsAsciiDigit(first) || (first == '.' && char.IsAsciiDigit(Peek(1))) => (TokenKind.Number, Number()),
            var first when char.IsLetter(first) || first == '_' => (TokenKind.Word, Word()),
            _ => (TokenKind.Symbol, Symbol()),
        };
        return new SqlToken(kind, value, start, _at);
    }

    private bool FollowsArray() => _text.AsSpan(0, _at).EndsWith("ARRAY", StringComparison.OrdinalIgnoreCase)
        && (_at == 5 || !(char.IsLetterOrDigit(_text[_at - 6]) || _text[_at - 6] is '_' or '.'));

    private void SkipBlanks()
    {
        while (true)
        {
            if (char.IsWhiteSpace(Peek())) _at++;
            else if ((Peek(), Peek(1)) == ('-', '-')) _at = _text.AsSpan(_at).IndexOfAny('\n', '\r') is var length and >= 0 ? _at + length : _text.Length;
            else if ((Peek(), Peek(1)) != ('/', '*')) return;
            else _at = _text.IndexOf("*/", _at + 2, StringComparison.Ordinal) is var end and >= 0 ? end + 2 : throw Source.Invalid(_at, "this comment is never closed");
        }
    }

    private string Quoted(char quote)
    {
        var start = _at++;
        var value = new StringBuilder();
        while (_at < _text.Length)
        {
            var letter = _text[_at++];
            if (letter == quote && Peek() != quote) return value.ToString();
            // As in the original, a backslash before the quote escapes it. Other backslashes stay, and two of them escape nothing.
            var escapes = _hasEscapes && letter == '\\' && quote is '\'' or '"';
            if (letter == quote || (escapes && Peek() == quote)) letter = _text[_at++];
            else if (escapes && Peek() == '\\') value.Append(_text[_at++]);
            value.Append(letter);
        }
        _isUnclosed = true;
        throw Source.Invalid(start, $"this {_text[start]} is never closed");
    }

    private string Number()
    {
        var start = _at;
        SkipDigits(0);
        if (Peek() == '.') SkipDigits(1);
        if (Peek() is 'e' or 'E' && char.IsAsciiDigit(Peek(Peek(1) is '+' or '-' ? 2 : 1))) SkipDigits(2);
        return char.IsLetter(Peek()) || Peek() == '_' ? throw Source.Invalid(start, "a name that begins with a digit needs backticks") : _text[start.._at];
    }

    private void SkipDigits(int after)
    {
        _at += after;
        while (char.IsAsciiDigit(Peek())) _at++;
    }

    private string Word()
    {
        var start = _at;
        while (char.IsLetterOrDigit(Peek()) || Peek() is '_' or '$') _at++;
        return _text[start.._at];
    }

    private string Symbol()
    {
        var symbol = Array.Find(Pairs, pair => pair[0] == Peek() && pair[1] == Peek(1)) ?? _text.Substring(_at, char.IsSurrogatePair(_text, _at) ? 2 : 1);
        _at += symbol.Length;
        if (symbol is "{" or "[" or "@[") _literals++;
        else if (symbol is "}" or "]") _literals--;
        return symbol;
    }
}
