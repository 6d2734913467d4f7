using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Harper.Host.CommandLine;

/// <summary>The node's advice names fields. This turns them into options of <c>harper import</c> that can be pasted into a shell.</summary>
internal static partial class ImportAdvice
{
    public static string WithFlags(string message) => Advice().Replace(message, match =>
    {
        var (name, value) = (match.Groups["name"].Value, match.Groups["value"].Value);
        if (ImportCommand.Fields.All(field => field.Name != name)) return match.Value;
        var flag = ImportCommand.FlagOf(name);
        // The node shows the names of columns as the file has them, without escapes.
        if (match.Groups["column"].Success) value = $"{{{Json(match.Groups["column"].Value)}: {Json(match.Groups["choice"].Value)}}}";
        return value switch
        {
            "" or "true" => flag,
            ['\'', .. var text, _] => $"{flag} {ForShell(text)}",
            _ => $"{flag} {ForShell(value)}",
        };
    });

    public static bool NamesOption(string note) => WithFlags(note) != note;

    /// <summary>The first import decided the table's key and types, so deleting its records would not be enough.</summary>
    public static string[] ForNewTable(TableChoice table) =>
    [
        "To import again with other options, first drop the new table: "
            + Terminal.Printable($"harper drop_table database={ForShell(table.Database)} table={ForShell(table.Table)}"),
        "  Use the same --target, if any. In a cluster add replicated=true, unless another node already had a table of that name.",
    ];

    public static string ForExistingTable(TableChoice table) =>
        $"To import again with other options, first delete the records that this import added to {table}: those whose keys change would stay as duplicates.";

    private static string Json(string text) => $"\"{JsonEncodedText.Encode(text, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"";

    private static string ForShell(string text) => text.All(sign => char.IsAsciiLetterOrDigit(sign) || sign is '_' or '.' or ',' or '-')
        ? text
        : $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    [GeneratedRegex(@"(?<![Cc]olumn |[Tt]able )'(?<name>[a-z_]+)'(?:: (?<value>true|false|'.+?'(?!\w)"
        + @"|\{""(?<column>.*?)"": ""(?<choice>.*?)""\}|\{[^}]*\}|\[[^\]]*\])"
        + @"|(?= (?:must|names|chooses|says|is for|what))|(?<=with '[a-z_]+'))", RegexOptions.Singleline)]
    private static partial Regex Advice();
}
