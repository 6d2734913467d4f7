using System.Text.RegularExpressions;
using Harper.Core.Configuration;

namespace Harper.Host.Configuration;

/// <summary>Writes the catalogue of keys for <c>harper config keys</c>.</summary>
internal static partial class ConfigDocument
{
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

    [GeneratedRegex(@"\[[^\]]*\]\(([^)]*)\)")]
    private static partial Regex Link();
}
