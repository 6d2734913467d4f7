using System.Globalization;
using System.Text;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>Finds encodings by the names that people use for them.</summary>
public static class TextEncodings
{
    /// <summary>The option <c>encoding</c>, checked; null: not given.</summary>
    internal static string? Parse(FieldCheck check)
    {
        if (!check.Fields.Has("encoding") || check.Fields.IsNull("encoding")) return null;
        if (check.Fields.Text("encoding") is { } name && Find(name) is { } encoding) return encoding.WebName;
        check.Problem("'encoding' must be the name of an encoding, such as 'utf-8', 'utf-16', 'windows-1252' or 'shift_jis'");
        return null;
    }

    /// <summary>The encoding with this name; null: there is none. It throws on bytes that it cannot read.</summary>
    public static Encoding? Find(string name)
    {
        name = name.Trim().ToLowerInvariant().Replace('_', '-');
        name = name switch
        {
            "utf8" or "utf-8-sig" => "utf-8",
            "utf16" or "unicode" => "utf-16",
            "latin1" or "latin-1" or "iso-8859-1" or "iso8859-1" or "ansi" or "western" => "windows-1252", // As in browsers: the letters are the same.
            "shift-jis" or "sjis" => "shift_jis",
            "mac" or "macroman" => "macintosh",
            _ => name,
        };
        foreach (var start in (string[])["cp", "windows-", "windows", "ibm"])
            if (name.StartsWith(start, StringComparison.Ordinal) && name.AsSpan(start.Length).IndexOfAnyExceptInRange('0', '9') < 0) name = name[start.Length..];
        try
        {
            if (int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var page))
                return CodePagesEncodingProvider.Instance.GetEncoding(page, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback) ?? Strict(Encoding.GetEncoding(page));
            return CodePagesEncodingProvider.Instance.GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback) ?? Strict(Encoding.GetEncoding(name));
        }
        catch (Exception unknown) when (unknown is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    private static Encoding Strict(Encoding encoding) => Encoding.GetEncoding(encoding.CodePage, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
}
