using System.Text;

namespace Harper.Core.Unicode;

/// <summary>
/// Canonical Unicode normalization (UAX #15), with the same result on every platform. Nodes run with invariant
/// globalization, where <see cref="string.Normalize()"/> changes nothing.
/// </summary>
internal static class Normalization
{
    // Korean syllables are composed by arithmetic. Trailing consonant 0 means that there is none.
    private const int FirstSyllable = 0xAC00, FirstLead = 0x1100, FirstVowel = 0x1161, NoTrail = 0x11A7;
    private const int Leads = 19, Vowels = 21, Trails = 28;

    public static string ToNfc(string text) => Ascii.IsValid(text) ? text : TextOf(Compose(Decompose(text)));

    public static string ToNfd(string text) => Ascii.IsValid(text) ? text : TextOf(Decompose(text));

    /// <summary>The forms in which to try a secret: NFC, then those that a release without normalization may have used.</summary>
    public static IReadOnlyList<string> FormsOf(string secret)
    {
        string[] forms = [ToNfc(secret), secret, ToNfd(secret)];
        return [.. forms.Distinct(StringComparer.Ordinal)];
    }

    private static List<int> Decompose(string text)
    {
        var points = new List<int>(text.Length);
        foreach (var rune in text.EnumerateRunes())
        {
            if (IsSyllable(rune.Value)) AddJamo(points, rune.Value - FirstSyllable);
            else if (Data.Decompositions.TryGetValue(rune.Value, out var parts)) points.AddRange(parts);
            else points.Add(rune.Value);
        }

        // A stable sort of the marks that follow each base character.
        var bases = 0;
        var numbered = points.ConvertAll(point => (Point: point, Base: ClassOf(point) == 0 ? ++bases : bases));
        return [.. numbered.OrderBy(one => (one.Base, ClassOf(one.Point))).Select(one => one.Point)];
    }

    private static void AddJamo(List<int> points, int syllable)
    {
        points.Add(FirstLead + (syllable / Trails / Vowels));
        points.Add(FirstVowel + (syllable / Trails % Vowels));
        if (syllable % Trails != 0) points.Add(NoTrail + (syllable % Trails));
    }

    private static List<int> Compose(List<int> points)
    {
        var result = new List<int>(points.Count);
        var starter = -1;
        foreach (var point in points)
        {
            var reachesStarter = starter >= 0 && (starter == result.Count - 1 || ClassOf(result[^1]) < ClassOf(point));
            if (reachesStarter && CompositeOf(result[starter], point) is { } composite)
            {
                result[starter] = composite;
                continue;
            }

            if (ClassOf(point) == 0) starter = result.Count;
            result.Add(point);
        }

        return result;
    }

    private static int? CompositeOf(int first, int second)
    {
        if (first - FirstLead is >= 0 and < Leads && second - FirstVowel is >= 0 and < Vowels)
            return FirstSyllable + ((((first - FirstLead) * Vowels) + second - FirstVowel) * Trails);
        if (IsSyllable(first) && (first - FirstSyllable) % Trails == 0 && second - NoTrail is > 0 and < Trails)
            return first + second - NoTrail;
        return Data.Compositions.TryGetValue((first, second), out var composite) ? composite : null;
    }

    private static bool IsSyllable(int point) => point - FirstSyllable is >= 0 and < Leads * Vowels * Trails;

    private static int ClassOf(int point) => Data.Classes.GetValueOrDefault(point);

    private static string TextOf(List<int> points) => string.Concat(points.Select(char.ConvertFromUtf32));

    /// <summary>A class of its own, so that ASCII text loads no table.</summary>
    private static class Data
    {
        public static readonly Dictionary<int, int[]> Decompositions =
            UnicodeTable.Parse(UnicodeTable.Decompositions).ToDictionary();

        public static readonly Dictionary<(int, int), int> Compositions = UnicodeTable.Parse(UnicodeTable.Compositions)
            .ToDictionary(entry => (entry.Values[0], entry.Values[1]), entry => entry.Point);

        public static readonly Dictionary<int, int> Classes = UnicodeTable.Parse(UnicodeTable.CombiningClasses)
            .ToDictionary(entry => entry.Point, entry => entry.Values[0]);
    }
}
