using System.Text;
using System.Text.Unicode;
using Harper.Core.Operations;

namespace Harper.Core.Rest;

/// <summary>The part of a URL that follows the path of a resource.</summary>
/// <param name="Rest">What follows the resource's path and its slash, as it stands in the URL; null: the URL ends with the resource's path, without a slash.</param>
/// <param name="Query">What follows the question mark, as it stands in the URL; empty: nothing.</param>
public readonly record struct ResourceTarget(string? Rest, string Query)
{
    /// <summary>The URL names the resource itself: <c>/Dog</c>.</summary>
    public bool IsDescription => Rest is null;

    /// <summary>The URL names what lies below the resource (<c>/Dog/</c>) or below a part of a key (<c>/Dog/a/</c>).</summary>
    public bool IsCollection => Rest is { } rest && (rest.Length == 0 || rest[^1] == '/');

    /// <summary>The key as text: everything below the resource, its escapes decoded once; null for a description or a whole collection.</summary>
    public string? Id => string.IsNullOrEmpty(Rest) ? null : Decode(Rest);

    /// <summary>Splits the path and query of a URL, for a resource's path of a known length.</summary>
    /// <param name="path">Begins with a slash; no query.</param>
    public static ResourceTarget Of(ReadOnlySpan<char> path, int resourceLength, ReadOnlySpan<char> query) => new(
        resourceLength == 0 ? path[1..].ToString() : path.Length == resourceLength + 1 ? null : path[(resourceLength + 2)..].ToString(), query.IsEmpty ? "" : query.ToString());

    /// <summary>Decodes percent escapes. A plus sign stays a plus sign.</summary>
    /// <exception cref="OperationError">400: an escape is not two hexadecimal digits, or the result is no UTF-8.</exception>
    public static string Decode(ReadOnlySpan<char> text)
    {
        if (!text.Contains('%') && !text.ContainsAnyExceptInRange('\0', '\x7f')) return text.ToString();
        var bytes = new byte[Encoding.UTF8.GetMaxByteCount(text.Length)];
        var length = 0;
        while (!text.IsEmpty)
        {
            if (text[0] != '%')
            {
                var plain = text.IndexOf('%') is var at and >= 0 ? at : text.Length;
                length += Encoding.UTF8.GetBytes(text[..plain], bytes.AsSpan(length));
                text = text[plain..];
                continue;
            }
            if (text.Length < 3 || !char.IsAsciiHexDigit(text[1]) || !char.IsAsciiHexDigit(text[2])) throw Malformed();
            bytes[length++] = (byte)((Convert(text[1]) << 4) | Convert(text[2]));
            text = text[3..];
        }
        return Utf8.IsValid(bytes.AsSpan(0, length)) ? Encoding.UTF8.GetString(bytes, 0, length) : throw Malformed();
    }

    private static int Convert(char digit) => char.IsAsciiDigit(digit) ? digit - '0' : (digit | 0x20) - 'a' + 10;

    private static OperationError Malformed() => new(400, "URI malformed: a percent sign is written as %25, and text as UTF-8") { Kind = "URIError" };
}
