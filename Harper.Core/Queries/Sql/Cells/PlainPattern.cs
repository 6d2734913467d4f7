using System.Text;

namespace Harper.Core.Sql.Cells;

/// <summary>A pattern of LIKE that has only ASCII and percent signs, matched against stored bytes.</summary>
internal sealed class PlainPattern
{
    /// <summary>The general formula heeds the deadline, so it takes the texts whose search may take long.</summary>
    private const int MaxPatternChars = 256, MaxTextBytes = 16 << 10;

    private readonly byte[][] _parts;

    /// <summary>The Kelvin sign is the only other character that is a case of an ASCII letter.</summary>
    private readonly bool _hasK;
    private readonly bool _heedsCase;

    /// <summary>It stands for a test of the text in one case, which other characters than ASCII may reach in many ways.</summary>
    private bool _needsAscii;

    [ThreadStatic]
    private static byte[]? _lowered;

    private PlainPattern(string pattern, bool heedsCase) =>
        (_parts, _hasK, _heedsCase) = (Array.ConvertAll(pattern.Split('%'), Encoding.ASCII.GetBytes), !heedsCase && pattern.Contains('k'), heedsCase);

    public static PlainPattern? Of(string pattern, bool heedsCase) => pattern.Length <= MaxPatternChars && Ascii.IsValid(pattern) && !pattern.Contains('_')
        ? new PlainPattern(heedsCase ? pattern : pattern.ToLowerInvariant(), heedsCase) : null;

    /// <summary>For a pattern that heeds the case, and is matched against the text in capitals or in small letters.</summary>
    public static PlainPattern? OfOneCase(string pattern, bool isUpper)
    {
        var plain = pattern.Any(isUpper ? char.IsAsciiLetterLower : char.IsAsciiLetterUpper) ? null : Of(pattern, heedsCase: false);
        plain?._needsAscii = true;
        return plain;
    }

    /// <summary>Null: only the general formula can tell.</summary>
    public bool? Fits(ReadOnlySpan<byte> text)
    {
        if (text.Length > MaxTextBytes || (_needsAscii ? !Ascii.IsValid(text) : _hasK && text.IndexOf("\u212A"u8) >= 0)) return null;
        var (first, last) = (_parts[0], _parts[^1]);
        if (_parts.Length == 1) return AreSame(text, first);
        if (text.Length < first.Length + last.Length) return false;
        if (!AreSame(text[..first.Length], first) || !AreSame(text[^last.Length..], last)) return false;
        var rest = _parts.Length == 2 ? default : _heedsCase ? text[first.Length..^last.Length] : Lowered(text[first.Length..^last.Length]);
        for (var part = 1; part < _parts.Length - 1; part++)
        {
            var at = rest.IndexOf(_parts[part]);
            if (at < 0) return false;
            rest = rest[(at + _parts[part].Length)..];
        }
        return true;
    }

    private bool AreSame(ReadOnlySpan<byte> text, ReadOnlySpan<byte> part) => _heedsCase ? text.SequenceEqual(part) : Ascii.EqualsIgnoreCase(text, part);

    private static ReadOnlySpan<byte> Lowered(ReadOnlySpan<byte> text)
    {
        if (_lowered is null || _lowered.Length < text.Length) _lowered = new byte[2 * text.Length];
        Ascii.ToLower(text, _lowered, out var at);
        for (; at < text.Length; at++) _lowered[at] = (byte)(char.IsAsciiLetterUpper((char)text[at]) ? text[at] | 0x20 : text[at]);
        return _lowered.AsSpan(0, text.Length);
    }
}
