using System.Text.RegularExpressions;

namespace Harper.Core.Components;

/// <summary>Reads <c>.env</c> files. Values are never expanded, so that a component learns nothing of the variables of the process.</summary>
public static partial class EnvFile
{
    public static Dictionary<string, string> Parse(string text)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (Match line in Assignment().Matches(text.ReplaceLineEndings("\n")))
        {
            variables[line.Groups["name"].Value] = line.Groups["escaped"] is { Success: true } escaped
                ? escaped.Value.Replace("\\n", "\n", StringComparison.Ordinal).Replace("\\r", "\r", StringComparison.Ordinal)
                : line.Groups["quoted"] is { Success: true } quoted ? quoted.Value : line.Groups["plain"].Value.Trim();
        }
        return variables;
    }

    [GeneratedRegex("""
        ^[ \t]*(export[ \t]+)?(?<name>[\w.-]+)[ \t]*=[ \t]*
        ( "(?<escaped>(\\"|[^"])*)"[ \t]*(\#.*)?$
        # A quote that more of the value follows at once, as in JSON or in O'Brien, ends nothing.
        | "(?<escaped>[^"\n]*"[^\s;,\#/].*?)"[ \t]*(\#[^"\n]*)?$
        | '(?<quoted>[^'\n]*'[^\s;,\#/].*?)'[ \t]*(\#[^'\n]*)?$
        | "(?<escaped>(\\"|[^"])*)" | '(?<quoted>[^']*)' | `(?<quoted>[^`]*)` | (?<plain>[^\#\n]*))
        """, RegexOptions.Multiline | RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex Assignment();
}
