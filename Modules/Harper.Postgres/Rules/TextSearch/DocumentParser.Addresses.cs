namespace Harper.Core.TextSearch;

/// <summary>The part for hosts, email addresses, URLs and file paths.</summary>
internal sealed partial class DocumentParser
{
    private static bool BeginsFileName(char letter) => char.IsAsciiLetterOrDigit(letter) || letter == '_';

    private static bool IsOfUrl(char letter) =>
        letter is > ' ' and <= '~' and not ('"' or '<' or '>' or '\\' or '^' or '`' or '{' or '|' or '}');

    /// <summary>A host is a chain of labels that ends with a dot and two or more letters.</summary>
    private DocumentToken? Address(bool isAfterAtSign)
    {
        var (end, hostEnd) = (Skip(_start, char.IsAsciiLetterOrDigit), 0);
        if (end == _start) return null;
        while (At(end) is '.' or '-' or '_' && char.IsAsciiLetterOrDigit(At(end + 1)))
        {
            var separator = end;
            end = Skip(separator + 1, char.IsAsciiLetterOrDigit);
            if (text[separator] == '.' && end - separator > 2 && Skip(separator + 1, char.IsAsciiLetter) == end) hostEnd = end;
        }

        if (At(end) == '@' && !isAfterAtSign && Email(end) is { } email) return email;
        if (hostEnd == 0) return null;
        if (At(hostEnd) == ':' && IsDigit(hostEnd + 1)) hostEnd = Skip(hostEnd + 1, char.IsAsciiDigit);
        var hasPath = !isAfterAtSign && At(hostEnd) == '/' && IsOfUrl(At(hostEnd + 1));
        return hasPath ? Token(DocumentTokenType.Url, Skip(hostEnd, IsOfUrl)) : Token(DocumentTokenType.Host, hostEnd);
    }

    private DocumentToken? Email(int atSign)
    {
        if (!char.IsAsciiLetterOrDigit(At(atSign + 1))) return null;
        var host = new DocumentParser(text, checkDeadline) { _start = atSign + 1 }.Alphanumeric(isAfterAtSign: true);
        return host.Type == DocumentTokenType.Host ? Token(DocumentTokenType.Email, host.End) : null;
    }

    /// <summary>A path ends with its last name or <c>..</c>, and may have <c>.</c> and <c>~</c> as directories before that.</summary>
    private DocumentToken? FilePath(int at)
    {
        int? end = null;
        if (At(at) == '.' && BeginsFileName(At(at + 1))) return null;
        if (At(at) == '/') at++;
        for (; ; at++)
        {
            var segment = at;
            if (Has(at, ".."))
            {
                at += 2;
                if (At(at) is '\0' or '/' || LexemeReader.IsSpace(At(at))) end = at;
            }
            else
            {
                if (At(at) is '.' or '~') at++;
                if (BeginsFileName(At(at))) end = at = EndOfFileName(at);
            }

            if (at == segment || At(at) != '/') return end is null ? null : Token(DocumentTokenType.File, end.Value);
        }
    }

    private int EndOfFileName(int at)
    {
        while (BeginsFileName(At(at)) || At(at) == '-' || (At(at) == '.' && BeginsFileName(At(at + 1)))) at++;
        return at;
    }
}
