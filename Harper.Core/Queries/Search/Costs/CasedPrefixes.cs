using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Reading;

namespace Harper.Core.Search;

/// <summary>Finds the stretches of the texts that have a beginning in any case. It follows only those spellings that some entry has.</summary>
internal static class CasedPrefixes
{
    private const int MaxChars = 48, MaxSpellings = 32;

    private static readonly Lazy<string> AllLetters = new(() => string.Concat(Enumerable.Range(0, 0x10000).Select(code => (char)code).Where(IsPlain)));

    /// <param name="all">All entries of the index, or all rows for the key.</param>
    /// <returns>Null: the beginning narrows nothing.</returns>
    public static IEnumerable<Stretch>? Of(Stretch all, string beginning, StretchSizes sizes)
    {
        List<byte[]> spellings = [all.Prefix.ToArray()];
        var followed = 0;
        foreach (var letter in beginning.TakeWhile(IsPlain).Take(MaxChars))
        {
            var cases = CasesOf(letter);
            var longer = spellings.SelectMany(_ => cases, byte[] (spelling, next) => [.. spelling, .. Encoding.UTF8.GetBytes([next])])
                .Where(spelling => cases.Length == 1 || !sizes.IsEmpty(Below(all, spelling))).ToList();
            if (longer.Count > MaxSpellings) break;
            spellings = longer;
            followed++;
        }

        return followed == 0 ? null : spellings.Select(spelling => Below(all, spelling));
    }

    /// <summary>Keys hold such a character as it is.</summary>
    private static bool IsPlain(char letter) => letter >= ' ' && !char.IsSurrogate(letter);

    private static Stretch Below(Stretch all, byte[] spelling) => all with { From = spelling, To = [.. spelling, 0xFF], IsPoint = false };

    /// <summary>The characters that a pattern takes for the same, such as k, K and the sign for Kelvin.</summary>
    private static string CasesOf(char letter) => letter switch
    {
        'k' or 'K' => "kK\u212A",
        _ when char.IsAsciiLetter(letter) => $"{char.ToLowerInvariant(letter)}{char.ToUpperInvariant(letter)}",
        _ when char.IsAscii(letter) || char.GetUnicodeCategory(letter) == System.Globalization.UnicodeCategory.OtherLetter => letter.ToString(),
        _ => string.Concat(Regex.Matches(AllLetters.Value, Regex.Escape(letter.ToString()), RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)),
    };
}
