namespace Harper.Core.TextSearch;

/// <summary>The part for the tags and entities of HTML and XML.</summary>
internal sealed partial class DocumentParser
{
    /// <summary>The content of a script or style element counts as blank.</summary>
    private bool _isInScript;

    private bool BeginsName(int at) => char.IsAsciiLetter(At(at)) || At(at) is ':' or '_';

    private int EndOfName(int at)
    {
        while (IsLetterOrDigit(at) || At(at) is ':' or '_' or '.' or '-') at++;
        return at;
    }

    private DocumentToken? Entity()
    {
        var (first, end) = (At(_start + 1), At(_start + 2)) switch
        {
            ('#', 'x' or 'X') => (_start + 3, Skip(_start + 3, char.IsAsciiHexDigit)),
            ('#', _) => (_start + 2, Skip(_start + 2, char.IsAsciiDigit)),
            _ => (_start + 1, BeginsName(_start + 1) ? EndOfName(_start + 1) : _start),
        };
        return end > first && At(end) == ';' ? Token(DocumentTokenType.Entity, end + 1) : null;
    }

    private DocumentToken? Tag()
    {
        if (Has(_start, "<!--"))
            return text.IndexOf("-->", _start + 4, StringComparison.Ordinal) is >= 0 and var close ? Token(DocumentTokenType.Tag, close + 3) : null;
        if (Has(_start, "<?x") || Has(_start, "<!D") || Has(_start, "<!d")) return Attributes(_start + 3);

        var isClosing = At(_start + 1) == '/';
        var first = _start + (isClosing ? 2 : 1);
        if (!(isClosing ? char.IsAsciiLetter(At(first)) : BeginsName(first))) return null;
        var end = EndOfName(first);
        if (Has(end, "/>")) return Token(DocumentTokenType.Tag, end + 2);
        if (At(end) != '>' && !LexemeReader.IsSpace(At(end))) return null;
        if (text[first..end].ToLowerInvariant() is "script" or "style") _isInScript = !isClosing;
        return Attributes(end);
    }

    private DocumentToken? Attributes(int at)
    {
        for (; At(at) != '>'; at++)
        {
            var letter = At(at);
            if (letter is '"' or '\'')
            {
                for (at++; at < text.Length && text[at] != letter; at++)
                    if (text[at] == '\\') at++;
            }
            else if (!char.IsAsciiLetterOrDigit(letter) && !LexemeReader.IsSpace(letter) && !"=-_#/:.&?%~".Contains(letter))
            {
                return null;
            }
        }

        return Token(DocumentTokenType.Tag, at + 1);
    }
}
