using System.Text;
using System.Text.RegularExpressions;
using Harper.Core.Configuration;

namespace Harper.Host.Configuration;

/// <summary>Writes the catalogue of keys for people: the tables of docs/reference/configuration.md, and the output of <c>harper config keys</c>.</summary>
internal static partial class ConfigDocument
{
    public static string Markdown()
    {
        var text = new StringBuilder("| Key | What it does | Allowed | Default |\n|---|---|---|---|\n");
        foreach (var key in ConfigCatalogue.Keys.Where(key => key.Service == ConfigService.Served))
            text.Append($"| `{key.Path}` | {key.Says} | {key.Allowed} | {(key.Default is null ? "" : $"`{key.Default}`")} |\n");
        text.Append("\nUnderstood, but not served yet; a warning at start names those that ask for something: ").Append(Names(ConfigService.NotYet)).Append(".\n");
        text.Append("\nAccepted for the original's sake, without anything here that they could change: ").Append(Names(ConfigService.WithoutEffect)).Append(".\n");
        return text.ToString();
    }

    /// <param name="word">Lists only keys with this word in their name or description; null lists all.</param>
    public static void Write(string? word, TextWriter output)
    {
        foreach (var key in ConfigCatalogue.Keys)
        {
            var says = key.Service switch
            {
                ConfigService.Served => Link().Replace(key.Says, FromTheRoot).Replace("`", "", StringComparison.Ordinal) + ".",
                ConfigService.NotYet => "Not served yet.",
                _ => "Accepted, without effect.",
            };
            if (word is not null && !key.Path.Contains(word, StringComparison.OrdinalIgnoreCase) && !says.Contains(word, StringComparison.OrdinalIgnoreCase)) continue;
            output.WriteLine(key.Path);
            output.WriteLine($"    {says}");
            output.WriteLine($"    {key.Allowed}{(key.Default is null ? "" : $"; by default {key.Default}")}{(key.HasWildcard ? "" : $"; {key.FlatName} in the environment")}");
        }
    }

    /// <summary>The links of a key are written for its page in docs/reference.</summary>
    private static string FromTheRoot(Match link) =>
        link.Groups[1].Value.StartsWith("../", StringComparison.Ordinal) ? "docs/" + link.Groups[1].Value[3..] : "docs/reference/" + link.Groups[1].Value;

    private static string Names(ConfigService service) =>
        string.Join(", ", ConfigCatalogue.Keys.Where(key => key.Service == service).Select(key => $"`{key.Path}`").Order(StringComparer.Ordinal));

    [GeneratedRegex(@"\[[^\]]*\]\(([^)]*)\)")]
    private static partial Regex Link();
}
