using System.Text;

namespace Harper.Core.Sql.Postgres;

/// <summary>A pattern of LIKE. Each part between two % takes the first position that fits, and is never tried again.</summary>
internal sealed class LikePattern
{
    /// <summary>A search cannot be cancelled, and can take the product of both lengths.</summary>
    private const int MaxSoughtLength = 32;

    /// <summary>Each part is a list of literals, with one _ between any two.</summary>
    private readonly List<List<string>> _parts = [[]];

    public LikePattern(string pattern, string escape)
    {
        if (escape.Length > 1) throw PgError.Of("22025", "invalid escape string");
        var literal = new StringBuilder();
        for (var index = 0; index < pattern.Length; index++)
        {
            var isEscaped = escape.Contains(pattern[index], StringComparison.Ordinal);
            if (isEscaped && ++index == pattern.Length) throw PgError.Of("22025", "LIKE pattern must not end with escape character");
            if (isEscaped || pattern[index] is not ('%' or '_'))
            {
                literal.Append(pattern[index]);
                continue;
            }

            _parts[^1].Add(literal.ToString());
            literal.Clear();
            if (pattern[index] == '%') _parts.Add([]);
        }

        _parts[^1].Add(literal.ToString());
    }

    public bool IsMatch(string text, SqlRun run)
    {
        var budget = new MatchBudget(run, text.Length);
        var position = EndOf(_parts[0], text, 0, ref budget);
        if (_parts.Count == 1) return position == text.Length;
        for (var index = 1; index < _parts.Count - 1 && position >= 0; index++) position = Find(_parts[index], text, position, ref budget);
        return position >= 0 && StartOfSuffix(_parts[^1], text) >= position;
    }

    /// <summary>The end of the first occurrence of a part, or -1.</summary>
    private static int Find(List<string> part, string text, int start, ref MatchBudget budget)
    {
        var sought = part[0].AsSpan(0, Math.Min(part[0].Length, MaxSoughtLength));
        for (; text.AsSpan(start).IndexOf(sought) is >= 0 and var skipped; RegexMatcher.Read(text, ref start))
        {
            var end = EndOf(part, text, start += skipped, ref budget);
            if (end >= 0 || start == text.Length) return end;
        }

        return -1;
    }

    private static int EndOf(List<string> part, string text, int position, ref MatchBudget budget)
    {
        for (var index = 0; ; RegexMatcher.Read(text, ref position))
        {
            var literal = part[index++];
            budget.Spend(1 + (literal.Length / 32));
            if (!text.AsSpan(position).StartsWith(literal)) return -1;
            position += literal.Length;
            if (index == part.Count) return position;
            if (position == text.Length) return -1;
        }
    }

    private static int StartOfSuffix(List<string> part, string text)
    {
        for (var (index, position) = (part.Count, text.Length); ; RegexMatcher.ReadBefore(text, ref position))
        {
            var literal = part[--index];
            if (!text.AsSpan(0, position).EndsWith(literal)) return -1;
            position -= literal.Length;
            if (index == 0) return position;
            if (position == 0) return -1;
        }
    }
}
