namespace Harper.Core.Search;

/// <summary>
/// A text to search for within others. The library's search is the fastest for short texts. But for a long text that nearly matches everywhere, its time grows
/// with the product of both lengths: half a minute for one comparison of 4 MB. So long texts are found with the algorithm of Knuth, Morris and Pratt (1977),
/// whose time grows with the sum of both lengths.
/// </summary>
internal sealed class SoughtText(byte[] text)
{
    /// <summary>Up to this length, the product is only a small multiple of the sum.</summary>
    private const int Short = 128;

    /// <summary>For each length of a partial match: how much of it still matches if the next byte differs.</summary>
    private readonly int[]? _remains = Threshold.LongSoughtText.IsExceeded(text.Length, Short) ? Remains(text) : null;

    public ReadOnlySpan<byte> Text => text;

    public bool IsIn(ReadOnlySpan<byte> value)
    {
        if (value.Length < text.Length) return false;
        if (_remains is null) return value.IndexOf(text) >= 0;
        var fits = 0;
        foreach (var one in value)
        {
            while (fits > 0 && text[fits] != one) fits = _remains[fits - 1];
            if (text[fits] == one && ++fits == text.Length) return true;
        }
        return false;
    }

    private static int[] Remains(byte[] text)
    {
        var remains = new int[text.Length];
        for (int at = 1, fits = 0; at < text.Length; at++)
        {
            while (fits > 0 && text[fits] != text[at]) fits = remains[fits - 1];
            if (text[fits] == text[at]) fits++;
            remains[at] = fits;
        }
        return remains;
    }
}
