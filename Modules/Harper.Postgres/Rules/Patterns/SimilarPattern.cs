using System.Text;

namespace Harper.Core.Sql.Postgres;

/// <summary>A pattern of SIMILAR TO. Escaped double quotes divide it into up to three parts, and <c>substring</c> returns the middle one.</summary>
internal static class SimilarPattern
{
    /// <summary>The first part matches as little as it can, and the middle part as much.</summary>
    public static string ToRegex(string pattern, string escape) => Split(pattern, escape) switch
    {
        [var whole] => $"^(?:{whole})$",
        [var before, var middle] => $"^(?:{before}){{1,1}}?({middle})$",
        [var before, var middle, var after] => $"^(?:{before}){{1,1}}?({middle}){{1,1}}(?:{after})$",
        _ => throw PgError.Of("2200C", "SQL regular expression may not contain more than two escape-double-quote separators"),
    };

    private static List<StringBuilder> Split(string pattern, string escape)
    {
        if (escape.Length > 1) throw PgError.Of("22025", "invalid escape string");
        List<StringBuilder> parts = [new()];
        var (brackets, firstMember) = (0, 0);
        for (var index = 0; index < pattern.Length; index++)
        {
            var letter = pattern[index];
            var rest = pattern.AsSpan(index + 1);
            if (escape.Contains(letter, StringComparison.Ordinal))
            {
                if (++index == pattern.Length) break;
                if (pattern[index] == '"' && brackets == 0) parts.Add(new StringBuilder());
                else parts[^1].Append('\\').Append(pattern[index]);
                continue;
            }

            if (letter == '[' && brackets == 0) (brackets, firstMember) = (1, index + (rest is ['^', ..] ? 2 : 1));
            else if (letter == '[' && rest is [':', ..]) brackets++;
            else if (letter == ']' && brackets > 0 && index > firstMember) brackets--;
            parts[^1].Append((letter, brackets) switch
            {
                ('%', 0) => ".*",
                ('_', 0) => ".",
                ('(', 0) when rest is not ['?', ..] => "(?:",
                ('\\', _) or ('.' or '^' or '$', 0) => $"\\{letter}",
                _ => letter.ToString(),
            });
        }

        return parts;
    }
}
