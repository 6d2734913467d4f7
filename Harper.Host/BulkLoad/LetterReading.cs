using System.Text;
using Harper.Core.BulkLoad;
using UtfUnknown;

namespace Harper.Host.BulkLoad;

/// <summary>
/// Guesses the encoding of a text with UTF.Unknown. Only Western European text counts as sure: its letters are the same in most Windows code pages, and its
/// words read whole. For other text the library is wrong too often to write its guess into a database, so the caller is asked.
/// </summary>
internal static class LetterReading
{
    private const string Western = "windows-1252", Mac = "macintosh";

    /// <summary>One or two odd bytes, as in an English text with a dash, show no language.</summary>
    private const int LettersOfLanguage = 3;

    /// <summary>Windows code pages with Latin letters. If all of them read a text alike, it does not matter which one it is.</summary>
    private static readonly string[] Latin = [Western, "windows-1250", "windows-1254"];

    /// <summary>Encodings of old programs and old Macs.</summary>
    private static readonly string[] Old = ["ibm850", Mac];

    /// <summary>The library often names an ISO standard if the text is in the Windows code page that grew from it.</summary>
    private static readonly Dictionary<string, string> Windows = new(StringComparer.OrdinalIgnoreCase)
    {
        ["iso-8859-1"] = Western, ["iso-8859-15"] = Western, ["iso-8859-2"] = "windows-1250", ["iso-8859-16"] = "windows-1250", ["iso-8859-3"] = "windows-1254",
        ["iso-8859-9"] = "windows-1254", ["iso-8859-4"] = "windows-1257", ["iso-8859-13"] = "windows-1257", ["iso-8859-7"] = "windows-1253",
    };

    public static EncodingGuess? Guess(byte[] sample)
    {
        if (IsAlikeInAllLikely(sample)) return new EncodingGuess(Western, IsSure: true);
        if (CharsetDetector.DetectFromBytes(sample).Detected is not { EncodingName: { } found, Confidence: var confidence }) return null;
        // The library takes English text with a few letters of an old Mac for the rare code page of Central European Macs.
        var showsLanguage = found != "x-mac-ce" && sample.Where(letter => letter > 127).Distinct().Count() >= LettersOfLanguage;
        foreach (var name in showsLanguage ? [Windows.GetValueOrDefault(found, found), found, Western] : (string[])[Western])
        {
            if (Read(name, sample) is not { } text || !IsWhole(text)) continue;
            var isSame = Array.TrueForAll(Latin, other => Read(other, sample) == text);
            if (!isSame && name != Western) return new EncodingGuess(name, IsSure: false);
            // Measured on names of places in 20 languages: from five lines on, no other text was taken for Western European.
            var enough = sample.Count((byte)'\n') switch { >= 20 => 0.65, >= 5 => 0.75, _ => 0.8 };
            var isOnlyReading = isSame && Array.TrueForAll(Old, other => !IsWhole(Read(other, sample)!));
            return new EncodingGuess(Western, isOnlyReading || (confidence >= enough && Windows.GetValueOrDefault(found, found) == name));
        }
        return IsWhole(Read(Mac, sample)!.Replace('\u00A0', ' ')) ? new EncodingGuess(Mac, IsSure: false) : null;
    }

    /// <summary>
    /// Whether the Windows code pages agree on the text, and it has only what Western European text has: accented letters among plain ones, and usual signs.
    /// The letters of DOS and old Macs show in these code pages as signs that cling to a word.
    /// </summary>
    private static bool IsAlikeInAllLikely(byte[] sample)
    {
        if (Read(Western, sample) is not { } text || !Array.TrueForAll(Latin, other => Read(other, sample) == text) || !IsWhole(text)) return false;
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsAscii(text[i])) continue;
            var (before, after) = (i > 0 ? text[i - 1] : ' ', i + 1 < text.Length ? text[i + 1] : ' ');
            var isInWord = char.IsAsciiLetter(before) || char.IsAsciiLetter(after);
            var isUsual = text[i] switch
            {
                >= '\u00C0' and <= '\u00FF' => isInWord || (char.IsAscii(before) && char.IsAscii(after)),
                '\u2019' or '\u00B0' or '\u00AE' or '\u00AB' or '\u00BB' => true,
                '\u20AC' or '\u2013' or '\u2014' or '\u00A7' or '\u00A9' or '\u00B1' or '\u00A0' => !isInWord,
                _ => false,
            };
            if (!isUsual) return false;
        }
        return true;
    }

    private static string? Read(string name, byte[] sample)
    {
        try
        {
            return TextEncodings.Find(name)?.GetString(sample);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }

    /// <summary>
    /// Whether the letters form words. A wrong encoding puts signs and capitals into the middle of words, or makes words of accented letters only.
    /// </summary>
    private static bool IsWhole(string text)
    {
        var (accented, plain) = (0, 0);
        for (var i = 0; i < text.Length; i++)
        {
            var character = text[i];
            if (char.IsAscii(character))
            {
                if (char.IsAsciiLetter(character)) plain++;
                continue;
            }
            if (char.IsControl(character)) return false;
            var (before, after) = (i > 0 ? text[i - 1] : ' ', i + 1 < text.Length ? text[i + 1] : ' ');
            if (!char.IsLetter(character) || character is 'ª' or 'º')
            {
                if (char.IsLetter(before) && char.IsLetter(after) && character is not ('\u2019' or '\u2013' or '\u00B7' or '\u00AD')) return false;
                continue;
            }
            if (char.IsUpper(character) && char.IsLower(before)) return false;
            if (character < '\u0250') accented++;
        }
        return accented <= plain;
    }
}
