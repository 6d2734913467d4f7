using System.Globalization;

namespace Harper.Core.Configuration;

/// <summary>Reads numbers and sizes as operators write them.</summary>
internal static class ByteSizes
{
    /// <param name="thousand">What K stands for, unless the unit has an i.</param>
    public static bool TryRead(string text, long thousand, out long bytes)
    {
        bytes = 0;
        var digits = text.AsSpan().TrimEnd("kKmMgGtTiBb ");
        var name = text[digits.Length..].Trim().ToUpperInvariant();
        if (name.Contains('I')) thousand = 1024;
        long? unit = name switch
        {
            "" or "B" => 1,
            "K" or "KB" or "KI" or "KIB" => thousand,
            "M" or "MB" or "MI" or "MIB" => thousand * thousand,
            "G" or "GB" or "GI" or "GIB" => thousand * thousand * thousand,
            "T" or "TB" or "TI" or "TIB" => thousand * thousand * thousand * thousand,
            _ => null,
        };
        return unit is { } times && TryReadNumber(digits, times, out bytes);
    }

    /// <summary>Reads a number as YAML writes it (<c>1e8</c>, <c>1.5</c>) and multiplies it by a unit. Returns false if the result is not whole.</summary>
    public static bool TryReadNumber(ReadOnlySpan<char> text, long times, out long number)
    {
        const NumberStyles Styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        number = 0;
        if (!decimal.TryParse(text, Styles, CultureInfo.InvariantCulture, out var read) || Math.Abs(read) > long.MaxValue / times) return false;
        number = (long)(read * times);
        return number == read * times;
    }
}
