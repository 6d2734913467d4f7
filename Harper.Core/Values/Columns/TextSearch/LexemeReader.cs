using System.Text;
using Harper.Core.Operations;

namespace Harper.Core.TextSearch;

/// <summary>Reads the parts that the text formats of tsvector and tsquery share.</summary>
internal sealed class LexemeReader(string text, bool isQuery)
{
    public const int MaxLexemeBytes = 2046;

    private const int MaxQuotedChars = 200;

    public int At { get; set; }

    public char Current => At < text.Length ? text[At] : '\0';

    public bool IsAtEnd => At >= text.Length;

    public static OperationError Error(string state, string message) => new(400, message) { Sql = (state, null) };

    public static bool IsSpace(char letter) => char.IsWhiteSpace(letter) && letter is not ('\u0085' or '\u00A0' or '\u2007' or '\u202F');

    public static bool IsOperator(char letter) => letter is '!' or '&' or '|' or '(' or ')' or '<';

    public static bool IsTooLong(ReadOnlySpan<char> lexeme) =>
        lexeme.Length > MaxLexemeBytes / 3 && Encoding.UTF8.GetByteCount(lexeme) > MaxLexemeBytes;

    public static StringBuilder Quote(string lexeme, StringBuilder to) =>
        to.Append('\'').Append(lexeme.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)).Append('\'');

    public OperationError SyntaxError() =>
        Error("42601", $"syntax error in {(isQuery ? "tsquery" : "tsvector")}: \"{text[..Math.Min(text.Length, MaxQuotedChars)]}\"");

    public LexemeReader SkipSpace()
    {
        while (IsSpace(Current)) At++;
        return this;
    }

    public bool Take(char letter)
    {
        if (Current != letter) return false;
        At++;
        return true;
    }

    /// <summary>A larger number gives the limit.</summary>
    public int Number(int limit)
    {
        if (!char.IsAsciiDigit(Current)) throw SyntaxError();
        var number = 0;
        for (; char.IsAsciiDigit(Current); At++) number = Math.Min(limit, (number * 10) + Current - '0');
        return number;
    }

    public string Lexeme() => (Take('\'') ? Quoted() : Bare()) is { Length: > 0 } lexeme ? lexeme : throw SyntaxError();

    private string Quoted()
    {
        var rest = text.AsSpan(At);
        var length = rest.IndexOfAny('\'', '\\', '\0');
        if (length >= 0 && rest[length..] is ['\''] or ['\'', not '\'', ..])
        {
            At += length + 1;
            return rest[..length].ToString();
        }

        var lexeme = new StringBuilder();
        while (!Take('\'') || Current == '\'') lexeme.Append(Character());
        return lexeme.ToString();
    }

    private string Bare()
    {
        var lexeme = new StringBuilder();
        while (!IsAtEnd && !IsSpace(Current) && !(isQuery && IsOperator(Current)) && (Current != ':' || lexeme.Length == 0))
            lexeme.Append(Character());
        return lexeme.ToString();
    }

    private char Character()
    {
        Take('\\');
        return Current == '\0' ? throw SyntaxError() : text[At++];
    }
}
