using System.Text;
using System.Text.RegularExpressions;

namespace Harper.Core.Sql.Postgres;

/// <summary>A pattern of SIMILAR TO. Escaped double quotes divide it into up to three parts, and <c>substring</c> returns the middle one.</summary>
internal sealed partial class SimilarPattern
{
    private readonly PgRegex _whole;
    private readonly PgRegex[] _parts;

    public SimilarPattern(string pattern, string escape, bool isAscii, string flags)
    {
        var parts = Split(pattern, escape);
        _whole = Anchored(string.Join(")(?:", parts));
        _parts = parts.Count == 1 ? [] : [.. parts.Append("").Take(3).Select(Anchored)];

        PgRegex Anchored(string regex) => RegexTranslator.Translate($"^(?:{regex})$", flags, isAscii);
    }

    public bool IsMatch(string text) => _whole.IsMatch(text);

    /// <summary>The first part matches as little as it can, and the middle part as much.</summary>
    public string? Substring(string text, SqlRun run)
    {
        if (!IsMatch(text)) return null;
        if (_parts is not [var before, var middle, var after]) return text;
        foreach (var start in Enumerable.Range(0, text.Length + 1).Where(start => Matches(before, 0, start)))
        {
            for (var end = text.Length; end >= start; end--)
                if (Matches(after, end, text.Length) && Matches(middle, start, end)) return text[start..end];
        }

        return null;

        bool Matches(PgRegex part, int start, int end)
        {
            run.Host.CheckDeadline();
            return (end == text.Length || !char.IsLowSurrogate(text[end])) && part.IsMatch(text.AsSpan(start..end));
        }
    }

    private static List<string> Split(string pattern, string escape)
    {
        if (escape.Length > 1) throw PgError.Of("22025", "invalid escape string");
        List<StringBuilder> parts = [new()];
        for (var index = 0; index < pattern.Length; index++)
        {
            if (!escape.Contains(pattern[index], StringComparison.Ordinal)) parts[^1].Append(pattern[index], pattern[index] == '\\' ? 2 : 1);
            else if (++index == pattern.Length) break;
            else if (pattern[index] == '"') parts.Add(new StringBuilder());
            else parts[^1].Append('\\').Append(pattern[index]);
        }

        if (parts.Count > 3) throw PgError.Of("2200C", "SQL regular expression may not contain more than two escape-double-quote separators");
        return parts.ConvertAll(part => Token().Replace(part.ToString(), AsRegex));
    }

    private static string AsRegex(Match token) => token.Value switch { "%" => ".*", "_" => ".", "." or "^" or "$" => "\\" + token.Value, _ => token.Value };

    [GeneratedRegex($@"\\.|{RegexTranslator.Brackets}|[.$^%_]", RegexOptions.Singleline)]
    private static partial Regex Token();
}
