using System.Text;

namespace Harper.Core.Unicode;

/// <summary>Keeps one name from imitating another with invisible characters or with letters of a second script.</summary>
internal static class NameScripts
{
    private const int Forbidden = 0, Accent = 1, Latin = 2, EastAsian = 3;

    private static readonly (int Point, int[] Values)[] Ranges = [.. UnicodeTable.Parse(UnicodeTable.Scripts)];
    private static readonly int[] Starts = Array.ConvertAll(Ranges, range => range.Point);

    /// <summary>
    /// Whether the text starts with a letter or a digit, and has only letters of one script, digits and the given punctuation.
    /// Chinese, Japanese and Korean may be mixed with Latin, as in UTS #39.
    /// </summary>
    public static bool IsSingleScript(string text, string punctuation)
    {
        if (!Rune.IsLetterOrDigit(text.EnumerateRunes().FirstOrDefault())) return false;
        var scripts = text.EnumerateRunes().Where(rune => !IsNeutral(rune)).Select(ScriptOf).ToHashSet();
        scripts.Remove(Accent);
        if (scripts.Contains(EastAsian)) scripts.Remove(Latin);
        return scripts.Count <= 1 && !scripts.Contains(Forbidden);

        bool IsNeutral(Rune rune) =>
            rune.IsAscii && (Rune.IsDigit(rune) || punctuation.Contains((char)rune.Value, StringComparison.Ordinal));
    }

    private static int ScriptOf(Rune rune)
    {
        var index = Array.BinarySearch(Starts, rune.Value);
        return Ranges[index >= 0 ? index : ~index - 1].Values[0];
    }
}
