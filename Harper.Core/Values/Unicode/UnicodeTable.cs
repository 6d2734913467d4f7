using System.Globalization;

namespace Harper.Core.Unicode;

/// <summary>Unicode data that the runtime lacks, because nodes run without ICU.</summary>
internal static partial class UnicodeTable
{
    /// <summary>Parses entries such as <c>E9:65+301</c>.</summary>
    public static IEnumerable<(int Point, int[] Values)> Parse(string table)
    {
        foreach (var entry in table.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries))
        {
            var numbers = Array.ConvertAll(entry.Split(':', '+'), ParseHex);
            yield return (numbers[0], numbers[1..]);
        }
    }

    private static int ParseHex(string digits) => int.Parse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
