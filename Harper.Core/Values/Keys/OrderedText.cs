namespace Harper.Core.Keys;

/// <summary>
/// Writes and reads texts in ordered-binary form, which is UTF-8. 0x1B precedes a text that is empty or begins with a character below 28. In texts of fewer
/// than 64 UTF-16 units, 0x04 precedes each of the characters 0 to 4.
/// </summary>
internal static class OrderedText
{
    public const byte Prefix = 0x1B;
    public const byte Escape = 0x04;

    private const int EscapedBelowUnits = 64;
    private const byte FirstUnprefixed = 28;

    /// <summary>
    /// Where a text has its first control character that keys escape; -1: it has none. Only short texts are escaped, so from there on the order of keys need
    /// not be that of the texts.
    /// </summary>
    public static int FirstEscaped(ReadOnlySpan<byte> text) => text.IndexOfAnyInRange((byte)0, Escape);

    public static bool NeedsPrefix(ReadOnlySpan<byte> utf8) => utf8.IsEmpty || utf8[0] < FirstUnprefixed;

    public static bool NeedsEscapes(ReadOnlySpan<byte> utf8) => utf8.ContainsAnyInRange((byte)0, Escape) && IsShort(utf8);

    /// <summary>
    /// Returns the content of a text's key bytes, which may begin with the prefix. The result is a slice of the bytes, or lies in the scratch space, which must
    /// be as long as the bytes.
    /// </summary>
    public static ReadOnlySpan<byte> Decode(ReadOnlySpan<byte> bytes, Span<byte> scratch)
    {
        if (bytes[0] == Prefix) bytes = bytes[1..];
        var first = bytes.IndexOf(Escape);
        if (first < 0) return bytes;
        bytes[..first].CopyTo(scratch);
        var length = first;
        for (var i = first; i < bytes.Length; i++)
        {
            if (bytes[i] == Escape && i + 1 < bytes.Length && bytes[i + 1] <= Escape) i++;
            scratch[length++] = bytes[i];
        }

        // Long texts are written without escapes, so a 0x04 in them belongs to the text.
        return IsShort(scratch[..length]) ? scratch[..length] : bytes;
    }

    /// <summary>Where the text's key bytes end: at the first separator that is not escaped, or at the end of the key.</summary>
    public static int End(ReadOnlySpan<byte> bytes)
    {
        var at = 0;
        while (true)
        {
            var zero = bytes[at..].IndexOf((byte)0);
            if (zero < 0) return bytes.Length;
            at += zero;
            if (at == 0 || bytes[at - 1] != Escape || IsEscaped(bytes[..(at - 1)])) return at;
            at++;
        }
    }

    // Whether the 0x04 after these bytes is itself escaped, so that it does not escape the next byte.
    private static bool IsEscaped(ReadOnlySpan<byte> before)
    {
        var escapes = before.Length - before.TrimEnd(Escape).Length;
        return escapes % 2 != 0;
    }

    private static bool IsShort(ReadOnlySpan<byte> utf8)
    {
        if (utf8.Length < EscapedBelowUnits) return true;
        if (utf8.Length >= EscapedBelowUnits * 3) return false;
        var units = 0;
        foreach (var octet in utf8)
        {
            if ((octet & 0xC0) != 0x80) units++;
            if (octet >= 0xF0) units++;
        }

        return units < EscapedBelowUnits;
    }
}
