using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using static System.Globalization.UnicodeCategory;

namespace Harper.Core.Sql.Postgres;

/// <summary>The character classes of regular expressions, as PostgreSQL has them in a UTF-8 locale on Linux.</summary>
internal static class CharacterClasses
{
    private static readonly ConcurrentDictionary<string, Regex> Properties = [];

    /// <summary>The starts and ends of the ranges in which marks and symbols have Unicode's property Alphabetic, which .NET lacks.</summary>
    private static ReadOnlySpan<int> AlphabeticMarks =>
    [
        0x345, 0x346, 0x5B0, 0x5C8, 0x610, 0x658, 0x659, 0x6DD, 0x6E1, 0x6E9, 0x6ED, 0x6EE, 0x711, 0x740, 0x7A6, 0x7B1, 0x816,
        0x818, 0x81B, 0x82D, 0x8D4, 0x8E0, 0x8E3, 0x8EA, 0x8F0, 0x93C, 0x93E, 0x94D, 0x94E, 0x950, 0x955, 0x984, 0x9BE, 0x9CD,
        0x9D7, 0x9E4, 0xA01, 0xA04, 0xA3E, 0xA4D, 0xA51, 0xA84, 0xABE, 0xACD, 0xAE2, 0xAFD, 0xB01, 0xB04, 0xB3E, 0xB4D, 0xB56,
        0xB64, 0xB82, 0xBCD, 0xBD7, 0xBD8, 0xC00, 0xC04, 0xC3E, 0xC4D, 0xC55, 0xC64, 0xC81, 0xC84, 0xCBE, 0xCCD, 0xCD5, 0xD04,
        0xD3E, 0xD4D, 0xD57, 0xD64, 0xD81, 0xD84, 0xDCF, 0xE3B, 0xE4D, 0xE4E, 0xEB1, 0xEBA, 0xEBB, 0xEBD, 0xECD, 0xECE, 0xF71,
        0xF82, 0xF8D, 0xFBD, 0x102B, 0x1037, 0x1038, 0x1039, 0x103B, 0x109E, 0x1712, 0x1714, 0x1732, 0x1734, 0x1752, 0x1774,
        0x17B6, 0x17C9, 0x1885, 0x1939, 0x1A17, 0x1A5F, 0x1A61, 0x1A75, 0x1ABF, 0x1AC1, 0x1ACC, 0x1B05, 0x1B35, 0x1B44, 0x1B80,
        0x1BAA, 0x1BAC, 0x1BAE, 0x1BE7, 0x1BF2, 0x1C24, 0x1C37, 0x1DE7, 0x1DF5, 0x24B6, 0x24EA, 0x2DE0, 0x2E00, 0xA674, 0xA67C,
        0xA69E, 0xA6A0, 0xA802, 0xA803, 0xA80B, 0xA828, 0xA880, 0xA8C4, 0xA8C5, 0xA8C6, 0xA8FF, 0xA92B, 0xA947, 0xA953, 0xA980,
        0xA984, 0xA9B4, 0xA9C0, 0xA9E5, 0xAA4E, 0xAA7B, 0xAABF, 0xAAEB, 0xAAF6, 0xABE3, 0xABEB, 0xFB1E, 0xFB1F, 0x10376, 0x1037B,
        0x10A01, 0x10A10, 0x10D24, 0x10EAD, 0x11000, 0x11046, 0x11073, 0x11075, 0x11082, 0x110B9, 0x110C2, 0x11133, 0x11145,
        0x11147, 0x11180, 0x111C0, 0x111CE, 0x11235, 0x11237, 0x112E9, 0x11300, 0x11304, 0x1133E, 0x1134D, 0x11357, 0x11364,
        0x11435, 0x11442, 0x11443, 0x11446, 0x114B0, 0x114C2, 0x115AF, 0x115BF, 0x115DC, 0x1163F, 0x11640, 0x116B6, 0x1171D,
        0x1172B, 0x1182C, 0x11839, 0x11930, 0x1193D, 0x11940, 0x11943, 0x119D1, 0x119E0, 0x119E4, 0x11A0B, 0x11A35, 0x11A3F,
        0x11A51, 0x11A98, 0x11C2F, 0x11C3F, 0x11C92, 0x11D42, 0x11D43, 0x11D44, 0x11D47, 0x11D97, 0x11EF3, 0x11EF7, 0x16F4F,
        0x16F93, 0x16FF0, 0x16FF2, 0x1BC9E, 0x1BC9F, 0x1E000, 0x1E02B, 0x1E947, 0x1E948, 0x1F130, 0x1F14A, 0x1F150, 0x1F16A,
        0x1F170, 0x1F18A,
    ];

    /// <summary>The same for the property Lowercase, among the alphabetic characters of other categories than lowercase letters.</summary>
    private static ReadOnlySpan<int> OtherLowercase =>
    [
        0xAA, 0xAB, 0xBA, 0xBB, 0x1C5, 0x1C6, 0x1C8, 0x1C9, 0x1CB, 0x1CC, 0x1F2, 0x1F3, 0x2B0, 0x2B9, 0x2C0, 0x2C2, 0x2E0, 0x2E5,
        0x345, 0x346, 0x37A, 0x37B, 0x1D2C, 0x1DC0, 0x2071, 0x209D, 0x2170, 0x2180, 0x24D0, 0x24EA, 0x2C7C, 0x2C7E, 0xA69C,
        0xA69E, 0xA770, 0xA771, 0xA7F8, 0xA7FA, 0xAB5C, 0xAB60, 0x10780, 0x10781, 0x10783, 0x107BB,
    ];

    public static Predicate<int> Named(string name, bool isAscii)
    {
        Predicate<int> members = name switch
        {
            "alpha" => code => IsAlphanumeric(code) && code is < '0' or > '9',
            "digit" => code => code is >= '0' and <= '9',
            "alnum" => IsAlphanumeric,
            "word" => IsWord,
            "upper" => IsUpper,
            "lower" => code => CategoryOf(code) == LowercaseLetter || (IsAlphanumeric(code) && IsIn(OtherLowercase, code)),
            "space" => IsSpace,
            "blank" => code => code is ' ' or '\t',
            "print" => IsPrintable,
            "graph" => code => IsPrintable(code) && !IsSpace(code),
            "punct" => code => IsPrintable(code) && !IsSpace(code) && !IsAlphanumeric(code),
            "xdigit" => code => code < 0x80 && char.IsAsciiHexDigit((char)code),
            "ascii" => code => code < 0x80,
            "cntrl" => code => CategoryOf(code) == Control,
            _ => throw RegexReader.Invalid("invalid character class"),
        };
        return isAscii && name != "cntrl" ? code => code < 0x80 && members(code) : members;
    }

    /// <summary>A Unicode category or block in <c>\p{…}</c>, which covers the Basic Multilingual Plane.</summary>
    public static Predicate<int> Property(string name, bool ignoresCase)
    {
        try
        {
            var pattern = (ignoresCase ? "(?i)" : "") + $@"\p{{{name}}}";
            var property = Properties.GetOrAdd(pattern, text => new Regex(text, RegexOptions.CultureInvariant));
            return code => code <= char.MaxValue && property.IsMatch([(char)code]);
        }
        catch (RegexParseException)
        {
            throw RegexReader.Invalid($"unknown Unicode property \"{name}\"");
        }
    }

    public static bool IsWord(int code) => code == '_' || IsAlphanumeric(code);

    /// <summary>Excludes the no-break spaces.</summary>
    public static bool IsSpace(int code) =>
        code is <= char.MaxValue and not (0x85 or 0xA0 or 0x2007 or 0x202F) && char.IsWhiteSpace((char)code);

    private static bool IsAlphanumeric(int code) => code < 0x80 ? char.IsAsciiLetterOrDigit((char)code) : CategoryOf(code) switch
    {
        <= OtherLetter or DecimalDigitNumber or LetterNumber => true,
        NonSpacingMark or SpacingCombiningMark or OtherSymbol => IsIn(AlphabeticMarks, code),
        _ => false,
    };

    private static bool IsUpper(int code) => CategoryOf(code) switch
    {
        UppercaseLetter or TitlecaseLetter => true,
        LetterNumber => code is >= 'Ⅰ' and <= 'Ⅿ',
        OtherSymbol => IsIn(AlphabeticMarks, code) && !IsIn(OtherLowercase, code),
        _ => false,
    };

    private static bool IsPrintable(int code) =>
        CategoryOf(code) is not (Control or Surrogate or OtherNotAssigned or LineSeparator or ParagraphSeparator);

    private static UnicodeCategory CategoryOf(int code) => CharUnicodeInfo.GetUnicodeCategory(code);

    private static bool IsIn(ReadOnlySpan<int> bounds, int code)
    {
        var index = bounds.BinarySearch(code);
        return int.IsEvenInteger(index >= 0 ? index : ~index - 1);
    }
}
