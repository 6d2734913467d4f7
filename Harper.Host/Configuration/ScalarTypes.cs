using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Harper.Host.Configuration;

/// <summary>Guesses the type of an unquoted scalar whose key has none, by YAML 1.2's core schema.</summary>
internal static class ScalarTypes
{
    /// <summary>Null, bool, long, BigInteger, double or the text itself.</summary>
    public static object? Guess(string text) => text switch
    {
        "" or "~" or "null" or "Null" or "NULL" => null,
        "true" or "True" or "TRUE" => true,
        "false" or "False" or "FALSE" => false,
        _ => GuessNumber(text),
    };

    private static object GuessNumber(string text)
    {
        if (!char.IsAsciiDigit(text[^1]) || !(char.IsAsciiDigit(text[0]) || text[0] is '-' or '+' or '.')) return text;
        if (long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer)) return integer;
        if (!double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) || !double.IsFinite(number)) return text;
        return text.Contains('.') ? number : BigIntegerOr(number, text);
    }

    /// <summary>Not inlined, so that an ordinary configuration does not load the library of big numbers.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static object BigIntegerOr(double number, string text) =>
        BigInteger.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var whole) ? whole : (object)number;
}
