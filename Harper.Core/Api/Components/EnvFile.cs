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
            var value = line.Groups["value"].Value.Trim();
            var isQuoted = value is ['"', .., '"'] or ['\'', .., '\''] or ['`', .., '`'];
            var inner = isQuoted ? value[1..^1] : value;
            variables[line.Groups["name"].Value] = isQuoted && value[0] == '"'
                ? inner.Replace("\\n", "\n", StringComparison.Ordinal).Replace("\\r", "\r", StringComparison.Ordinal)
                : inner;
        }
        return variables;
    }

    /// <summary>A quote closes a value only at the end of a line, or before a comment.</summary>
    [GeneratedRegex(
        """^[ \t]*(export[ \t]+)?(?<name>[\w.-]+)([ \t]*=|:[ \t])[ \t]*(?<value>(?<quote>["'`])(\\\k<quote>|(?!\k<quote>)[\s\S])*\k<quote>|[^#\n]*)[ \t]*(#.*)?$""",
        RegexOptions.Multiline)]
    private static partial Regex Assignment();
}
