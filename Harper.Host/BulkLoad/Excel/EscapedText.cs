using System.Globalization;
using System.Text.RegularExpressions;

namespace Harper.Host.BulkLoad.Excel;

/// <summary>A workbook writes a character that XML cannot hold as <c>_x001B_</c>, and so the first character of a text that looks like that.</summary>
internal static partial class EscapedText
{
    public static string Read(string text) => text.Contains("_x", StringComparison.Ordinal)
        ? Escaped().Replace(text, found => ((char)int.Parse(found.ValueSpan[2..6], NumberStyles.HexNumber, CultureInfo.InvariantCulture)).ToString())
        : text;

    public static string Write(string text) =>
        Unwritable().Replace(text, found => string.Create(CultureInfo.InvariantCulture, $"_x{(int)found.ValueSpan[0]:X4}_"));

    [GeneratedRegex("_x[0-9A-Fa-f]{4}_")]
    private static partial Regex Escaped();

    [GeneratedRegex(@"[\x00-\x08\x0B\x0C\x0E-\x1F\uFFFE\uFFFF]|_(?=x[0-9A-Fa-f]{4}[_\x00-\x08\x0B\x0C\x0E-\x1F\uFFFE\uFFFF])")]
    private static partial Regex Unwritable();
}
