using System.Globalization;

namespace Harper.Core.TextSearch;

/// <summary>The token types of PostgreSQL's default parser, with its numbers.</summary>
internal enum DocumentTokenType : byte
{
    AsciiWord = 1, Word, NumWord, Email, Url, Host, Scientific, Version, NumPart, Part, AsciiPart, Blank, Tag, Protocol,
    NumCompound, AsciiCompound, Compound, UrlPath, File, Decimal, SignedInteger, UnsignedInteger, Entity,
}

internal readonly record struct DocumentToken(DocumentTokenType Type, int Start, int End)
{
    public bool IsHyphenated => Type is DocumentTokenType.NumCompound or DocumentTokenType.AsciiCompound or DocumentTokenType.Compound;

    public bool IsIndexed => Type is not (DocumentTokenType.Blank or DocumentTokenType.Tag or DocumentTokenType.Protocol or DocumentTokenType.Entity);
}

/// <summary>
/// Splits a document into the tokens that PostgreSQL's default parser gives. A URL and a hyphenated word are followed by their parts.
/// Each method tries one kind of token at an offset, and returns null if the text there is something else.
/// </summary>
/// <param name="checkDeadline">Called now and then, since some texts are scanned again from each token.</param>
internal sealed partial class DocumentParser(string text, Action checkDeadline)
{
    private int _start;

    public IEnumerable<DocumentToken> Tokens()
    {
        for (var count = 1; _start < text.Length; count++)
        {
            if (count % 16 == 0) checkDeadline();
            var token = Next();
            yield return token;
            _start = token.End;
            if (token.Type == DocumentTokenType.Url)
            {
                var slash = text.IndexOf('/', token.Start);
                yield return new(DocumentTokenType.Host, token.Start, slash);
                yield return new(DocumentTokenType.UrlPath, slash, token.End);
            }

            if (!token.IsHyphenated) continue;
            for (_start = token.Start; NextPart() is { } part; _start = part.End) yield return part;
        }
    }

    private char At(int at) => at < text.Length ? text[at] : '\0';

    private DocumentToken Token(DocumentTokenType type, int end) => new(type, _start, end);

    private UnicodeCategory CategoryAt(int at) => CharUnicodeInfo.GetUnicodeCategory(text, at > 0 && char.IsLowSurrogate(text[at]) ? at - 1 : at);

    /// <summary>The C library counts the digits of other scripts as letters.</summary>
    private bool IsLetter(int at) => char.IsAscii(At(at)) ? char.IsAsciiLetter(At(at))
        : At(at) is >= 'Ⓐ' and <= 'ⓩ' || CategoryAt(at) is <= UnicodeCategory.OtherLetter or UnicodeCategory.SpacingCombiningMark
            or UnicodeCategory.DecimalDigitNumber or UnicodeCategory.LetterNumber;

    private bool IsDigit(int at) => char.IsAsciiDigit(At(at));

    private bool IsLetterOrDigit(int at) => IsLetter(at) || IsDigit(at);

    private bool ContinuesWord(int at) =>
        IsLetterOrDigit(at) || (!char.IsAscii(At(at)) && CategoryAt(at) is UnicodeCategory.NonSpacingMark or UnicodeCategory.EnclosingMark);

    private int Skip(int at, Func<char, bool> belongs)
    {
        while (belongs(At(at))) at++;
        return at;
    }

    private int EndOfWord(int at)
    {
        while (ContinuesWord(at)) at++;
        return at;
    }

    private DocumentToken Next() => text[_start] switch
    {
        '<' => Tag(),
        _ when _isInScript => null,
        '-' or '+' => IsDigit(_start + 1) ? Number(isSigned: true) : null,
        '&' => Entity(),
        '~' or '/' or '.' => FilePath(_start),
        _ => IsLetterOrDigit(_start) ? Alphanumeric(isAfterAtSign: false) : null,
    } ?? Blank();

    private DocumentToken Blank()
    {
        var end = _start + 1;
        while (end < text.Length && text[end] != '<' && (_isInScript || !(text[end] is '-' or '+' or '&' or '/' || IsLetterOrDigit(end)))) end++;
        return Token(DocumentTokenType.Blank, end);
    }

    private DocumentToken Alphanumeric(bool isAfterAtSign)
    {
        var digitsEnd = Skip(_start, char.IsAsciiDigit);
        if (digitsEnd > _start && EndOfExponent(digitsEnd) is { } exponent) return Token(DocumentTokenType.Scientific, exponent);
        if (Address(isAfterAtSign) is { } address) return address;
        var end = EndOfWord(_start);
        if (end == digitsEnd) return (At(end) == '/' ? FilePath(end) : null) ?? Number(isSigned: false);

        var word = Classified(end, DocumentTokenType.AsciiWord, DocumentTokenType.Word, DocumentTokenType.NumWord);
        return At(end) switch
        {
            '-' => Hyphenated(end),
            _ when word.Type == DocumentTokenType.Word => null,
            '@' when !isAfterAtSign => Email(end),
            '/' => FilePath(end),
            '.' when BeginsFileName(At(end + 1)) => FilePath(end + 1),
            ':' when word.Type == DocumentTokenType.AsciiWord && Has(end, "://") => Token(DocumentTokenType.Protocol, end + 3),
            _ => null,
        } ?? word;
    }

    private bool Has(int at, string expected) => text.AsSpan(at).StartsWith(expected, StringComparison.Ordinal);

    private DocumentToken Classified(int end, DocumentTokenType ascii, DocumentTokenType letters, DocumentTokenType withDigits)
    {
        var word = text.AsSpan(_start..end);
        return Token(word.ContainsAnyInRange('0', '9') ? withDigits : System.Text.Ascii.IsValid(word) ? ascii : letters, end);
    }

    /// <summary>Digits alone are no part of a hyphenated word.</summary>
    private bool BeginsPart(int at) => IsLetterOrDigit(at) && ContinuesWord(Skip(at, char.IsAsciiDigit));

    private DocumentToken? Hyphenated(int hyphen)
    {
        var end = hyphen;
        while (At(end) == '-' && BeginsPart(end + 1)) end = EndOfWord(end + 1);
        return end == hyphen ? null : Classified(end, DocumentTokenType.AsciiCompound, DocumentTokenType.Compound, DocumentTokenType.NumCompound);
    }

    private DocumentToken? NextPart()
    {
        if (At(_start) == '-' && ContinuesWord(_start + 1)) return Token(DocumentTokenType.Blank, _start + 1);
        if (!BeginsPart(_start)) return null;
        return Classified(EndOfWord(_start), DocumentTokenType.AsciiPart, DocumentTokenType.Part, DocumentTokenType.NumPart);
    }

    private DocumentToken Number(bool isSigned)
    {
        var (end, points) = (Skip(_start + 1, char.IsAsciiDigit), 0);
        for (; At(end) == '.' && IsDigit(end + 1); points++) end = Skip(end + 1, char.IsAsciiDigit);
        if (points > 1) return isSigned ? Token(DocumentTokenType.Blank, _start + 1) : Token(DocumentTokenType.Version, end);
        if (EndOfExponent(end) is { } exponent) return Token(DocumentTokenType.Scientific, exponent);
        return Token(points == 1 ? DocumentTokenType.Decimal : isSigned ? DocumentTokenType.SignedInteger : DocumentTokenType.UnsignedInteger, end);
    }

    private int? EndOfExponent(int at)
    {
        var digits = At(at + 1) is '+' or '-' ? at + 2 : at + 1;
        return At(at) is 'e' or 'E' && IsDigit(digits) ? Skip(digits, char.IsAsciiDigit) : null;
    }
}
