using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Actors.Platforms;

namespace Harper.Host.CommandLine;

/// <summary>What commands share in writing for a person.</summary>
internal static class Terminal
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly JsonSerializerOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Whether a person can answer. A job in the background would be stopped if it read from its terminal.</summary>
    public static bool CanAsk => !Console.IsInputRedirected && !Console.IsOutputRedirected && Platform.Current.IsInForeground;

    /// <summary>Null: the output is no terminal.</summary>
    public static int? Width => Console.IsOutputRedirected || Console.WindowWidth <= 0 ? null : Console.WindowWidth;

    public static string Json(object value) => JsonSerializer.Serialize(value, Indented);

    public static string JsonLine(object value) => JsonSerializer.Serialize(value, Compact);

    /// <summary>Spells out the characters with which a text of a user could steer the terminal.</summary>
    public static string Printable(string? text) => text is null ? "" : !text.Any(Steers) ? text : string.Concat(text.Select(letter => letter switch
    {
        '\n' => @"\n",
        '\r' => @"\r",
        '\t' => @"\t",
        _ => Steers(letter) ? $@"\u{(int)letter:x4}" : letter.ToString(),
    }));

    /// <summary>Such as "1 record" and "32,102 records".</summary>
    public static string Counted(long count, string thing) => string.Create(CultureInfo.InvariantCulture, $"{count:N0} {thing}{(count == 1 ? "" : "s")}");

    private static bool Steers(char letter) => char.IsControl(letter) || letter is (>= '\u202A' and <= '\u202E') or (>= '\u2066' and <= '\u2069');

    /// <summary>A name or a path as one argument of an advised command. All common shells understand double quotes.</summary>
    public static string Argument(string text) => text.Any(sign => sign is ' ' or '\'' or '&' or '(' or ')' or ';') ? $"\"{text}\"" : text;
}
