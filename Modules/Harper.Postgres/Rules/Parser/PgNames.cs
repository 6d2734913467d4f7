using System.Collections.Frozen;

namespace Harper.Core.Sql.Postgres;

/// <summary>Names, and the words that cannot be one without quotes.</summary>
internal static class PgNames
{
    public static readonly FrozenSet<string> Reserved = (
        "all analyse analyze and any array as asc asymmetric authorization binary both case cast check collate collation column concurrently constraint create "
        + "cross current_catalog current_date current_role current_schema current_time current_timestamp current_user default deferrable desc distinct do else "
        + "end except false fetch for foreign freeze from full grant group having ilike in initially inner intersect into is isnull join lateral leading left "
        + "like limit localtime localtimestamp natural not notnull null offset on only or order outer overlaps placing primary references returning right "
        + "select session_user similar some symmetric table tablesample then to trailing true union unique user using variadic verbose when where window with")
        .Split(' ').ToFrozenSet();

    /// <summary>These can name a column, but PostgreSQL prints them in quotes.</summary>
    private static readonly FrozenSet<string> Special = (
        "between bigint bit boolean char character coalesce dec decimal exists extract float greatest grouping inout int integer interval least national nchar "
        + "none normalize nullif numeric out overlay position precision real row setof smallint substring time timestamp treat trim values varchar")
        .Split(' ').ToFrozenSet();

    public static string Folded(string word) => word.AsSpan().ContainsAnyInRange('A', 'Z') ? string.Concat(word.Select(Folded)) : word;

    public static string Quoted(string name) =>
        name is [not (>= '0' and <= '9'), ..] && name.All(letter => letter is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '_')
        && !Reserved.Contains(name) && !Special.Contains(name) ? name : $"\"{name.Replace("\"", "\"\"")}\"";

    /// <summary>Such as <c>(id, "Name")</c>.</summary>
    public static string Listed(IEnumerable<string> names) => $"({string.Join(", ", names.Select(Quoted))})";

    /// <summary>The names in a text such as <c>data."Dog"</c>.</summary>
    public static string[] Split(string text, char separator)
    {
        var (names, start, isOpen) = (new List<string>(), 0, false);
        for (var at = 0; at <= text.Length; at++)
        {
            if (at < text.Length && ((isOpen ^= text[at] == '"') || text[at] != separator)) continue;
            var name = text[start..at].Trim();
            names.Add(name is ['"', .. var inner, '"'] ? inner.Replace("\"\"", "\"") : Folded(name));
            start = at + 1;
        }

        return [.. names];
    }

    private static char Folded(char letter) => char.IsAsciiLetterUpper(letter) ? (char)(letter | 0x20) : letter;
}

/// <summary>A name as it was written. Without quotes it is in lower case.</summary>
internal readonly record struct PgName(string Value, bool IsQuoted = true)
{
    /// <summary>
    /// Those that have this name. If none has, a name without quotes also means the stored names that fold to it, since other APIs create names such as Dog.
    /// </summary>
    public List<T> Among<T>(IEnumerable<T> all, Func<T, string?> nameOf)
    {
        var name = Value;
        var exact = all.Where(one => nameOf(one) == name).ToList();
        return exact.Count > 0 || IsQuoted ? exact
            : [.. all.Where(one => nameOf(one) is { } other && other.Length == name.Length && PgNames.Folded(other) == name)];
    }

    public override string ToString() => Value;
}
